using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>A fake clock that can jump by days, and whose time of day can be wrong while its durations are right.</summary>
internal sealed class JumpingTime(DateTimeOffset start) : FakeTimeProvider(start)
{
    private readonly ConcurrentDictionary<TimeSpan, bool> _started = new();

    /// <summary>How far the time of day is ahead. Changing it is like setting the machine's clock.</summary>
    public TimeSpan Error { get; set; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Error;

    public override long GetTimestamp() => base.GetUtcNow().Ticks;

    /// <summary>Returns whether a timer of this length was started. An advance before that does not count for the timer.</summary>
    public bool HasStartedTimer(TimeSpan dueTime) => _started.ContainsKey(dueTime);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = period > TimeSpan.Zero
            ? new SkippingTimer(this, () => callback(state), dueTime, period)
            : base.CreateTimer(callback, state, dueTime, period);
        _started[dueTime] = true;
        return timer;
    }

    /// <summary>A periodic timer that skips missed periods, as a real one does. A jump of two weeks is one tick.</summary>
    private sealed class SkippingTimer : ITimer
    {
        private readonly Lock _lock = new();
        private readonly Action _tick;
        private readonly ITimer _next;
        private TimeSpan _period;

        public SkippingTimer(TimeProvider time, Action tick, TimeSpan dueTime, TimeSpan period)
        {
            (_tick, _next) = (tick, time.CreateTimer(Tick, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
            Change(dueTime, period);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _period = period > TimeSpan.Zero ? period : Timeout.InfiniteTimeSpan;
            lock (_lock) return _next.Change(dueTime, Timeout.InfiniteTimeSpan);
        }

        public void Dispose()
        {
            lock (_lock) _next.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Tick(object? state)
        {
            Change(_period, _period);
            _tick();
        }
    }
}
