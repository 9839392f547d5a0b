namespace BloomCoin.Simulation.Finality.Nodes;

/// <summary>A process on the simulation's only thread. Each await ends a step, after which it can die or pause.</summary>
/// <param name="world">The schedule.</param>
/// <param name="name">Its name in the story.</param>
/// <param name="clockError">Returns how far its time of day is ahead. Timers and durations are always right.</param>
internal sealed class VirtualProcess(World world, string name, Func<TimeSpan> clockError) : SynchronizationContext
{
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private TimeSpan _pausedUntil;
    private Action? _trap;
    private int _untilTrap;

    public World World => world;

    public string Name => name;

    public TimeProvider Time => field ??= new Clock(this, clockError);

    public bool IsAlive { get; private set; } = true;

    public bool IsPaused => world.Time.Elapsed < _pausedUntil;

    public void Kill() => IsAlive = false;

    public void Pause(TimeSpan duration) => _pausedUntil = world.Time.Elapsed + duration;

    /// <summary>Lets a fault strike at an await, after a number of others.</summary>
    public void Trap(int awaits, Action fault) => (_untilTrap, _trap) = (awaits, fault);

    public override void Post(SendOrPostCallback d, object? state)
    {
        if (Environment.CurrentManagedThreadId == _thread) After(TimeSpan.Zero, () => d(state));
        else world.Fail($"{name} has used another thread, so its seed does not repeat this schedule");
    }

    /// <summary>Runs a step of the process after a time.</summary>
    public void After(TimeSpan delay, Action step) => world.Time.Schedule(delay, () =>
    {
        if (IsAlive && _trap is { } fault && _untilTrap-- == 0)
        {
            _trap = null;
            fault();
        }

        Run(step);
    });

    /// <summary>Returns a task that completes in a step of the process, after a time.</summary>
    public Task Delay(TimeSpan delay)
    {
        var done = new TaskCompletionSource();
        After(delay, done.SetResult);
        return done.Task;
    }

    private void Run(Action step)
    {
        if (!IsAlive) return;
        if (IsPaused)
        {
            world.Time.Schedule(_pausedUntil - world.Time.Elapsed, () => Run(step));
            return;
        }

        SetSynchronizationContext(this);
        step();
        SetSynchronizationContext(null);
    }

    private sealed class Clock(VirtualProcess process, Func<TimeSpan> error) : TimeProvider
    {
        private readonly VirtualTime _time = process.World.Time;

        public override long TimestampFrequency => _time.TimestampFrequency;

        public override long GetTimestamp() => _time.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => _time.GetUtcNow() + error();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            _time.CreateTimer(_ => process.Run(() => callback(state)), state: null, dueTime, period);
    }
}
