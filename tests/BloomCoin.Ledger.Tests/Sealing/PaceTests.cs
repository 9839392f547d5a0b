using BloomCoin.Ledger.Sealing;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Sealing;

/// <summary>The pace of a miner's rounds and the schedule of its gossip rounds.</summary>
public sealed class PaceTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]   // spec/chain 9.1: 100 rounds per second on devnet
    public void Rounds_follow_wall_time_and_none_is_lost()
    {
        var pacer = new RoundPacer(100, _time);
        Assert.Equal(0, pacer.Due());
        var done = 0;
        for (var i = 0; i < 70; i++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(17));
            done += pacer.Due();
        }

        Assert.Equal(119, done);   // 1.19 s
    }

    [Fact]
    public void A_delayed_miner_catches_up_on_at_most_one_second()
    {
        var pacer = new RoundPacer(100, _time);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(100, pacer.Due());
        Assert.Equal(0, pacer.Due());
    }

    [Fact]
    public void Without_a_limit_rounds_are_always_due()
    {
        var pacer = new RoundPacer(0, _time);
        Assert.Equal((RoundPacer.Slice, RoundPacer.Slice, TimeSpan.Zero), (pacer.Due(), pacer.Due(), pacer.Pause));
    }

    [Fact]   // spec/wire-protocol 4.5: once per interval, and at once when 0.8 or z_c is first passed
    public void A_gossip_round_is_due_once_per_interval_and_when_a_threshold_is_first_passed_at_a_height()
    {
        var clock = new GossipClock(TimeSpan.FromSeconds(10), _time);
        Assert.False(clock.IsDue(1, 0.5));
        _time.Advance(TimeSpan.FromSeconds(9.9));
        Assert.False(clock.IsDue(1, 0.5));
        _time.Advance(TimeSpan.FromSeconds(0.1));
        Assert.True(clock.IsDue(1, 0.5));
        Assert.False(clock.IsDue(1, 0.8));
        Assert.True(clock.IsDue(1, 0.801));
        Assert.False(clock.IsDue(1, 0.85));
        Assert.True(clock.IsDue(1, 0.87));
        Assert.False(clock.IsDue(1, 0.99));
        Assert.True(clock.IsDue(2, 0.99));
        Assert.False(clock.IsDue(2, 0.99));
    }

    [Fact]
    public void A_reported_crossing_makes_exactly_one_gossip_round_due_at_once()
    {
        var clock = new GossipClock(TimeSpan.FromSeconds(10), _time);
        Assert.False(clock.IsDue(1, 0.5));
        clock.Hurry();
        Assert.True(clock.IsDue(1, 0.5));
        Assert.False(clock.IsDue(1, 0.5));
        clock.Hurry();
        Assert.False(clock.IsDue(2, 0.5));   // the report was for the previous height
    }

    [Fact]
    public void Passing_both_thresholds_in_one_step_is_one_crossing()
    {
        var crossing = new CoherenceCrossing();
        Assert.False(crossing.Passes(0.8));
        Assert.True(crossing.Passes(0.9));
        Assert.False(crossing.Passes(0.85));
        Assert.False(crossing.Passes(0.95));
    }
}
