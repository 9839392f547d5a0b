using BloomCoin.Wallet.Reading;

namespace BloomCoin.Cli.Http;

/// <summary>Reads the events of a node as they happen.</summary>
public static class NodeEvents
{
    /// <summary>Returns the events after a position; from now on without one. Outlasts an outage of a minute.</summary>
    public static IAsyncEnumerable<EventFacts> ReadEvents(
        this NodeApi node, string? after, TimeProvider time, CancellationToken cancellation) =>
        node.ReadEvents(after, time, _ => { }, cancellation);

    /// <summary>The same, and passes on the reason whenever the node says that it is not current.</summary>
    internal static IAsyncEnumerable<EventFacts> ReadEvents(
        this NodeApi node, string? after, TimeProvider time, Action<string> onLag, CancellationToken cancellation)
    {
        var events = new EventReader<EventFacts>(node.Reader with { Time = time }, "events", ApiJson.Default.EventFacts, PositionOf)
        {
            OutageTimeout = NodeReader.RepeatTimeout,
            OnLag = onLag,
        };
        return events.Read(after, cancellation).Where(what => what.Kind != "start");   // only says where the stream begins

        static string PositionOf(EventFacts what) => what.Position;
    }
}
