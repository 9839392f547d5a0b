using BloomCoin.Abstractions;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Core.Internal;

namespace BloomCoin.Grains.Tests.Placement;

/// <summary>The Chain and Mempool grains on different silos, as after the chain has moved to the first silo with a sealer's key.</summary>
[Trait("Needs", "Time")]
public sealed class ApartTests : IAsyncLifetime
{
    private readonly TaskCompletionSource _paused = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ChainCluster _cluster = null!;
    private volatile Func<Task>? _fault;
    private int _spoiled;

    private IMempoolFeed Feed => _cluster.Services.GetRequiredService<IGrainFactory>().GetGrain<IMempoolFeed>(0);

    public async ValueTask InitializeAsync()
    {
        // Only recent blocks count for the times of payments.
        var recent = (uint)TimeProvider.System.GetUtcNow().AddSeconds(-115).ToUnixTimeSeconds();
        var network = Owner.NetworkOf(new Owner("miner")).Definition! with { GenesisTime = recent };
        _cluster = await ChainCluster.StartFunded(network: BloomCoin.Chain.ChainParameters.Sealed(network));
        await _cluster.Held();
        var keyed = await _cluster.Add(_cluster.Miner.Key, Observe);
        var management = _cluster.Grains.GetGrain<IManagementGrain>(0);
        await Eventually.Passes(async () =>
        {
            // A call that was on its way can activate the grain again where it was.
            if (_cluster.Local.End is not null) await _cluster.Chain.AsReference<IGrainManagementExtension>().MigrateOnIdle();
            await _cluster.Chain.GetTip();
            Assert.Equal(keyed.SiloAddress, await management.GetActivationAddress(_cluster.Chain));
            Assert.Equal(_cluster.Silo, await management.GetActivationAddress(_cluster.Mempool));
            Assert.Null(_cluster.Local.End);
        });
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_payment_leaves_the_pool_with_its_block_is_timed_and_returns_in_a_reorganisation()
    {
        var (fork, payment) = (_cluster.Branch.ForkAt(20), _cluster.Pay(1));
        await _cluster.Submit(payment);
        _cluster.Time.Advance(TimeSpan.FromSeconds(1));
        await _cluster.Append(_cluster.Branch.Mine(1, payment), 21);
        await _cluster.AwaitHeld();
        var vitals = _cluster.Grains.GetGrain<IVitalsGrain>(0);
        await Eventually.Passes(async () => Assert.Equal(TimeSpan.FromSeconds(1), (await vitals.GetVitals()).Recent?.Median));

        _cluster.Time.Advance(TimeSpan.FromMilliseconds(300));
        Assert.Equal(TimeSpan.FromMilliseconds(300), (await Feed.WaitForWork(null)).TipAge);

        await _cluster.Append(fork.Extend(2, nonce: 2), 21);
        await _cluster.AwaitHeld(payment.Id);
    }

    [Fact]
    public async Task With_a_backlog_a_payment_waits_for_a_slow_block()
    {
        await FillHalfABlock();
        var (store, before) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), _cluster.StoreCalls.Count);
        _cluster.HoldBlocks(store.Task);
        var block = _cluster.Append(_cluster.Branch.Mine(1), 21);
        await Eventually.True("the block waits for the store", () => _cluster.StoreCalls.Skip(before).Contains("Append"));
        _cluster.Time.Advance(Arrivals.SlowAfter);

        var payment = _cluster.Submit(_cluster.Pay(1));
        await Task.WhenAny(payment, _paused.Task).WaitAsync(Eventually.Limit);
        var held = await _cluster.Held();
        store.SetResult();
        await block;

        Assert.DoesNotContain(_cluster.Pay(1).Id, held);
        Assert.Equal(SubmitOutcome.Accepted, Assert.Single(await payment).Outcome);
    }

    [Fact]
    public async Task Payments_and_miners_go_on_when_the_optional_calls_hang_fail_or_are_unknown()
    {
        await FillHalfABlock();
        var (end, payment) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), _cluster.Branch.Coinbase(1));
        foreach (var fault in (Func<Task>[])[() => end.Task, () => throw new IOException("lost"), () => throw new TypeLoadException()])
        {
            (_fault, payment) = (fault, _cluster.Miner.Pay(payment, 1000));
            var (verdicts, work) = (_cluster.Submit(payment), Feed.WaitForWork(null));
            if (!end.Task.IsCompleted)
            {
                await Eventually.True("both calls hang", () => Volatile.Read(ref _spoiled) == 2);
                await _cluster.Held();   // its turn comes after the pool has set its timers
                _cluster.Time.Advance(TimeSpan.FromSeconds(2));
            }

            await Task.WhenAll(verdicts, work).WaitAsync(Eventually.Limit);
            end.TrySetCanceled();
            Assert.Equal((SubmitOutcome.Accepted, _cluster.Branch.Tip), ((await verdicts)[0].Outcome, (await work).End.Tip.Hash));
        }
    }

    private async Task FillHalfABlock() => Assert.All(
        await _cluster.Submit([.. Enumerable.Range(2, 12).Select(coin => _cluster.Pay(coin, fee: 200_000, outputs: 2400))]),
        verdict => Assert.Equal(SubmitOutcome.Accepted, verdict.Outcome));

    private Task Observe(IIncomingGrainCallContext call)
    {
        if (call.MethodName is "WaitForSlowBlocks" or "GetAge" && _fault is { } fault)
        {
            Interlocked.Increment(ref _spoiled);
            return fault();
        }

        var answer = call.Invoke();
        if (call.MethodName == "WaitForSlowBlocks" && !answer.IsCompleted) _paused.TrySetResult();
        return answer;
    }
}
