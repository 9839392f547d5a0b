using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Cluster;

[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL"), Collection(SiloCluster.OneAtATime)]
public sealed class LostSiloTests(PostgreSqlServer server)
{
    private const string Named = "--Bloom:Cluster:SiloName=compute-2";

    [Fact]
    public async Task A_gateway_that_starts_later_names_a_lost_compute_silo_and_does_not_replace_it()
    {
        await using var cluster = await SiloCluster.StartHosted(await server.CreateDatabase(), Settings, detectsFailures: true);
        await cluster.Add(new ClusterSilo("compute-2", cluster.Database, store => Settings(store) with { More = [Named] }));
        await Eventually.Passes(async () => Assert.Contains("compute-2", await ReadStatus("gateway-1"), StringComparison.Ordinal));
        await cluster["compute-2"].Node.Kill();
        await Names("gateway-1");

        await cluster.Add(new ClusterSilo("gateway-2", cluster.Database, Settings) { IsHosted = true });

        await Names("gateway-2");
        await Names("gateway-1");

        static NodeSettings Settings(NodeStore store) => new(store) { DetectsFailures = true };

        async Task<string> ReadStatus(string silo) => (await Bloom.Run(cluster[silo].Running, "status")).Line;

        Task Names(string silo) => Eventually.Passes(async () => Assert.Matches("(?m)^lost +compute-2 has left", await ReadStatus(silo)));
    }
}
