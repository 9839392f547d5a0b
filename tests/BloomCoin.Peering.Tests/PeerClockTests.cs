namespace BloomCoin.Peering.Tests;

/// <summary>How a node notices that the clock of its machine is wrong (spec/wire-protocol 3.7).</summary>
public sealed class PeerClockTests
{
    private static readonly TimeSpan Allowed = Seconds(15);
    private static readonly DateTimeOffset Begin = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    private readonly MachineTime _machine = new();

    /// <summary>The right time.</summary>
    private DateTimeOffset _world = Begin;

    private readonly PeerClock _peer;

    public PeerClockTests() => _peer = new PeerClock(_machine);

    [Fact]
    public void A_peer_is_certainly_behind_only_if_it_was_at_the_handshake_and_still_is()
    {
        SetClock(behind: -60);
        _peer.Told(Now);
        Assert.Equal(Seconds(-60), _peer.CertainLead);
        SetClock(behind: -600);
        Assert.Equal(Seconds(-60), _peer.CertainLead);
        SetClock(behind: 0);
        Assert.Equal(TimeSpan.Zero, _peer.CertainLead);
    }

    [Theory]
    [InlineData(60)]
    [InlineData(-60)]
    [InlineData(0)]
    public void The_difference_is_known_from_the_handshake_on_and_gone_when_the_clock_is_set(int lead)
    {
        SetClock(behind: lead);
        _peer.Told(Now);
        Pass(1000);
        Assert.Equal(Seconds(lead), _peer.Lead);
        SetClock(behind: 0);
        Assert.Equal(TimeSpan.Zero, _peer.Lead);
    }

    [Fact]
    public void A_peer_that_does_not_tell_the_time_is_not_compared()
    {
        _peer.Told(0);
        _peer.Announced((uint)Now);
        Assert.Null(_peer.Lead);
    }

    [Fact]
    public void Any_timestamp_of_a_peer_can_be_compared()
    {
        _peer.Told(ulong.MaxValue);
        Assert.True(_peer.Lead > TimeSpan.FromDays(10_000));
    }

    [Fact]   // a snapshot stops a virtual machine, and its clocks with it
    public void Blocks_tell_that_a_paused_machine_has_lost_time_and_that_it_is_right_again()
    {
        _peer.Told(Now);
        _world += Seconds(40);
        Assert.Equal(TimeSpan.Zero, _peer.Lead);
        _peer.Announced((uint)Now);
        Assert.Equal(Seconds(40), _peer.Lead);

        SetClock(behind: 0);   // the handshake alone would now say that the machine is 40 s ahead
        Assert.Equal(TimeSpan.Zero, _peer.Lead);
    }

    [Fact]   // some time services correct a clock by running it faster, which no program can see
    public void A_difference_that_only_blocks_have_shown_ends_15_minutes_after_the_last_such_block()
    {
        _peer.Told(Now);
        _peer.Announced((uint)Now + 40);
        for (var minute = 0; minute < 15; minute++)
        {
            Assert.Equal(Seconds(40), _peer.Lead);
            Pass(60);
            _peer.Announced((uint)Now);
        }

        Assert.Equal(TimeSpan.Zero, _peer.Lead);
    }

    [Fact]
    public void An_old_block_says_nothing()
    {
        _peer.Told(Now);
        _peer.Announced((uint)Now - 5000);
        Assert.Equal(TimeSpan.Zero, _peer.Lead);
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("60", null)]   // one peer alone may be wrong itself
    [InlineData("0 60", null)]
    [InlineData("60 70", "60: 2 of 2")]
    [InlineData("-60 -70", "-60: 2 of 2")]
    [InlineData("15 15 15", null)]
    [InlineData("0 61 60", "60: 2 of 3")]
    [InlineData("0 0 60 60", null)]
    [InlineData("-60 60 60", "60: 2 of 3")]
    [InlineData("1 0 -1 -90000", null)]
    [InlineData("0 -60 -61 -62 -63", "-61: 4 of 5")]
    public void The_median_decides_if_several_peers_agree(string leads, string? expected)
    {
        var difference = ClockDifference.Judge(
            leads.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(lead => new PeerLead(null, Seconds(int.Parse(lead)))), Allowed);
        Assert.Equal(expected, difference is null ? null : $"{difference.Lead.TotalSeconds}: {difference.Agreeing} of {difference.Peers}");
    }

    private static TimeSpan Seconds(int seconds) => TimeSpan.FromSeconds(seconds);

    /// <summary>The time that a right clock shows, in Unix seconds.</summary>
    private ulong Now => (ulong)_world.ToUnixTimeSeconds();

    private void Pass(int seconds)
    {
        _world += Seconds(seconds);
        _machine.Advance(Seconds(seconds));
    }

    private void SetClock(int behind) => _machine.Clock = _world - Seconds(behind);

    /// <summary>The time of this machine. Setting its clock does not change the monotonic time.</summary>
    private sealed class MachineTime : TimeProvider
    {
        public DateTimeOffset Clock { get; set; } = Begin;

        public TimeSpan Monotonic { get; private set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override DateTimeOffset GetUtcNow() => Clock;

        public override long GetTimestamp() => Monotonic.Ticks;

        public void Advance(TimeSpan by) => (Clock, Monotonic) = (Clock + by, Monotonic + by);
    }
}
