using System.Data.Common;
using BloomCoin.Grains.Health;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>Silos on one database whose settings do not fit together.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class MismatchedSilosTests(PostgreSqlServer server)
{
    private const string Unset = "Bloom:Cluster:AdvertisedAddress must be set";

    /// <summary>A silo on another machine is a row of the table, with port 1, on which nothing listens here.</summary>
    [Theory]
    [InlineData("bloomcoin", "127.0.0.1", null, 1, Unset)]
    [InlineData("bloomcoin", "127.0.0.1", null, 2, Unset)]
    [InlineData("bloomcoin", "127.0.0.1", "203.0.113.8", 1, Unset)]
    [InlineData("bloomcoin", "203.0.113.7", null, 1, Unset)]
    [InlineData("bloomcoin", "203.0.113.7", "203.0.113.7", 1, "Bloom:Cluster:AdvertisedAddress = \"203.0.113.7\"")]
    [InlineData("other", "203.0.113.7", "203.0.113.8", 1, "Bloom:Cluster:Id = \"bloomcoin\"")]
    public async Task A_newcomer_is_refused_only_while_the_other_silo_runs(string id, string other, string? own, int port, string line)
    {
        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        await using var storage = await store.Open();
        await Execute(storage.Orleans, $"""
            INSERT INTO OrleansMembershipVersionTable (DeploymentId) VALUES ('{id}');
            INSERT INTO OrleansMembershipTable VALUES ('{id}', '{other}', 1, 1, 'first', 'elsewhere', 3, 0, NULL, now(), now())
            """);
        var (newcomer, now) = (new ClusterOptions { AdvertisedAddress = own, SiloPort = port }, TimeProvider.System.GetUtcNow());

        await RunningSilos.Check(storage.Orleans, newcomer, new SkippedPauses(now, () => Task.CompletedTask));
        var refusal = await Assert.ThrowsAsync<StartupException>(() => RunningSilos.Check(storage.Orleans, newcomer, new SkippedPauses(
            now, () => Execute(storage.Orleans, "UPDATE OrleansMembershipTable SET IAmAliveTime = IAmAliveTime + '2 s'"))));

        Assert.StartsWith(line, Assert.Single(refusal.Lines), StringComparison.Ordinal);
    }

    /// <summary>As after the loss of all pods. Nothing listens on ports 1 and 2.</summary>
    [Theory]
    [InlineData(null, 0), InlineData(1, 2), InlineData(7, 2)]
    public async Task A_newcomer_declares_the_listed_silos_dead_unless_one_writes_within_eight_seconds(int? writesAfter, long left)
    {
        var database = await server.CreateDatabase();
        using var store = NodeStore.PostgreSql(database);
        await using var storage = await store.Open();
        await Execute(storage.Orleans, """
            INSERT INTO OrleansMembershipVersionTable (DeploymentId) VALUES ('bloomcoin');
            INSERT INTO OrleansMembershipTable
            SELECT 'bloomcoin', '127.0.0.1', port, 1, 'silo', 'elsewhere', 3, 0, NULL, now(), now() FROM generate_series(1, 2) AS port
            """);
        var start = new DateTimeOffset((DateTime)(await Sql.Run(database, "SELECT max(IAmAliveTime) FROM OrleansMembershipTable"))!);
        SkippedPauses time = null!;
        time = new SkippedPauses(start, () => (time.GetUtcNow() - start).TotalSeconds >= writesAfter
            ? Execute(storage.Orleans, "UPDATE OrleansMembershipTable SET IAmAliveTime = IAmAliveTime + '2 s' WHERE Port = 2")
            : Task.CompletedTask);

        await RunningSilos.RequireSameDatabase(storage.Orleans, new ClusterOptions(), Report.Line, time);

        Assert.Equal(left, await Sql.Run(database, "SELECT count(*) FROM OrleansMembershipTable WHERE Status = 3"));
        Assert.Equal(left == 0 ? 1 : 0, await Sql.Run(database, "SELECT Version FROM OrleansMembershipVersionTable"));
    }

    [Fact]
    public async Task A_shared_setting_that_differs_is_logged_at_once_and_is_a_condition_after_the_time_of_a_rollout()
    {
        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        using var log = new NodeLines();
        await using var first = await HostedNode.Start(new NodeSettings(store) { More = ["--Bloom:Cluster:SiloName=a"] });
        await using var second = await HostedNode.Start(
            new NodeSettings(store) { Services = log.AddTo, More = ["--Bloom:Cluster:SiloName=b", "--Bloom:Cluster:ClientRights=read"] });
        var time = new FakeTimeProvider();
        var conditions = new SiloConditions(time);
        using var watch = ActivatorUtilities.CreateInstance<SiloSettingsWatch>(second.Services, conditions, time);

        await Eventually.True("the difference is logged", () =>
        {
            watch.Check();
            return log.Says("[2191] The silos differ in Bloom:Cluster:ClientRights (Operate at a; Read at b);");
        });
        watch.Check();
        Assert.Empty(conditions.Active);
        time.Advance(TimeSpan.FromMinutes(15));
        watch.Check();
        Assert.Equal(ConditionKind.SiloSettingsDiffer, Assert.Single(conditions.Active).Kind);
    }

    private static async Task Execute(DbDataSource database, string sql)
    {
        await using var command = database.CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }
}
