using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using k8s.Models;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>./dev kubernetes in a copy of the repository, with stand-ins for kind, docker, kubectl, curl and bloom.</summary>
[Trait("Needs", "Kubectl"), Trait("Part", "Shipping")]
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
        foreach (var file in (string[])["objects.yaml", "events.yaml"])
            File.Copy(Path.Combine(Path.GetDirectoryName(standIn)!, file), _copy.Path(file));
        File.Copy(RepositoryFile.Path("Dockerfile"), _copy.Path("Dockerfile"));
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

        Assert.Contains($"kubectl --context kind-bloomcoin {kubeconfig} --namespace bloomcoin port-forward deployment/compute 8080", lines);
        Assert.Contains("http://127.0.0.1:8080/dashboard", lines);
        Assert.Contains($"kind create cluster --name bloomcoin {kubeconfig}", Calls);
        Assert.All(ClusterCalls, call => Assert.StartsWith($"kubectl --context kind-bloomcoin {kubeconfig} ", call));
        Assert.Matches("network new .* --coins 1000000", Read("calls"));
        Assert.Matches("(?m)^dev bloom pay .* 1$", Read("calls"));
        Assert.Single(Calls, IsBegin);
        Assert.Empty(MistakeTests.Findings(Read("manifests.yaml")));
        Assert.All(Applied.Silos, silo => Assert.Equal("read", silo.Silo.Env.Single(one => one.Name == Rights).Value));
        var network = Read("data/kubernetes/kind/network/network.json");

        _copy.Write("image", new string('b', 64));
        await Run(0, "");

        Assert.DoesNotContain("network new", Read("calls"), StringComparison.Ordinal);
        Assert.Equal("bloomcoin:dev-bbbbbbbbbbbb bloomcoin:dev\n", Read("loaded"));
        Assert.All(Applied.Silos.SelectMany(silo => silo.Containers), one => Assert.Equal("bloomcoin:dev-bbbbbbbbbbbb", one.Image));
        Assert.Contains(Applied.Of<V1ConfigMap>(), map => map.Data.Values.Contains(network));

        await Run(0, "down");
        await Run(0, "");

        Assert.NotEqual(network, Read("data/kubernetes/kind/network/network.json"));

        static bool IsBegin(string call) => call.StartsWith("dev bloom network begin ", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_run_applies_the_same_manifests_also_offline_and_after_a_missed_deadline()
    {
        await Run(0, "");
        Assert.Matches("(?s)docker pull [^ ]*/sdk:.*docker pull [^ ]*/runtime-deps:.*docker build", Read("calls"));
        var first = Read("manifests.yaml");
        _copy.Write("offline", "");
        _copy.Write("overdue", "");

        Assert.Contains("cannot pull", await Run(0, ""));

        Assert.Equal(first, Read("manifests.yaml"));
    }

    [Fact]
    public async Task Docker_with_cgroup_v1_is_refused_only_with_a_kind_whose_Kubernetes_needs_v2()
    {
        _copy.Write("cgroups", "1");
        _copy.Write("kind-version", "v0.31.0");
        Assert.Contains("Docker uses cgroup v1", await Run(1, ""));
        Assert.DoesNotContain("kind create", Read("calls"));

        _copy.Write("kind-version", "v0.30.0");
        await Run(0, "");
    }

    [Theory]
    [InlineData("kind-version", "v0.24.0", "kind 0.25 or later"), InlineData("kind-version", "v0.9.0-alpha+1", "kind 0.25 or later")]
    [InlineData("kind-version", "unknown", "cannot read the version"), InlineData("server", "v1.29.14-eks-1", "Kubernetes 1.30 or later")]
    [InlineData("size", "8 4100000000", "has 8 and 3910 MiB"), InlineData("size", "1 8200000000", "needs 2 cores")]
    [InlineData("client", "podman version 5.6.1", "not Podman"), InlineData("client", "docker version 5.6.1", "not Podman")]
    [InlineData("engine", "Podman Engine", "not Podman"), InlineData("apis", "apps/v1", "needs the Gateway API")]
    public async Task What_would_fail_after_the_build_is_refused_before_it_and_can_still_be_deleted(string file, string text, string said)
    {
        _copy.Write(file, text);

        Assert.Contains(said, await Run(1, "--entrance https://pay.example.org"));

        Assert.DoesNotMatch("docker pull|docker build| apply ", Read("calls"));
        await Run(0, "down");
    }

    [Fact]
    public async Task The_printed_commands_work_in_another_folder_and_without_the_PATH()
    {
        var lines = (await Run(0, "--context 'my own' --image x", ("KUBECONFIG", _copy.Path("my config")))).Split('\n');
        _copy.Write("calls", "");

        var tunnel = lines.Single(line => line.Contains(" port-forward ", StringComparison.Ordinal));
        Assert.Contains($@"KUBECONFIG={_copy.Root}/my\ config {_copy.Path("bin/kubectl")} ", tunnel);
        foreach (var line in lines.Where(line => line.Contains(_copy.Root, StringComparison.Ordinal)))
            GuidePage.Run("env", ["-i", $"CLUSTER={_copy.Root}", "PATH=/bin", "sh", "-c", line.Split("  ")[^1]], "/");

        Assert.Equal(3, Calls.Length);
        Assert.Equal("kubectl --context my own --namespace bloomcoin port-forward deployment/compute 8080", Calls[0]);
        Assert.All(Calls[1].Split(' ')[3..5], key => Assert.True(File.Exists(key), key));
    }

    [Theory]
    [InlineData("rollout status", "deployment/compute is ready"), InlineData("wait pod/customers", "pod/customers is ready")]
    public async Task A_long_wait_prints_each_new_reason_and_its_failure_prints_events_logs_and_the_way_on(string call, string what)
    {
        _copy.Write("stuck", call);

        var lines = await Run(1, $"test {Named}", ("BLOOM_QUIET_SECONDS", "1"));

        string[] meanwhile =
        [
            "pod/customers: customers waits: ErrImagePull: not found", "pod/customers: customers waits: ImagePullBackOff",
            "pod/large: has no node: 0/1 nodes are available: 1 Insufficient memory", "persistentvolumeclaim/data: event: FailedBinding",
            "pod/crashing: migrate has ended with code 2", "pod/crashing: log: the last 1 of migrate", "pod/leaving: is stopping",
            "pod/starting: silo runs, but is not ready", "pod/evicted: is Failed: low on disk", "deployment/gateway: exceeded quota",
        ];
        var wait = lines[lines.IndexOf($" s: waiting until {what}", StringComparison.Ordinal)..].Split('\n');
        Assert.All(meanwhile, text => Assert.Single(wait, line => line.Contains($" s:   {text}", StringComparison.Ordinal)));
        string[] afterwards =
        [
            "  event: Pulling", "  log: the last 15 of migrate", "its registry", "more memory", "get storageclasses",
            $"{Named} --no-policies", $"gave up waiting until {what}", $"To go on: {_copy.Path("dev")} kubernetes test {Named}",
        ];
        Assert.All(afterwards, text => Assert.Contains(text, lines));
        Assert.DoesNotMatch("harmless|no value|PodInitializing", lines);
        Assert.DoesNotMatch("(?s)create --filename.* delete pod ", Read("calls"));
    }

    [Theory]
    [InlineData("scale", 1, "back to one, but"), InlineData("rollout restart", 1, "one after the other, but")]
    [InlineData("delete pod/compute", 0, "the chain is lost;"), InlineData("delete deployment", 0, "is restored;")]
    public async Task A_slow_payment_counts_for_its_own_step_and_fails_only_scaling_and_restarts(string call, int code, string step)
    {
        _copy.Write("slow", call);

        var lines = (await Run(code, $"test {Named}")).Split('\n');

        Assert.Contains(step, Assert.Single(lines, line => line.Contains("took 20.1 s", StringComparison.Ordinal)));
        Assert.Contains("| scaling, or a rollout | at most 20 s |", GuidePage.Kubernetes.Text);
    }

    [Fact]
    public async Task A_trial_without_policies_also_loses_those_of_an_earlier_run()
    {
        await Run(0, $"--no-policies {Named} --entrance https://pay.example.org");

        Assert.Empty(Applied.Of<V1NetworkPolicy>());
        Assert.Equal(2, Applied.Silos.Count());
        Assert.Contains(" delete networkpolicies --all", Read("calls"));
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

    private async Task<string> Run(int code, string arguments, params (string, string)[] variables)
    {
        _copy.Write("calls", "");
        await using var script = ChildProcess.StartCommand(
            "trial", ["bash", "-c", $"exec bash \"$0\" {arguments}", _copy.Path("deploy/local/kubernetes/run")],
            environment:
            [
                ("PATH", $"{_copy.Path("bin")}:{Environment.GetEnvironmentVariable("PATH")}"), ("CLUSTER", _copy.Root),
                ("KUBECONFIG", ""), ("KIND_EXPERIMENTAL_PROVIDER", ""), .. variables,
            ]);
        await script.Exit(TimeSpan.FromMinutes(5));
        var (actual, lines) = await script.ExitAndLines();
        Assert.True(code == actual, lines);
        return lines;
    }
}
