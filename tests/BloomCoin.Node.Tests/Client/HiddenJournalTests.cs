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

        // A schema on the path that the login may not use is no wish for a separate journal.
        await using var forbidden = NpgsqlDataSource.Create($"{database};Options=-c role=second_{shop};Search Path=public,{shop}");
        if (!isMember) await Assert.ThrowsAsync<InvalidOperationException>(() => new PostgreSqlJournal(forbidden).Read("a", default));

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
        var (shop, level) = ($"shop_{Guid.NewGuid():N}", isSerializable ? "-c default_transaction_isolation=serializable" : "");
        foreach (var login in (string[])[$"a_{shop}", $"b_{shop}"])
            await Run(admin, $"CREATE ROLE {login}; CREATE SCHEMA AUTHORIZATION {login}");
        await using var a = NpgsqlDataSource.Create($"{database};Options=-c role=a_{shop} {level}");
        await using var b = NpgsqlDataSource.Create($"{database};Options=-c role=b_{shop} {level}");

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

    [Theory]
    [InlineData("Search Path=tenant", true), InlineData("Search Path=Tenant, public", true), InlineData("Search Path=public", true)]
    [InlineData("Search Path='\"My Shop\"'", true), InlineData("Options=-c search_path=tenant", true)]
    [InlineData("Search Path=mistyped,public", false), InlineData("Search Path='tenant,\"$user\"'", false), InlineData("", false)]
    public async Task A_connection_string_that_names_a_schema_of_its_own_gets_a_separate_journal(string path, bool isSeparate)
    {
        var database = await server.CreateDatabase();
        await Sql.Run(database, $"""
            CREATE SCHEMA tenant; CREATE SCHEMA "My Shop"; CREATE SCHEMA first; CREATE TABLE first.payment_journal {Columns};
            INSERT INTO first.payment_journal VALUES ('a', 0, 'one')
            """);
        await using var source = NpgsqlDataSource.Create($"{database};{path}");
        var journal = new PostgreSqlJournal(source);
        if (isSeparate) Assert.Equal((true, true), (await journal.TryAppend("a", 0, "other", default), journal.IsNew));
        else await Assert.ThrowsAsync<InvalidOperationException>(() => journal.Read("a", default));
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
