using BloomCoin.Peering.Outbound;
using BloomCoin.Peering.Tests.Addresses;
using CsCheck;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Peering.Tests.Outbound;

public sealed class OutboundPolicyTests
{
    private static readonly TimeSpan Stale = TimeSpan.FromMinutes(35);
    private static readonly OutboundPace Feeling = new(Stale), Pace = new(Stale) { FeelerEvery = TimeSpan.FromDays(3650) };

    private readonly FakeTimeProvider _time = new();
    private readonly List<OutboundConnection> _connections = [];
    private readonly OutboundPolicy _policy, _feeling;

    public OutboundPolicyTests()
    {
        _policy = new OutboundPolicy(3, Pace, _time, new Random(1));
        _feeling = new OutboundPolicy(3, Feeling, _time, new Random(1));
    }

    [Fact]   // spec/wire-protocol 6.1, max_peers
    public void Peers_are_dialled_until_there_are_max_peers()
    {
        for (var index = 0; index < 3; index++)
        {
            Assert.Equal(OutboundAction.Dial, Next().Action);
            Add(index, established: null);   // attempts count too
        }

        Assert.Equal(OutboundAction.Wait, Next().Action);
        _connections.RemoveAt(1);
        Assert.Equal(OutboundAction.Dial, Next().Action);
    }

    [Fact]   // spec/wire-protocol 8.3: one network cannot keep the others out
    public void Spare_connections_fill_free_places_and_give_way_to_chosen_peers()
    {
        Add(0, established: TimeSpan.FromHours(1));
        for (var index = 1; index <= 2; index++)
        {
            Assert.True(_policy.HasSparePlace(_connections));
            _connections.Add(new OutboundConnection(Book.Numbered(index), OutboundKind.Spare, TimeSpan.FromMinutes(index), null));
        }

        Assert.False(_policy.HasSparePlace(_connections));
        Assert.Equal(OutboundAction.Dial, Next().Action);
        Add(3, established: TimeSpan.Zero);
        Assert.Equal(new OutboundStep(OutboundAction.Drop, _connections[1]), Next());
    }

    [Fact]
    public void Max_peers_of_0_disables_outbound_connections()
    {
        var off = new OutboundPolicy(0, Feeling, _time, new Random(1));
        _time.Advance(TimeSpan.FromDays(1));
        Assert.Equal(OutboundAction.Wait, off.Next([]).Action);
        Assert.Equal(OutboundAction.Wait, off.NextWithoutDial([]).Action);
    }

    [Fact]
    public void A_feeler_is_dialled_every_two_minutes_one_at_a_time()
    {
        Fill();
        var feelers = 0;
        for (var minute = 0; minute < 400; minute++)
        {
            _feeling.OnTip(minute);
            _time.Advance(TimeSpan.FromSeconds(30));
            if (_feeling.Next(_connections).Action == OutboundAction.Feel) feelers++;
        }

        Assert.InRange(feelers, 70, 100);   // 200 minutes
        _time.Advance(TimeSpan.FromMinutes(3));
        _connections.Add(new OutboundConnection(Book.Numbered(9), OutboundKind.Feeler, null, null));
        Assert.NotEqual(OutboundAction.Feel, _feeling.Next(_connections).Action);
    }

    [Fact]
    public void A_feeler_is_dialled_even_if_there_is_no_address_to_dial()
    {
        _time.Advance(TimeSpan.FromMinutes(3));
        Assert.Equal(OutboundAction.Dial, _feeling.Next(_connections).Action);
        Assert.Equal(OutboundAction.Feel, _feeling.NextWithoutDial(_connections).Action);
        Assert.Equal(OutboundAction.Ask, _feeling.NextWithoutDial(_connections).Action);
        Assert.Equal(OutboundAction.Wait, _feeling.NextWithoutDial(_connections).Action);
    }

    [Fact]
    public void Addresses_are_requested_every_thirty_seconds_while_peers_are_missing_and_otherwise_every_ten_minutes()
    {
        _time.Advance(Pace.AskWhileLacking);
        Assert.Equal(OutboundAction.Ask, _policy.NextWithoutDial(_connections).Action);
        Assert.Equal(OutboundAction.Wait, _policy.NextWithoutDial(_connections).Action);
        Fill();
        _time.Advance(Pace.AskWhileLacking);
        Assert.Equal(OutboundAction.Wait, Next().Action);
        _time.Advance(Pace.AskEvery);
        Assert.Equal(OutboundAction.Ask, Next().Action);
    }

