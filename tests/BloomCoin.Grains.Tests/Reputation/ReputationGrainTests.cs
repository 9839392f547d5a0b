using BloomCoin.Abstractions;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Reputation;

/// <summary>spec/wire-protocol 7.1: the score of an address, and when it leads to a ban.</summary>
public sealed class ReputationGrainTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly ChainCluster _cluster = shared.Cluster;

    /// <summary>The first three bytes of the test's own addresses.</summary>
    private readonly string _network = $"10.1.{shared.NextTest()}";

    private IBanListGrain Bans => _cluster.Grains.GetGrain<IBanListGrain>(IBanListGrain.Key);

    [Theory]
    [InlineData(PeerEvent.ValidBlock, 1, 1.1)]
    [InlineData(PeerEvent.InvalidBlock, 1, 0.5)]
    [InlineData(PeerEvent.ValidPhase, 2, 1.1)]
    [InlineData(PeerEvent.InvalidPhase, 1, 0.8)]
    [InlineData(PeerEvent.FastResponse, 1, 1.02)]
    [InlineData(PeerEvent.SlowResponse, 1, 0.99)]
    [InlineData(PeerEvent.Disconnect, 1, 0.9)]
    [InlineData(PeerEvent.ProtocolViolation, 2, 0.4)]
    [InlineData(PeerEvent.InvalidHeader, 1, 0.7)]
    [InlineData(PeerEvent.RateLimited, 1, 0.95)]
    [InlineData(PeerEvent.ValidBlock, 1000, 2.0)]
    public async Task An_event_counts_what_the_table_says(PeerEvent what, int count, double score)
    {
        var grain = Of($"{_network}.7");
        await grain.Note(what, count);
        await AwaitScore(grain, score);
    }

    [Fact]
    public async Task Peers_of_one_address_share_its_score_whatever_their_port()
    {
        await _cluster.Grains.GetGrain<IPeerGrain>($"peer:{_network}.7:1001").Note(PeerEvent.InvalidBlock, 1);
        await _cluster.Grains.GetGrain<IPeerGrain>($"peer:{_network}.7:1002").Note(PeerEvent.InvalidHeader, 1);
        await AwaitScore(Of($"{_network}.7"), 0.2);
    }

    [Fact]
    public async Task Peers_of_one_IPv6_64_share_its_score_and_those_of_the_next_have_their_own()
    {
        await _cluster.Grains.GetGrain<IPeerGrain>("peer:[2001:db8:1:2::1]:1001").Note(PeerEvent.InvalidBlock, 1);
        await _cluster.Grains.GetGrain<IPeerGrain>("peer:[2001:db8:1:2:ffff::9]:1001").Note(PeerEvent.InvalidHeader, 1);
        await AwaitScore(Of("2001:db8:1:2::/64"), 0.2);
        await AwaitScore(Of("2001:db8:1:3::/64"), 1.0);
    }

    [Fact]
    public async Task Below_one_tenth_an_address_is_banned_for_24_h_and_every_gateway_is_told_why()
    {
        var grain = Of($"{_network}.7");
        await grain.Note(PeerEvent.InvalidBlock, 1);
        await grain.Note(PeerEvent.InvalidHeader, 1);
        await AwaitScore(grain, 0.2);
        Assert.Null((await grain.GetReputation()).Ban);

        await grain.Note(PeerEvent.InvalidPhase, 1);
        await AwaitBan($"{_network}.7");
        var ban = (await grain.GetReputation()).Ban!;
        Assert.Equal(TimeSpan.FromHours(24), ban.Until - ban.Since);
        Assert.Equal("score 0.00, last for InvalidPhase", ban.Reason);
        Assert.Equal(ban, await Bans.Find($"{_network}.7"));
    }

    [Fact]
    public async Task A_ban_ends_by_itself_and_the_score_has_come_back_by_then()
    {
        var grain = Of($"{_network}.7");
        await grain.Note(PeerEvent.InvalidBlock, 3);
        await AwaitBan($"{_network}.7");

        _cluster.Time.Advance(TimeSpan.FromHours(24));
        Assert.Null((await grain.GetReputation()).Ban);
        Assert.Null(await Bans.Find($"{_network}.7"));
        Assert.Empty(await Bans.List(0, 10));
        Assert.InRange((await grain.GetReputation()).Score, 0.93, 0.94);   // 1 - 1/16
    }

    [Fact]
    public async Task A_manual_ban_has_its_length_and_reason_and_can_be_ended()
    {
        var grain = Of($"{_network}.7");
        await grain.Ban(TimeSpan.FromMinutes(5), "too loud");
        var ban = (await grain.GetReputation()).Ban!;
        Assert.Equal(("too loud", true, TimeSpan.FromMinutes(5)), (ban.Reason, ban.IsManual, ban.Until - ban.Since));
        Assert.Contains(ban, await Bans.List(0, 1000));

        Assert.True(await grain.Unban());
        Assert.Null((await grain.GetReputation()).Ban);
        await AwaitPush(news => news.Lifted is [var lifted] && lifted == $"{_network}.7");
        Assert.False(await grain.Unban());
    }

    [Fact]
    public async Task Who_is_let_in_again_begins_anew()
    {
        var grain = Of($"{_network}.7");
        await grain.Note(PeerEvent.InvalidBlock, 3);
        await AwaitBan($"{_network}.7");
        await grain.Unban();
        await grain.Note(PeerEvent.SlowResponse, 1);
        await AwaitScore(grain, 0.99);
        Assert.Null((await grain.GetReputation()).Ban);
    }

    [Theory, InlineData("203.0.113.7"), InlineData("2001:db8:9:2::/64")]   // only gateways know whom the operator trusts
    public async Task An_address_that_a_gateway_trusts_is_not_banned_for_its_score_but_by_hand(string address)
    {
        var directory = _cluster.Grains.GetGrain<IGatewayDirectoryGrain>(IGatewayDirectoryGrain.Key);
        await directory.Report(new GatewayReport(_cluster.Silo, 1, [], 0, []) { Trusted = "203.0.113.0/24,2001:db8:9:2::9/128" });
        var grain = Of(address);
        await grain.Note(PeerEvent.InvalidBlock, 9);
        await AwaitScore(grain, 0.1);
        Assert.Null((await grain.GetReputation()).Ban);
        await grain.Ban(TimeSpan.FromMinutes(1), "all the same");
        Assert.NotNull((await grain.GetReputation()).Ban);
    }

    [Fact]
    public async Task Scores_and_bans_outlive_their_grains()
    {
        await Of($"{_network}.7").Note(PeerEvent.InvalidHeader, 1);
        await Of($"{_network}.8").Ban(TimeSpan.FromDays(1), "by hand");
        await AwaitScore(Of($"{_network}.7"), 0.7);

        var management = _cluster.Grains.GetGrain<IManagementGrain>(0);
        await Eventually.Passes(async () =>
        {
            await management.ForceActivationCollection(TimeSpan.Zero);
            var active = await management.GetDetailedGrainStatistics();
            Assert.DoesNotContain(active, grain => grain.GrainType.Contains("Reputation", StringComparison.Ordinal));
        });
        await AwaitScore(Of($"{_network}.7"), 0.7);
        Assert.Equal("by hand", (await Of($"{_network}.8").GetReputation()).Ban!.Reason);
    }

    [Fact]
    public async Task A_gateway_that_asks_gets_the_whole_list_once_and_nothing_while_nothing_changes()
    {
        await Of($"{_network}.7").Ban(TimeSpan.FromDays(1), "one");
        var news = (await Bans.GetNews(null))!;
        Assert.True(news.IsWhole);
        Assert.Contains($"{_network}.7", news.Bans.Select(ban => ban.Address));
        Assert.Null(await Bans.GetNews(news.Version));

        await Of($"{_network}.8").Ban(TimeSpan.FromDays(1), "two");
        Assert.Equal(news.Bans.Length + 1, (await Bans.GetNews(news.Version))!.Bans.Length);
        Assert.NotNull(await Bans.GetNews(news.Version with { Epoch = Guid.NewGuid() }));
    }

    private IReputationGrain Of(string address) => _cluster.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(address));

    private static Task AwaitScore(IReputationGrain grain, double score) =>
        Eventually.Passes(async () => Assert.Equal(score, (await grain.GetReputation()).Score, tolerance: 0.001));

    private Task AwaitBan(string address) => AwaitPush(news => news.Bans is [{ IsManual: false } ban] && ban.Address == address);

    private Task AwaitPush(Func<BanNews, bool> expected) =>
        Eventually.True("the gateway is notified", () => _cluster.Peers.Bans.Any(expected));
}
