using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using BloomCoin.Testing;
using k8s.Models;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>
/// Follows deploy/kubernetes/README.md. Commands that need a cluster, a container runtime or Azure are only compared with the manifests.
/// <see cref="RehearsalTests"/> runs the clusters of organisations that share a network.
/// </summary>
[Trait("Needs", "Kubectl"), Trait("Part", "Shipping")]
public sealed class PageTests
{
    private const string Aks = "deploy/kubernetes/overlays/aks";
    private const string Entrance = "deploy/kubernetes/entrance", Issuer = $"{Entrance}/issuer.yaml";

    public static TheoryData<string> Commands =>
    [
        .. GuidePage.Kubernetes.Commands.Union(
            GuidePage.Azure.Commands.Where(command => command.Split(' ') is ["kubectl", "apply", ..] or ["deploy/kubernetes/begin", _]
                or ["kubectl", "--namespace", _, not ("get" or "patch"), ..]),
            StringComparer.Ordinal),
    ];

    private static Manifests Local => Overlay.Local.Manifests;

    private static Manifests Outside => new(Overlay.Render(RepositoryFile.Path(Entrance)));

    private static IEnumerable<string> Images => Local.Silos.SelectMany(silo => silo.Containers).Select(container => container.Image);

    [Theory, MemberData(nameof(Commands))]
    public void Each_command_of_the_page_runs_or_fits_the_manifests(string command)
    {
        switch (command.Replace(" exec -it ", " exec ", StringComparison.Ordinal).Split(' '))
        {
            case ["./dev", "bloom", "pay", var key, .. var arguments]:
                using (var copy = Overlay.CopyWithNetworks())
                {
                    Assert.True(File.Exists(copy.Path(key)), "the page has not created this key");
                    Assert.Empty(Parse(["pay", copy.Path(key), .. arguments]));
                }

                break;
            case ["./dev", "bloom", .. var arguments]:
                using (var folder = new RepositoryCopy())
                {
                    GuidePage.Kubernetes.Bloom(string.Join(' ', arguments[..^1]), folder.Root);
                    Assert.NotEmpty(Directory.GetFileSystemEntries(folder.Root));
                }

                break;
            case ["deploy/kubernetes/begin", var network]:
                Begin(network);
                break;
            case ["deploy/kubernetes/make-passwords", var network]:
                using (var copy = Overlay.CopyWithNetworks())
                {
                    var token = copy.Path($"{network}/token");
                    var first = File.ReadAllText(token);
                    GuidePage.Run(RepositoryFile.Path("deploy/kubernetes/make-passwords"), [copy.Path(network)]);
                    Assert.Equal(first, File.ReadAllText(token));
                    File.Delete(token);
                    GuidePage.Run(RepositoryFile.Path("deploy/kubernetes/make-passwords"), [copy.Path(network)]);
                    Assert.Matches($"^(?!{first})[0-9a-f]{{48}}$", File.ReadAllText(token));
                }

                break;
            case ["docker", "build", "-t", var built, "."]:
                Assert.All(Images, image => Assert.Equal(built, image));
                break;
            case ["kind", "load", "docker-image", var loaded]:
                Assert.All(Images, image => Assert.Equal(loaded, image));
                break;
            case ["./dev", "kubernetes", .. var verb]:
                Assert.Contains(
                    $"{string.Join(' ', ["./dev kubernetes", .. verb])} [OPTIONS]",
                    GuidePage.Run(RepositoryFile.Path("dev"), ["kubernetes", "help"]));
                break;
            case ["kubectl", "apply", "-k", Entrance] or ["kubectl", "--namespace", "bloomcoin-entrance", "get", "gateway", "entrance"]:
                Assert.Equal("bloomcoin-entrance", Outside.Single<ApiGateway>("entrance").Metadata.NamespaceProperty);
                break;
            case ["kubectl", "label", "namespace", _, var label]:
                Assert.Contains(label, Outside.Of<V1Namespace>().Single().Metadata.Labels.Select(one => $"{one.Key}={one.Value}"));
                break;
            case ["kubectl", "--namespace", "bloomcoin-entrance", "create", "secret", "tls", var secret, ..]:
                Assert.Matches($@"certificateRefs:\s+- name: {secret}\n", File.ReadAllText(RepositoryFile.Path(Entrance, "gateway.yaml")));
                break;
            case ["kubectl", "--namespace", "bloomcoin-entrance", "annotate", "gateway", "entrance", var issuer]:
                Assert.Equal($"Issuer/{issuer.Split('=')[1]}", StrictYaml.Title(File.ReadAllText(RepositoryFile.Path(Issuer))));
                break;
            case ["kubectl", "apply", "-f", Issuer]:
                Assert.Contains("\n  namespace: bloomcoin-entrance\n", File.ReadAllText(RepositoryFile.Path(Issuer)));
                break;
            case ["kubectl", "apply", "-k", var folder]:
                Assert.Empty(MistakeTests.Findings(Overlay.Named(Path.GetFileName(folder)).Text));
                break;
            case ["kubectl", "apply", "-f", var file]:
                Assert.IsType<V1Pod>(StrictYaml.Read(File.ReadAllText(RepositoryFile.Path(file))));
                break;
            case ["kubectl", "--namespace", _, "create", "job", _, "--from", var template]:
                Assert.Contains(Local.Jobs, job => $"{job}".Equals(template, StringComparison.OrdinalIgnoreCase));
                break;
            case ["kubectl", "--namespace", _, "wait" or "logs" or "exec", ['j', 'o', 'b', '/', .. var job], ..]:
                AssertCreated(job);   // JobRehearsalTests runs what follows exec
                break;
            case ["kubectl", "--namespace", _, "wait", ['p', 'o', 'd', '/', .. var pod], ..]:
                Assert.Contains($"\n  name: {pod}\n", File.ReadAllText(RepositoryFile.Path("deploy/kubernetes/client/pod.yaml")));
                break;
            case ["pod=\"$(kubectl", "--namespace", _, "get", "pods", "--selector", var selector, ..]:
                AssertCreated(selector["job-name=".Length..]);
                break;
            case ["kubectl", "--namespace", _, "cp", _, var target]:
                Assert.Contains(
                    Local.Jobs.Single(job => job.Name == "console").Pod.Containers.Single().VolumeMounts,
                    mount => target.StartsWith($"\"$pod:{mount.MountPath}/", StringComparison.Ordinal));
                break;
            case ["kubectl", "--namespace", _, "delete", "job", var name]:
                AssertCreated(name);
                break;
            case ["kubectl", "--namespace", _, "delete", "deployment", .. var names, "--cascade=foreground"]:
                Assert.Equal(Local.Silos.Select(silo => silo.Name), names);
                break;
            case ["kubectl", "--namespace", var space, "exec", var target, .. var rest]:
                Assert.Contains(space, Local.Namespaces);
                if (target != "client") Assert.Equal(Local.WorkloadNamed(target.Split('/')[1]).Silo.Name, rest[Array.IndexOf(rest, "--container") + 1]);
                Assert.Empty(Parse(rest.SkipWhile(word => word != "--").Skip(2)));
                break;
            case ["kubectl", "--namespace", _, "rollout", "status", var deployment]:
                Assert.Contains(Local.Workloads, workload => $"{workload}".Equals(deployment, StringComparison.OrdinalIgnoreCase));
                break;
            case ["kubectl", "--namespace", _, "port-forward", "deployment/compute", var http]:
                Assert.Equal($"{Local.WorkloadNamed("compute").Silo.Port("http")!.ContainerPort}", http);
                break;
            case ["kubectl", "--namespace", _, "port-forward", var service, var ports]:
                Assert.Contains(Local.Single<V1Service>(service.Split('/')[1]).Spec.Ports, port => $"{port.Port}" == ports.Split(':')[1]);
                break;
            case ["az", "keyvault", "secret", "set", .. var arguments]:
                Assert.Contains(arguments[Array.IndexOf(arguments, "--name") + 1], Overlay.Aks.Manifests.Single<SecretProviderClass>("bloomcoin").ObjectNames());
                break;
            case ["helm", "install", "cert-manager", .. var options]:
                Assert.Contains("crds.enabled=true", options);   // issuer.yaml needs both
                Assert.Contains("config.gatewayAPI.enabled=true", options);
                break;
            case ["kind", "create", "cluster"] or ["az", "network", ..]:
                break;
            default:
                Assert.Fail("this command is new: run it here, or compare it with the manifests");
                break;
        }
    }

