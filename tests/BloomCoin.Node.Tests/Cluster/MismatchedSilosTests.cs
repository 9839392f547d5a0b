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

    /// <summary>
    /// Two silos of other machines are listed. A proxy holds the address of each, and closes connections until its silo answers.
    /// After an outage of the database, the rows are old, and living silos take up to two minutes to write again.
    /// </summary>
    [Theory]
    [InlineData(0, null, null, 0), InlineData(0, 1, null, 2), InlineData(0, 7, null, 2)]
    [InlineData(0, 30, 7, 2), InlineData(180, 122, 0, 2), InlineData(3600, null, null, 2)]
    public async Task A_newcomer_declares_recent_silos_dead_unless_one_writes_or_answers_within_eight_seconds(
        int age, int? writesAfter, int? answersAfter, long left)
    {
        var database = await server.CreateDatabase();
        using var store = NodeStore.PostgreSql(database);
        await using var storage = await store.Open();
        var start = TimeProvider.System.GetUtcNow();
        SkippedPauses time = null!;
        using var first = new LoopbackServer(_ => Task.CompletedTask);
        using var second = new LoopbackServer(
            socket => IsPast(answersAfter) ? socket.SendAsync(SiloProbeTests.Greeting) : Task.CompletedTask);
        await List(storage.Orleans, start.AddSeconds(-age), first.Port, second.Port);
        time = new SkippedPauses(start, () => IsPast(writesAfter)
            ? Execute(storage.Orleans, $"UPDATE OrleansMembershipTable SET IAmAliveTime = IAmAliveTime + '2 s' WHERE Port = {second.Port}")
            : Task.CompletedTask);
        var lines = new List<string>();

        await RunningSilos.RequireSameDatabase(storage.Orleans, new ClusterOptions(), lines.Add, time);

        Assert.Equal(left, await Sql.Run(database, "SELECT count(*) FROM OrleansMembershipTable WHERE Status = 3"));
        Assert.Equal(left == 0 ? 1 : 0, await Sql.Run(database, "SELECT Version FROM OrleansMembershipVersionTable"));
        Assert.Equal(2 - left, lines.Count(line => line.StartsWith("declared the silo at 127.0.0.1:", StringComparison.Ordinal)));

        bool IsPast(int? seconds) => (time.GetUtcNow() - start).TotalSeconds >= seconds;
    }

    /// <summary>Orleans itself removes a silo whose row is this old.</summary>
    [Fact, Trait("Needs", "Time")]
    public async Task A_silo_starts_although_a_proxy_accepts_connections_for_one_that_died_long_ago()
    {
        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        using var proxy = new LoopbackServer(_ => Task.CompletedTask);
        await using (var storage = await store.Open())
            await List(storage.Orleans, TimeProvider.System.GetUtcNow().AddHours(-1), proxy.Port);

        await using var node = await NodeProcess.Start(new NodeSettings(store));

        Assert.Equal(node.Ports.Silo, await Sql.Run(store.Database!, "SELECT Port FROM OrleansMembershipTable WHERE Status = 3"));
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
            return log.Says("[2191] The silos differ in Bloom:Cluster:ClientRights (Pay at a; Read at b);");
        });
        watch.Check();
        Assert.Empty(conditions.Active);
        time.Advance(TimeSpan.FromMinutes(15));
        watch.Check();
        Assert.Equal(ConditionKind.SiloSettingsDiffer, Assert.Single(conditions.Active).Kind);
    }

    private static Task List(DbDataSource database, DateTimeOffset alive, params int[] ports) => Execute(database, $"""
        INSERT INTO OrleansMembershipVersionTable (DeploymentId) VALUES ('bloomcoin');
        INSERT INTO OrleansMembershipTable
        SELECT 'bloomcoin', '127.0.0.1', port, 1, 'silo', 'elsewhere', 3, 0, NULL, '{alive:u}', '{alive:u}'
        FROM unnest(ARRAY[{string.Join(',', ports)}]) AS port
        """);

    private static async Task Execute(DbDataSource database, string sql)
    {
        await using var command = database.CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }
}
