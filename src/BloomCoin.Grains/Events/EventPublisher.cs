using BloomCoin.Abstractions;
using BloomCoin.Ledger;

namespace BloomCoin.Grains.Events;

/// <summary>Publishes events to the event log.</summary>
/// <remarks>
/// One-way: the publisher neither waits for the log nor receives its failures. An event that is lost on the way gets no number, so readers do not
/// notice it.
/// </remarks>
internal sealed class EventPublisher(IGrainFactory grains)
{
    /// <summary>The log while its grain is on this silo. Events then need no call, of which a fast block would cause several.</summary>
    public HeldHere<EventLog> Here { get; } = new();

    private IEventLogGrain Log => field ??= grains.GetGrain<IEventLogGrain>(IEventLogGrain.Key);

    public void Publish(params NodeEvent[] events)
    {
        if (events.Length == 0) return;
        if (Here.Value is { } log) log.Publish(events);
        else Log.Publish(events).Ignore();
    }
}
