using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Limits;

/// <summary>spec/networks 4.3 and 5: what depends on the pace of a network.</summary>
public sealed class NetworkPaceTests
{
    private static readonly ChainParameters Slow = ChainParameters.Sealed(NetworkDefinition.Devnet with { Name = "slow", BlockTime = 60 });

    [Fact]
    public void Phases_are_gossiped_every_second_on_all_networks_but_mainnet_unless_configured_otherwise()
    {
        var options = new GossipOptions();
        Assert.Equal(
            [10, 1, 1], new[] { ChainParameters.Mainnet, ChainParameters.Devnet, Slow }.Select(network => options.IntervalOn(network).TotalSeconds));
        Assert.Equal(TimeSpan.FromSeconds(3), new GossipOptions { Interval = TimeSpan.FromSeconds(3) }.IntervalOn(ChainParameters.Devnet));
    }

    [Fact]
    public void A_fast_sync_is_offered_on_all_networks_but_mainnet_unless_a_limit_is_lower()
    {
        using SessionContext mainnet = new(ChainParameters.Mainnet), own = new(Slow);
        var lowered = own.Context.Rates.With(new Dictionary<MessageType, int> { [MessageType.GetBlocks] = 100 });
        Assert.Equal((false, true, false), (mainnet.Context.Rates.AllowFastSync, own.Context.Rates.AllowFastSync, lowered.AllowFastSync));
        Assert.Equal((1_000_000, 20_000_000), (new GatewayOptions().BandwidthOn(ChainParameters.Mainnet), new GatewayOptions().BandwidthOn(Slow)));
    }

    [Fact]   // T = 5 s: 36 blocks a minute, of which this node uses 35
    public async Task A_peer_may_push_three_times_as_many_blocks_as_the_network_makes()
    {
        using var gateway = new SessionContext(ChainParameters.Devnet);
        Assert.Equal((36, 120), (gateway.Context.Rates.PerMinute(MessageType.Block), gateway.Context.PeerRates.PerMinute(MessageType.Phase)));
        await using var pair = await SessionPair.Establish(gateway);
        Assert.Equal(36, Enumerable.Range(0, 100).Count(_ => pair.Session.Limits.Admits(MessageType.Block)));
        Assert.Equal(35, Enumerable.Range(0, 100).Count(_ => pair.Session.SendLimits.TryTake(MessageType.Block)));
    }

    [Theory, InlineData(0, 0), InlineData(200, 1200), InlineData(5000, 5000), InlineData(99, null)]
    public void Only_a_lowered_limit_switches_the_fast_relay_off(int configured, int? allowed)
    {
        using var gateway = new SessionContext(Slow, rateLimits: new() { ["MEMPOOL"] = configured, ["GET_TX"] = configured });
        Assert.All([MessageType.Mempool, MessageType.GetTx], type => Assert.Equal(allowed, gateway.Context.FastRates?.PerMinute(type)));
    }

    [Theory, InlineData(0, 0), InlineData(200, 3200), InlineData(int.MaxValue, int.MaxValue), InlineData(7, 7)]
    public void Only_a_lowered_limit_lowers_the_budget_of_an_address(int configured, int budget)
    {
        using var gateway = new SessionContext(Slow, rateLimits: new() { ["TX"] = configured });
        Assert.Equal(budget, gateway.Context.Budgets.Rates.PerMinute(MessageType.Tx));
    }

    [Theory, InlineData(true, true, 1200), InlineData(true, false, 100), InlineData(false, true, 100)]
    public async Task A_peer_that_offers_the_fast_relay_may_send_more_inventories_except_on_mainnet(bool isSealed, bool offers, int allowed)
    {
        using var gateway = new SessionContext(isSealed ? Slow : ChainParameters.Mainnet);
        await using var pair = await SessionPair.Establish(gateway, offers ? NodeServices.FastRelay : NodeServices.None);
        Assert.Equal(allowed, Enumerable.Range(0, allowed + 10).Count(_ => pair.Session.Limits.Admits(MessageType.Mempool)));
        var pace = gateway.Transactions.Peers[pair.Session].Pace.Inventories;
        Assert.InRange(pace.Burst / pace.Period.TotalMinutes, 90, 100);   // it is no sealer
    }
}
