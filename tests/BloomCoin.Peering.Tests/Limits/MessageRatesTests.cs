using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Tests.Limits;

/// <summary>spec/wire-protocol 6.3, and spec/networks 5 for sealed networks.</summary>
public sealed class MessageRatesTests
{
    [Theory]
    [InlineData(MessageType.Block, 10)]
    [InlineData(MessageType.Tx, 100)]
    [InlineData(MessageType.Phase, 60)]
    [InlineData(MessageType.GetBlocks, 20)]
    [InlineData(MessageType.Ping, 100)]
    [InlineData(MessageType.Addr, 100)]
    [InlineData(MessageType.GetHeaders, 100)]
    public void Mainnet_has_a_limit_for_each_type(MessageType type, int perMinute) => Assert.Equal(perMinute, MessageRates.Mainnet.PerMinute(type));

    [Fact]
    public void Every_type_has_its_own_index_except_those_of_the_handshake()
    {
        var indexes = Enum.GetValues<MessageType>().Where(type => MessageRates.IndexOf(type) >= 0).Select(MessageRates.IndexOf).ToList();
        Assert.Equal(Enumerable.Range(0, MessageRates.LimitedTypes.Count), indexes.Order());
        Assert.All([MessageType.None, MessageType.Version, MessageType.Verack], type => Assert.Equal(-1, MessageRates.IndexOf(type)));
    }

    [Theory]   // spec/networks 5: max(10, 180 / T) blocks
    [InlineData(2, 90)]
    [InlineData(5, 36)]
    [InlineData(7, 25)]
    [InlineData(18, 10)]
    [InlineData(60, 10)]
    [InlineData(3600, 10)]
    public void A_sealed_network_has_limits_for_its_block_time_and_for_phases_every_second(int blockSeconds, int blocks)
    {
        var rates = MessageRates.OfSealed(TimeSpan.FromSeconds(blockSeconds));
        Assert.Equal(
            (blocks, 120, 1200, 100),
            (rates.PerMinute(MessageType.Block), rates.PerMinute(MessageType.Phase), rates.PerMinute(MessageType.GetBlocks), rates.PerMinute(MessageType.Tx)));
    }

    [Theory, InlineData(false, 20, 100), InlineData(true, 1200, 600)]   // a peer of an earlier version would take more for a flood
    public void A_peer_gets_more_requests_only_if_it_offers_a_fast_sync(bool offers, int blocks, int headers) =>
        Assert.Equal((blocks, headers), (MessageRates.OfSync(MessageType.GetBlocks, offers), MessageRates.OfSync(MessageType.GetHeaders, offers)));

    [Fact]
    public void A_configured_limit_replaces_that_of_the_network()
    {
        var rates = MessageRates.Mainnet.With(new Dictionary<MessageType, int> { [MessageType.Tx] = 7 });
        Assert.Equal((7, 60), (rates.PerMinute(MessageType.Tx), rates.PerMinute(MessageType.Phase)));
    }
}
