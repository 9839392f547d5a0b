using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Tests.Processes;
using Npgsql;

namespace BloomCoin.Node.Tests.Startup;

/// <summary>The commands --health, --migrate, --compact, --version and --help.</summary>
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
    public async Task Compact_keeps_the_chain_and_needs_postgresql_without_silos()
    {
        var database = await server.CreateDatabase();
        using var store = NodeStore.PostgreSql(database);
        string[] arguments = ["--compact", .. store.Arguments, "--Bloom:Network=mainnet"];
        await using (var silo = await ChainStorage.OpenPostgreSql(database, null, null, Compaction.Never, default))
        {
            await GenesisBlock.Plant(silo.Chain, ChainParameters.Mainnet, default);
            Assert.Equal((2, "stop all silos first: some are connected to the database, from 127.0.0.1"), await Run(arguments));
        }

        Assert.Equal((0, "the database is compact"), await Run(arguments));
        await using var storage = await store.Open();
        Assert.Equal(ChainParameters.Mainnet.GenesisHash, (await storage.Chain.ReadTip())!.Hash);
        Assert.Equal(
            (2, "--compact is for PostgreSQL; this node keeps its data in SQLite, which needs no such step"), await Run("--compact"));
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task Compact_finds_a_silo_with_another_application_name_and_one_that_it_has_missed_ends()
    {
        var database = await server.CreateDatabase();
        await using (var old = await ChainStorage.OpenPostgreSql(database, null, null, Compaction.Never, default))
            await GenesisBlock.Plant(old.Chain, ChainParameters.Mainnet, default);
        using NodeStore store = NodeStore.PostgreSql(database), named = NodeStore.PostgreSql($"{database};Application Name=other");
        string[] compact = ["--compact", .. store.Arguments, "--Bloom:Network=mainnet"];
        await using var silo = await NodeProcess.Start(new NodeSettings(named) { More = ["--Bloom:Cluster:SiloName=one"] });
        Assert.Equal(
            (2, "stop all silos first: the cluster has one at 127.0.0.1. A silo that was killed counts for 70 s"), await Run(compact));

        await silo.Process.Pause();
        await using var members = NpgsqlDataSource.Create(database);
        await using var age = members.CreateCommand("UPDATE OrleansMembershipTable SET IAmAliveTime = now() - interval '71 s'");
        await Eventually.True("the paused silo is overlooked", async () =>
            await age.ExecuteNonQueryAsync() == 1 && (await Run(compact)).Code == 0);
        await silo.Process.Continue();

        Assert.Equal(3, await silo.Process.Exit());
        Assert.Contains("the database was compacted", Assert.Single(silo.Process.Errors), StringComparison.Ordinal);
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
