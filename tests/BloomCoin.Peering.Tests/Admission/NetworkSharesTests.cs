using BloomCoin.Peering.Admission;
using CsCheck;

namespace BloomCoin.Peering.Tests.Admission;

/// <summary>spec/wire-protocol 6.5: one network has at most 25 % of the connections once there are 8 or more.</summary>
public sealed class NetworkSharesTests
{
    private readonly NetworkShares _shares = new();

    [Fact]
    public void One_network_may_have_seven_connections_but_not_eight()
    {
        for (var count = 0; count < 7; count++) Take(1);
        Assert.False(_shares.Admits(1, takesPlace: false));
        Assert.True(_shares.Admits(2, takesPlace: false));
    }

    [Fact]
    public void One_network_may_have_a_quarter_of_the_connections_but_not_more()
    {
        for (var network = 2UL; network < 8; network++) Take(network);
        Take(1);
        Assert.True(_shares.Admits(1, takesPlace: false));   // 2 of 8
        Take(1);
        Assert.False(_shares.Admits(1, takesPlace: false));  // 3 of 9
    }

    [Fact]   // a replacement adds to its network, but not to the total
    public void A_replacement_does_not_raise_the_total()
    {
        for (var network = 2UL; network < 11; network++) Take(network);
        Take(1);
        Take(1);
        Assert.True(_shares.Admits(1, takesPlace: false));   // 3 of 12
        Assert.False(_shares.Admits(1, takesPlace: true));   // 3 of 11
    }

    [Fact]   // over the whole cluster
    public void The_connections_of_other_gateways_count_too()
    {
        Take(1);
        _shares.Learn(10, new Dictionary<ulong, int> { [1] = 2 });
        Assert.False(_shares.Admits(1, takesPlace: false));   // 4 of 12
        _shares.Learn(14, new Dictionary<ulong, int> { [1] = 2 });
        Assert.True(_shares.Admits(1, takesPlace: false));    // 4 of 16
        _shares.Learn(7, new Dictionary<ulong, int> { [1] = 1 });
        Assert.False(_shares.Admits(1, takesPlace: false));   // 3 of 9
    }

    [Fact]   // trusted peers
    public void Trusted_connections_count_towards_the_total_but_are_not_limited()
    {
        for (var count = 0; count < 30; count++)
        {
            Assert.True(_shares.Admits(NetworkGroup.None, takesPlace: false));
            Take(NetworkGroup.None);
        }

        Assert.Equal(30, _shares.Own);
        Assert.True(_shares.Admits(1, takesPlace: false));
    }

    [Theory]
    [InlineData(7, 7, 0)]
    [InlineData(2, 8, 0)]
    [InlineData(3, 8, 1)]
    [InlineData(8, 8, 1)]      // with seven left, the limit no longer applies
    [InlineData(50, 100, 34)]  // 16 of 66
    [InlineData(100, 100, 93)]
    public void The_excess_is_the_number_of_connections_to_close(int count, int total, int excess) =>
        Assert.Equal(excess, NetworkShares.Excess(count, total));

    [Fact]
    public void The_excess_is_the_smallest_number_that_restores_the_limit() =>
        Gen.Select(Gen.Int[0, 100_000], Gen.Int[0, 100_000]).Where((count, others) => count + others > 0).Seeded().Sample((count, others) =>
        {
            var excess = NetworkShares.Excess(count, count + others);
            Assert.True(Holds(count - excess, count + others - excess));
            Assert.True(excess == 0 || !Holds(count - excess + 1, count + others - excess + 1));
        });

    [Fact]
    public void Admitted_connections_never_exceed_the_share_of_a_network() =>
        Gen.ULong[1, 6].Array[0, 300].Seeded().Sample(newcomers =>
        {
            var (shares, taken) = (new NetworkShares(), new List<ulong>());
            foreach (var network in newcomers.Where(network => shares.Admits(network, takesPlace: false)))
            {
                shares.Add(network);
                taken.Add(network);
                Assert.True(Holds(taken.Count(one => one == network), taken.Count));
            }
        });

    [Fact]   // limits the length of a gateway's report
    public void At_most_100_networks_are_reported_including_all_that_could_exceed_their_share() =>
        Gen.ULong[1, 2000].Array[0, 3000].Seeded().Sample(connections =>
        {
            var shares = new NetworkShares();
            foreach (var network in connections) shares.Add(network);
            var reported = shares.Told.ToDictionary();
            Assert.InRange(reported.Count, 0, 100);
            Assert.All(connections.GroupBy(network => network).Where(group => group.Count() * 100 >= connections.Length), group =>
                Assert.Equal(group.Count(), reported[group.Key]));
        }, iter: 200);

    [Fact]
    public void Closed_connections_do_not_count()
    {
        for (var count = 0; count < 7; count++) Take(1);
        for (var count = 0; count < 7; count++) _shares.Remove(1);
        Assert.Equal(0, _shares.Own);
        Assert.Empty(_shares.Told);
        Assert.True(_shares.Admits(1, takesPlace: false));
    }

    private static bool Holds(int count, int total) => total < 8 || count * 4L <= total;

    private void Take(ulong network) => _shares.Add(network);
}
