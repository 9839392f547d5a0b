using System.Collections.Immutable;
using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using Npgsql;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>A failover to a standby that lacks the last changes of the silos.</summary>
[Collection(SiloCluster.OneAtATime)]
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
public sealed class LostMembershipTests
{
    /// <summary>The silo knows version 10 with three silos. A table has a digit for the status of each, and a dash for no row.</summary>
    [Theory]
    [InlineData(10, "336", true, null)]
    [InlineData(10, "33-", true, null)]   // Orleans has cleaned the dead silo away
    [InlineData(12, "3663", true, null)]
    [InlineData(90, "--63", false, null)]   // the silo has slept, and was declared dead long ago
    [InlineData(9, "336", true, "")]
    [InlineData(10, "366", true, "")]
    [InlineData(10, "3363", true, "")]
    [InlineData(6, "2-3", false, "3 3 6")]
    [InlineData(12, "3-63", true, "3")]   // a newcomer has raised the version
    public void Only_what_no_successor_of_the_known_table_can_lack_is_lost(int version, string table, bool isRecent, string? lost)
    {
        var last = TableOf(10, "336");
        var members = last.Members.Select(row => new ClusterMember(row.Item1.SiloAddress, row.Item1.Status, "silo"));
        var known = new ClusterMembershipSnapshot(members.ToImmutableDictionary(silo => silo.SiloAddress), new(10));

        var rows = RepairedMembership.FindLost(TableOf(version, table), known, last, isRecent);

        Assert.Equal(lost, rows is null ? null : string.Join(' ', rows.OrderBy(row => row.SiloAddress).Select(row => (int)row.Status)));
    }

    [Fact, Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]
    public async Task Silos_that_the_standby_does_not_know_stay_and_replace_the_dead_silo_of_the_chain()
    {
        using var network = new OwnNetwork(sealers: 1, allocation: 1_000_000_000_000, change: plain => plain with { Quorum = 1 });
        await using var primary = PostgreSqlServer.Own();
        var atPrimary = await primary.CreateDatabase();
        var (standby, atStandby) = await PostgreSqlServer.StandbyOf(atPrimary);
        await using var second = standby;
        var both = new NpgsqlConnectionStringBuilder(atPrimary) { Host = $"{HostOf(atPrimary)},{HostOf(atStandby)}" }.ToString();
        await using var cluster = await SiloCluster.Start(both, Settings, compute: 1, gateways: 1);
        var (gateway, payments) = (cluster["gateway-1"], 0);
        await Pay();
        var written = await Sql.Run(atPrimary, "SELECT pg_current_wal_lsn()::text");
        await Eventually.True(
            "the standby has the payment", async () => await Sql.Run(atStandby, $"SELECT pg_last_wal_replay_lsn() >= '{written}'") is true);
        await Sql.Run(atStandby, "ALTER SYSTEM SET primary_conninfo = ''");
        await Eventually.True("the standby is cut off", async () =>
            await Sql.Run(atStandby, "SELECT pg_reload_conf() AND NOT EXISTS (SELECT FROM pg_stat_wal_receiver)") is true);

        await cluster.Add(new ClusterSilo("compute-2", both, Settings));
        await gateway.Node.Process.Terminate();
        await gateway.Node.Process.Exit();
        await gateway.Start();
        var known = await VersionOf(atPrimary);
        await cluster["compute-1"].Node.Kill();
        await primary.Pause();
        Assert.InRange(await VersionOf(atStandby), 1, known - 4);
        await Sql.Run(atStandby, "SELECT pg_promote()");

        await Pay();
        Assert.True(await VersionOf(atStandby) > known);
        Assert.Equal(2L, await Sql.Run(atStandby, "SELECT count(*) FROM OrleansMembershipTable WHERE Status = 3 AND ProxyPort > 0"));
        Assert.Equal(HttpStatusCode.OK, await cluster["compute-2"].Running.Health("live"));

        NodeSettings Settings(NodeStore store) =>
            network.Sealer(0, store) with { More = [.. network.Sealer(0, store).More, "--Bloom:Storage:SynchronousFailover=true"] };

        Task Pay()
        {
            string[] order = ["pay", network.KeyPath(0), network.KeyPath(0), "1", "--id", $"order-{++payments}"];
            return Eventually.Passes(async () => Assert.Matches("final +yes", (await Bloom.Run(gateway.Running, order)).Line));
        }
    }

    private static string HostOf(string database)
    {
        var parts = new NpgsqlConnectionStringBuilder(database);
        return $"{parts.Host}:{parts.Port}";
    }

    private static async Task<int> VersionOf(string database) =>
        (int)(await Sql.Run(database, "SELECT Version FROM OrleansMembershipVersionTable"))!;

    private static MembershipTableData TableOf(int version, string statuses) => new(
        [
            .. statuses.Index().Where(silo => silo.Item != '-').Select(silo => Tuple.Create(
                new MembershipEntry
                {
                    SiloAddress = SiloAddress.New(IPAddress.Loopback, 1 + silo.Index, 1 + silo.Index),
                    Status = (SiloStatus)(silo.Item - '0'),
                },
                "")),
        ],
        new TableVersion(version, ""));
}
