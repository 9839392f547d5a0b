namespace BloomCoin.Simulation;

/// <summary>A clock that jumps from one event to the next. Hours of a network pass in seconds, and the same events give the same run.</summary>
/// <remarks>
/// All events run on the thread that calls <see cref="RunUntil"/>, ordered by time and then by when they were scheduled. Code that awaits a timer of this
/// clock continues within the timer's event.
/// </remarks>
/// <param name="start">The time of day at the start.</param>
public sealed class VirtualTime(DateTimeOffset start) : TimeProvider
{
    private readonly PriorityQueue<Action, (long At, long Number)> _events = new();
    private long _now, _scheduled;

    /// <summary>The time since the start.</summary>
    public TimeSpan Elapsed => new(_now);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _now;

    public override DateTimeOffset GetUtcNow() => start + Elapsed;

    /// <summary>Schedules an event.</summary>
    public void Schedule(TimeSpan after, Action happens) => _events.Enqueue(happens, (_now + after.Ticks, _scheduled++));

    /// <summary>Runs events until a condition holds, which is checked after each of them, or until a time has come.</summary>
    /// <param name="isReached">The condition.</param>
    /// <param name="end">The latest time, counted from the start.</param>
    /// <returns>Whether the condition holds.</returns>
    public bool RunUntil(Func<bool> isReached, TimeSpan end)
    {
        // With a synchronisation context, awaiting code would continue elsewhere, after the next event.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            while (!isReached())
            {
                if (!_events.TryPeek(out var happens, out var next) || next.At > end.Ticks)
                {
                    _now = Math.Max(_now, end.Ticks);
                    return false;
                }

                _events.Dequeue();
                _now = next.At;
                happens();
            }

            return true;
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class VirtualTimer(VirtualTime time, Action callback) : ITimer
    {
        /// <summary>Incremented by every change. The events of earlier settings do nothing.</summary>
        private int _changes;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var change = ++_changes;
            if (dueTime == Timeout.InfiniteTimeSpan) return true;
            time.Schedule(dueTime, () =>
            {
                if (change != _changes) return;
                if (period > TimeSpan.Zero) Change(period, period);
                callback();
            });
            return true;
        }

        public void Dispose() => _changes++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
