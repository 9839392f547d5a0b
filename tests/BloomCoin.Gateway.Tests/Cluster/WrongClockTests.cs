using BloomCoin.Chain;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>spec/wire-protocol 3.7, with three nodes that trust each other.</summary>
[Trait("Needs", "Time")]
public sealed class WrongClockTests
{
    [Fact]
    public async Task A_node_whose_clock_is_set_wrong_says_so_until_it_is_right_and_the_others_do_not()
    {
        var clock = new WrongClock(TimeSpan.Zero);
        await using var first = await Start(TimeProvider.System);
        await using var second = await Start(TimeProvider.System, first);
        await using var wrong = await Start(clock, first, second);
        foreach (var node in (GatewayCluster[])[first, second, wrong])
            await Eventually.True("the nodes are connected", () => node.Sessions.Nodes.Count() == 2);

        clock.Error = TimeSpan.FromSeconds(60);
        await Eventually.True(
            "the node notices that its clock is wrong",
            () => FindWarning(wrong) is { } text
                && text.EndsWith("ahead of 2 of 2 peers, which refuse its blocks: set the clock (NTP)", StringComparison.Ordinal));
        Assert.Null(FindWarning(first));
        Assert.Null(FindWarning(second));

        clock.Error = TimeSpan.Zero;
        await Eventually.True("the node notices that its clock is right again", () => FindWarning(wrong) is null);
    }

    /// <summary>Ignores other conditions, such as a slow store, which a busy machine causes on a real clock.</summary>
    private static string? FindWarning(GatewayCluster node) =>
        node.Gateways[0].Conditions.Active.SingleOrDefault(condition => condition.Kind == ConditionKind.ClockDiffers)?.Text;

    private static Task<GatewayCluster> Start(TimeProvider time, params GatewayCluster[] peers) => GatewayCluster.Start(
        ChainParameters.Devnet,
        new GatewayOptions { Listen = "127.0.0.1:0", MaxPeers = 0, Connect = [.. peers.Select(peer => peer.EndPoint.ToString())] },
        new GossipOptions(),
        time: time);
}
