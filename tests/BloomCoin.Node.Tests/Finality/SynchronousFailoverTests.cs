using System.Runtime.Versioning;
using BloomCoin.Node.Tests.Processes;
using Npgsql;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>The only sealer goes on after a failover that is declared synchronous, and after nothing else (spec/finality 4.2).</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "PostgreSQL")]
public sealed class SynchronousFailoverTests
{
    private const int Sealer = 0, Reader = 1;

    [Fact]
    public async Task A_killed_sealer_goes_on_with_a_promoted_standby_but_waits_after_a_restore_to_a_point_in_time()
    {
        await using var primary = PostgreSqlServer.Own();
        var database = await primary.CreateDatabase();
        using var before = NodeStore.PostgreSql(database);
        await using var network = new RelayedNetwork(nodes: 2, plain => plain with { Sealers = [plain.Sealers[Sealer]], Quorum = 1 });
        var sealer = await NodeProcess.Start(Declared(before));
        network[Sealer] = sealer;
        network[Reader] = await HostedNode.Start(network.SettingsOf(Reader) with
        {
            RoundsPerSecond = null,
            More = [$"--Bloom:Gateway:Connect:0={network.Links.Single().Address}"],
        });
        await network.Pay(network.All);
        await Until(database, "SELECT state LIKE '%KnownNodes%' FROM finality");
        await network.Stop(Reader);

        var (targeted, atTarget) = await PostgreSqlServer.StandbyOf(database, "recovery_target_name = 'then'");
        await using var first = targeted;
        var (synchronous, promoted) = await PostgreSqlServer.StandbyOf(database, "cluster_name = 'second'");
        await using var second = synchronous;
        await Until(database, "SELECT pg_create_restore_point('then') IS NOT NULL");
        await Ask(database, "ALTER SYSTEM SET synchronous_standby_names = 'second'");
        await Until(database, "SELECT pg_reload_conf() AND EXISTS (SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync')");
        var (x, _) = network.Rivals();
        await network.Seal(Sealer, x);
        await network.AwaitFinal([Sealer], x);
        sealer.Process.Kill();
        await network.Stop(Sealer);

        await Restart(atTarget, () => network.AwaitReason(Sealer, "Then run bloom resume"));
        await Restart(promoted, async () =>
        {
            await network.Pay(Sealer);
            await network.AwaitFinal([Sealer], x);
        });

        NodeSettings Declared(NodeStore store) => network.SettingsOf(Sealer, store) with
        {
            More = [.. network.SettingsOf(Sealer).More, "--Bloom:Storage:SynchronousFailover=true"],
        };

        async Task Restart(string standby, Func<Task> check)
        {
            await Until(standby, "SELECT pg_promote()");
            using var store = NodeStore.PostgreSql(standby);
            network[Sealer] = await HostedNode.Start(Declared(store), sealer.Ports);   // elsewhere it would wait for the killed silo
            await check();
            await network.Stop(Sealer);
        }
    }

    private static Task Until(string database, string query) => Eventually.True(query, async () => await Ask(database, query) is true);

    private static async Task<object?> Ask(string database, string statement)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var command = source.CreateCommand(statement);
        return await command.ExecuteScalarAsync();
    }
}
