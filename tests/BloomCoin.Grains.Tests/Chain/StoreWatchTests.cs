using BloomCoin.Grains.Health;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Peering;
using BloomCoin.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Grains.Tests.Chain;

/// <summary>What the watch reports of a store that answers, fails, waits or hangs.</summary>
public sealed class StoreWatchTests : IAsyncDisposable
{
    private static readonly ChainStoreException
        Full = new("database or disk is full", isTransient: false, null),
        Busy = new("a silo writes", isTransient: true, null),
        Held = new("another session holds the chain's tip", isTransient: true, null) { Condition = ConditionKind.TipHeld };

    private readonly FakeTimeProvider _time = new();
    private readonly MemoryChain _chain = new(TestBranch.FromGenesis());
    private readonly SiloConditions _conditions;
    private readonly StoreWatch _watch;

    public StoreWatchTests()
    {
        _conditions = new SiloConditions(_time);
        _watch = new StoreWatch(_chain, _conditions, _time, NullLogger<StoreWatch>.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        await _watch.StopAsync(CancellationToken.None);
        _watch.Dispose();
    }

    [Fact]
    public async Task The_fault_is_that_of_the_last_check_with_a_conclusive_result()
    {
        await _watch.StartAsync(TestContext.Current.CancellationToken);
        await Check(() => Task.FromResult<string?>(null), null, null);
        await Check(() => Task.FromException<string?>(Full), ConditionKind.DatabaseReadOnly, "the store cannot write blocks: database or disk is full");
        await Check(() => Task.FromException<string?>(Busy), ConditionKind.DatabaseReadOnly, "the store cannot write blocks: database or disk is full");
        Assert.Equal(Full.Message, _watch.Fault);
        await Check(() => Task.FromException<string?>(Held), ConditionKind.TipHeld, Held.Message);
        await Check(() => Task.FromResult<string?>(null), null, null);
        await Check(() => Task.FromException<string?>(Busy), null, null);
        Assert.Null(_watch.Fault);
    }

    [Fact]
    public async Task A_store_that_hangs_is_reported_and_checked_again()
    {
        await _watch.StartAsync(TestContext.Current.CancellationToken);
        await Check(() => new TaskCompletionSource<string?>().Task, ConditionKind.DatabaseUnavailable, "the database does not answer within 3 s");
        await Check(() => Task.FromResult<string?>(null), null, null);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_pause_of_the_process_is_no_fault_of_the_store(bool driverGivesUp)
    {
        var (paused, checks) = (new TaskCompletionSource<string?>(), 0);
        _chain.Probe = () => Interlocked.Increment(ref checks) == 1 ? paused.Task : new TaskCompletionSource<string?>().Task;
        var time = new WaitCountingTime();
        using var watch = new StoreWatch(_chain, _conditions, time, NullLogger<StoreWatch>.Instance);
        await watch.StartAsync(TestContext.Current.CancellationToken);
        await Eventually.True("the watch has its period", () => time.Timers == 1);
        time.Advance(StoreWatch.Period);
        await Eventually.True("the watch waits for the store", () => time.Timers == 2);

        time.Advance(TimeSpan.FromMinutes(1));
        await Eventually.True("the watch waits again", () => time.Timers == 3);
        if (driverGivesUp) paused.SetException(new TimeoutException());
        else paused.SetResult(null);
        await Eventually.True("the next check has begun", () => Volatile.Read(ref checks) == 2);
        Assert.Equal((null, 0), (watch.Fault, _conditions.Active.Count));
        await watch.StopAsync(CancellationToken.None);
    }

    /// <summary>Lets the time pass until the store is checked with this result, and then until the conditions of the silo are the expected ones.</summary>
    private async Task Check(Func<Task<string?>> result, ConditionKind? kind, string? text)
    {
        var checks = 0;
        _chain.Probe = () =>
        {
            checks++;
            return result();
        };
        await Eventually.True($"the condition is {kind}: {text}", () =>
        {
            var active = _conditions.Active.Select(condition => ((ConditionKind?)condition.Kind, condition.Text));
            if (checks > 1 && active.SequenceEqual(kind is null ? [] : [(kind, text!)])) return true;
            _time.Advance(StoreWatch.AnswerTimeout);
            return false;
        });
    }

    private sealed class WaitCountingTime : FakeTimeProvider
    {
        private int _timers;

        public int Timers => Volatile.Read(ref _timers);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            Interlocked.Increment(ref _timers);
            return timer;
        }
    }
}
