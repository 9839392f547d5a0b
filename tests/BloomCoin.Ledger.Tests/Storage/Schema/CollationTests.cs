using BloomCoin.Testing;
using Npgsql;

namespace BloomCoin.Ledger.Tests.Storage.Schema;

/// <summary>No key depends on how the operating system orders text, which can change under a database.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class CollationTests(PostgreSqlServer server)
{
    private const string FindDependentIndexes = """
        SELECT coalesce(string_agg(DISTINCT indexrelid::regclass::text, ' '), '')
        FROM pg_index JOIN pg_class c ON c.oid = indrelid, unnest(indcollation::oid[]) AS used JOIN pg_collation l ON l.oid = used
        WHERE c.relnamespace = 'public'::regnamespace AND collname <> 'C'
        """;

    /// <summary>The keys that the conversion changes. The table of certificates is younger.</summary>
    private const string SelectKeys = """
        SELECT string_agg(table_name || '.' || column_name, ' ') FROM information_schema.columns
        WHERE table_schema = 'public' AND collation_name = 'C' AND table_name <> 'orleansmembershipcertificate'
        """;

    [Fact]
    public async Task Every_index_orders_text_by_its_bytes()
    {
        var database = await server.CreateDatabase();
        await (await ChainStorage.OpenPostgreSql(database)).DisposeAsync();

        Assert.Equal("", await Sql.Run(database, FindDependentIndexes));
    }

    [Fact]
    public async Task An_existing_database_is_converted_although_its_indexes_have_let_keys_in_twice()
    {
        var database = await MakeFormer();
        await Sql.Run(database, """
            INSERT INTO ban VALUES ('fe80::/64', 0, 9, 'later', true); INSERT INTO writer VALUES ('bans', 7);
            UPDATE pg_index SET indisready = false WHERE indrelid IN ('ban'::regclass, 'writer'::regclass)
            """);
        await Sql.Run(database, "INSERT INTO ban VALUES ('fe80::/64', 0, 5, 'sooner', true); INSERT INTO writer VALUES ('bans', 1)");
        await Sql.Run(database, "UPDATE pg_index SET indisready = true");

        await using var storage = await ChainStorage.OpenPostgreSql(database);

        Assert.Equal("", await Sql.Run(database, FindDependentIndexes));
        Assert.Equal("later", Assert.Single(await storage.Reputation.ReadBans(DateTimeOffset.UnixEpoch, 9)).Reason);
        Assert.Equal(8, (await storage.Writers.TakeOver("bans")).Epoch);
    }

    [Fact]
    public async Task A_statement_that_a_running_silo_has_prepared_fails_at_most_once_after_the_conversion()
    {
        const string Read = "SELECT address FROM ban";
        var database = await MakeFormer();
        await using var silo = NpgsqlDataSource.Create($"{database};Max Auto Prepare=64;No Reset On Close=true;Maximum Pool Size=1");
        for (var i = 0; i < 9; i++) await Run();

        await (await ChainStorage.OpenPostgreSql(database)).DisposeAsync();

        // PostgreSQL takes the new collation for another type of result, and Npgsql then prepares the statement again.
        await Record.ExceptionAsync(Run);
        await Run();

        async Task Run()
        {
            await using var command = silo.CreateCommand(Read);
            await command.ExecuteScalarAsync();
        }
    }

    [Fact]
    public async Task A_view_of_the_operator_is_named_and_only_postpones_the_conversion()
    {
        var (database, notices) = (await MakeFormer(), new List<string>());
        await Sql.Run(database, "CREATE VIEW banned AS SELECT address FROM ban");
        await (await ChainStorage.OpenPostgreSql(database, null, notices.Add, CancellationToken.None)).DisposeAsync();
        Assert.Contains("view banned", Assert.Single(notices), StringComparison.Ordinal);

        await Sql.Run(database, "DROP VIEW banned");
        await (await ChainStorage.OpenPostgreSql(database)).DisposeAsync();
        Assert.Equal("", await Sql.Run(database, FindDependentIndexes));
    }

    [Fact]
    public async Task A_postponed_conversion_does_not_wait_for_a_backup_and_names_the_view_of_each_key()
    {
        var (converted, database, notices) = (await server.CreateDatabase(), await MakeFormer(), new List<string>());
        await (await ChainStorage.OpenPostgreSql(converted)).DisposeAsync();
        var keys = $"{await Sql.Run(converted, SelectKeys)}".Split(' ');
        await Sql.Run(database, string.Concat(keys.Select((key, i) => $"CREATE VIEW view{i} AS SELECT {key} FROM {key.Split('.')[0]};")));
        await (await ChainStorage.OpenPostgreSql(database)).DisposeAsync();
        await using var backup = new NpgsqlConnection($"{database};Pooling=false");
        await backup.OpenAsync();
        await new StoreSession(backup, CancellationToken.None).Execute("BEGIN; LOCK TABLE ban IN ACCESS SHARE MODE");

        await (await ChainStorage.OpenPostgreSql(database, null, Note, CancellationToken.None)).DisposeAsync();

        Assert.All(keys, key => Assert.Contains($"column {key}", Assert.Single(notices), StringComparison.Ordinal));

        void Note(string line)
        {
            Assert.DoesNotContain("waits for", line, StringComparison.Ordinal);
            notices.Add(line);
        }
    }

    private async Task<string> MakeFormer()
    {
        var database = await server.CreateDatabase();
        await using var source = NpgsqlDataSource.Create(database);
        foreach (var component in (string[])["chain", "orleans"])
            await new SchemaMigration(SqlDialect.PostgreSql, component).Apply(source, CancellationToken.None);
        Assert.NotEqual("", await Sql.Run(database, FindDependentIndexes));
        return database;
    }
}
