using BloomCoin.Deploy.Tests.Azure;
using k8s.Models;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>The jobs of components/jobs can run in both overlays. <see cref="JobRehearsalTests"/> runs their commands.</summary>
[Trait("Needs", "Kubectl"), Trait("Part", "Shipping")]
public sealed class JobTests
{
    [Theory, InlineData("local"), InlineData("aks")]
    public void No_job_runs_by_itself_or_twice(string overlay)
    {
        var jobs = Overlay.Named(overlay).Manifests.Of<V1CronJob>().ToList();
        Assert.Equal(["backup", "console", "restore"], jobs.Select(job => job.Metadata.Name));
        Assert.All(jobs, job => Assert.Equal((true, 0), (job.Spec.Suspend, job.Spec.JobTemplate.Spec.BackoffLimit)));
    }

    [Theory, InlineData("local"), InlineData("aks")]
    public void The_policies_let_each_job_reach_the_database_and_no_silo(string overlay)
    {
        var manifests = Overlay.Named(overlay).Manifests;
        Assert.All(manifests.Jobs, job =>
        {
            var ports = manifests.Of<V1NetworkPolicy>().Where(policy => policy.Spec.PodSelector.Matches(job.Labels))
                .SelectMany(policy => policy.Spec.Egress ?? []).SelectMany(rule => rule.Ports).Select(port => port.Port.Value).ToHashSet();
            Assert.Subset(ports, new HashSet<string> { "53", "5432" });
            Assert.False(ports.Overlaps(["11111", "30000"]));
        });
    }

    [Fact]
    public void The_local_database_admits_the_jobs()
    {
        var admitted = Overlay.Local.Manifests.Single<V1NetworkPolicy>("postgres").Spec.Ingress.Single().FromProperty.Single();
        Assert.All(Overlay.Local.Manifests.Jobs, job => Assert.True(admitted.PodSelector.Matches(job.Labels)));
    }

    [Theory, InlineData("local"), InlineData("aks")]
    public void The_programs_have_the_version_of_the_server(string overlay)
    {
        var manifests = Overlay.Named(overlay).Manifests;
        var server = overlay == "local"
            ? manifests.WorkloadNamed("postgres").Pod.Containers.Single().Image
            : $"postgres:{Snapshot.Only("Microsoft.DBforPostgreSQL/flexibleServers").At("properties.version").Trim('"')}";
        Assert.All(manifests.Jobs, job => Assert.Equal(server, job.Pod.Containers.Single().Image));
    }

    [Fact]   // the driver creates the Secret only for a pod that mounts the vault, which also has the sealer's key
    public void On_azure_a_job_gets_its_secret_and_root_certificates_without_a_silo() => Assert.All(Overlay.Aks.Manifests.Jobs, job =>
    {
        var (silo, init, main) = (Overlay.Aks.Manifests.Silos.First(), job.Pod.InitContainers.Single(), job.Pod.Containers.Single());
        Assert.Equal((silo.Pod.ServiceAccountName, "true"), (job.Pod.ServiceAccountName, job.Labels["azure.workload.identity/use"]));
        var vault = job.Pod.Volumes.Single(volume => volume.Csi is not null).Name;
        Assert.Contains(init.VolumeMounts, mount => mount.Name == vault);
        Assert.DoesNotContain(main.VolumeMounts, mount => mount.Name == vault);

        var roots = main.Env.Single(variable => variable.Name == "PGSSLROOTCERT").Value;
        Assert.Equal(roots, init.Command[^1]);
        Assert.Equal(VolumeOf(init), VolumeOf(main));

        string VolumeOf(V1Container one) => one.VolumeMounts.Single(mount => mount.MountPath == Path.GetDirectoryName(roots)).Name;
    });
}
