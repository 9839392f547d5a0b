using BloomCoin.Abstractions;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Gateways;

/// <summary>The directory's grain in a cluster. The tests send the reports in place of gateways.</summary>
[Trait("Needs", "Time")]
public sealed class GatewayDirectoryTests
{
    [Fact]   // spec/wire-protocol 3.4: the other gateways must know the nonce of a new one
    public async Task When_a_gateway_comes_the_others_are_told_and_it_is_answered()
    {
        await using var cluster = await ChainCluster.Start(count: 2);
        var directory = cluster.Grains.GetGrain<IGatewayDirectoryGrain>(IGatewayDirectoryGrain.Key);
        var silos = (await cluster.Grains.GetGrain<IManagementGrain>(0).GetHosts(onlyActive: true)).Keys.ToList();
        var alone = await directory.Report(new GatewayReport(silos[0], 1, [], 0, []));
        Assert.Equal([1UL], alone.Nonces);

        var answer = await directory.Report(new GatewayReport(silos[1], 2, ["203.0.113.7:8333"], 0, []));
        Assert.Equal([1UL, 2UL], answer.Nonces.Order());
        await Eventually.True("the first gateway is notified of the second", () => !cluster.Peers.Views.IsEmpty);
        var pushed = Assert.Single(cluster.Peers.Views);
        Assert.Equal([1UL, 2UL], pushed.Nonces.Order());
        Assert.Equal(["203.0.113.7:8333"], pushed.Addresses);

        await directory.Report(new GatewayReport(silos[1], 2, ["203.0.113.7:8333"], 5, [new NetworkCount(7, 5)]));
        var later = await directory.Report(new GatewayReport(silos[0], 1, [], 0, []));
        Assert.Equal((5, 2), (later.OtherConnections, later.Gateways));
        Assert.Single(cluster.Peers.Views);   // no gateway joined or left
    }

    [Fact]   // its closed connections must not count towards the share of a network
    public async Task A_gateway_that_says_goodbye_is_no_member_and_the_others_are_told()
    {
        await using var cluster = await ChainCluster.Start(count: 2);
        var directory = cluster.Grains.GetGrain<IGatewayDirectoryGrain>(IGatewayDirectoryGrain.Key);
        var silos = (await cluster.Grains.GetGrain<IManagementGrain>(0).GetHosts(onlyActive: true)).Keys.ToList();
        await directory.Report(new GatewayReport(silos[0], 1, [], 3, []));
        await directory.Report(new GatewayReport(silos[1], 2, [], 9, []));
        await directory.Leave(silos[1]);
        await directory.Leave(silos[1]);   // a second call has no effect
        await Eventually.Passes(() => Assert.Contains(cluster.Peers.Views, view => view is { Gateways: 1, OtherConnections: 0 }));
        var left = await directory.Report(new GatewayReport(silos[0], 1, [], 3, []));
        Assert.Equal([1UL], left.Nonces);
    }

    [Fact]
    public async Task A_gateway_whose_silo_died_is_no_member()
    {
        await using var cluster = await ChainCluster.Start(count: 2);
        var directory = cluster.Grains.GetGrain<IGatewayDirectoryGrain>(IGatewayDirectoryGrain.Key);
        await directory.Report(new GatewayReport(cluster.Silo, 1, [], 0, []));
        var holder = await cluster.Grains.GetGrain<IManagementGrain>(0).GetActivationAddress(directory);
        var silos = (await cluster.Grains.GetGrain<IManagementGrain>(0).GetHosts(onlyActive: true)).Keys.ToList();
        var (stays, dies) = (holder!, silos.Single(silo => !silo.Equals(holder)));
        await directory.Report(new GatewayReport(dies, 2, [], 9, []));
        await cluster.Kill(dies);
        directory = cluster.Grains.GetGrain<IGatewayDirectoryGrain>(IGatewayDirectoryGrain.Key);
        await Eventually.True(
            "the dead gateway is no member", async () => (await directory.Report(new GatewayReport(stays, 3, [], 0, []))).Nonces is [3]);
    }
}
