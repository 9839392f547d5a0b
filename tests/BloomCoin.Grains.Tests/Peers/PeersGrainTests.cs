using BloomCoin.Abstractions;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Peers;

/// <summary>The list of connected peers of all gateways.</summary>
public sealed class PeersGrainTests
{
    private static readonly PeerView[] Three =
    [
        new("10.0.0.1:1", true, "b", 1, 7, 30, 0.9f, TimeSpan.FromMilliseconds(3), 10, 0, TimeSpan.FromSeconds(3), "z", AddressReputation.UnknownScore),
        new("10.0.0.2:1", false, "c", 1, 7, 10, null, null, 0, 5, TimeSpan.FromSeconds(1), "x", AddressReputation.UnknownScore),
        new("10.0.0.3:1", false, "a", 1, 7, 20, 0.5f, TimeSpan.FromMilliseconds(1), 5, 10, TimeSpan.FromSeconds(2), "y", AddressReputation.UnknownScore),
    ];

    [Theory]
    [InlineData(PeerOrder.Address, "1 2 3", "3 2 1")]
    [InlineData(PeerOrder.Direction, "2 3 1", "1 2 3")]
    [InlineData(PeerOrder.Agent, "3 1 2", "2 1 3")]
    [InlineData(PeerOrder.Height, "2 3 1", "1 3 2")]
    [InlineData(PeerOrder.Coherence, "3 1 2", "1 3 2")]   // unknown values come last in both directions
    [InlineData(PeerOrder.Ping, "3 1 2", "1 3 2")]
    [InlineData(PeerOrder.Bytes, "2 1 3", "3 1 2")]
    [InlineData(PeerOrder.Age, "2 3 1", "1 3 2")]
    [InlineData(PeerOrder.Gateway, "2 3 1", "1 3 2")]
    [InlineData(PeerOrder.Score, "1 2 3", "1 2 3")]   // peers with equal scores are sorted by address
    public void An_order_has_what_it_says_first(PeerOrder order, string ascending, string descending)
    {
        Assert.Equal(ascending, Names(PeerOrders.First(Three, order, descending: false, 3)));
        Assert.Equal(descending, Names(PeerOrders.First(Three, order, descending: true, 3)));
        Assert.Equal(descending[..3], Names(PeerOrders.First(Three, order, descending: true, 2)));
    }

