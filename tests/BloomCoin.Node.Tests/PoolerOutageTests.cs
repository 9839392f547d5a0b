using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering;

namespace BloomCoin.Node.Tests;

/// <summary>PgBouncer answers while its server does not.</summary>
[Trait("Needs", "PostgreSQL"), Trait("Needs", "PgBouncer"), UnsupportedOSPlatform("windows")]
public sealed class PoolerOutageTests(PostgreSqlServer server)
{
    [Fact]
    public async Task The_database_is_unavailable_until_the_pooler_reaches_it_again()
    {
        var database = await server.CreateDatabase();
        await using (var direct = await ChainStorage.OpenPostgreSql(database))
            await GenesisBlock.Plant(direct.Chain, ChainParameters.Mainnet, default);
        await using var pooler = await PgBouncer.Start(database, PgBouncer.Impatient);
        await using var storage = await ChainStorage.OpenPostgreSql($"{pooler.To(database)};Max Auto Prepare=0");

        await pooler.SetServer(isUp: false);
        Exception? failure = null;
        await Eventually.True("the pooler reports the outage", async () =>
            (failure = await Probe()) is { InnerException: Npgsql.PostgresException });

        var outage = Assert.IsType<ChainStoreException>(failure);
        Assert.Equal((ConditionKind.DatabaseUnavailable, true), (outage.Condition, outage.IsTransient));
        await pooler.SetServer(isUp: true);
        await Eventually.True("the store takes a write", async () => await Probe() is null);

        async Task<Exception?> Probe() => await Record.ExceptionAsync(() => storage.Chain.ProbeWrite());
    }

    [Fact]
    public async Task A_migration_waits_for_the_server_behind_the_pooler()
    {
        var database = await server.CreateDatabase();
        await using var pooler = await PgBouncer.Start(database, PgBouncer.Impatient);
        await pooler.SetServer(isUp: false);
        await using var migration = ChildProcess.Start("BloomCoin.Node",
        [
            "--migrate", "--Bloom:Network=devnet", "--Bloom:Storage:Provider=PostgreSql",
            $"--Bloom:Storage:ConnectionString={pooler.To(database)};Max Auto Prepare=0",
        ]);
        await migration.Line("waiting up to");
        await pooler.SetServer(isUp: true);
        Assert.True(await migration.Exit() == 0, migration.Everything);
    }
}
