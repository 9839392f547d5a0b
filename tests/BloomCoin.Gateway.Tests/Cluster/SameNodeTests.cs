using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>spec/wire-protocol 3.6: several connections to one trusted node count once.</summary>
[Trait("Needs", "Time")]
public sealed class SameNodeTests
{
    private readonly StoppedClock _time = new();

    [Fact]
    public async Task Two_nodes_that_dial_each_other_are_one_peer_and_both_use_the_same_connection()
    {
        var ports = (One: ReservedPorts.TakeEndPoint(), Other: ReservedPorts.TakeEndPoint());
        await using var one = await Start(ports.One, ports.Other);
        await using var other = await Start(ports.Other, ports.One);
        foreach (var node in (GatewayCluster[])[one, other])
            await one.Time.RunUntil("the nodes have dialled each other", () => node.Sessions.AllEstablished.Count() == 2);

        var (ours, theirs) = (Assert.Single(one.Sessions.Nodes), Assert.Single(other.Sessions.Nodes));
        Assert.NotEqual(ours.Outbound, theirs.Outbound);
        var sync = one.Grains.GetGrain<ISyncGrain>(0);
        await one.Time.RunUntil("the other node counts as one peer", async () => (await sync.GetStatus()).Peers == 1);
    }

    [Fact]
    public async Task The_gateways_of_a_cluster_are_one_node_to_their_peers()
    {
        await using var cluster = await GatewayCluster.Start(new GatewayOptions { Listen = "127.0.0.1:0" }, new GatewayOptions { Listen = "127.0.0.1:0" });
        await using var peer = await GatewayCluster.Start(
            ChainParameters.Mainnet,
            new GatewayOptions { Listen = "127.0.0.1:0", MaxPeers = 0, Connect = [.. cluster.Gateways.Select(gateway => gateway.EndPoint.ToString())] },
            new GossipOptions());
        await Eventually.True("both gateways are connected", () => peer.Sessions.AllEstablished.Count() == 2);
        Assert.Single(peer.Sessions.Nodes);
    }

    private Task<GatewayCluster> Start(string listen, string connect) => GatewayCluster.Start(
        ChainParameters.Devnet, new GatewayOptions { Listen = listen, Connect = [connect], MaxPeers = 0 }, new GossipOptions(),
        time: _time);
}
