using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Pool;

public sealed class DrainRateTests
{
    private static readonly TimeSpan BlockTime = TimeSpan.FromMilliseconds(200);

    private readonly FakeTimeProvider _time = new();
    private readonly DrainRate _rate;

    public DrainRateTests() => _rate = new DrainRate(BlockTime, _time);

    [Theory, InlineData(20_000), InlineData(200_000), InlineData(2_000_000)]
    public void A_sender_that_fills_the_allowance_soon_fills_the_blocks_and_its_backlog_lasts_at_most_a_period(long capacity)
    {
        var pending = 200L;
        for (var height = 1; height < 100; height++)
        {
            _time.Advance(BlockTime);
            var taken = Math.Min(pending, capacity);
            _rate.NoteTip(height, taken);
            pending = Math.Max(pending - taken, _rate.GetAllowance(finalHeight: height)!.Value);
            Assert.InRange(pending, height > 10 ? capacity : 0, (long)(capacity * (_rate.Period / BlockTime)));
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Beside_a_backlog_a_batch_waits_for_the_next_block_unless_the_quorum_is_away(bool hasQuorum)
    {
        await using var scene = await PoolScene.Start(Owner.NetworkOf(new Owner("miner")));
        await scene.Submit(scene.Pay(1));
        await scene.Append(scene.Branch.Mine(1, scene.Pay(1)), from: 21);
        scene.FinalHeight = hasQuorum ? 21 : 20;
        var payroll = Enumerable.Range(2, 3).Select(coinbase => scene.Pay(coinbase, outputs: 2400)).ToArray();
        await scene.Submit(payroll);

        var batch = scene.Submit(scene.Pay(5), scene.Pay(6));
        await scene.Submit(scene.Pay(7));
        await scene.Submit(scene.Pay(8));   // the line of batches has had its turn
        Assert.Equal(hasQuorum ? 5 : 7, (await scene.Held()).Length);

        await scene.Append(scene.Branch.Mine(1, payroll), from: 22);
        Assert.All(await batch, verdict => Assert.Equal(SubmitOutcome.Accepted, verdict.Outcome));
    }

    [Fact]
    public void Without_a_quorum_there_is_no_limit()
    {
        Assert.Null(_rate.GetAllowance(finalHeight: 4));
        _rate.NoteTip(5, 200);
        Assert.Null(_rate.GetAllowance(finalHeight: 4));
        Assert.NotNull(_rate.GetAllowance(finalHeight: 5));

        _time.Advance(DrainRate.StandsAfter * _rate.Period);
        _rate.NoteTip(6, 200);
        Assert.Null(_rate.GetAllowance(finalHeight: 5));
    }
}
