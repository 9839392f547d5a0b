using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Tls;
using Npgsql;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>Connections that lead to a standby, a former primary or a copy. A <see cref="Link"/> stands for a host's name.</summary>
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]
public sealed class WrongServerTests
{
    [Fact]
    public async Task A_store_leaves_a_standby_when_the_name_moves_to_the_primary()
    {
        await using var primary = PostgreSqlServer.Own();
        var database = await primary.CreateDatabase();
        var target = database;
        await using var name = new Link(() => PortOf(target));
        await using var storage = await ChainStorage.OpenPostgreSql($"{database};Host={name.Address}");
        (var standby, target) = await PostgreSqlServer.StandbyOf(database);
        await using var second = standby;
        await name.Reset();
        await Eventually.True("the failure names the standby", async () =>
            (await Record.ExceptionAsync(() => storage.Votes.TakeOver()))!.Message.Contains("is a standby", StringComparison.Ordinal));

        target = database;

        Assert.Equal(1, (await storage.Votes.TakeOver()).Epoch);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_write_to_a_silent_primary_ends_without_a_timeout_when_the_standby_is_promoted(bool hasOneName)
    {
        await using var primary = PostgreSqlServer.Own();
        var database = await primary.CreateDatabase();
        await (await ChainStorage.OpenPostgreSql(database)).DisposeAsync();
        var (standby, promoted) = await PostgreSqlServer.StandbyOf(database);
        await using var second = standby;
        var target = database;
        await using var name = new Link(() => PortOf(target));
        var hosts = hasOneName ? name.Address : $"{name.Address},127.0.0.1:{PortOf(promoted)}";
        await using var storage = await ChainStorage.OpenPostgreSql($"{database};Host={hosts};Command Timeout=0;Timeout=0");

        name.Silence();
        if (!hasOneName) name.Set(isUp: false);
        var writing = storage.Votes.TakeOver();
        await Sql.Run(promoted, "SELECT pg_promote()");
        target = promoted;

        await Eventually.True("the write ends", async () =>
        {
            await Task.WhenAny(writing, storage.Chain.ProbeWrite());
            return writing.IsCompleted;
        });
        Assert.Contains("has replaced the primary", (await Assert.ThrowsAsync<ChainStoreException>(() => writing)).Message);
        await storage.Votes.TakeOver();
        Assert.Equal(1L, await Sql.Run(promoted, "SELECT epoch FROM tip"));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_silo_on_a_copy_is_refused_while_a_silo_of_the_original_runs(bool hasTls)
    {
        await using var primary = PostgreSqlServer.Own();
        using var store = NodeStore.PostgreSql(await primary.CreateDatabase());
        using var authority = new TestAuthority("cluster");
        await using var production = await NodeProcess.Start(hasTls ? TlsCluster.Silo(store, authority.Issue("silo")) : new(store));
        await using var proxy = new Link(() => production.Process.HasExited ? null : production.Ports.Silo);
        var (standby, copy) = await PostgreSqlServer.StandbyOf(store.Database!);
        await using var second = standby;
        await Sql.Run(copy, "SELECT pg_promote()");
        await Sql.Run(copy, $"UPDATE OrleansMembershipTable SET Port = {proxy.Address.Split(':')[1]}");

        var refusal = await Assert.ThrowsAsync<StartupException>(Start);
        Assert.StartsWith($"the database lists a silo at {proxy.Address}, which runs", refusal.Lines.Single());

        production.Process.Kill();
        await production.Process.Exit();
        await Start();

        async Task Start()
        {
            var time = new SkippedPauses(TimeProvider.System.GetUtcNow(), () => Task.CompletedTask);
            await using var database = NpgsqlDataSource.Create(copy);
            await RunningSilos.RequireSameDatabase(database, new ClusterOptions(), Report.Line, time);
        }
    }

    private static int PortOf(string database) => new NpgsqlConnectionStringBuilder(database).Port;
}