    [Fact]
    public void Both_pages_lead_to_the_dashboard_with_its_password_and_to_a_client_application()
    {
        var silo = new PodEnvironment(Local, "pod", "10.0.0.1", new Dictionary<string, string>()).Variables(Local.Silos.First().Silo);
        using var copy = Overlay.CopyWithNetworks();
        Assert.Equal(File.ReadAllText(copy.Path("deploy/kubernetes/overlays/local/network/token")), silo["Bloom__Http__Token"]);
        Assert.Contains("`overlays/local` has it in `network/token`", GuidePage.Kubernetes.Text);
        var secret = Overlay.Aks.Manifests.Silos.First().Silo.Env.Single(variable => variable.Name == "Bloom__Http__Token");
        Assert.Contains($"show --vault-name \"$(out keyVaultName)\" --name {secret.ValueFrom.SecretKeyRef.Key} ", GuidePage.Azure.Text);
        Assert.All([GuidePage.Kubernetes, GuidePage.Azure], page =>
        {
            Assert.Contains("<http://127.0.0.1:8080/dashboard>", page.Text);
            Assert.Contains("kubectl --namespace bloomcoin port-forward deployment/compute 8080", page.Commands);
            Assert.Contains(page.Commands, command => command.Contains("apply -f deploy/kubernetes/client/", StringComparison.Ordinal));
        });
    }

