using BloomCoin.Peering;
using BloomCoin.Testing;
using Npgsql;

namespace BloomCoin.Ledger.Tests.Storage.Faults;

/// <summary>Somebody or something keeps the store from writing, although it answers reads. The probe names it.</summary>
public sealed class HeldTipTests(PostgreSqlServer server)
{
    [Theory]
    [InlineData("SELECT * FROM tip FOR UPDATE")]
    [InlineData("LOCK TABLE tip")]
    [Trait("Needs", "PostgreSQL")]
    public async Task A_forgotten_session_is_named_with_the_way_to_end_it(string statement)
    {
        var connectionString = await server.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql(connectionString);
        await using var forgotten = await Open(connectionString + ";Application Name=psql");
        await Run(forgotten, $"BEGIN; {statement}");

        var fault = await Assert.ThrowsAsync<ChainStoreException>(() => storage.Chain.ProbeWrite());

        Assert.Equal(ConditionKind.TipHeld, fault.Condition);
        var process = await Read(forgotten, "SELECT pg_backend_pid()");
        Assert.StartsWith($"another session (pid {process}, application psql, user ", fault.Message, StringComparison.Ordinal);
        Assert.Contains(", idle in transaction since ", fault.Message, StringComparison.Ordinal);
        Assert.EndsWith($" UTC) holds the chain's tip: end it with SELECT pg_terminate_backend({process})", fault.Message, StringComparison.Ordinal);

        await Run(forgotten, "ROLLBACK");
        Assert.NotNull(await storage.Chain.ProbeWrite());
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task An_ordinary_login_can_name_a_session_of_another_user()
    {
        var connectionString = await server.CreateDatabase();
        await using var administrator = await Open(connectionString + ";Application Name=psql");
        var login = $"{administrator.Database}_login";
        await Run(administrator, $"CREATE ROLE {login} LOGIN; ALTER DATABASE {administrator.Database} OWNER TO {login}");
        await using (var storage = await ChainStorage.OpenPostgreSql(new NpgsqlConnectionStringBuilder(connectionString) { Username = login }.ToString()))
        {
            await Run(administrator, "BEGIN; SELECT * FROM tip FOR UPDATE");
            var fault = await Assert.ThrowsAsync<ChainStoreException>(() => storage.Chain.ProbeWrite());
            var process = await Read(administrator, "SELECT pg_backend_pid()");
            Assert.Equal(
                $"another session (pid {process}, application psql, user {administrator.UserName}) holds the chain's tip: end it with SELECT pg_terminate_backend({process})", fault.Message);
        }

        await Run(administrator, $"ROLLBACK; REASSIGN OWNED BY {login} TO CURRENT_USER; DROP OWNED BY {login}; DROP ROLE {login}");
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_silo_that_writes_for_long_is_no_fault()
    {
        var connectionString = await server.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql(connectionString);
        await using var silo = await Open(connectionString + ";Application Name=bloomcoin");
        await Run(silo, "BEGIN; SELECT * FROM tip FOR UPDATE");

        var busy = await Assert.ThrowsAsync<ChainStoreException>(() => storage.Chain.ProbeWrite());

        Assert.True(busy is { IsTransient: true, Condition: null }, busy.Message);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task Without_a_synchronous_standby_the_login_needs_no_right_to_emit_messages()
    {
        await using var own = PostgreSqlServer.Own();
        var connectionString = await own.CreateDatabase();
        await using var administrator = await Open(connectionString);
        await Run(administrator, $"CREATE ROLE silo LOGIN; ALTER DATABASE {administrator.Database} OWNER TO silo");
        await Run(administrator, "UPDATE pg_proc SET proacl = '{}' WHERE proname = 'pg_logical_emit_message'");
        await using var storage = await ChainStorage.OpenPostgreSql($"{connectionString};Username=silo");
        await Ledger.Blocks.GenesisBlock.Plant(storage.Chain, BloomCoin.Chain.ChainParameters.Mainnet, default);

        Assert.False((await storage.Votes.ReadState()).IsRestored);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_missing_synchronous_standby_is_named()
    {
        await using var own = PostgreSqlServer.Own();
        var connectionString = await own.CreateDatabase();
        await using var storage = await ChainStorage.OpenPostgreSql(connectionString);
        await using var administrator = await Open(connectionString);
        await Run(administrator, "ALTER SYSTEM SET synchronous_standby_names = 'standby1'");
        await Run(administrator, "SELECT pg_reload_conf()");

        await Eventually.Passes(async () =>
        {
            var fault = await Assert.ThrowsAsync<ChainStoreException>(() => storage.Chain.ProbeWrite());
            Assert.Equal(
                "commits wait for a synchronous standby: synchronous_standby_names is 'standby1', and none is connected", fault.Message);
            Assert.Equal(ConditionKind.TipHeld, fault.Condition);
        });
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_program_that_holds_the_lock_of_a_SQLite_file_is_reported()
    {
        var folder = StoreFolder.Create("bloom-held-");
        await using (var storage = await ChainStorage.OpenSqlite(folder.FullName))
        {
            using var shell = new Microsoft.Data.Sqlite.SqliteConnection($"Data Source={Path.Combine(folder.FullName, "chain.db")};Pooling=False");
            shell.Open();
            using (shell.BeginTransaction(deferred: false))
            {
                var fault = await Assert.ThrowsAsync<ChainStoreException>(() => storage.Chain.ProbeWrite());
                Assert.Equal((ConditionKind.TipHeld, "another program holds the lock on the database: close it"), (fault.Condition, fault.Message));
            }

            await storage.Chain.ProbeWrite();
        }

        folder.Delete(recursive: true);
    }

    private static async Task<NpgsqlConnection> Open(string connectionString)
    {
        var connection = new NpgsqlConnection(connectionString);
        await connection.OpenAsync();
        return connection;
    }

    private static async Task Run(NpgsqlConnection connection, string sql) => await Read(connection, sql);

    private static async Task<object?> Read(NpgsqlConnection connection, string sql)
    {
#pragma warning disable CA2100 // The names come from the test, and an identifier cannot be a parameter.
        await using var command = new NpgsqlCommand(sql, connection);
#pragma warning restore CA2100
        return await command.ExecuteScalarAsync();
    }
}
