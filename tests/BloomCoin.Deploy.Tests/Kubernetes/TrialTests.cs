using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using k8s.Models;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>./dev kubernetes in a copy of the repository, with stand-ins for kind, docker, kubectl, curl and bloom.</summary>
[Trait("Needs", "Kubectl")]
public sealed class TrialTests : IDisposable
{
    private const string Named = "--context mine --image registry.example.org/bloomcoin:1", Rights = "Bloom__Cluster__ClientRights";

    private static readonly string[] Programs = ["bin/kind", "bin/docker", "bin/kubectl", "bin/curl", "bin/sleep", "dev"];

    private readonly RepositoryCopy _copy = new("deploy/local/kubernetes", "deploy/kubernetes", "appsettings");

    public TrialTests()
    {
        Directory.CreateDirectory(_copy.Path("bin"));
        var standIn = RepositoryFile.Path("tests", "BloomCoin.Deploy.Tests", "Kubernetes", "stand-in");
        foreach (var program in Programs) File.CreateSymbolicLink(_copy.Path(program), standIn);
        foreach (var name in (string[])["Crowd", "Client.Sample"]) _copy.Write($"src/BloomCoin.{name}/bin/Release/net10.0/program", "");
        _copy.Write("image", new string('a', 64));
    }

    private string[] Calls => File.ReadAllLines(_copy.Path("calls"));

    /// <summary>The calls that reach a cluster.</summary>
    private IEnumerable<string> ClusterCalls => Calls.Where(call => call.Split(' ') is ["kubectl", not "kustomize", ..]);

    private Manifests Applied => new(Read("manifests.yaml"));

    public void Dispose() => _copy.Dispose();

    [Fact]
    public async Task Without_a_context_it_uses_a_kind_cluster_of_its_own_and_a_later_run_keeps_the_network()
    {
        var kubeconfig = $"--kubeconfig {_copy.Path("data/kubernetes/kind/kubeconfig")}";

        var lines = await Run(0, "");

        Assert.Contains($"kubectl {kubeconfig} --context kind-bloomcoin --namespace bloomcoin port-forward deployment/compute 8080", lines);
        Assert.Contains("http://127.0.0.1:8080/dashboard", lines);
        Assert.Contains($"kind create cluster --name bloomcoin {kubeconfig}", Calls);
        Assert.All(ClusterCalls, call => Assert.StartsWith($"kubectl {kubeconfig} --context kind-bloomcoin ", call));
        Assert.Matches("network new .* --coins 1000000 --min-block-time 200ms", Read("calls"));
        Assert.Matches("^dev bloom pay .* --wait$", Calls[^1]);
        Assert.Empty(MistakeTests.Findings(Read("manifests.yaml")));
        Assert.All(Applied.Silos, silo => Assert.Equal("read", silo.Silo.Env.Single(one => one.Name == Rights).Value));
        var network = Read("data/kubernetes/kind/network/network.json");

        _copy.Write("image", new string('b', 64));
        await Run(0, "");

        Assert.Contains("kind load docker-image bloomcoin:dev-bbbbbbbbbbbb bloomcoin:dev --name bloomcoin", Calls);
        Assert.All(Applied.Silos.SelectMany(silo => silo.Containers), one => Assert.Equal("bloomcoin:dev-bbbbbbbbbbbb", one.Image));
        Assert.Contains(Applied.Of<V1ConfigMap>(), map => map.Data.Values.Contains(network));

        await Run(0, "down");
        await Run(0, "");

        Assert.NotEqual(network, Read("data/kubernetes/kind/network/network.json"));
    }

    [Fact]
    public async Task Every_call_of_a_test_goes_to_the_named_context()
    {
        Assert.Contains("passed in ", await Run(0, $"test {Named}"));

        Assert.All(ClusterCalls, call => Assert.StartsWith("kubectl --context mine --namespace bloomcoin ", call));
        Assert.DoesNotContain(Calls, call => call.Split(' ')[0] is "kind" or "docker");
        Assert.All(Applied.Silos, silo => Assert.Equal("registry.example.org/bloomcoin:1", silo.Silo.Image));
        Assert.Contains("treasury.key", Read("copied"));
        Assert.DoesNotContain("sealer", Read("copied"));

        await Run(0, "down --context mine");
        Assert.False(File.Exists(_copy.Path("namespace")));
    }