    [Fact]
    public async Task As_many_as_asked_for_are_listed_and_all_are_counted()
    {
        await using var cluster = await Start();
        var list = await Peers(cluster).List(PeerOrder.Height, descending: true, 2);
        Assert.Equal(("1 3", 3, 0), (Names(list.Peers), list.Total, list.SilentGateways));
        Assert.Equal(Three[0], list.Peers[0]);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Peers(cluster).List(PeerOrder.Age, false, 0));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Peers(cluster).List(PeerOrder.Age, false, IPeersGrain.Limit + 1));
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_peer_has_the_score_of_its_address_and_the_worst_is_first_however_young_its_connection_is()
    {
        await using var cluster = await Start();
        await Reputation(cluster, "10.0.0.2").Note(PeerEvent.InvalidBlock, 1);
        await Reputation(cluster, "10.0.0.3").Note(PeerEvent.ValidBlock, 1);
        await Eventually.Passes(
            async () => Assert.Equal("3 1 2", Names((await Peers(cluster).List(PeerOrder.Score, descending: true, 3)).Peers)));

        var list = await Peers(cluster).List(PeerOrder.Score, descending: false, 3);
        Assert.Equal("2 1 3", Names(list.Peers));
        Assert.Equal([0.5, 1.0, 1.1], list.Peers.Select(peer => Math.Round(peer.Score, 3)));
        Assert.Equal("2 1", Names((await Peers(cluster).List(PeerOrder.Score, descending: false, 2)).Peers));
    }

    [Theory, InlineData(false, "2"), InlineData(true, "3")]
    [Trait("Needs", "Time")]
    public async Task The_worst_and_the_best_are_found_among_more_peers_than_an_answer_has(bool descending, string first)
    {
        await using var cluster = await Start();
        cluster.Peers.Listed.AddRange(Enumerable.Range(0, 2 * IPeersGrain.Limit).Select(
            number => Three[0] with { Address = $"10.1.{number / 250}.{number % 250}:1", Age = TimeSpan.FromSeconds(number % 2 * 60) }));
        var now = cluster.Time.GetUtcNow();
        await cluster.Storage.Reputation.SaveScores([new("10.0.0.2", 0.5, now), new("10.0.0.3", 1.5, now)]);

        var list = await Peers(cluster).List(PeerOrder.Score, descending, 1);
        Assert.Equal((first, 2003), (Names(list.Peers), list.Total));
    }

    [Theory, InlineData(PeerOrder.Address), InlineData(PeerOrder.Score)]
    [Trait("Needs", "Time")]
    public async Task The_pages_have_each_of_3000_peers_once(PeerOrder order)
    {
        await using var cluster = await Start();
        cluster.Peers.Listed.AddRange(Enumerable.Range(1, 2997).Select(port => Three[0] with { Address = $"10.1.0.{port % 7}:{port}" }));
        var listed = new List<PeerView>();
        while (await Pages(cluster).ListPage(order, descending: false, listed.Count, 900) is { Peers: [_, ..] page }) listed.AddRange(page);

        Assert.Equal(cluster.Peers.Listed.Select(peer => peer.Address).Order(), listed.Select(peer => peer.Address).Order());
        Assert.Empty((await Pages(cluster).ListPage(order, descending: false, int.MaxValue, 900)).Peers);
    }

    [Fact]
    public void Sealers_come_first_by_rank()
    {
        PeerView[] peers = [Three[0], Three[1] with { Rank = "outbound" }, Three[2] with { Rank = "sealer" }];
        Assert.Equal("3 2 1", Names(PeerOrders.First(peers, PeerOrder.Rank, descending: false, 3)));
        Assert.Equal("1 2 3", Names(PeerOrders.First(peers, PeerOrder.Rank, descending: true, 3)));
        Assert.Equal(Enum.GetNames<Peering.PeerRank>(), PeerOrders.Ranks, StringComparer.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData("10.0.0.1", true, "10.0.0.1:1 10.0.0.1:12"), InlineData("10.0.0.1:1", true, "10.0.0.1:1")]
    [InlineData("0.12", true, "10.0.0.12:1"), InlineData("2001:db8::9", true, "[2001:db8::1]:1"), InlineData("LIAR", true, "10.0.0.12:1")]
    [InlineData("0.12", false, ""), InlineData("10.0.0.1:1", false, ""), InlineData("10.0.0.1", false, "10.0.0.12:1")]
    public void A_text_finds_addresses_only_if_that_is_allowed(string text, bool searchesAddresses, string found)
    {
        PeerView[] peers =
        [
            Three[0], Three[0] with { Address = "10.0.0.1:12" }, Three[0] with { Address = "[2001:db8::1]:1" },
            Three[0] with { Address = "10.0.0.12:1", UserAgent = "liar at 10.0.0.1" },
        ];
        var filter = new PeerFilter { Text = text, SearchesAddresses = searchesAddresses };
        Assert.Equal(found, string.Join(' ', filter.Apply(peers).Select(peer => peer.Address)));
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_filter_finds_a_page_among_20_000_peers_and_counts_its_matches()
    {
        await using var cluster = await Start();
        cluster.Peers.Listed.AddRange(Enumerable.Range(0, 20_000).Select(number => Three[0] with
        {
            Address = $"10.1.{number / 250}.{number % 250}:1",
            Height = (uint)number,
            Gateway = $"gateway-{number % 4}",
            Outbound = number % 5 == 0,
            Rank = number < 10_000 ? "stranger" : "member",
        }));
        var filter = new PeerFilter { Gateway = "gateway-1", Outbound = true, Rank = "stranger" };

        var list = await cluster.Grains.GetGrain<IPeerSearchGrain>(0).Find(filter, PeerOrder.Height, descending: true, offset: 1, count: 2);
        Assert.Equal([9965u, 9945u], list.Peers.Select(peer => peer.Height));
        Assert.Equal(500, list.Total);
    }

    [Fact, Trait("Needs", "Time")]
    public async Task Addresses_without_a_connection_are_listed_by_score_with_their_bans()
    {
        await using var cluster = await Start();
        var now = cluster.Time.GetUtcNow();
        await cluster.Storage.Reputation.SaveScores([new("10.2.0.1", 1.5, now), new("10.2.0.2", 0.5, now)]);
        await Reputation(cluster, "10.2.0.3").Ban(TimeSpan.FromHours(1), "floods us");

        var (worst, total) = await Pages(cluster).ListScores(descending: false, offset: 0, count: 2);
        Assert.Equal([("10.2.0.2", null), ("10.2.0.3", "floods us")], worst.Select(one => (one.Address, one.Ban?.Reason)));
        Assert.Equal((3, "10.2.0.2"), (total, Assert.Single((await Pages(cluster).ListScores(descending: true, 2, 2)).Addresses).Address));
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_gateway_that_does_not_answer_is_counted_and_the_others_are_listed()
    {
        await using var cluster = await Start(silos: 2);
        var all = await Peers(cluster).List(PeerOrder.Address, descending: false, 4);
        Assert.Equal(("1 1 2 2", 6, 0), (Names(all.Peers), all.Total, all.SilentGateways));

        cluster.Peers.Silent = cluster.Silo;
        var rest = await Peers(cluster).List(PeerOrder.Address, descending: false, 4);
        Assert.Equal(("1 2 3", 3, 1), (Names(rest.Peers), rest.Total, rest.SilentGateways));
        Assert.Single(await Peers(cluster).GetLoads());
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_gateway_dials_and_all_gateways_end_connections()
    {
        await using var cluster = await Start();
        Assert.Equal("seed.example.org:8333", await Peers(cluster).Connect("seed.example.org", 8333));
        Assert.Equal(1, await Peers(cluster).Disconnect("10.0.0.2:1"));
        Assert.Equal(0, await Peers(cluster).Disconnect("10.0.0.2:1"));
        Assert.Equal(2, (await Peers(cluster).List(PeerOrder.Age, descending: false, 3)).Total);
    }

    private static async Task<ChainCluster> Start(short silos = 1)
    {
        var cluster = await ChainCluster.Start(count: silos);
        cluster.Peers.Listed.AddRange(Three);
        return cluster;
    }

    private static IPeersGrain Peers(ChainCluster cluster) => cluster.Grains.GetGrain<IPeersGrain>(0);

    private static IPeerPagesGrain Pages(ChainCluster cluster) => cluster.Grains.GetGrain<IPeerPagesGrain>(0);

    private static IReputationGrain Reputation(ChainCluster cluster, string address) =>
        cluster.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(address));

    /// <summary>Returns the last number of each address.</summary>
    private static string Names(IEnumerable<PeerView> peers) => string.Join(' ', peers.Select(peer => peer.Address.Split(':')[0].Split('.')[3]));
}