    [Fact]
    public void Connections_that_only_fetch_addresses_do_not_count()
    {
        for (var index = 0; index < 10; index++) _connections.Add(new OutboundConnection(Book.Numbered(20 + index), OutboundKind.AddressFetch, OutboundPolicy.Trial, null));
        Assert.Equal(OutboundAction.Dial, Next().Action);
        Fill();
        Assert.Equal(OutboundAction.Wait, Next().Action);
    }

    [Fact]
    public void A_stale_tip_adds_a_connection_and_then_drops_the_one_with_the_oldest_block_announcement()
    {
        Fill();
        MakeStale();
        Assert.Equal(OutboundAction.Dial, Next().Action);
        Add(7, TimeSpan.FromSeconds(1), news: null);
        Assert.Equal(OutboundAction.Ask, Next().Action);    // has become due in the meantime
        Assert.Equal(OutboundAction.Wait, Next().Action);   // the new peer has a minute to announce blocks

        _connections[3] = _connections[3] with { Established = OutboundPolicy.Trial, SinceBlockNews = TimeSpan.FromSeconds(5) };
        _connections[1] = _connections[1] with { SinceBlockNews = TimeSpan.FromHours(2) };
        var step = Next();
        Assert.Equal((OutboundAction.Drop, Book.Numbered(1)), (step.Action, step.Connection!.Address));
        _connections.RemoveAt(1);
        Assert.Equal(OutboundAction.Wait, Next().Action);

        _time.Advance(Pace.TryAnotherEvery);
        Assert.Equal(OutboundAction.Dial, Next().Action);   // the tip is still stale: dial one more
    }

    [Fact]
    public void A_new_peer_that_announced_no_block_is_dropped_first()
    {
        Fill();
        MakeStale();
        Next();
        Add(7, OutboundPolicy.Trial, news: null);
        _connections[0] = _connections[0] with { SinceBlockNews = null };
        Assert.Equal(Book.Numbered(7), Next().Connection!.Address);
    }

    [Fact]
    public void A_new_tip_ends_the_search_for_an_extra_peer()
    {
        Fill();
        MakeStale();
        Assert.Equal(OutboundAction.Dial, Next().Action);
        _policy.OnTip(2);
        Assert.Equal(OutboundAction.Ask, Next().Action);   // there is no address to dial
    }

    [Theory, InlineData(420, 35), InlineData(5, 11)]   // the longest idle time is ten minutes
    public void A_tip_is_stale_after_five_blocks_time_and_not_while_a_chain_may_pause(int blockSeconds, int minutes) =>
        Assert.Equal(TimeSpan.FromMinutes(minutes), OutboundPace.For(TimeSpan.FromSeconds(blockSeconds)).StaleAfter);

    [Fact]   // for any events there is at most one connection above max_peers, and none is closed at max_peers or below
    public void There_are_never_more_connections_than_allowed() => Gen.Int[0, 5].Array[300].Seeded().Sample(events =>
    {
        var time = new FakeTimeProvider();
        var policy = new OutboundPolicy(3, Feeling, time, new Random(1));
        var connections = new List<OutboundConnection>();
        var next = 0;
        foreach (var what in events)
        {
            time.Advance(TimeSpan.FromMinutes(what * 3));
            if (what == 1) policy.OnTip(next);
            if (what == 2 && connections.Count > 0) connections.RemoveAt(0);
            if (what > 2) connections = [.. connections.Select(one => one with { Established = (one.Established ?? TimeSpan.Zero) + TimeSpan.FromMinutes(what) })];
            var step = policy.Next(connections);
            if (step.Action == OutboundAction.Dial) connections.Add(new OutboundConnection(Book.Numbered(next++), OutboundKind.Chosen, null, null));
            if (step.Action == OutboundAction.Drop) Assert.True(connections.Count > 3 && connections.Remove(step.Connection!));
            Assert.InRange(connections.Count, 0, 4);
        }
    });

    private OutboundStep Next() => _policy.Next(_connections);

    private void MakeStale()
    {
        _policy.OnTip(1);
        _time.Advance(Stale);
    }

    private void Fill()
    {
        for (var index = 0; index < 3; index++) Add(index, TimeSpan.FromHours(1 + index), news: TimeSpan.FromMinutes(index));
    }

    private void Add(int index, TimeSpan? established, TimeSpan? news = null) =>
        _connections.Add(new OutboundConnection(Book.Numbered(index), OutboundKind.Chosen, established, news));
}