    [Theory]
    [InlineData("surplus", "-1", "in final blocks"), InlineData("surplus", "1", "in final blocks")]
    [InlineData("failing-restore", "", "the restore has failed: the job's log")]
    public async Task A_payment_that_is_lost_or_final_twice_and_a_failed_job_fail_the_test(string file, string text, string said)
    {
        _copy.Write(file, text);
        var lines = await Run(1, $"test {Named}");
        Assert.Contains(said, lines);
        Assert.DoesNotContain("passed", lines);
    }

    [Theory]
    [InlineData("namespace", "bloomcoin "), InlineData("namespace", "bloomcoin 1"), InlineData("unreachable", "")]
    public async Task A_namespace_that_is_not_known_to_be_its_own_stays_untouched(string file, string text)
    {
        _copy.Write("data/kubernetes/context-mine/network/network.json", "of an earlier cluster");
        _copy.Write(file, text);
        foreach (var verb in (string[])["", "test", "down"])
        {
            await Run(1, $"{verb} {Named}");
            Assert.Contains(" get namespace bloomcoin ", Assert.Single(Calls));
        }
    }

    [Theory]
    [InlineData("--context", 2), InlineData("--context ''", 2), InlineData("--context --image x", 2), InlineData("tset", 2)]
    [InlineData("--context mine", 1), InlineData("--entrance http://pay.example.org", 1), InlineData("--image 'a|b'", 1)]
    [InlineData("help", 0)]
    public async Task A_wrong_option_calls_no_program(string arguments, int code)
    {
        await Run(code, arguments);
        Assert.Empty(Calls);
    }

    [Fact]
    public async Task The_entrance_leads_only_to_the_customers_port_of_the_gateways()
    {
        await Run(0, $"{Named} --entrance https://pay.example.org/");

        Assert.Empty(MistakeTests.Findings(Read("manifests.yaml")));
        var (manifests, route) = (Applied, Applied.Single<HttpRoute>("entrance"));
        var backend = Assert.Single(Assert.Single(route.Spec.Rules).BackendRefs);
        var service = manifests.Single<V1Service>(backend.Name).Spec;
        var silo = Assert.Single(manifests.Selected(new V1LabelSelector { MatchLabels = service.Selector })).Silo;
        var port = silo.Port(service.Ports.Single(one => one.Port == backend.Port).TargetPort)!;
        Assert.Equal($"0.0.0.0:{port.ContainerPort}", silo.Env.Single(one => one.Name == "Bloom__Http__Entrance").Value);
        Assert.DoesNotContain(silo.Env, one => one.Name == "Bloom__Mining__KeyFile");

        var outside = new Manifests(Overlay.Render(_copy.Path("deploy/kubernetes/overlays/aks-entrance")));
        var parent = Assert.Single(route.Spec.ParentRefs);
        var listener = outside.Single<ApiGateway>(parent.Name).Spec.Listeners.Single(one => one.Name == parent.SectionName);
        Assert.Equal("HTTPS", listener.Protocol);
        var admitted = manifests.Of<V1NetworkPolicy>().SelectMany(policy => policy.Spec.Ingress ?? [])
            .Single(rule => rule.Ports.Any(one => one.Port.Value == port.Name)).FromProperty.Single().NamespaceSelector;
        Assert.True(admitted.Matches(outside.Single<V1Namespace>(parent.Namespace).Metadata.Labels));
        Assert.False(admitted.Matches(manifests.Single<V1Namespace>("bloomcoin").Metadata.Labels));
    }

    private string Read(string file) => File.ReadAllText(_copy.Path(file));

    private async Task<string> Run(int code, string arguments)
    {
        _copy.Write("calls", "");
        await using var script = ChildProcess.StartCommand(
            "trial", ["bash", "-c", $"exec bash \"$0\" {arguments}", _copy.Path("deploy/local/kubernetes/run")],
            environment: [("PATH", $"{_copy.Path("bin")}:{Environment.GetEnvironmentVariable("PATH")}"), ("CLUSTER", _copy.Root)]);
        await script.Exit(TimeSpan.FromMinutes(5));
        var (actual, lines) = await script.ExitAndLines();
        Assert.True(code == actual, lines);
        return lines;
    }
}
