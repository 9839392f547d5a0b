using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;

namespace BloomCoin.Client;

/// <summary>Reads the node's events as they happen.</summary>
public interface IEventsClient
{
    /// <summary>
    /// Returns the current end of the event log. To follow a node without a gap, get the position first, then query the node's state, and then
    /// read the events after the position.
    /// </summary>
    Task<EventPosition> GetPosition(CancellationToken cancellation = default);

    /// <summary>
    /// Returns the events after a position in order, and waits for new ones. Reading continues when silos of the node fail. Events that the node
    /// no longer has are replaced by one <see cref="EventsMissed"/>. When reading fails with <see cref="NodeUnreachableException"/>, it can be
    /// resumed after the position of the last event. The client of <c>AddBloomCoinBackgroundClient</c> does that by itself.
    /// </summary>
    /// <param name="after">The position of the last event that was read; null to start with the next event.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    IAsyncEnumerable<NodeEvent> Read(EventPosition? after = null, CancellationToken cancellation = default);
}

/// <inheritdoc cref="IEventsClient"/>
internal sealed class EventsClient(IGrainFactory grains, NodeCalls calls, TimeProvider time) : IEventsClient
{
    /// <summary>The number of events to request at once: at most 850 KB, if all of them list transactions.</summary>
    private const int MaxEvents = 256;

    /// <summary>How long to wait between polls when the node has no capacity for another waiting reader.</summary>
    private static readonly TimeSpan CrowdedPause = TimeSpan.FromSeconds(2);

    private readonly SharedCalls<EventPosition, EventPage> _pages = new();

    /// <summary>Continues the followers of this client.</summary>
    public Outages Outages { get; init; } = Outages.Unlogged;

    /// <summary>Whether followers of events and payments wait for the end of an outage, instead of failing.</summary>
    public bool WaitsForNode { get; init; }

    private IEventLogGrain Log => grains.GetGrain<IEventLogGrain>(IEventLogGrain.Key);

    public static Outages OutagesOf(IEventsClient events) => (events as EventsClient)?.Outages ?? Outages.Unlogged;

    public async Task<EventPosition> GetPosition(CancellationToken cancellation = default) =>
        (await calls.Retry(() => Log.Read(after: null, 1), cancellation)).End;

    public IAsyncEnumerable<NodeEvent> Read(EventPosition? after = null, CancellationToken cancellation = default) => WaitsForNode
        ? Outages.Follow(
            async stop => after ?? await GetPosition(stop), position => ReadPages(position, default), what => what.Position, cancellation)
        : ReadPages(after, cancellation);

    private async IAsyncEnumerable<NodeEvent> ReadPages(EventPosition? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var position = after ?? await GetPosition(cancellation);
        while (true)
        {
            var (end, events, isCrowded) = await ReadShared(position, cancellation);
            foreach (var what in events) yield return what;
            position = end;
            if (isCrowded) await Task.Delay(CrowdedPause, time, cancellation);
        }
    }

    /// <summary>Reads the page after a position. All readers that wait there share one call.</summary>
    private Task<EventPage> ReadShared(EventPosition position, CancellationToken cancellation) => _pages.Call(
        position, () => calls.RetryLongPoll(() => Log.Read(position, MaxEvents), IEventLogGrain.LongestWait, CancellationToken.None),
        cancellation);
}
