using System.Transactions;
using BloomCoin.Wallet;
using Npgsql;

namespace BloomCoin.Client;

/// <summary>A journal that all replicas of a service share: the table <c>payment_journal</c> of a PostgreSQL database.</summary>
/// <remarks>
/// The first call finds the table on the search path, and all later calls use that one. It creates the table only if the database has
/// none, and throws <see cref="InvalidOperationException"/> if only a schema outside the search path has one.
/// Each entry is committed durably by itself, also inside a <see cref="TransactionScope"/>, because no rollback takes a payment back.
/// If the server has a synchronous standby, no call reports an entry before that standby has it.
/// Other failures are Npgsql's exceptions; repeat the id after one.
/// </remarks>
/// <param name="database">The application's database. The journal does not dispose it.</param>
public sealed class PostgreSqlJournal(NpgsqlDataSource database) : IPaymentJournal
{
    private const string CreateTable =
        "CREATE TABLE payment_journal (id text, number integer, entry text NOT NULL, PRIMARY KEY (id, number))";

    /// <summary>The schemas that have a journal, and their places on the search path. The catalog also lists forbidden schemas.</summary>
    private const string SelectSchemas = """
        SELECT quote_ident(nspname), array_position(current_schemas(false), nspname)
        FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
        WHERE relname = 'payment_journal' AND relkind IN ('r', 'p', 'v', 'f') AND relpersistence <> 't' ORDER BY 2 NULLS LAST, 1
        """;

    /// <summary>Makes the commit wait for the disk and the standby, and warn if it stops waiting.</summary>
    private const string CommitDurably = """
        SELECT set_config('client_min_messages', 'warning', true),
            CASE WHEN current_setting('synchronous_commit') IN ('off', 'local') THEN set_config('synchronous_commit', 'on', true) END
        """;

    /// <summary>
    /// Writes an empty message to the log unless the transaction has written, because only then does its commit wait for the standby.
    /// The standby then has all earlier commits too. Unlike an update, this needs no right on the table.
    /// </summary>
    private const string FlushStandby = """
        SELECT pg_logical_emit_message(true, 'bloomcoin', ''::text)
        WHERE current_setting('synchronous_standby_names') <> '' AND NOT pg_is_in_recovery() AND txid_current_if_assigned() IS NULL
        """;

    /// <summary>The name of the table with its schema, because a pooler can give each call a session with another search path.</summary>
    private string? _table;

    /// <summary>Whether the table was missing at the first call.</summary>
    public bool IsNew { get; private set; }

    public async Task<IReadOnlyList<string>> Read(string id, CancellationToken cancellation)
    {
        using var alone = OutsideTransactions();
        var table = await GetTable(cancellation);
        var entries = new List<string>();
        await Commit(table, id, Command($"SELECT number, entry FROM {table} WHERE id = $1 ORDER BY number", id), row =>
        {
            if (row.GetInt32(0) != entries.Count) throw new InvalidDataException($"the table {this} lacks entry {entries.Count} of {id}");
            entries.Add(row.GetString(1));
        }, cancellation);
        return entries;
    }

    public async Task<bool> TryAppend(string id, int number, string entry, CancellationToken cancellation)
    {
        using var alone = OutsideTransactions();
        var table = await GetTable(cancellation);
        var insert = Command($"""
            INSERT INTO {table} (id, number, entry)
            SELECT $1, $2, $3 WHERE $2 = (SELECT count(*) FROM {table} WHERE id = $1) ON CONFLICT DO NOTHING
            """, id, number, entry);
        await Commit(table, id, insert, onRow: null, cancellation);
        return insert.RecordsAffected == 1;
    }

    public override string ToString() => "payment_journal";

    private static TransactionScope OutsideTransactions() => new(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);

    private static NpgsqlBatchCommand Command(string sql, params object[] values)
    {
        var command = new NpgsqlBatchCommand(sql);
        foreach (var value in values) command.Parameters.AddWithValue(value);
        return command;
    }

    /// <summary>Returns the schema of the first journal on the search path; null if the database has no journal.</summary>
    private static async Task<string?> FindSchema(NpgsqlConnection session, CancellationToken cancellation)
    {
        await using var select = new NpgsqlCommand(SelectSchemas, session);
        await using var rows = await select.ExecuteReaderAsync(cancellation);
        var hidden = new List<string>();
        while (await rows.ReadAsync(cancellation))
        {
            if (!await rows.IsDBNullAsync(1, cancellation)) return rows.GetString(0);
            hidden.Add(rows.GetString(0));
        }

        return hidden.Count == 0 ? null : throw new InvalidOperationException(
            $"the database has a payment journal in the schema {string.Join(" and in ", hidden)}, which this session does not see, and a "
            + "new journal would pay its orders again: add the schema to Search Path in the connection string or to the login's "
            + "search_path, and grant the login its use. For a separate journal, create the table payment_journal yourself");
    }

    /// <summary>Runs a statement as a transaction, and returns only when a synchronous standby has all entries of the id.</summary>
    /// <remarks>
    /// A timeout or a cancellation ends the wait for the standby. PostgreSQL then reports success with only a warning (syncrep.c), and
    /// later calls see an entry that a failover would lose. A wallet that submitted its transaction could pay the id twice.
    /// </remarks>
    private async Task Commit(
        string table, string id, NpgsqlBatchCommand statement, Action<NpgsqlDataReader>? onRow, CancellationToken cancellation)
    {
        await using var session = await database.OpenConnectionAsync(cancellation);
        var isUnconfirmed = false;
        session.Notice += (_, sent) => isUnconfirmed |= sent.Notice.Routine == "SyncRepWaitForLSN";   // the text is translated
        await using var transaction = new NpgsqlBatch(session)
        {
            BatchCommands =
            {
                statement, Command(CommitDurably), Command($"{FlushStandby} AND EXISTS (SELECT FROM {table} WHERE id = $1)", id),
            },
        };
        await using (var rows = await transaction.ExecuteReaderAsync(cancellation))
        {
            while (onRow is not null && await rows.ReadAsync(cancellation)) onRow(rows);
            while (await rows.NextResultAsync(cancellation)) continue;   // the commit follows the last result
        }

        if (!isUnconfirmed) return;
        cancellation.ThrowIfCancellationRequested();
        var message = $"no synchronous standby has confirmed the journal of {id}, so a failover can lose it: repeat the id";
        throw new NpgsqlException(message, new TimeoutException(message));   // the inner exception makes it transient
    }

    private async Task<string> GetTable(CancellationToken cancellation)
    {
        if (_table is { } known) return known;
        await using var session = await database.OpenConnectionAsync(cancellation);

        // First uses take turns. At a higher isolation level, the query would miss a table that was created during the wait.
        await using var transaction = await session.BeginTransactionAsync(System.Data.IsolationLevel.ReadCommitted, cancellation);
        await using var wait = new NpgsqlCommand("SELECT pg_advisory_xact_lock(hashtext('payment_journal'))", session);
        await wait.ExecuteNonQueryAsync(cancellation);
        var schema = await FindSchema(session, cancellation);
        if (schema is null)
        {
            await using var create = new NpgsqlCommand(CreateTable, session);
            await create.ExecuteNonQueryAsync(cancellation);
            (schema, IsNew) = (await FindSchema(session, cancellation), true);
        }

        await transaction.CommitAsync(cancellation);
        Interlocked.CompareExchange(ref _table, $"{schema}.payment_journal", null);
        return _table;
    }
}
