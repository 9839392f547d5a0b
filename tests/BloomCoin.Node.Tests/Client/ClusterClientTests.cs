using BloomCoin.Abstractions;
using BloomCoin.Client;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Tls;

namespace BloomCoin.Node.Tests.Client;

/// <summary>Applications without a token at a cluster with two silos of each role, by each way to find its gateways.</summary>
[Collection(SiloCluster.OneAtATime), Trait("Needs", "PostgreSQL")]
public sealed class ClusterClientTests(PostgreSqlServer server)
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task An_application_queries_and_follows_through_all_silos(bool hasTls)
    {
        using var authority = new TestAuthority("cluster CA");
        var database = await server.CreateDatabase();
        await using var cluster = await SiloCluster.Start(
            database,
            from name in (string[])["compute-1", "compute-2", "gateway-1", "gateway-2"]
            select new ClusterSilo(name, database, store =>
                (hasTls ? TlsCluster.Silo(store, authority.Issue(name)) : new(store)) with { Network = "devnet", RoundsPerSecond = 100 })
            {
                IsHosted = true,
            });
        var ports = cluster.Silos.Select(silo => silo.Running.Ports.Client).ToList();
        (string, string)[][] ways =
        [
            [("Bloom:Client:Gateways", string.Join(',', ports.Select(port => $"127.0.0.1:{port}")))],
            [.. ports.Select((port, index) => ($"Bloom:Client:Gateways:{index}", $"localhost:{port}"))],
            [("Bloom:Client:ConnectionString", database)],
        ];

        foreach (var way in ways)
        {
            await using var client = await ConnectedClient.With(
            [
                .. way, ("Bloom:Client:ConnectTimeout", "00:02:00"),
                .. TlsCluster.Keys("Bloom:Client:Tls", hasTls ? authority.Issue("application") : null),
            ]);
            await Query(client).WaitAsync(Eventually.Limit);
        }

        static async Task Query(ConnectedClient client)
        {
            var tip = await client.Grains.GetGrain<IChainGrain>(0).GetTip();
            await client.Grains.GetPhaseHeight(tip.Height + 1).GetMerged();
            Assert.Empty((await client.Grains.GetGrain<IPeersGrain>(0).List(PeerOrder.Age, descending: true, count: 3)).Peers);
            Assert.Equal(4, (await client.Node.Silos.List()).Count);
            Assert.IsType<TipMoved>(await client.Node.Events.Read(await client.Node.Events.GetPosition()).FirstAsync(one => one is TipMoved));
        }
    }
}
