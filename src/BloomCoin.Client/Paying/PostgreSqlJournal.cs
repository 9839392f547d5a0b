using System.Transactions;
using BloomCoin.Wallet;
using Npgsql;

namespace BloomCoin.Client;

/// <summary>A journal that all replicas of a service share: the table <c>payment_journal</c> of a PostgreSQL database.</summary>
/// <remarks>
/// The first call finds the table on the search path, and all later calls use that one. It creates the table if the database has none,
/// or if the connection string's own <c>Search Path</c> begins with the schema for it. Otherwise it throws
/// <see cref="InvalidOperationException"/> if only a schema outside the search path has one.
/// Ids are compared by their bytes, so a change of the operating system's order of text hides none.
/// Each entry is committed durably by itself, also inside a <see cref="TransactionScope"/>, because no rollback takes a payment back.
/// If the server has a synchronous standby, no call reports an entry before that standby has it.
/// Other failures are Npgsql's exceptions; repeat the id after one.
/// </remarks>
/// <param name="database">The application's database. The journal does not dispose it.</param>
public sealed class PostgreSqlJournal(NpgsqlDataSource database) : IPaymentJournal
{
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

    /// <summary>Selects the entries of an id. It uses no index in another order, because such an index can miss entries.</summary>
    private const string OfId = "id = $1 COLLATE \"C\"";

    /// <summary>Makes the writers of an id take turns, because a primary key in another order can let the same number in twice.</summary>
    private const string LockId = "SELECT pg_advisory_xact_lock(hashtext('payment_journal'), hashtext($1))";

    private JournalTable? _table;

    /// <summary>Whether the table was missing at the first call.</summary>
    public bool IsNew { get; private set; }

    /// <summary>Why the first call could not give the ids the collation "C", and the remedy; null if they have it.</summary>
    public string? Warning => _table?.Warning;

    public async Task<IReadOnlyList<string>> Read(string id, CancellationToken cancellation)
    {
        using var alone = OutsideTransactions();
        var table = await GetTable(cancellation);
        var entries = new List<string>();
        await Commit(table, id, [Command($"SELECT number, entry FROM {table} WHERE {OfId} ORDER BY number", id)], row =>
        {
            var number = row.GetInt32(0);
            if (number < entries.Count)
                throw new InvalidDataException($"the table {this} has entry {number} of {id} twice: the id may have been paid twice");
            if (number > entries.Count) throw new InvalidDataException($"the table {this} lacks entry {entries.Count} of {id}");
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
            SELECT $1, $2, $3 WHERE $2 = (SELECT count(*) FROM {table} WHERE {OfId}) ON CONFLICT DO NOTHING
            """, id, number, entry);
        await Commit(table, id, [Command(LockId, id), insert], onRow: null, cancellation);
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

    /// <summary>Runs statements as a transaction, and returns only when a synchronous standby has all entries of the id.</summary>
    /// <remarks>
    /// A timeout or a cancellation ends the wait for the standby. PostgreSQL then reports success with only a warning (syncrep.c), and
    /// later calls see an entry that a failover would lose. A wallet that submitted its transaction could pay the id twice.
    /// </remarks>
    private async Task Commit(
        string table, string id, NpgsqlBatchCommand[] statements, Action<NpgsqlDataReader>? onRow, CancellationToken cancellation)
    {
        await using var session = await database.OpenConnectionAsync(cancellation);
        var isUnconfirmed = false;
        session.Notice += (_, sent) => isUnconfirmed |= sent.Notice.Routine == "SyncRepWaitForLSN";   // the text is translated
        await using var transaction = new NpgsqlBatch(session);
        var flush = Command($"{FlushStandby} AND EXISTS (SELECT FROM {table} WHERE {OfId})", id);
        foreach (var statement in statements.Concat([Command(CommitDurably), flush])) transaction.BatchCommands.Add(statement);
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
        if (_table is { } known) return known.Name;
        await using var session = await database.OpenConnectionAsync(cancellation);

        // First uses take turns. At a higher isolation level, the query would miss a table that was created during the wait.
        await using var transaction = await session.BeginTransactionAsync(System.Data.IsolationLevel.ReadCommitted, cancellation);
        await using var wait = new NpgsqlCommand("SELECT pg_advisory_xact_lock(hashtext('payment_journal'))", session);
        await wait.ExecuteNonQueryAsync(cancellation);
        var table = _table ?? await JournalTable.Open(transaction, cancellation);
        if (table.IsNew) IsNew = true;

        // Closing a reader ignores a timeout. A COMMIT alone would then roll back without an error, but the query before it fails.
        await using var commit = new NpgsqlCommand("SELECT; COMMIT", session);
        await commit.ExecuteNonQueryAsync(cancellation);
        Interlocked.CompareExchange(ref _table, table, null);
        return _table.Name;
    }
}
