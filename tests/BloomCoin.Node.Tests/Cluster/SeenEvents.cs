using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Client;
using BloomCoin.Client.Connection;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>Records the events that an application receives while silos come and go.</summary>
internal sealed class SeenEvents
{
    private readonly ConcurrentQueue<NodeEvent> _events = [];

    /// <summary>Reads events, and resumes if the node is unreachable for longer than the client retries, which can happen on a busy machine.</summary>
    public async Task Follow(IBloomClient node, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                await foreach (var what in node.Events.Read(_events.LastOrDefault()?.Position, stop)) _events.Enqueue(what);
            }
            catch (NodeUnreachableException exception)
            {
                Report.Line(exception.Message);
            }
        }
    }

    /// <summary>Waits for two more tips.</summary>
    public async Task Grow(string when)
    {
        var start = TimeProvider.System.GetTimestamp();
        var before = _events.OfType<TipMoved>().Count();
        await Eventually.True($"two more tips are reported when {when}", () => _events.OfType<TipMoved>().Count() >= before + 2);
        Report.Line($"{when}: two more tips after {TimeProvider.System.GetElapsedTime(start).TotalSeconds:0.0} s");
    }

    /// <summary>
    /// Checks that no event is missing or duplicated within an epoch of the log, that the application was told when the log was lost with its silo, and that the chain grew.
    /// </summary>
    public void AreInOrder()
    {
        foreach (var epoch in _events.GroupBy(what => what.Position.Epoch))
        {
            var numbers = epoch.Select(what => what.Position.Sequence).ToList();
            Assert.Equal(Enumerable.Range(0, numbers.Count).Select(i => numbers[0] + i), numbers);
        }

        Assert.NotEmpty(_events.OfType<EventsMissed>());
        var heights = _events.OfType<TipMoved>().Select(tip => tip.Height).ToList();
        Assert.Equal(heights.Order(), heights);
    }
}
