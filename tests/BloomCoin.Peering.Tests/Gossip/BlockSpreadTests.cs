using BloomCoin.Peering.Gossip;

namespace BloomCoin.Peering.Tests.Gossip;

/// <summary>spec/wire-protocol 5.4: the block to a few peers, its header to the others.</summary>
public sealed class BlockSpreadTests
{
    private readonly List<int> _pushed = [], _announced = [];

    [Fact]
    public void Three_peers_get_the_block_and_the_others_its_header()
    {
        Send(peers: 10, _ => true);
        Assert.Equal(3, _pushed.Count);
        Assert.Equal(Enumerable.Range(0, 10), _pushed.Concat(_announced).Order());
    }

    [Fact]
    public void A_peer_that_cannot_take_the_block_gets_the_header_and_another_one_the_block()
    {
        Send(peers: 10, peer => peer >= 7);
        Assert.Equal([7, 8, 9], _pushed.Order());
        Assert.Equal(Enumerable.Range(0, 7), _announced.Order());
    }

    private void Send(int peers, Func<int, bool> canTake) => new BlockSpread(GossipStrategies.DefaultFanout, new Random(1)).Send(
        [.. Enumerable.Range(0, peers)],
        peer =>
        {
            if (!canTake(peer)) return false;
            _pushed.Add(peer);
            return true;
        },
        _announced.Add);
}
