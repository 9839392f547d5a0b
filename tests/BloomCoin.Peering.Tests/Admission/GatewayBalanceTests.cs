using BloomCoin.Peering.Admission;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Peering.Tests.Admission;

/// <summary>Gateways behind one address. Each decides every two seconds, and a peer that is shed returns to a random one.</summary>
public sealed class GatewayBalanceTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly Random _random = new(1);
    private readonly List<GatewayBalance> _gateways = [];
    private readonly List<int> _peers = [];

    [Theory]
    [InlineData(1, 1, 6000), InlineData(2, 2, 3000), InlineData(3, 1, 2000), InlineData(10, 1, 4000), InlineData(1, 9, 4000)]
    [InlineData(2, 1, 300)]
    public void Ten_minutes_after_gateways_were_added_the_numbers_differ_by_at_most_a_fifth(int full, int added, int peers)
    {
        Add(full, peers);
        Assert.Equal(0, Run(minutes: 30));
        Add(added, 0);
        Assert.InRange(Run(minutes: 1), 1, full * peers * 0.31);
        Run(minutes: 9);
        Assert.InRange(_peers.Max(), 0, 1.2 * _peers.Min());
    }

    [Fact]
    public void A_gateway_with_few_peers_sheds_none()
    {
        Add(1, GatewayBalance.Few);
        Add(1, 0);
        Assert.Equal(0, Run(minutes: 15));
    }

    [Fact]
    public void A_crowd_that_arrives_at_all_gateways_is_not_shed_although_the_counts_of_the_others_are_old()
    {
        var gateway = new GatewayBalance(_time);
        for (var (own, reported) = (0, 0); own < 5000; (own, reported) = (own + 500, own))
        {
            Assert.Equal(0, gateway.CountToShed(2, own, reported, reported));
            _time.Advance(TimeSpan.FromSeconds(2));
        }
    }

    [Fact]
    public void Shedding_ends_when_the_new_gateway_is_not_reached()
    {
        Add(2, 1000);
        Add(1, 0);
        Assert.NotEqual(0, Run(minutes: 16, reached: 2));
        Assert.Equal(0, Run(minutes: 60, reached: 2));
    }

    [Fact]
    public void Gateways_that_take_the_peers_of_a_killed_one_shed_none_while_it_is_still_counted()
    {
        Add(3, 7000);
        Run(minutes: 1);
        Assert.Equal(0, _gateways[0].CountToShed(3, own: 10_000, others: 17_000, fewest: 7000));
    }

    [Fact]
    public void No_burst_follows_a_silence()
    {
        Add(1, 1000);
        Add(1, 0);
        Run(minutes: 1);
        _time.Advance(TimeSpan.FromMinutes(5));
        Assert.InRange(_gateways[0].CountToShed(2, 1000, 0, 0), 1, 21);
    }

    private void Add(int count, int peers)
    {
        _gateways.AddRange(Enumerable.Range(0, count).Select(_ => new GatewayBalance(_time)));
        _peers.AddRange(Enumerable.Repeat(peers, count));
    }

    /// <summary>Returns the number of peers that were shed.</summary>
    private int Run(int minutes, int? reached = null)
    {
        var shed = 0;
        for (var step = 0; step < minutes * 30; step++, _time.Advance(TimeSpan.FromSeconds(2)))
        {
            foreach (var (index, gateway) in _gateways.Index())
            {
                var count = gateway.CountToShed(_gateways.Count, _peers[index], _peers.Sum() - _peers[index], _peers.Min());
                (_peers[index], shed) = (_peers[index] - count, shed + count);
                for (; count > 0; count--) _peers[_random.Next(reached ?? _peers.Count)]++;
            }
        }

        return shed;
    }
}
