using System.Net;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using Npgsql;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>
/// Silos monitor each other. They are patient with a silo that hangs while it joins, notice within seconds when it hangs later, and do not take a new silo
/// for an old one when its clock was corrected. KilledSiloTests kills silos.
/// </summary>
[Collection(SiloCluster.OneAtATime)]
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]
public sealed class DeclaredDeadTests(PostgreSqlServer server)
{
    /// <summary>Statuses of OrleansMembershipTable.</summary>
    private const int Joining = 2, Active = 3, Dead = 6;

    /// <summary>A pause on a busy machine. One that is starting has nine seconds to answer.</summary>
    private static readonly TimeSpan Hang = TimeSpan.FromSeconds(6);

    [Fact]
    public async Task A_silo_that_hangs_while_it_joins_stays_a_member_and_one_that_hangs_later_does_not()
    {
        var database = await server.CreateDatabase();
        await using var cluster = await SiloCluster.StartHosted(database, store => new NodeSettings(store), detectsFailures: true);
        using var store = NodeStore.PostgreSql(database);
        await using var silo = NodeProcess.Launch(new NodeSettings(store) { More = ["--Bloom:Roles=Compute"] }, NodePorts.Free());

        await using var members = NpgsqlDataSource.Create(database);
        await Reach(Joining);
        await silo.Process.Pause();
        await Task.Delay(Hang, TimeProvider.System);
        await silo.Process.Continue();
        Assert.Equal(Active, await Reach(Active));

        await Eventually.True("the silo is ready", async () => await silo.Health("ready") == HttpStatusCode.OK);
        await silo.Process.Pause();
        var start = TimeProvider.System.GetTimestamp();
        await Reach(Dead);
        Report.Line($"a paused silo was declared dead after {TimeProvider.System.GetElapsedTime(start).TotalSeconds:0.0} s");
        await silo.Process.Continue();
        Assert.Equal(SiloEnd.ExitCode, await silo.Process.Exit());
        Assert.StartsWith("the other silos declared this one dead", Assert.Single(silo.Process.Errors), StringComparison.Ordinal);

        async Task<int> Reach(int status)
        {
            var now = 0;
            await Eventually.True($"the silo's status is {status}", async () => (now = await Status(members, silo.Ports.Silo)) >= status);
            return now;
        }
    }

    /// <summary>The clock was an hour ahead when the last silo at this address started, which was then killed.</summary>
    [Fact]
    public async Task A_silo_starts_after_its_clock_was_set_back()
    {
        var database = await server.CreateDatabase();
        await using (await ChainStorage.OpenPostgreSql(database)) { }
        var ports = NodePorts.Free();
        await using var members = NpgsqlDataSource.Create(database);
        await using var ahead = members.CreateCommand(
            """
            INSERT INTO OrleansMembershipVersionTable (DeploymentId) VALUES ('bloomcoin');
            INSERT INTO OrleansMembershipTable (DeploymentId, Address, Port, Generation, SiloName, HostName, Status, ProxyPort, StartTime, IAmAliveTime)
            SELECT 'bloomcoin', '127.0.0.1', @port, extract(epoch FROM start - '2022-01-01') :: integer, 'old', 'here', @status, 0, start, start
            FROM (SELECT now() + interval '1 hour' AS start) AS clock
            """);
        ahead.Parameters.AddWithValue("port", ports.Silo);
        ahead.Parameters.AddWithValue("status", Active);
        await ahead.ExecuteNonQueryAsync();

        using var store = NodeStore.PostgreSql(database);
        await using var silo = await HostedNode.Start(new NodeSettings(store), ports);
        Assert.Equal(Active, await Status(members, ports.Silo));
    }

    /// <summary>Returns the status of the newest silo at a port.</summary>
    private static async Task<int> Status(NpgsqlDataSource members, int port)
    {
        await using var query = members.CreateCommand("SELECT status FROM OrleansMembershipTable WHERE port = $1 ORDER BY generation DESC LIMIT 1");
        query.Parameters.Add(new NpgsqlParameter<int> { TypedValue = port });
        return await query.ExecuteScalarAsync() as int? ?? 0;
    }
}
