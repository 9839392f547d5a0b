using k8s.Models;
using Npgsql;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>The overlay for a cluster on one machine fits on a small one.</summary>
[Trait("Needs", "Kubectl"), Trait("Part", "Shipping")]
public sealed class LocalOverlayTests
{
    /// <summary>What a node with 2 cores has left when it runs the control plane of Kubernetes, too.</summary>
    private const decimal FreeCores = 1.25m;

    /// <summary>PostgreSQL keeps these for superusers.</summary>
    private const int ReservedConnections = 3;

    private static PodEnvironment Environment => new(Manifests, "pod", "10.0.0.1", new Dictionary<string, string>());

    private static Manifests Manifests => Overlay.Local.Manifests;

    private static V1Container Postgres => Manifests.WorkloadNamed("postgres").Pod.Containers.Single();

    private static NpgsqlConnectionStringBuilder Login => new(Environment.Variables(Manifests.WorkloadNamed("compute").Silo)["Bloom__Storage__ConnectionString"]);

    [Fact]
    public void The_silos_log_in_to_the_database_of_the_overlay()
    {
        var database = Environment.Variables(Postgres);
        Assert.Equal([Login.Username!, Login.Database!, Login.Password!], [database["POSTGRES_USER"], database["POSTGRES_DB"], database["POSTGRES_PASSWORD"]]);
        Assert.Equal(Login.Port, Manifests.Single<V1Service>(Login.Host!).Spec.Ports.Single().Port);
    }

    [Fact]
    public void All_pods_fit_on_a_node_with_two_cores_and_a_control_plane() =>
        Assert.InRange(Manifests.Workloads.Sum(workload => Pods(workload, autoscaler => autoscaler.MinReplicas!.Value) * Cores(workload)), 0.1m, FreeCores);

    [Fact]
    public void The_database_accepts_the_connections_of_the_most_silos_at_the_same_time()
    {
        var setting = Postgres.Args.Single(argument => argument.StartsWith("max_connections=", StringComparison.Ordinal));

        var silos = Manifests.Silos.Sum(silo => Pods(silo, autoscaler => autoscaler.MaxReplicas));

        Assert.InRange((silos * Login.MaxPoolSize) + ReservedConnections, 1, int.Parse(setting.Split('=')[1], System.Globalization.CultureInfo.InvariantCulture));
    }

    [Fact]
    public void The_buffers_and_the_log_of_the_database_fit_its_memory_and_its_disk()
    {
        var disk = Manifests.Single<V1StatefulSet>("postgres").Spec.VolumeClaimTemplates.Single().Spec.Resources.Requests["storage"];

        Assert.Equal(Postgres.Resources.Limits["memory"].ToDecimal() / 4, Bytes("shared_buffers"));
        Assert.InRange(Bytes("max_wal_size"), 1, disk.ToDecimal() / 2);

        static decimal Bytes(string name) => new ResourceQuantity(
            Postgres.Args.Select(argument => argument.Split('=')).Single(setting => setting[0] == name)[1].Replace('B', 'i')).ToDecimal();
    }

    /// <summary>Returns the number of pods during an upgrade, which adds one to each Deployment.</summary>
    private static int Pods(Workload workload, Func<V2HorizontalPodAutoscalerSpec, int> scaled) =>
        (workload.Replicas ?? scaled(Manifests.Single<V2HorizontalPodAutoscaler>(workload.Name).Spec)) + (workload.IsSilo ? 1 : 0);

    private static decimal Cores(Workload workload) => workload.Pod.Containers.Sum(container => container.Resources.Requests["cpu"].ToDecimal());
}
