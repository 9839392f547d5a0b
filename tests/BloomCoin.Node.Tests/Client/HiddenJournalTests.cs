using BloomCoin.Client;
using Npgsql;

namespace BloomCoin.Node.Tests.Client;

/// <summary>A journal that a session does not see is never taken for a first use.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class HiddenJournalTests(PostgreSqlServer server)
{
    private const string Columns = "(id text, number integer, entry text NOT NULL, PRIMARY KEY (id, number))";

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task A_second_login_is_refused_until_it_sees_the_journal_of_the_first(bool isMember)
    {
        var (database, shop) = (await server.CreateDatabase(), $"shop_{Guid.NewGuid():N}");
        await using var admin = NpgsqlDataSource.Create(database);
        await Run(admin, $"""
            CREATE ROLE {shop}; CREATE SCHEMA AUTHORIZATION {shop}; GRANT CREATE ON SCHEMA public TO PUBLIC;
            CREATE ROLE second_{shop} {(isMember ? $"IN ROLE {shop}" : "")}
            """);
        await using var first = NpgsqlDataSource.Create($"{database};Options=-c role={shop}");
        await using var second = NpgsqlDataSource.Create($"{database};Options=-c role=second_{shop}");
        Assert.True(await new PostgreSqlJournal(first).TryAppend("a", 0, "one", default));

        var journal = new PostgreSqlJournal(second);
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => journal.Read("a", default));
        Assert.Matches($"in the schema {shop},.*Search Path", refusal.Message);
        await Assert.ThrowsAsync<InvalidOperationException>(() => journal.TryAppend("a", 0, "again", default));

        await Run(admin, $"GRANT {shop} TO second_{shop}");
        await using var mended = NpgsqlDataSource.Create($"{database};Options=-c role=second_{shop};Search Path=public,{shop}");
        Assert.Equal(["one"], await new PostgreSqlJournal(mended).Read("a", default));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task Of_two_first_uses_at_once_with_different_search_paths_one_is_refused(bool isSerializable)
    {
        var database = await server.CreateDatabase();
        await using var admin = NpgsqlDataSource.Create(database);
        await Run(admin, "CREATE SCHEMA a; CREATE SCHEMA b");
        if (isSerializable) database += ";Options=-c default_transaction_isolation=serializable";
        await using var a = NpgsqlDataSource.Create($"{database};Search Path=a");
        await using var b = NpgsqlDataSource.Create($"{database};Search Path=b");

        // Both have begun before either can create the table.
        await using var gate = await admin.OpenConnectionAsync();
        await using var close = new NpgsqlCommand("BEGIN; SELECT pg_advisory_xact_lock(hashtext('payment_journal'))", gate);
        await close.ExecuteNonQueryAsync();
        Task<bool>[] uses = [.. new[] { a, b }.Select(source => new PostgreSqlJournal(source).TryAppend("a", 0, "one", default))];
        await Eventually.True("both wait for the lock", async () => await Run(admin, """
            SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'advisory' AND datname = current_database()
            """) is 2L);
        await using var open = new NpgsqlCommand("COMMIT", gate);
        await open.ExecuteNonQueryAsync();

        await Assert.ThrowsAsync<InvalidOperationException>(() => Task.WhenAll(uses));
        Assert.True(await Assert.Single(uses, use => use.IsCompletedSuccessfully));
    }

    [Fact]
    public async Task Separate_journals_stay_separate_also_when_a_session_loses_its_search_path()
    {
        var database = await server.CreateDatabase();
        await using var pooler = NpgsqlDataSource.Create($"{database};Maximum Pool Size=1;No Reset On Close=true");
        await Run(pooler, $"""
            CREATE SCHEMA "My Shop"; CREATE TABLE "My Shop".payment_journal {Columns}; CREATE TABLE payment_journal {Columns};
            SET search_path = "My Shop", public
            """);
        var journal = new PostgreSqlJournal(pooler);
        Assert.True(await journal.TryAppend("a", 0, "one", default));

        await Run(pooler, "RESET search_path");
        Assert.False(await journal.TryAppend("a", 0, "again", default));
        Assert.True(await new PostgreSqlJournal(pooler).TryAppend("a", 0, "other", default));
        Assert.Equal(["one"], await journal.Read("a", default));
    }

    private static async Task<object?> Run(NpgsqlDataSource database, string sql)
    {
        await using var command = database.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }
}
