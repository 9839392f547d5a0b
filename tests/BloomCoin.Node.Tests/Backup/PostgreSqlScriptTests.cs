using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using Npgsql;

namespace BloomCoin.Node.Tests.Backup;

/// <summary>The scripts backup and restore check what they talk to (docs/postgresql.md).</summary>
[Trait("Needs", "PostgreSQL"), UnsupportedOSPlatform("windows"), Trait("Part", "Shipping")]
public sealed class PostgreSqlScriptTests(PostgreSqlServer server) : IDisposable
{
    private const string Done = "restore: done; tip at height 0", Refusal = "connect to PostgreSQL itself";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-scripts-");
    private readonly int _poolerPort = ReservedPorts.Take();

    private string Dump => Path.Combine(_folder.FullName, "bloomcoin.dump");

    [Theory, InlineData(1, false), InlineData(2, false), InlineData(2, true), InlineData(3, true)]
    [Trait("Needs", "PgBouncer")]
    public async Task Behind_a_pooler_of_transactions_both_refuse_and_leave_its_sessions_as_they_were(int sessions, bool takesTurns)
    {
        var (database, empty) = (await Plant(await server.CreateDatabase()), await server.CreateDatabase());
        Assert.Equal(0, (await BackupTests.Run("backup", database, Dump)).Code);
        await using var pooler = await StartPooler(
            database, "pool_mode = transaction", $"default_pool_size = {sessions}", $"server_round_robin = {(takesTurns ? 1 : 0)}");
        await CountChangedSettings(Pooled(database), sessions);   // fills the pool

        var backup = await BackupTests.Run("backup", Pooled(database), $"{Dump}.2");
        var restore = await BackupTests.Run("restore", Pooled(empty), Dump);

        Assert.All(
            [backup, restore], run => Assert.True(run.Code == 1 && run.Lines.EndsWith(Refusal, StringComparison.Ordinal), run.Lines));
        Assert.Empty(_folder.GetFiles("*.2*"));
        Assert.Equal(0, await CountChangedSettings(Pooled(database), sessions));
        Assert.Equal((0, Done), await BackupTests.Run("restore", empty, Dump));
    }

    [Fact, Trait("Needs", "PgBouncer")]
    public async Task Behind_a_pooler_of_sessions_both_work()
    {
        var database = await Plant(await server.CreateDatabase());
        await using var pooler = await StartPooler(database, "pool_mode = session");

        Assert.Equal(0, (await BackupTests.Run("backup", Pooled(database), Dump)).Code);
        Assert.Equal((0, Done), await BackupTests.Run("restore", Pooled(await server.CreateDatabase()), Dump));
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

    private string Pooled(string database) =>
        new NpgsqlConnectionStringBuilder(database) { Host = "127.0.0.1", Port = _poolerPort }.ToString();

    private async Task<ChildProcess> StartPooler(string database, params string[] settings)
    {
        const string Program = "/usr/sbin/pgbouncer";
        Needs.RequireTrait("PgBouncer");
        if (!File.Exists(Program)) Assert.Skip(MissingTool.SkipReason("PgBouncer is not installed"));
        var (real, file) = (new NpgsqlConnectionStringBuilder(database), Path.Combine(_folder.FullName, "pgbouncer.ini"));
        await File.WriteAllLinesAsync(file,
        [
            "[databases]", $"* = host={real.Host} port={real.Port} user={real.Username}",
            "[pgbouncer]", "listen_addr = 127.0.0.1", $"listen_port = {_poolerPort}", "unix_socket_dir =", "auth_type = any",
            Environment.IsPrivilegedProcess ? "user = nobody" : "", .. settings,
        ]);
        var pooler = ChildProcess.StartCommand("pgbouncer", [Program, file]);
        await Eventually.True("PgBouncer listens or ends", () =>
            pooler.HasExited || pooler.Errors.Any(line => line.Contains("process up", StringComparison.Ordinal)));
        Assert.False(pooler.HasExited, pooler.Everything);
        return pooler;
    }
}
