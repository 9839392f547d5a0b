using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Reputation;

/// <summary>An address has one reputation, however a client writes the key.</summary>
public sealed class ReputationKeyTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly IGrainFactory _grains = shared.Cluster.Grains;

    [Theory]
    [InlineData("203.0.113.1", "203.0.113.1")]
    [InlineData("203.0.113.2", "ip:203.0.113.2:8333")]
    [InlineData("203.0.113.3", "ip:::ffff:203.0.113.3")]
    [InlineData("2001:db8:0:4::1", "ip:2001:DB8:0:4::2")]
    [InlineData("2001:db8:0:5::1", "2001:db8:0:5::/64")]
    public async Task Another_spelling_of_the_key_reaches_the_same_score_and_ban(string address, string key)
    {
        var (canonical, other) = (_grains.GetReputation(IPAddress.Parse(address)), _grains.GetGrain<IReputationGrain>(key));
        await other.Note(PeerEvent.ValidBlock, 10);
        await Eventually.True("the blocks are counted", async () => (await canonical.GetReputation()).Score > 1.5);
        Assert.True((await other.GetReputation()).Score > 1.5);

        await other.Ban(TimeSpan.FromDays(1), "by another key");
        Assert.Equal("by another key", (await canonical.GetReputation()).Ban?.Reason);
        Assert.True(await other.Unban());
        Assert.Null((await canonical.GetReputation()).Ban);
    }

    [Theory, InlineData("example.org"), InlineData("ip:10.1"), InlineData("ip:")]
    public async Task A_key_without_an_address_is_refused(string key)
    {
        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => _grains.GetGrain<IReputationGrain>(key).GetReputation());
        Assert.Contains("is not an IP address; a Reputation grain has a key such as", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_ban_that_an_earlier_version_stored_under_such_a_key_can_be_lifted()
    {
        var (bans, now) = (_grains.GetGrain<IBanListGrain>(IBanListGrain.Key), TimeProvider.System.GetUtcNow());
        await bans.Add(new AddressBan("old.example.org", now, DateTimeOffset.MaxValue, "a mistake", IsManual: true));
        Assert.True(await _grains.GetGrain<IReputationGrain>("ip:old.example.org").Unban());
        Assert.Null(await bans.Find("old.example.org"));
    }
}
