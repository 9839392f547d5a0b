using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Sealing;

/// <summary>spec/networks 2.9: when the next block is due, on a network of three sealers with an idle time of 60 s.</summary>
public sealed class BlockDemandTests
{
    private const uint IdleTime = 60;

    private static readonly NetworkDefinition Network = Owner.NetworkOf(new Owner("a"), new Owner("b"), new Owner("c")).Definition!;

    [Theory]
    [InlineData(10, null, false, 50)]
    [InlineData(60, null, false, 0)]     // the idle time has passed
    [InlineData(10, null, true, 0)]      // a payment waits
    [InlineData(10, 0, false, 0)]        // one of two sealers has confirmed the last payment
    [InlineData(10, 1, false, 50)]       // both have
    [InlineData(-5, null, false, 65)]    // another sealer's clock is ahead
    public void A_block_is_due_when_there_is_something_to_confirm(int age, int? sincePayment, bool hasPayments, int left) =>
        Assert.Equal(TimeSpan.FromSeconds(left), UntilDue(IdleTime, age, sincePayment, hasPayments));

    [Theory, InlineData(1, IdleTime), InlineData(2, 0u), InlineData(3, 0u)]   // spec/finality 4.5
    public void Block_1_is_due_at_once_if_other_sealers_wait_for_it(int sealers, uint left)
    {
        var network = Network with { Sealers = [.. Network.Sealers.Take(sealers)], IdleTime = IdleTime };
        var end = new ChainEnd(new ChainTip(default, 0, default), 100, 0, []);
        Assert.Equal(left, BlockDemand.UntilDue(network, end, hasPayments: false, DateTimeOffset.FromUnixTimeSeconds(100)).TotalSeconds);
    }

    [Theory, InlineData(6, 0), InlineData(9, 50)]   // spec/finality 2.3
    public void With_votes_a_block_is_due_until_the_last_payment_is_final_whoever_has_sealed_since(int final, int left)
    {
        var end = new ChainEnd(new ChainTip(default, 9, default), 100, 0, [.. Network.Sealers])
        {
            BlocksSincePayment = 2,
            FinalHeight = final,
        };
        var network = Network with { IdleTime = IdleTime, Quorum = 2 };
        Assert.Equal(
            TimeSpan.FromSeconds(left), BlockDemand.UntilDue(network, end, hasPayments: false, DateTimeOffset.FromUnixTimeSeconds(110)));
    }

    [Theory, InlineData(7200, false, 60), InlineData(7200, true, 0), InlineData(90, false, 0)]
    public void A_new_clock_dates_no_idle_block_that_is_long_overdue(int age, bool hasPayments, int left)
    {
        var end = new ChainEnd(new ChainTip(default, 9, default), 100, 0, []) { FinalHeight = 9, IsClockNew = true };
        var (network, now) = (Network with { IdleTime = IdleTime, Quorum = 2 }, DateTimeOffset.FromUnixTimeSeconds(100 + age));
        Assert.Equal(left, BlockDemand.UntilNext(network, end, hasPayments, now).TotalSeconds);
        Assert.Equal(TimeSpan.Zero, BlockDemand.UntilNext(network, end with { IsClockNew = false }, hasPayments, now));
    }

    [Theory, InlineData(0, 60), InlineData(1, 4), InlineData(2, 8), InlineData(4, 32), InlineData(5, 60), InlineData(5000, 60)]
    public void A_block_that_is_not_final_makes_the_next_one_due_ever_later_up_to_the_idle_time(int open, int seconds)
    {
        var end = new ChainEnd(new ChainTip(default, 9 + open, default), 100, 0, []) { FinalHeight = 9 };
        var network = Network with { BlockTime = 2, IdleTime = IdleTime, Quorum = 2 };
        Assert.Equal(
            TimeSpan.FromSeconds(seconds), BlockDemand.UntilDue(network, end, hasPayments: false, DateTimeOffset.FromUnixTimeSeconds(100)));
    }

    [Fact]
    public void A_block_is_due_while_a_stop_block_is_not_final_even_if_the_tip_is_dated_ahead()
    {
        var end = new ChainEnd(new ChainTip(default, 11, default), 115, 0, []) { FinalHeight = 9, IsStopped = true };
        var network = Network with { IdleTime = IdleTime, Quorum = 2 };
        Assert.Equal(TimeSpan.Zero, BlockDemand.UntilDue(network, end, hasPayments: false, DateTimeOffset.FromUnixTimeSeconds(100)));
    }

    [Theory]
    [InlineData(10, 0, 2), InlineData(10 + 302_400, 0, 2)]
    [InlineData(9, 0, 60), InlineData(11 + 302_400, 0, 60)]   // it has come, or is more than seven days ahead
    [InlineData(10, 2, 8)]                                    // blocks wait for votes
    public void Sealers_do_not_pause_before_a_change_although_no_block_is_due(int height, int open, int seconds)
    {
        var end = new ChainEnd(new ChainTip(default, 9, default), 100, 0, []) { FinalHeight = 9 - open };
        var now = DateTimeOffset.FromUnixTimeSeconds(100);
        var network = Network with { BlockTime = 2, IdleTime = IdleTime, Quorum = 2, Changes = [new(height, Network.Sealers)] };
        Assert.Equal(seconds, BlockDemand.UntilNext(network, end, hasPayments: false, now).TotalSeconds);
        Assert.Equal(open > 0 ? seconds : 60, BlockDemand.UntilDue(network, end, hasPayments: false, now).TotalSeconds);
    }

    [Fact]
    public async Task A_chain_whose_tip_is_not_final_is_not_idle()
    {
        var watch = new PaceWatch(new FakeTimeProvider(DateTimeOffset.FromUnixTimeSeconds(100)));
        var end = new ChainEnd(new ChainTip(default, 9, default), 100, 0, []) { FinalHeight = 8 };
        var network = Network with { IdleTime = IdleTime, Quorum = 2 };
        Assert.Equal(new ChainPace(PaceState.Working), await watch.Judge(network, end, No, No));
        Assert.Equal(
            new ChainPace(PaceState.Idle, DateTimeOffset.FromUnixTimeSeconds(160)),
            await watch.Judge(network, end with { FinalHeight = 9 }, No, No));

        static Task<bool> No() => Task.FromResult(false);
    }

    [Fact]
    public void Without_an_idle_time_a_block_is_always_due() => Assert.Equal(TimeSpan.Zero, UntilDue(idleTime: null, age: -5, sincePayment: null, hasPayments: false));

    private static TimeSpan UntilDue(uint? idleTime, int age, int? sincePayment, bool hasPayments)
    {
        const uint Last = 1_800_000_000;
        var end = new ChainEnd(new ChainTip(default, 9, default), Last, 0, []) { BlocksSincePayment = sincePayment };
        return BlockDemand.UntilDue(Network with { IdleTime = idleTime }, end, hasPayments, DateTimeOffset.FromUnixTimeSeconds(Last + age));
    }
}
