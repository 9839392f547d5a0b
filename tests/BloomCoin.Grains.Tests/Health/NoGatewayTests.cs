using BloomCoin.Grains.Health;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Peering;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Grains.Tests.Health;

[Trait("Needs", "Time")]
public sealed class NoGatewayTests
{
    [Fact]
    public async Task A_cluster_without_a_gateway_needs_an_operator_until_one_joins()
    {
        await using var cluster = await ChainCluster.Start(roles: [SiloRoles.Compute]);
        var conditions = cluster.Silos.Single().ServiceProvider.GetRequiredService<NodeConditions>();
        Assert.False(IsReported());

        await cluster.PassTime(() => Assert.True(IsReported()), step: NodeConditions.Period);
        await cluster.Add();

        await cluster.PassTime(() => Assert.False(IsReported()), step: NodeConditions.Period);
        Assert.False(ConditionKind.NoGateway.PreventsWork());

        bool IsReported() => conditions.Active.Any(condition => condition.Kind == ConditionKind.NoGateway);
    }
}
