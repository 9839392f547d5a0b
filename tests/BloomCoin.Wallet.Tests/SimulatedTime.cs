using System.Collections.Concurrent;

namespace BloomCoin.Wallet.Tests;

/// <summary>Runs concurrent calls on one thread, with a clock that jumps to the next timer whenever all of them wait.</summary>
/// <remarks>
/// .NET continues some waits on its thread pool, such as that for a semaphore. So the clock stands still while no call waits for a timer.
/// </remarks>
internal sealed class SimulatedTime : TimeProvider
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly Queue<Timer> _awaited = new();
    private readonly PriorityQueue<Timer, (long Due, long Number)> _timers = new();
    private readonly ConcurrentQueue<Action> _ready = new();
    private long _now, _number;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>Whether a call waits for a timer.</summary>
    private bool IsAwaited
    {
        get
        {
            lock (_timers)
            {
                while (_awaited.TryPeek(out var oldest) && oldest.Fire is null) _awaited.Dequeue();
                return _awaited.Count > 0;
            }
        }
    }

    public override long GetTimestamp() => Interlocked.Read(ref _now);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        Add(() => callback(state), dueTime, isAwaited: true);

    /// <summary>Plans an event for which no call waits.</summary>
    public IDisposable After(TimeSpan delay, Action action) => Add(action, delay, isAwaited: false);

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
                if ((next ?? Advance()) is { } step) step();
                else Assert.True(SpinWait.SpinUntil(() => !_ready.IsEmpty || IsAwaited || task.IsCompleted, Patience), "the calls hang");
                Assert.True(_now < TimeSpan.TicksPerHour, "the calls do not end");
            }

            task.GetAwaiter().GetResult();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(outer);
        }
    }

    private Timer Add(Action fire, TimeSpan delay, bool isAwaited)
    {
        var timer = new Timer { Fire = fire };
        lock (_timers)
        {
            _timers.Enqueue(timer, (_now + delay.Ticks, _number++));
            if (isAwaited) _awaited.Enqueue(timer);
        }

        return timer;
    }

    private Action? Advance()
    {
        lock (_timers)
        {
            if (!IsAwaited || !_timers.TryDequeue(out var timer, out var place) || timer.Fire is not { } fire) return null;
            (_now, timer.Fire) = (place.Due, null);
            return fire;
        }
    }

    private sealed class Context(ConcurrentQueue<Action> ready) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => ready.Enqueue(() => d(state));
    }

    private sealed class Timer : ITimer
    {
        /// <summary>Null once it has fired, or is disposed.</summary>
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
