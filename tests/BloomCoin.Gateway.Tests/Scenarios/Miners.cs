using BloomCoin.Abstractions;
using BloomCoin.Gateway.Tests.Cluster;

namespace BloomCoin.Gateway.Tests.Scenarios;

/// <summary>Runs the miners of nodes that share a stopped clock.</summary>
internal static class Miners
{
    /// <summary>Lets the nodes mine until all have a height.</summary>
    public static async Task Reach(IReadOnlyList<GatewayCluster> nodes, int height)
    {
        // Block by block, because the steps of the clock get rarer during a long wait.
        while (await ReadHeight() is var reached && reached < height)
            await RunUntil(nodes, $"all nodes have block {reached + 1}", async () => await ReadHeight() > reached);

        async Task<int> ReadHeight() => (await Task.WhenAll(nodes.Select(node => node.Chain.GetTip()))).Min(tip => tip.Height);
    }

    /// <summary>Advances the clock until a condition holds. Each step waits until all miners have answered a new order.</summary>
    public static Task RunUntil(IReadOnlyList<GatewayCluster> nodes, string what, Func<Task<bool>> condition) =>
        nodes[0].Time.RunUntil(what, async () =>
        {
            await Task.WhenAll(nodes.Select(node => node.Grains.GetGrain<IMinerGrain>(MinerName.Of(0)).Mine()));
            return await condition();
        });
}
