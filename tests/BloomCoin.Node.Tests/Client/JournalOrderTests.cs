using BloomCoin.Client;
using Npgsql;

namespace BloomCoin.Node.Tests.Client;

/// <summary>The journal finds each id, also after the order of text has changed under its index.</summary>
[Trait("Needs", "PostgreSQL")]
public sealed class JournalOrderTests(PostgreSqlServer server)
{
    /// <summary>The table as earlier releases create it, and their statements.</summary>
    private const string FormerTable =
            "CREATE TABLE payment_journal (id text, number integer, entry text NOT NULL, PRIMARY KEY (id, number))",
        FormerRead = "SELECT number, entry FROM payment_journal WHERE id = $1 ORDER BY number",
        FormerAppend = """
            INSERT INTO payment_journal (id, number, entry)
            SELECT $1, 0, 'former' WHERE 0 = (SELECT count(*) FROM payment_journal WHERE id = $1) ON CONFLICT DO NOTHING
            """;

    /// <summary>Gives ids of the default collation another order, and leaves their index as it is.</summary>
    private const string ChangeOrder = """
        UPDATE pg_attribute SET attcollation = '"en-x-icu"'::regcollation
        WHERE attrelid IN ('payment_journal'::regclass, 'payment_journal_pkey'::regclass) AND attcollation = '"default"'::regcollation;
        UPDATE pg_index SET indcollation = format('%s 0', '"en-x-icu"'::regcollation::oid)::oidvector
        WHERE indrelid = 'payment_journal'::regclass AND indcollation[0] = '"default"'::regcollation
        """;

    private static readonly string[] Ids = [.. "aBcDeFgHiJkL".Select(letter => $"{letter}-1")];

    [Fact]
    public async Task A_new_table_keeps_its_ids_for_every_reader()
    {
        var database = await server.CreateDatabase();
        await using (var first = Connect(database))
        {
            var journal = new PostgreSqlJournal(first);
            foreach (var id in Ids) Assert.True(await journal.TryAppend(id, 0, "former", default));
        }

        await Sql.Run(database, ChangeOrder);
        await using var source = Connect(database);
        Assert.Empty(await FindMissed(source));
    }

    [Fact]
    public async Task The_first_call_mends_an_existing_table_also_for_an_earlier_release_that_keeps_running()
    {
        var database = await CreateFormerJournal();
        await using NpgsqlDataSource former = Connect($"{database};Max Auto Prepare=10"), source = Connect(database);
        Assert.NotEmpty(await FindMissed(former));

        var journal = new PostgreSqlJournal(source);
        await AssertKnowsAll(journal);
        Assert.Equal((false, null), (journal.IsNew, journal.Warning));
        Assert.Empty(await FindMissed(former));
        Assert.True(await journal.TryAppend("Zed", 0, "new", default));
        Assert.Equal((0, 1), (await AppendAsFormer(former, "Zed"), await AppendAsFormer(former, "zed")));
        Assert.Equal(["former"], await journal.Read("zed", default));
    }

    [Theory]
    [InlineData("SELECT", true, "must be owner")]
    [InlineData("CREATE VIEW paid AS SELECT id FROM payment_journal", false, "used by a view")]
    [InlineData("BEGIN; SELECT FROM payment_journal", false, "lock timeout")]
    public async Task A_table_that_cannot_be_mended_still_takes_each_id_once(string obstacle, bool isGuest, string reason)
    {
        var (database, guest) = (await CreateFormerJournal(), $"guest_{Guid.NewGuid():N}");
        await Sql.Run(database, $"CREATE ROLE {guest} LOGIN; GRANT SELECT, INSERT ON payment_journal TO {guest}");
        await using var source = Connect(isGuest ? $"{database};Username={guest}" : database);
        await using var other = await source.OpenConnectionAsync();
        await using var hinder = new NpgsqlCommand(obstacle, other);
        await hinder.ExecuteNonQueryAsync();

        var journal = new PostgreSqlJournal(source);
        await AssertKnowsAll(journal);
        Assert.Matches($"ALTER TABLE public.payment_journal ALTER COLUMN id TYPE text COLLATE \"C\".*{reason}", journal.Warning);
        foreach (var id in Ids)
        {
            var rivals = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => journal.TryAppend($"{id}2", 0, "new", default)));
            Assert.Single(rivals, isAdded => isAdded);
        }
    }

    [Fact]
    public async Task An_id_that_an_earlier_release_has_paid_twice_is_named_and_stops_no_other()
    {
        await using var source = Connect(await CreateFormerJournal());
        var twice = (await FindMissed(source))[0];
        Assert.Equal(1, await AppendAsFormer(source, twice));

        var journal = new PostgreSqlJournal(source);
        Assert.Contains("paid twice", (await Assert.ThrowsAsync<InvalidDataException>(() => journal.Read(twice, default))).Message);
        foreach (var id in Ids.Except([twice])) Assert.Equal(["former"], await journal.Read(id, default));
        Assert.NotNull(journal.Warning);
    }

    [Fact]
    public async Task The_keys_of_the_sample_service_are_ordered_by_bytes()
    {
        var database = await server.CreateDatabase();
        await Sql.Run(database, Documentation.BuiltService.Tables);
        Assert.Equal("\"C\"", await Sql.Run(database, """
            SELECT string_agg(DISTINCT key::regcollation::text, ' ')
            FROM pg_index JOIN pg_class c ON c.oid = indrelid, unnest(indcollation) AS key
            WHERE relnamespace = 'public'::regnamespace AND key <> 0
            """));
    }

    /// <summary>Connects with sessions that use the index, as they would for a large table.</summary>
    private static NpgsqlDataSource Connect(string database) => NpgsqlDataSource.Create($"{database};Options=-c enable_seqscan=off");

    private static async Task AssertKnowsAll(PostgreSqlJournal journal)
    {
        foreach (var id in Ids)
        {
            Assert.False(await journal.TryAppend(id, 0, "again", default));
            Assert.Equal(["former"], await journal.Read(id, default));
        }
    }

    /// <summary>Returns the ids that an earlier release does not find.</summary>
    private static async Task<List<string>> FindMissed(NpgsqlDataSource source)
    {
        var missed = new List<string>();
        foreach (var id in Ids)
        {
            await using var read = source.CreateCommand(FormerRead);
            read.Parameters.AddWithValue(id);
            if (await read.ExecuteScalarAsync() is null) missed.Add(id);
        }

        return missed;
    }

    private static async Task<int> AppendAsFormer(NpgsqlDataSource source, string id)
    {
        await using var append = source.CreateCommand(FormerAppend);
        append.Parameters.AddWithValue(id);
        return await append.ExecuteNonQueryAsync();
    }

    private async Task<string> CreateFormerJournal()
    {
        var database = await server.CreateDatabase();
        var rows = string.Join(", ", Ids.Select(id => $"('{id}', 0, 'former')"));
        await Sql.Run(database, $"{FormerTable}; INSERT INTO payment_journal VALUES {rows}");
        await Sql.Run(database, ChangeOrder);
        return database;
    }
}
