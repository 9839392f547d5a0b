using System.Net;
using BloomCoin.Client.Connection;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Tests.Chains;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;
using Npgsql;

namespace BloomCoin.Node.Tests.Partition;

/// <summary>
/// internals/scenarios 25 with separate hosts: network partitions between the silos of a mining cluster, in which all sockets stay open. The database
/// ensures that there is one tip, even if two silos believe to be the writer.
/// </summary>
[Collection(SiloCluster.OnSeparateHosts)]
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL"), Trait("Needs", "Namespaces"), Trait("Part", "Shipping")]
public sealed class PartitionTests : IAsyncDisposable
{
    private NetworkLab? _lab;
    private PostgreSqlServer? _server;

    [Fact]
    public async Task A_partitioned_cluster_has_one_tip_and_recovers_when_the_network_heals()
    {
        if (NetworkLab.Missing is { } missing) Assert.Skip(missing);
        var told = 0;
        var lab = _lab = NetworkLab.Create();
        var db = lab.Add();
        _server = PostgreSqlServer.On(db.Address, db.Under);
        var database = await _server.CreateDatabase();
        string[] names = ["compute-1", "compute-2", "gateway-1", "gateway-2"];
        var hosts = names.ToDictionary(name => name, _ => lab.Add());
        await using (var cluster = await SiloCluster.Start(database, names.Select(name => Silo(name, database, hosts[name]))))
        await using (var connection = await Bloom.Connect(cluster["gateway-2"].Node))   // which always remains reachable from here
        {
            var tips = new SeenTips(connection.Node);
            await Grows("mining begins", tips);

            lab.Part(hosts["compute-1"]);
            await Grows("a compute silo is isolated", tips);
            await Heal("a compute silo is back", lab, cluster, tips);

            await using (var client = await TwoGateways.Connect(cluster["gateway-1"], cluster["gateway-2"]))
            {
                lab.Part(hosts["gateway-1"]);
                await client.LosesOne();
            }

            await Grows("a gateway is isolated", tips);
            await Heal("a gateway is back", lab, cluster, tips);

            await tips.AreThere();
            told = tips.Count;
        }

        await using var storage = await ChainStorage.OpenPostgreSql(database);
        var blocks = await StoreCheck.HoldsOneChain(storage);
        Report.Line($"{blocks.Count} blocks, {told} tips seen");
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null) await _server.DisposeAsync();
        _lab?.Dispose();
    }

    private static ClusterSilo Silo(string name, string database, LabHost host) => new(
        name,
        database,
        store => new NodeSettings(store, Network: "devnet", RoundsPerSecond: 100) { Under = host.Under, More = ["--Bloom:Gateway:MaxPeers=0"] },
        new NodePorts(8333, 8080, 11111, 30000) { Address = host.Address });

    /// <summary>Waits for two more blocks, because one may have been in progress.</summary>
    private static async Task Grows(string when, SeenTips tips)
    {
        var start = TimeProvider.System.GetTimestamp();
        var height = -1;
        await Eventually.True($"the chain grows when {when}", async () =>
        {
            if (await Height(tips) is not { } now) return false;
            if (height < 0) height = now;
            return now >= height + 2;
        });
        Report.Line($"{when}: two more blocks after {TimeProvider.System.GetElapsedTime(start).TotalSeconds:0.0} s");
    }

    /// <summary>
    /// Ends the partition, and restarts the silos that exited like a supervisor. A silo exits when it learns that it was declared dead.
    /// </summary>
    private static async Task Heal(string when, NetworkLab lab, SiloCluster cluster, SeenTips tips)
    {
        var start = TimeProvider.System.GetTimestamp();
        var restarted = new List<string>();
        lab.Heal();
        await Eventually.True($"all are ready when {when}", async () =>
        {
            foreach (var silo in cluster.Silos.Where(silo => silo.Node.Process.HasExited))
            {
                restarted.Add(silo.Name);
                await silo.Start();
            }

            return await LiveSilos(cluster.Database) == cluster.Silos.Count && await cluster.AllAnswer("ready", HttpStatusCode.OK);
        });
        Report.Line($"{when}: all are ready after {TimeProvider.System.GetElapsedTime(start).TotalSeconds:0.0} s; exited and restarted: {string.Join(", ", restarted)}");
        await Grows(when, tips);
    }

    /// <summary>Returns the silos that are active in the membership table. A silo that was declared dead may not know it yet.</summary>
    private static async Task<int> LiveSilos(string database)
    {
        const int Active = 3;
        await using var source = NpgsqlDataSource.Create(database);
        await using var query = source.CreateCommand("SELECT count(*) FROM OrleansMembershipTable WHERE status = $1");
        query.Parameters.Add(new NpgsqlParameter<int> { TypedValue = Active });
        return (int)(long)(await query.ExecuteScalarAsync())!;
    }

    private static async Task<int?> Height(SeenTips tips)
    {
        try
        {
            return await tips.Height().WaitAsync(TimeSpan.FromSeconds(5));
        }
        catch (Exception exception) when (exception is NodeUnreachableException or TimeoutException)
        {
            return null;
        }
    }
}
