using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Tls;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>
/// Two mining nodes that share phases, and a sealer that votes. Collects the metrics of the first one and of the sealer until all
/// documented ones have appeared.
/// </summary>
public sealed class ScrapedNode : IAsyncLifetime
{
    private readonly NodeStore _store = NodeStore.Sqlite(), _otherStore = NodeStore.Sqlite(), _voterStore = NodeStore.Sqlite();
    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-scraped-");
    private readonly TestAuthority _authority = new("scraped");
    private NodeProcess _node = null!, _voter = null!;   // processes of their own, because metrics belong to a process
    private HostedNode _other = null!;

    internal Scrape Seen { get; } = new();

    /// <summary>The port for peers.</summary>
    internal int Port => _node.Ports.Gateway;

    /// <summary>The first digits of the voting sealer's key.</summary>
    internal string Sealer { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        string[] more = ["--Bloom:Gossip:Interval=00:00:00.500"];
        _node = await NodeProcess.Start(new NodeSettings(_store, Network: "devnet", RoundsPerSecond: 50) { More = more });
        _other = await HostedNode.Start(new NodeSettings(_otherStore, Network: "devnet", Connect: _node.Ports.GatewayAddress, RoundsPerSecond: 50) { More = more });
        _voter = await StartVoter();

        // Some metrics exist only for moments, such as those of a merge, which ends with the next block. So combine several answers.
        var awaited = MetricsPage.Rows.Keys.ToHashSet(StringComparer.Ordinal);
        await Eventually.True("the node has shown all documented metrics", async () =>
        {
            await Look();
            Seen.Add(await _voter.Metrics());
            return awaited.IsSubsetOf(Seen.OwnFamilies);
        }).ContinueWith(_ => { }, TaskScheduler.Default);   // the tests report missing metrics
    }

    internal async Task Look() => Seen.Add(await _node.Metrics());

    public async ValueTask DisposeAsync()
    {
        await _voter.DisposeAsync();
        await _other.DisposeAsync();
        await _node.DisposeAsync();
        _otherStore.Dispose();
        _store.Dispose();
        _voterStore.Dispose();
        _authority.Dispose();
        _folder.Delete(recursive: true);
    }

    private async Task<NodeProcess> StartVoter()
    {
        using var key = PrivateKey.Generate();
        var (keyFile, definition) = (Path.Combine(_folder.FullName, "sealer.key"), Path.Combine(_folder.FullName, "network.json"));
        KeyFile.Create(keyFile, key);
        Sealer = $"{key.Address}"[..12];
        var now = (uint)TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        var network = new NetworkDefinition("shop", now, 2, [key.Address], [], []) { Quorum = 1 };
        await File.WriteAllTextAsync(definition, network.ToJson());
        FirstStartFile.Create(_folder.FullName, ChainParameters.Sealed(network).GenesisHash);
        var tls = TlsCluster.Keys("Bloom:Cluster:Tls", _authority.Issue("silo")).Select(file => $"--{file.Key}={file.Value}");
        return await NodeProcess.Start(
            new NodeSettings(_voterStore, definition, RoundsPerSecond: 100)
            {
                More = [$"--Bloom:Mining:KeyFile={keyFile}", .. tls],
            });
    }
}
