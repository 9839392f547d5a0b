using BloomCoin.Testing;
using k8s.Models;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>The examples of client pods are admitted to the namespace and can connect to the silos.</summary>
[Trait("Needs", "Kubectl"), Trait("Part", "Shipping")]
public sealed class ClientPodTests
{
    [Theory, InlineData("local", "pod.yaml"), InlineData("aks", "pod-with-tls.yaml")]
    public void A_client_pod_is_admitted_and_reaches_the_silos(string overlay, string file)
    {
        var manifests = Overlay.Named(overlay).Manifests;
        var pod = Assert.IsType<V1Pod>(StrictYaml.Read(File.ReadAllText(RepositoryFile.Path("deploy", "kubernetes", "client", file))));
        var container = Assert.Single(pod.Spec.Containers);
        Assert.True(SilentMistakes.IsRestricted(container, pod.Spec));

        Assert.Equal(Assert.Single(manifests.Of<V1Namespace>()).Metadata.Name, pod.Metadata.NamespaceProperty);
        Assert.True(manifests.Single<V1NetworkPolicy>("clients").Spec.PodSelector.Matches(pod.Metadata.Labels));
        var gateway = container.Env.Single(variable => variable.Name == "Bloom__Client__Gateways__0").Value.Split(':');
        Assert.Contains(manifests.Single<V1Service>(gateway[0]).Spec.Ports, port => $"{port.Port}" == gateway[1]);

        // bloom uses the HTTP port, which the pod may reach.
        var node = new Uri(container.Env.Single(variable => variable.Name == "BLOOM_NODE").Value);
        var http = manifests.Single<V1Service>(node.Host).Spec.Ports.Single(port => port.Port == node.Port);
        var silo = manifests.WorkloadNamed("gateway").Silo;
        var allowed = manifests.Single<V1NetworkPolicy>("clients").Spec.Egress.SelectMany(rule => rule.Ports).Select(port => port.Port.Value);
        Assert.Contains($"{silo.Port(http.TargetPort)!.ContainerPort}", allowed);

        // An application has a certificate if the silos have one, but never theirs.
        Assert.Equal(TlsFiles(silo.Env, "Bloom__Cluster__Tls__"), TlsFiles(container.Env, "Bloom__Client__Tls__"));
        Assert.DoesNotContain(pod.Spec.Volumes, volume => volume.Secret?.SecretName == "bloomcoin-tls");
    }

    private static IEnumerable<string> TlsFiles(IEnumerable<V1EnvVar> variables, string prefix) => variables
        .Where(variable => variable.Name.StartsWith(prefix, StringComparison.Ordinal)).Select(variable => variable.Name[prefix.Length..]);
}
