using System.Collections.Concurrent;
using BloomCoin.Gateway.Blocks;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>
/// A fake clock that moves only when the test says so, so that no deadline passes because the machine is busy. A test that needs a timer
/// of the product calls <c>RunUntil</c>. Nodes that talk to each other share one clock.
/// </summary>
/// <param name="start">The date that it shows at first.</param>
internal sealed class StoppedClock(DateTimeOffset start) : FakeTimeProvider(start)
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<Delay, byte> _delays = new();
    private readonly ConcurrentDictionary<SessionRegistry, BlockFeature> _gateways = new();

    /// <summary>Creates a clock that shows the present date.</summary>
    public StoppedClock() : this(System.GetUtcNow())
    {
    }

    /// <summary>
    /// True if a test's peer withholds blocks or headers on purpose. Otherwise the clock waits for the answer to each request.
    /// </summary>
    public bool ExpectsLateAnswers { get; set; }

    /// <summary>Whether work with a deadline is in flight: a dial, a handshake, the lease of a budget, or a request to a peer.</summary>
    private bool IsBusy => HasDelay(Dialer.Timeout) || _gateways.Any(gateway => gateway.Key.All.Any(session => session.Connection.IsOpen
        && (!session.IsEstablished || session.Budget?.Ready.IsCompleted == false
            || !(ExpectsLateAnswers || gateway.Value.IsSettled(session)))));

    /// <summary>Lets the clock wait for the work of a gateway.</summary>
    public void Watch(SessionRegistry sessions, BlockFeature blocks) => _gateways[sessions] = blocks;

    public void Forget(SessionRegistry sessions) => _gateways.TryRemove(sessions, out _);

    /// <summary>Returns whether a delay or a timeout of this length has begun and is not over.</summary>
    public bool HasDelay(TimeSpan length) => HasDelay(one => one == length);

    /// <inheritdoc cref="HasDelay(TimeSpan)"/>
    public bool HasDelay(Predicate<TimeSpan> hasLength) => _delays.Keys.Any(delay => hasLength(delay.Length) && delay.End > GetUtcNow());

    /// <inheritdoc cref="RunUntil(string, Func{Task{bool}}, TimeSpan?)"/>
    public Task RunUntil(string what, Func<bool> condition, TimeSpan? step = null) =>
        RunUntil(what, () => Task.FromResult(condition()), step);

    /// <summary>Advances the clock step by step until a condition holds. It pauses while work with a deadline is in flight.</summary>
    public Task RunUntil(string what, Func<Task<bool>> condition, TimeSpan? step = null) => Eventually.True(what, step ?? Step, async () =>
    {
        if (await condition()) return true;
        if (!IsBusy) Advance(step ?? Step);
        return false;
    });

    /// <summary>Advances the clock in the same way until a task has ended.</summary>
    public async Task RunUntil(Task task, TimeSpan? step = null)
    {
        await RunUntil("the task has ended", () => task.IsCompleted, step);
        await task;
    }

    /// <inheritdoc cref="RunUntil(Task, TimeSpan?)"/>
    public async Task<T> RunUntil<T>(Task<T> task, TimeSpan? step = null)
    {
        await RunUntil((Task)task, step);
        return await task;
    }

    /// <summary>Advances the clock step by step, only while <paramref name="needsTime"/> holds, until a task has ended.</summary>
    public async Task StepWhile(Func<bool> needsTime, TimeSpan step, Task until)
    {
        await Eventually.True("the task has ended", step, () =>
        {
            if (!until.IsCompleted && needsTime()) Advance(step);
            return Task.FromResult(until.IsCompleted);
        });
        await until;
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = base.CreateTimer(callback, state, dueTime, period);
        if (dueTime <= TimeSpan.Zero || period > TimeSpan.Zero) return timer;

        // The test may advance the clock meanwhile. An end that is read before the timer exists could then hide a delay that still runs.
        var delay = new Delay(this, timer, dueTime, GetUtcNow() + dueTime);
        _delays[delay] = 0;
        return delay;
    }

    /// <summary>A timer that fires once. The clock lists it until it is disposed of.</summary>
    private sealed class Delay(StoppedClock clock, ITimer timer, TimeSpan length, DateTimeOffset end) : ITimer
    {
        public TimeSpan Length => length;

        public DateTimeOffset End => end;

        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(dueTime, period);

        public void Dispose()
        {
            clock._delays.TryRemove(this, out _);
            timer.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
