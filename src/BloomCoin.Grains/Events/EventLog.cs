using BloomCoin.Abstractions;

namespace BloomCoin.Grains.Events;

/// <summary>The newest events of one epoch, and the readers that wait for the next one. Thread-safe.</summary>
internal sealed class EventLog(Guid epoch, TimeProvider time, int capacity = IEventLogGrain.Capacity)
{
    private readonly Lock _lock = new();
    private readonly EventRing _ring = new(epoch, time, capacity);

    /// <summary>Completes with the next event.</summary>
    private TaskCompletionSource _news = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private int _waiting;

    /// <summary>Ends all waits, because a silo that stops waits for its open calls.</summary>
    public CancellationToken Stopping { get; init; }

    /// <inheritdoc cref="IEventLogGrain.Publish"/>
    public void Publish(NodeEvent[] events)
    {
        using var locked = _lock.EnterScope();
        foreach (var what in events) _ring.Add(what);
        if (_waiting == 0) return;
        _news.SetResult();
        _news = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <inheritdoc cref="IEventLogGrain.Read"/>
    public async Task<EventPage> Read(EventPosition? after, int max)
    {
        Task? news = null;
        lock (_lock)
        {
            if (after is not { } position) return new EventPage(_ring.End, [], IsCrowded: false);
            if (!_ring.HasNewsAfter(position))
            {
                if (_waiting >= IEventLogGrain.MaxWaiting || Stopping.IsCancellationRequested)
                    return new EventPage(position, [], IsCrowded: true);
                (news, _waiting) = (_news.Task, _waiting + 1);
            }
        }

        if (news is not null) await WaitFor(news);
        lock (_lock) return _ring.ReadAfter(after.Value, Math.Clamp(max, 1, IEventLogGrain.Capacity));
    }

    private async Task WaitFor(Task news)
    {
        await news.WaitAsync(IEventLogGrain.LongestWait, time, Stopping)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        lock (_lock) _waiting--;
    }
}

/// <summary>A ring buffer with the newest events of one epoch, numbered from 1. Not thread-safe.</summary>
/// <remarks>The largest events, which list transactions, take 3.3 KB each.</remarks>
internal sealed class EventRing(Guid epoch, TimeProvider time, int capacity = IEventLogGrain.Capacity)
{
    private readonly NodeEvent[] _events = new NodeEvent[capacity];
    private long _newest;

    /// <summary>The position after the newest event.</summary>
    public EventPosition End => new(epoch, _newest);

    private long Oldest => Math.Max(1, _newest - _events.Length + 1);

    public void Add(NodeEvent what)
    {
        _newest++;
        _events[_newest % _events.Length] = what with { Position = End, At = time.GetUtcNow() };
    }

    /// <summary>
    /// Returns whether there are events after a position. Always true for a position of another epoch, whose reader must learn that it missed events.
    /// </summary>
    public bool HasNewsAfter(EventPosition position) => position.Epoch != epoch || position.Sequence < _newest;

    /// <summary>Returns the first events after a position. If events between were overwritten, an <see cref="EventsMissed"/> comes first.</summary>
    public EventPage ReadAfter(EventPosition position, int max)
    {
        if (!HasNewsAfter(position)) return new EventPage(End, [], IsCrowded: false);
        var isSameEpoch = position.Epoch == epoch;
        var next = isSameEpoch ? Math.Max(position.Sequence, 0) + 1 : 1;
        var first = Math.Max(next, Oldest);
        var events = new List<NodeEvent>();
        if (!isSameEpoch || first > next) events.Add(Missed(first, isSameEpoch ? first - next : null));
        for (var at = first; at <= _newest && events.Count < max; at++) events.Add(_events[at % _events.Length]);
        return new EventPage(events[^1].Position, [.. events], IsCrowded: false);
    }

    private EventsMissed Missed(long first, long? count) => new(count) { Position = new EventPosition(epoch, first - 1), At = time.GetUtcNow() };
}