    [Fact]
    public void An_organisation_without_a_key_joins_with_the_edits_on_the_page()
    {
        using var copy = Overlay.CopyWithNetworks();
        copy.Replace($"{Aks}/kustomization.yaml", "  - ../../components/sealer\n", "");
        copy.Replace($"{Aks}/secrets.yaml", "        - |\n          objectName: sealer-key\n          objectType: secret\n", "");
        copy.Replace(
            $"{Aks}/secrets.yaml",
            "    - secretName: bloomcoin-sealer\n      type: Opaque\n      data:\n        - objectName: sealer-key\n          key: sealer.key\n",
            "");

        var rendered = Overlay.Render(copy.Path(Aks));

        Assert.Empty(MistakeTests.Findings(rendered));
        Assert.DoesNotMatch("[-/]sealer|sealer[-.]key|name: sealer|Bloom__Mining", rendered);
    }

    [Fact]
    public void The_steps_for_production_let_clients_only_read()
    {
        const string Component = "- ../../components/reading-clients";
        Assert.Contains($"add `{Component}` to the `components`", GuidePage.Azure.Text);
        using var copy = Overlay.CopyWithNetworks();
        copy.Replace($"{Aks}/kustomization.yaml", "components:\n", $"components:\n  {Component}\n");

        var rendered = Overlay.Render(copy.Path($"{Aks}-production"));

        Assert.Empty(MistakeTests.Findings(rendered));
        Assert.Equal(
            ["read", "read"],
            new Manifests(rendered).Silos.Select(silo => silo.Silo.Env.Single(one => one.Name == "Bloom__Cluster__ClientRights").Value));
    }

    /// <summary>Runs the script against the stand-in, whose cluster has the overlay of the network's folder.</summary>
    private static void Begin(string network)
    {
        using var copy = Overlay.CopyWithNetworks();
        var manifests = Overlay.Named(network.Split('/')[^2]).Text;
        if (network.StartsWith(Aks, StringComparison.Ordinal))
        {
            // The driver for Key Vault creates this Secret.
            var name = Overlay.Aks.Manifests.Single<SecretProviderClass>("bloomcoin").Spec.SecretObjects
                .Single(secret => secret.Data.Any(entry => entry.Key == "dashboard-token")).SecretName;
            manifests += $"---\napiVersion: v1\nkind: Secret\nmetadata:\n  name: {name}\ndata:\n  dashboard-token: dmF1bHQ=\n";
            copy.Write($"{network}/token", "vault");
        }

        copy.Write("manifests.yaml", manifests);
        copy.Write("namespace", "bloomcoin");
        var standIn = RepositoryFile.Path("tests", "BloomCoin.Deploy.Tests", "Kubernetes", "stand-in");
        foreach (var program in (string[])["kubectl", "dev"]) File.CreateSymbolicLink(copy.Path(program), standIn);

        GuidePage.Run("env",
        [
            $"PATH={copy.Root}:{Environment.GetEnvironmentVariable("PATH")}", $"CLUSTER={copy.Root}", "BLOOM=",
            "bash", "deploy/kubernetes/begin", network, "--context", "shop",
        ], copy.Root);

        var calls = File.ReadAllLines(copy.Path("calls"));
        Assert.All(calls[..^1], call => Assert.StartsWith("kubectl --context shop --namespace bloomcoin ", call));
        Assert.Equal($"dev bloom network begin {network}/network.json", calls[^1]);
        Assert.Empty(Parse(["network", "begin", "network.json"]));
    }

    private static void AssertCreated(string job) => Assert.Contains($" create job {job} --from ", GuidePage.Kubernetes.Text);

    private static IEnumerable<string> Parse(IEnumerable<string> arguments)
    {
        using var key = PrivateKey.OfDevnet();
        var address = key.Address.ToString();
        var bloom = BloomCommand.Create(new CommandContext(new LineView(TextWriter.Null, TimeProvider.System), TextWriter.Null, TextWriter.Null));
        return [.. bloom.Parse([.. arguments.Select(argument => argument == "ADDRESS" ? address : argument)]).Errors.Select(error => error.Message)];
    }
}
