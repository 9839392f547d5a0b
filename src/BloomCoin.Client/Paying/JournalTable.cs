using Npgsql;

namespace BloomCoin.Client;

/// <summary>The table of a <see cref="PostgreSqlJournal"/>, as its first call has found, created or updated it.</summary>
/// <param name="Name">The name with its schema, because a pooler can give each call a session with another search path.</param>
/// <param name="IsNew">Whether the table was missing.</param>
/// <param name="Warning">Why the ids keep a collation other than "C"; null if they do not.</param>
internal sealed record JournalTable(string Name, bool IsNew, string? Warning)
{
    private const string CreateTable =
        """CREATE TABLE payment_journal (id text COLLATE "C", number integer, entry text NOT NULL, PRIMARY KEY (id, number))""";

    /// <summary>
    /// The journals in the order of the search path, with the type of the ids if these have another collation than "C". The catalog also
    /// lists forbidden schemas.
    /// </summary>
    private const string SelectJournals = """
        SELECT nspname, quote_ident(nspname) || '.payment_journal', nspname = ANY (current_schemas(false)), (
            SELECT format_type(atttypid, atttypmod) FROM pg_catalog.pg_attribute
            WHERE attrelid = c.oid AND attname = 'id' AND attcollation <> 'pg_catalog."C"'::regcollation)
        FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
        WHERE relname = 'payment_journal' AND relkind IN ('r', 'p', 'v', 'f') AND relpersistence <> 't'
        ORDER BY array_position(current_schemas(false), nspname) NULLS LAST, 1
        """;

    /// <summary>The schema of a new table, and the search path if the connection string has set it and no pooler has dropped it.</summary>
    private const string SelectOwnPath = """
        SELECT current_schema(), setting FROM pg_catalog.pg_settings
        WHERE name = 'search_path' AND source = 'client' AND current_schema() IS NOT NULL
        """;

    /// <summary>Finds or creates the table. The caller makes first uses take turns, and commits.</summary>
    /// <exception cref="InvalidOperationException">A journal that the session does not see may be the one that is meant.</exception>
    public static async Task<JournalTable> Open(NpgsqlTransaction transaction, CancellationToken cancellation)
    {
        var session = transaction.Connection!;
        var journals = await List(session, cancellation);
        if (journals is [{ IsVisible: true } found, ..])
            return new(found.Name, IsNew: false, await OrderByBytes(transaction, found, cancellation));

        string[] hidden = [.. journals.Select(journal => journal.Schema)];
        if (hidden.Length > 0 && !await NamesOwnSchema(session, hidden, cancellation))
        {
            throw new InvalidOperationException(
                $"the database has a payment journal in the schema {string.Join(" and in ", hidden)}, which this session does not see, "
                + "and a new journal would pay its orders again: add the schema to Search Path in the connection string or to the "
                + "login's search_path, and grant the login its use. For a separate journal, begin Search Path with an existing schema "
                + "of its own");
        }

        await using var create = new NpgsqlCommand(CreateTable, session);
        await create.ExecuteNonQueryAsync(cancellation);
        return new((await List(session, cancellation))[0].Name, IsNew: true, Warning: null);
    }

    private static async Task<List<Listed>> List(NpgsqlConnection session, CancellationToken cancellation)
    {
        await using var select = new NpgsqlCommand(SelectJournals, session);
        await using var rows = await select.ExecuteReaderAsync(cancellation);
        var journals = new List<Listed>();
        while (await rows.ReadAsync(cancellation))
            journals.Add(new(rows.GetString(0), rows.GetString(1), rows.GetBoolean(2), rows.GetValue(3) as string));
        return journals;
    }

    /// <summary>
    /// Returns whether the connection string asks for a separate journal: its search path begins with the schema that would get the
    /// table, is the same for every login, and names no schema whose journal the login may not see.
    /// </summary>
    private static async Task<bool> NamesOwnSchema(NpgsqlConnection session, string[] hidden, CancellationToken cancellation)
    {
        await using var select = new NpgsqlCommand(SelectOwnPath, session);
        await using var row = await select.ExecuteReaderAsync(cancellation);
        if (!await row.ReadAsync(cancellation)) return false;
        var path = Array.ConvertAll(
            row.GetString(1).Split(',', StringSplitOptions.TrimEntries),
            name => name is ['"', .. var quoted, '"'] ? quoted.Replace("\"\"", "\"", StringComparison.Ordinal) : name.ToLowerInvariant());
        return path[0] == row.GetString(0) && !path.Intersect([.. hidden, "$user"], StringComparer.Ordinal).Any();
    }

    /// <summary>
    /// Gives the ids the collation "C", which builds their index anew from the rows, for every program that uses the table. Returns a
    /// warning if PostgreSQL refuses, as it does for a login that does not own the table.
    /// </summary>
    private static async Task<string?> OrderByBytes(NpgsqlTransaction transaction, Listed journal, CancellationToken cancellation)
    {
        const string Savepoint = "before_collation";
        if (journal.TypeToCollate is not { } type) return null;
        var statement = $"ALTER TABLE {journal.Name} ALTER COLUMN id TYPE {type} COLLATE \"C\"";
        await transaction.SaveAsync(Savepoint, cancellation);
        try
        {
            // Other programs queue behind the wait for the lock, which a backup can hold for long. A large index may take its time.
            await using var alter = new NpgsqlCommand($"SET LOCAL lock_timeout = '2s'; {statement}", transaction.Connection);
            alter.CommandTimeout = 0;
            await alter.ExecuteNonQueryAsync(cancellation);
            return null;
        }
        catch (PostgresException refusal) when (transaction.Connection is { State: System.Data.ConnectionState.Open })
        {
            await transaction.RollbackAsync(Savepoint, cancellation);
            return "each call reads the whole journal, because its index may depend on the operating system's order of text. Let the "
                + $"owner of the table run: {statement} (this login's attempt has failed: {refusal.MessageText})";
        }
    }

    private sealed record Listed(string Schema, string Name, bool IsVisible, string? TypeToCollate);
}
