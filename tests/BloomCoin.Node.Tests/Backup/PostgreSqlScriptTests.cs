using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Tests.Processes;
using Npgsql;

namespace BloomCoin.Node.Tests.Backup;

/// <summary>The scripts backup and restore check what they talk to (docs/postgresql.md).</summary>
[Trait("Needs", "PostgreSQL"), UnsupportedOSPlatform("windows"), Trait("Part", "Shipping")]
public sealed class PostgreSqlScriptTests(PostgreSqlServer server) : IDisposable
{
    private const string Done = "restore: done; tip at height 0", Refusal = "connect to PostgreSQL itself";

    /// <summary>Extensions that need a superuser. One has a schema, and like pg_cron a table and a sequence that pg_dump takes.</summary>
    private const string Extensions = """
        CREATE EXTENSION pg_stat_statements;
        CREATE SCHEMA tools; COMMENT ON SCHEMA tools IS 'of the administrator'; CREATE EXTENSION pg_buffercache SCHEMA tools;
        CREATE TABLE tools.job AS SELECT 1 AS id; ALTER EXTENSION pg_buffercache ADD TABLE tools.job;
        CREATE SEQUENCE tools.ids; ALTER EXTENSION pg_buffercache ADD SEQUENCE tools.ids;
        UPDATE pg_extension SET extconfig = ARRAY['tools.job', 'tools.ids']::regclass[], extcondition = '{"",""}'
        WHERE extname = 'pg_buffercache'
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-scripts-");

    private string Dump => Path.Combine(_folder.FullName, "bloomcoin.dump");

    [Theory, InlineData(1, false), InlineData(2, false), InlineData(2, true), InlineData(3, true)]
    [Trait("Needs", "PgBouncer")]
    public async Task Behind_a_pooler_of_transactions_both_refuse_and_leave_its_sessions_as_they_were(int sessions, bool takesTurns)
    {
        var (database, empty) = (await Plant(await server.CreateDatabase()), await server.CreateDatabase());
        Assert.Equal(0, (await BackupTests.Run("backup", database, Dump)).Code);
        await using var pooler = await PgBouncer.Start(
            database, "pool_mode = transaction", $"default_pool_size = {sessions}", $"server_round_robin = {(takesTurns ? 1 : 0)}");
        await CountChangedSettings(pooler.To(database), sessions);   // fills the pool

        var backup = await BackupTests.Run("backup", pooler.To(database), $"{Dump}.2");
        var restore = await BackupTests.Run("restore", pooler.To(empty), Dump);

        Assert.All(
            [backup, restore], run => Assert.True(run.Code == 1 && run.Lines.EndsWith(Refusal, StringComparison.Ordinal), run.Lines));
        Assert.Empty(_folder.GetFiles("*.2*"));
        Assert.Equal(0, await CountChangedSettings(pooler.To(database), sessions));
        Assert.Equal((0, Done), await BackupTests.Run("restore", empty, Dump));
    }

    [Fact, Trait("Needs", "PgBouncer")]
    public async Task Behind_a_pooler_of_sessions_both_work()
    {
        var database = await Plant(await server.CreateDatabase());
        await using var pooler = await PgBouncer.Start(database, "pool_mode = session");

        Assert.Equal(0, (await BackupTests.Run("backup", pooler.To(database), Dump)).Code);
        Assert.Equal((0, Done), await BackupTests.Run("restore", pooler.To(await server.CreateDatabase()), Dump));
    }

    [Fact]
    public async Task A_pg_dump_whose_file_the_server_could_not_restore_is_refused()
    {
        var database = new NpgsqlConnectionStringBuilder(await Plant(await server.CreateDatabase()));
        var later = Path.Combine(_folder.FullName, "pg_dump");
        await File.WriteAllTextAsync(later, """
            #!/bin/sh
            [ "$1" != --version ] || exec echo 'pg_dump (PostgreSQL) 99.0'
            PATH="${PATH#*:}" pg_dump "$@" && echo 'SET later_timeout = 0;'
            """);
        File.SetUnixFileMode(later, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var url = $"postgresql://{database.Username}@{database.Host}:{database.Port}/{database.Database}";

        await using var backup = ChildProcess.StartCommand(
            "backup", [RepositoryFile.Path("deploy", "postgresql", "backup"), url, Dump],
            environment: [("PATH", $"{_folder.FullName}:{Environment.GetEnvironmentVariable("PATH")}")]);

        Assert.Equal(1, await backup.Exit());
        Assert.Contains("(PostgreSQL) 99.0, because it lacks later_timeout,", Assert.Single(backup.Errors), StringComparison.Ordinal);
        Assert.False(File.Exists(Dump));
    }

    [Fact]
    public async Task A_chain_in_a_schema_of_its_own_is_marked_as_restored()
    {
        var (database, empty) = (await server.CreateDatabase(), await server.CreateDatabase());
        var name = new NpgsqlConnectionStringBuilder(database).Database;
        await Sql.Run(database, $"CREATE SCHEMA shop; ALTER DATABASE {name} SET search_path = shop");
        Assert.Equal(0, (await BackupTests.Run("backup", await Plant($"{database};Search Path=shop"), Dump)).Code);

        Assert.Equal((0, Done), await BackupTests.Run("restore", empty, Dump));

        await using var storage = await ChainStorage.OpenPostgreSql($"{empty};Search Path=shop");
        Assert.True((await storage.Votes.ReadState()).IsRestored);
    }

    [Theory, InlineData(false, false), InlineData(false, true), InlineData(true, false), InlineData(true, true)]
    public async Task With_extensions_the_login_of_the_node_gets_its_database_back(bool bySuperuser, bool hasExtensions)
    {
        var (login, admin, adminOfEmpty) = ($"silo_{Guid.NewGuid():N}", await server.CreateDatabase(), await server.CreateDatabase());
        var (database, empty) = ($"{admin};Username={login}", $"{adminOfEmpty};Username={login}");
        await Sql.Run(admin, $"CREATE ROLE {login} LOGIN; {HandOver(admin)}; {HandOver(adminOfEmpty)}; {Extensions}");
        await Sql.Run(await Plant(database), "CREATE EXTENSION citext; CREATE TABLE note AS SELECT 'Mine'::citext AS text");
        if (hasExtensions) await Sql.Run(adminOfEmpty, Extensions);
        else if (bySuperuser) await Sql.Run(admin, "DROP EXTENSION pg_buffercache");   // its own script would not make the added table

        // A superuser's dump has all that earlier versions of the script have written.
        foreach (var dumper in (string[])[database, admin])
            Assert.True(await BackupTests.Run("backup", dumper, Dump) is (0, _), $"the backup with {dumper} fails");
        var (code, lines) = await BackupTests.Run("restore", bySuperuser ? adminOfEmpty : empty, Dump);

        Assert.True(code == 0, lines);
        var isLeftOut = lines.Contains("leaving out the extension pg_stat_statements: ", StringComparison.Ordinal);
        Assert.Equal(!bySuperuser && !hasExtensions, isLeftOut);
        Assert.Equal(isLeftOut, await Sql.Run(empty, "SELECT to_regclass('pg_stat_statements') IS NULL"));
        Assert.Equal(true, await Sql.Run(empty, "SELECT text = 'mINE' FROM note"));
        var opening = new StorageOpening(null, null) { DoubtsRestored = true };
        await using var storage = await ChainStorage.OpenPostgreSql(empty, opening, default);
        Assert.True((await storage.Votes.ReadState()).IsRestored);
        await storage.Chain.ProbeWrite();
        await Sql.Run(empty, "ALTER TABLE tip ADD later integer; ALTER TABLE orleansquery ADD later integer");   // as a migration would

        string HandOver(string own) => $"ALTER DATABASE {new NpgsqlConnectionStringBuilder(own).Database} OWNER TO {login}";
    }

    [Fact]
    public async Task A_restore_brings_no_grants_and_needs_an_empty_database()
    {
        var (database, empty) = (await Plant(await server.CreateDatabase()), await server.CreateDatabase());
        await Sql.Run(database, "GRANT SELECT ON orleansquery TO PUBLIC");
        Assert.Equal(0, (await BackupTests.Run("backup", database, Dump)).Code);

        Assert.Equal((0, Done), await BackupTests.Run("restore", empty, Dump));

        Assert.Equal(false, await Sql.Run(empty, "SELECT has_table_privilege('public', 'orleansquery', 'SELECT')"));
        Assert.Contains("tables already", (await BackupTests.Run("restore", empty, Dump)).Lines, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_login_whose_search_path_is_not_there_yet_gets_its_extensions_but_no_event_trigger()
    {
        var (login, admin, adminOfEmpty) = ($"silo_{Guid.NewGuid():N}", await server.CreateDatabase(), await server.CreateDatabase());
        var (database, empty) = ($"{admin};Username={login}", $"{adminOfEmpty};Username={login}");
        await Sql.Run(admin, $"""
            CREATE ROLE {login} LOGIN; ALTER ROLE {login} SET search_path = shop; CREATE SCHEMA shop AUTHORIZATION {login};
            ALTER DATABASE {new NpgsqlConnectionStringBuilder(admin).Database} OWNER TO {login};
            ALTER DATABASE {new NpgsqlConnectionStringBuilder(adminOfEmpty).Database} OWNER TO {login};
            CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
            CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit(); COMMENT ON EVENT TRIGGER audit IS 'of the administrator'
            """);
        await Sql.Run(await Plant(database), "CREATE EXTENSION citext; CREATE TABLE note AS SELECT 'Mine'::citext AS text");
        Assert.Equal(0, (await BackupTests.Run("backup", database, Dump)).Code);

        var (code, lines) = await BackupTests.Run("restore", empty, Dump);

        Assert.True(code == 0 && lines.Contains("leaving out the event trigger audit,", StringComparison.Ordinal), lines);
        Assert.Equal(true, await Sql.Run(empty, "SELECT text = 'mINE' FROM note"));
    }

    [Fact]
    public async Task A_database_with_a_chain_in_another_schema_is_not_empty()
    {
        var (database, used) = (await Plant(await server.CreateDatabase()), await server.CreateDatabase());
        await Sql.Run(used, "CREATE SCHEMA shop");
        await Plant($"{used};Search Path=shop");
        Assert.Equal(0, (await BackupTests.Run("backup", database, Dump)).Code);

        var (code, lines) = await BackupTests.Run("restore", used, Dump);

        Assert.Equal((1, true), (code, lines.Contains("a chain already, in the schema shop", StringComparison.Ordinal)));
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static async Task<string> Plant(string database)
    {
        await using var storage = await ChainStorage.OpenPostgreSql(database);
        await GenesisBlock.Plant(storage.Chain, ChainParameters.Mainnet, default);
        return database;
    }

    /// <summary>Occupies all sessions of a pool at once, and counts their settings that the pooler has not made itself.</summary>
    private static async Task<long> CountChangedSettings(string pooled, int sessions)
    {
        if (sessions == 0) return 0;
        await using var connection = new NpgsqlConnection($"{pooled};Pooling=false");
        await connection.OpenAsync();
        await using var count = new NpgsqlCommand(
            "BEGIN; SELECT count(*) FROM pg_settings WHERE source = 'session' AND name NOT IN ('application_name', 'client_encoding')",
            connection);
        var changed = (long)(await count.ExecuteScalarAsync())! + await CountChangedSettings(pooled, sessions - 1);
        await using var commit = new NpgsqlCommand("COMMIT", connection);
        await commit.ExecuteNonQueryAsync();
        return changed;
    }
}
