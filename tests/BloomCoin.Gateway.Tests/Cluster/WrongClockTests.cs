using BloomCoin.Chain;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>spec/wire-protocol 3.7, with three nodes that trust each other.</summary>
public sealed class WrongClockTests
{
    [Fact]
    public async Task A_node_whose_clock_is_set_wrong_says_so_until_it_is_right_and_the_others_do_not()
    {
        await using var first = await Start();
        await using var second = await Start(first);
        await using var wrong = await Start(first, second);
        foreach (var node in (GatewayCluster[])[first, second, wrong])
            await GatewayCluster.Until(() => Task.FromResult(node.Sessions.Nodes.Count() == 2), "the nodes are not connected");

        wrong.Time.ClockError = TimeSpan.FromSeconds(60);
        await GatewayCluster.Until(
            () => Task.FromResult(wrong.Gateways[0].Conditions.Active is [{ Kind: ConditionKind.ClockDiffers, Text: var text }]
                && text.EndsWith("ahead of 2 of 2 peers, which refuse its blocks: set the clock (NTP)", StringComparison.Ordinal)),
            "the node does not notice that its clock is wrong");
        Assert.Empty(first.Gateways[0].Conditions.Active);
        Assert.Empty(second.Gateways[0].Conditions.Active);

        wrong.Time.ClockError = TimeSpan.Zero;
        await GatewayCluster.Until(() => Task.FromResult(wrong.Gateways[0].Conditions.Active.Count == 0), "the node does not notice that its clock is right again");
    }

    private static Task<GatewayCluster> Start(params GatewayCluster[] peers) => GatewayCluster.Start(
        ChainParameters.Devnet,
        new GatewayOptions { Listen = "127.0.0.1:0", MaxPeers = 0, Connect = [.. peers.Select(peer => peer.EndPoint.ToString())] },
        new GossipOptions());
}
