using System.Runtime.Versioning;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>A cluster that is the only sealer needs no operator while its database stays (spec/finality 4.4).</summary>
[Collection(SiloCluster.OneAtATime)]
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "PostgreSQL"), Trait("Needs", "Time"), Trait("Part", "Shipping")]
public sealed class OnlySealerClusterTests(PostgreSqlServer server)
{
    [Fact]
    public async Task A_rollout_and_a_failover_need_no_operator_although_the_standby_is_down()
    {
        using var network = new OwnNetwork(sealers: 1, allocation: 1_000_000_000_000, change: plain => plain with { Quorum = 1 });
        var (standby, payments) = (NodePorts.Free().GatewayAddress, 0);
        await using var cluster = await SiloCluster.Start(
            await server.CreateDatabase(), store => network.Sealer(0, store, standby), compute: 2, gateways: 1);
        var (first, second) = (cluster["compute-1"], cluster["compute-2"]);
        await Pay();

        foreach (var silo in (ClusterSilo[])[second, first])
        {
            await silo.Node.Process.Terminate();
            Assert.Equal(0, await silo.Node.Process.Exit());
            await Pay();
            await silo.Start();
        }

        await second.Node.Kill();   // it has had the chain since the other one stopped
        await Pay();

        Task Pay()
        {
            string[] order = ["pay", network.KeyPath(0), $"{network.Keys[0].Address}", "1", "--id", $"order-{++payments}"];
            return Eventually.Passes(async () => Assert.Matches("final +yes", (await Bloom.Run(cluster["gateway-1"].Running, order)).Line));
        }
    }
}
