using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>Two mining nodes that share phases. Collects the metrics of the first one until all documented ones have appeared.</summary>
public sealed class ScrapedNode : IAsyncLifetime
{
    private readonly NodeStore _store = NodeStore.Sqlite(), _otherStore = NodeStore.Sqlite();
    private NodeProcess _node = null!;   // a process of its own, because metrics belong to a process
    private HostedNode _other = null!;

    internal Scrape Seen { get; } = new();

    /// <summary>The port for peers.</summary>
    internal int Port => _node.Ports.Gateway;

    public async ValueTask InitializeAsync()
    {
        string[] more = ["--Bloom:Gossip:Interval=00:00:00.500"];
        _node = await NodeProcess.Start(new NodeSettings(_store, Network: "devnet", RoundsPerSecond: 50) { More = more });
        _other = await HostedNode.Start(new NodeSettings(_otherStore, Network: "devnet", Connect: _node.Ports.GatewayAddress, RoundsPerSecond: 50) { More = more });

        // Some metrics exist only for moments, such as those of a merge, which ends with the next block. So combine several answers.
        var awaited = MetricsPage.Rows.Keys.ToHashSet(StringComparer.Ordinal);
        await Eventually.True("the node has shown all documented metrics", async () =>
        {
            await Look();
            return awaited.IsSubsetOf(Seen.OwnFamilies);
        }).ContinueWith(_ => { }, TaskScheduler.Default);   // the tests report missing metrics
    }

    internal async Task Look() => Seen.Add(await _node.Metrics());

    public async ValueTask DisposeAsync()
    {
        await _other.DisposeAsync();
        await _node.DisposeAsync();
        _otherStore.Dispose();
        _store.Dispose();
    }
}
