using System.Net;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Scenarios;

/// <summary>spec/networks 2.8: a saturated gateway shows headers and refuses their blocks. Its full nodes must not ban it.</summary>
[Trait("Needs", "Time")]
public sealed class SaturatedPeerTests
{
    [Fact]
    public async Task A_chosen_peer_that_does_not_deliver_a_block_stays_connected_and_is_asked_again()
    {
        var network = ChainParameters.Devnet;
        var options = new GatewayOptions { Trusted = "127.0.0.0/8", Listen = "127.0.0.1:0", MaxPeers = 0 };
        await using var node = await GatewayCluster.Start(network, options, new GossipOptions());
        var chain = new ServedChain(network.Genesis.Bytes.ToArray()) { Parameters = network };
        var script = new PeerScript(IPAddress.Loopback, chain) { Claims = 10_000, Headers = chain.HeadersWithoutEnd };

        await using var peer = await ChainPeer.Connect(script, node.EndPoint.Port);

        await node.Time.RunUntil(
            "the node has decided",
            () => peer.HeadersAsked.Count(height => height == 1) > 1 || peer.Ended.IsCompleted,
            step: TimeSpan.FromMilliseconds(500));
        Assert.False(peer.Ended.IsCompleted);
    }
}
