using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>
/// An organisation that follows deploy/kubernetes/README.md to run a sealer on Azure, in a namespace of its own. Its pods are processes, and its load
/// balancer's address is that of the first gateway.
/// </summary>
internal sealed class Organisation : IAsyncDisposable
{
    private const string Folder = "deploy/kubernetes/overlays/aks", Definition = Folder + "/network/network.json", Key = "sealer.key";

    private static readonly string Token = new('0', 48);
    private static readonly HttpClient Http = new();

    private readonly string _name;
    private readonly RepositoryCopy _copy = Overlay.Copy();
    private readonly IReadOnlyList<LabHost> _computeHosts, _gatewayHosts;

    /// <param name="name">The name of the namespace.</param>
    /// <param name="lab">The network between the pods of all organisations.</param>
    /// <param name="compute">The number of compute silos.</param>
    /// <param name="gateways">The number of gateways that are started during the test.</param>
    public Organisation(string name, NetworkLab lab, int compute, int gateways)
    {
        _name = name;
        _computeHosts = [.. Enumerable.Range(0, compute).Select(_ => lab.Add())];
        _gatewayHosts = [.. Enumerable.Range(0, gateways).Select(_ => lab.Add())];
    }

    public IReadOnlyList<RehearsedPod> Compute { get; private set; } = [];

    public IReadOnlyList<RehearsedPod> Gateways { get; private set; } = [];

    private string PeerAddress => $"{_gatewayHosts[0].Address}:8333";

    /// <summary>Creates a network with one sealer, as step 6 of the guide for Azure says, but with blocks at the usual pace.</summary>
    public NetworkDefinition CreateNetwork()
    {
        GuidePage.Azure.Bloom("network new", _copy.Root, ("\"$(out peerAddress):8333\"", PeerAddress), ("--coins 1000000", ""));
        File.Move(_copy.Path($"{Folder}/network/sealer-1.key"), _copy.Path(Key));
        return NetworkDefinition.Parse(File.ReadAllBytes(_copy.Path(Definition)));
    }

    /// <summary>Creates a key to join the network of another organisation, and returns its address.</summary>
    public Hash256 CreateKey()
    {
        var facts = GuidePage.Kubernetes.Bloom("keygen", _copy.Root);
        return Hash256.Parse(facts.Split('\n')[0].Split(' ')[^1]);
    }

    /// <summary>Renders the overlay after the edits that the guides describe, and prepares its pods.</summary>
    /// <param name="network">The definition of the network.</param>
    /// <param name="database">The connection string of the organisation's database.</param>
    public void Deploy(NetworkDefinition network, string database)
    {
        _copy.Write(Definition, network.ToJson());
        _copy.Replace($"{Folder}/settings.yaml", "peerAddress: 203.0.113.1:8333", $"peerAddress: {PeerAddress}");
        _copy.Replace($"{Folder}/compute.yaml", "replicas: 3", $"replicas: {_computeHosts.Count}");
        _copy.Replace($"{Folder}/kustomization.yaml", "namespace: bloomcoin", $"namespace: {_name}");

        var rendered = Overlay.Render(_copy.Path(Folder));
        Assert.Empty(MistakeTests.Findings(rendered));
        var manifests = new Manifests(rendered);
        Assert.All(manifests.Namespaces, found => Assert.Equal(_name, found));
        var vault = Vault(database);
        Compute = Pods("compute", _computeHosts);
        Gateways = Pods("gateway", _gatewayHosts);

        List<RehearsedPod> Pods(string workload, IEnumerable<LabHost> hosts) => [.. hosts.Select((host, number) =>
            new RehearsedPod(manifests, manifests.WorkloadNamed(workload), $"{_name}-{workload}-{number + 1}", host, vault))];
    }

    /// <summary>Lets the only sealer begin its chain, as deploy/kubernetes/begin does through its tunnel to the pod's loopback address.</summary>
    public async Task BeginChain()
    {
        var bloom = Path.Combine(AppContext.BaseDirectory, "cli", "bloom.dll");
        await using var process = ChildProcess.StartCommand(
            "bloom", [.. _computeHosts[0].Under, "dotnet", bloom, "network", "begin", _copy.Path(Definition)],
            environment: [("BLOOM_TOKEN", Token)]);
        Assert.True(await process.Exit() == 0, process.Everything);
    }

    /// <summary>Returns the hash of a block and the number of sealers that have confirmed it, as the first gateway knows them; null if there is no such block.</summary>
    public async Task<(string? Hash, int Sealers)?> Block(int height)
    {
        using var answer = await Http.GetAsync(new Uri($"http://{Gateways[0].Address}:8080/api/v1/blocks/{height}"));
        if (!answer.IsSuccessStatusCode) return null;
        var block = JsonElement.Parse(await answer.Content.ReadAsStringAsync());
        return (block.GetProperty("header").GetProperty("hash").GetString(), block.GetProperty("confirmations").GetProperty("sealers").GetInt32());
    }

    /// <summary>Returns the keys that the peers of the cluster have proved.</summary>
    public async Task<HashSet<Hash256>> KeysOfPeers()
    {
        var peers =
            JsonElement.Parse(await Http.GetStringAsync(new Uri($"http://{Gateways[0].Address}:8080/api/v1/peers"))).GetProperty("peers");
        return [.. peers.EnumerateArray().Where(peer => peer.TryGetProperty("key", out _))
            .Select(peer => Hash256.Parse($"{peer.GetProperty("key")}"))];
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Compute.Concat(Gateways).Select(pod => pod.DisposeAsync().AsTask()));
        _copy.Dispose();
    }

    /// <summary>Returns the contents of the Key Vault, with certificates from the commands in docs/security.md.</summary>
    private Dictionary<string, string> Vault(string database)
    {
        GuidePage.Run("bash", ["-e", "-c", GuidePage.Security.Blocks.First()], _copy.Root);
        return new(StringComparer.Ordinal)
        {
            ["postgres-connection-string"] = database,
            ["dashboard-token"] = Token,
            ["silo-crt"] = Read("silo.crt"),
            ["silo-key"] = Read("silo.key"),
            ["cluster-ca"] = Read("ca.crt"),
            ["sealer-key"] = Read(Key),
        };

        string Read(string file) => File.ReadAllText(_copy.Path(file));
    }
}
