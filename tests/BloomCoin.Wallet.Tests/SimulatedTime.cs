using System.Collections.Concurrent;

namespace BloomCoin.Wallet.Tests;

/// <summary>Runs concurrent calls on one thread, with a clock that jumps to the next timer whenever all of them wait.</summary>
internal sealed class SimulatedTime : TimeProvider
{
    private readonly PriorityQueue<Timer, (long Due, long Number)> _timers = new();
    private readonly ConcurrentQueue<Action> _ready = new();
    private long _now, _number;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _now);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer { Fire = () => callback(state) };
        lock (_timers) _timers.Enqueue(timer, (_now + dueTime.Ticks, _number++));
        return timer;
    }

    public void After(TimeSpan delay, Action action) => CreateTimer(_ => action(), null, delay, Timeout.InfiniteTimeSpan);

    /// <summary>Runs work to its end, which must come within a simulated hour.</summary>
    public void Run(Func<Task> work)
    {
        var (outer, context) = (SynchronizationContext.Current, new Context(_ready));
        try
        {
            SynchronizationContext.SetSynchronizationContext(context);
            var task = work();
            while (!task.IsCompleted)
            {
                // Timers fire outside the context, so that HttpClient continues on this thread too.
                var isReady = _ready.TryDequeue(out var next);
                SynchronizationContext.SetSynchronizationContext(isReady ? context : null);
                (next ?? Advance())?.Invoke();
                Assert.True(_now < TimeSpan.TicksPerHour, "the calls do not end");
            }

            task.GetAwaiter().GetResult();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(outer);
        }
    }

    private Action? Advance()
    {
        lock (_timers)
        {
            if (!_timers.TryDequeue(out var timer, out var place)) return null;
            if (timer.Fire is not null) _now = place.Due;
            return timer.Fire;
        }
    }

    private sealed class Context(ConcurrentQueue<Action> ready) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => ready.Enqueue(() => d(state));
    }

    private sealed class Timer : ITimer
    {
        public Action? Fire { get; set; }

        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException();

        public void Dispose() => Fire = null;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
