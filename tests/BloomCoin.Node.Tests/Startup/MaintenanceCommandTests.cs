using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Tests.Processes;
using Npgsql;

namespace BloomCoin.Node.Tests.Startup;

/// <summary>The commands --health, --migrate, --version and --help.</summary>
[Trait("Needs", "Time")]
public sealed class MaintenanceCommandTests(PostgreSqlServer server)
{
    [Fact]
    public async Task Health_prints_whether_the_node_is_ready()
    {
        using var store = NodeStore.Sqlite();
        var node = await HostedNode.Start(new NodeSettings(store));
        string[] configuration = [.. store.Arguments, .. node.Ports.Arguments];
        Assert.Equal((0, "ready"), await Run(["--health", .. configuration]));
        Assert.Equal((0, "ready"), await Run(["--health", $"--Bloom:Http:Listen=0.0.0.0:{node.Ports.Http}"]));

        await node.DisposeAsync();
        var (code, line) = await Run(["--health", .. configuration]);
        Assert.Equal(1, code);
        Assert.Contains("refused", line, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task Version_and_help_need_no_configuration()
    {
        Assert.Equal((0, typeof(Hosting.NodeHost).Assembly.GetName().Version!.ToString(3)), await Run("--version"));
        var (code, help) = await Run("--help", "--Bloom:Netwrok=mainnet");
        Assert.Equal(0, code);
        Assert.Contains("--health", help, StringComparison.Ordinal);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task Migrate_creates_the_schema_and_starts_no_node()
    {
        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        for (var time = 0; time < 2; time++)
            Assert.Equal((0, "the schema of the store is up to date"), await Run(["--migrate", .. store.Arguments, "--Bloom:Network=mainnet"]));
        await using var storage = await store.Open();
        Assert.Equal(0, (await storage.Chain.ReadTip())!.Height);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_silo_ends_when_its_database_is_replaced_by_one_without_the_compact_tables()
    {
        var database = await server.CreateDatabase();
        using var store = NodeStore.PostgreSql(database);
        await using var silo = await NodeProcess.Start(new NodeSettings(store));
        await using var source = NpgsqlDataSource.Create(database);
        await using var rename = source.CreateCommand("ALTER TABLE maker RENAME TO other");
        await rename.ExecuteNonQueryAsync();

        Assert.Equal(3, await silo.Process.Exit());
        Assert.Contains("the database was replaced", Assert.Single(silo.Process.Errors), StringComparison.Ordinal);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task Migrate_waits_for_a_database_that_starts_later()
    {
        var port = NodePorts.Free().Http;
        await using var migration = ChildProcess.Start("BloomCoin.Node",
        [
            "--migrate", "--Bloom:Network=devnet", "--Bloom:Storage:Provider=PostgreSql",
            $"--Bloom:Storage:ConnectionString=Host=127.0.0.1;Port={port};Database=postgres;Username=postgres",
        ]);
        await migration.Line($"waiting up to 60 s for the database: PostgreSQL at 127.0.0.1:{port} cannot be reached");

        await using var late = PostgreSqlServer.On("127.0.0.1", [], port);
        await late.CreateDatabase();   // starts the server

        Assert.Equal(0, await migration.Exit());
        Assert.True(migration.Says("the schema of the store is up to date"));
    }

    [Theory]
    [InlineData("--health")]
    [InlineData("--migrate")]
    public async Task An_invalid_configuration_is_reported_in_one_line(string errand) =>
        Assert.Equal((2, "Bloom:Netwrok: unknown key; did you mean Bloom:Network?"), await Run(errand, "--Bloom:Netwrok=mainnet"));

    private static Task<(int Code, string Lines)> Run(params string[] arguments) => ChildProcess.Run("BloomCoin.Node", arguments);
}
