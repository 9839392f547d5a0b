using BloomCoin.Node.Tests.Network;
using BloomCoin.Node.Tests.Processes;
using Npgsql;

namespace BloomCoin.Node.Tests.Cluster;

[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]
[Collection(Waiting.First)]
public sealed class StopDeadlineTests(PostgreSqlServer server)
{
    [Fact]
    public async Task A_silo_without_its_database_stops_before_its_supervisor_kills_it()
    {
        var database = new NpgsqlConnectionStringBuilder(await server.CreateDatabase());
        using var proxy = new CountingProxy(database.Port);
        database.Port = proxy.Port;
        using var store = NodeStore.PostgreSql(database.ToString());
        await using var silo = await NodeProcess.Start(new NodeSettings(store));

        proxy.Cut();
        await silo.Process.Terminate();

        Assert.Equal(0, await silo.Process.Exit());
        Assert.True(silo.Process.Says("could not leave its cluster"), silo.Process.Everything);
        Assert.Empty(silo.Process.Errors);
    }
}
