using BloomCoin.Abstractions;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Events;

/// <summary>Reads a cluster's event log from its current position on, and continues after the silo of the log has died.</summary>
internal sealed class EventReader
{
    private readonly ChainCluster _cluster;
    private readonly Queue<NodeEvent> _read = [];
    private EventPosition? _position;

    private EventReader(ChainCluster cluster) => _cluster = cluster;

    public static async Task<EventReader> Start(ChainCluster cluster)
    {
        var reader = new EventReader(cluster);
        await reader.ReadPage();
        return reader;
    }

    /// <summary>Returns the next events of a kind and skips others.</summary>
    public async Task<List<T>> Take<T>(int count)
        where T : NodeEvent
    {
        var taken = new List<T>();
        while (taken.Count < count)
        {
            if (await Next() is T wanted) taken.Add(wanted);
        }

        return taken;
    }

    public async Task<NodeEvent> Next()
    {
        if (_read.Count == 0)
            await Eventually.True("an event arrives", async () => await ChainCluster.Succeeds(ReadPage) && _read.Count > 0);
        return _read.Dequeue();
    }

    private async Task ReadPage()
    {
        var page = await _cluster.Grains.GetGrain<IEventLogGrain>(IEventLogGrain.Key).Read(_position, IEventLogGrain.Capacity);
        foreach (var what in _position is null ? [] : page.Events) _read.Enqueue(what);
        _position = page.End;
    }
}
