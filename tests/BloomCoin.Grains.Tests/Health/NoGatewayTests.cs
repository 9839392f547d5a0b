using BloomCoin.Grains.Health;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Peering;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Grains.Tests.Health;

public sealed class NoGatewayTests
{
    [Fact]
    public async Task A_cluster_without_a_gateway_needs_an_operator_until_one_joins()
    {
        await using var cluster = await ChainCluster.Start(roles: [SiloRoles.Compute]);
        var conditions = cluster.Silos.Single().ServiceProvider.GetRequiredService<NodeConditions>();
        Assert.False(IsReported());

        await Eventually.True("the gateway is missed", () =>
        {
            cluster.Time.Advance(GatewaysWatch.Restart / 100);
            return IsReported();
        });
        await cluster.Add();

        await Eventually.True("the condition ends", () => !IsReported());
        Assert.False(ConditionKind.NoGateway.PreventsWork());

        bool IsReported() => conditions.Active.Any(condition => condition.Kind == ConditionKind.NoGateway);
    }
}
