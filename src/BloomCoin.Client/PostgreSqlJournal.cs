using System.Transactions;
using BloomCoin.Wallet;
using Npgsql;

namespace BloomCoin.Client;

/// <summary>A journal that all replicas of a service share: the table <c>payment_journal</c> of a PostgreSQL database.</summary>
/// <remarks>
/// The first call creates the table if the search path has none. Each entry is committed durably by itself, also inside a
/// <see cref="TransactionScope"/>, because no rollback takes a payment back. Failures are Npgsql's exceptions; repeat the id after one.
/// </remarks>
/// <param name="database">The application's database. The journal does not dispose it.</param>
public sealed class PostgreSqlJournal(NpgsqlDataSource database) : IPaymentJournal
{
    /// <summary>Needs the lock, because IF NOT EXISTS does not see the table that another replica is creating.</summary>
    private const string CreateTable = """
        DO $$ BEGIN
            PERFORM pg_advisory_xact_lock(hashtext('payment_journal'));
            CREATE TABLE IF NOT EXISTS payment_journal (id text, number integer, entry text NOT NULL, PRIMARY KEY (id, number));
        END $$
        """;

    private const string CommitDurably =
        "SELECT set_config('synchronous_commit', 'on', true) WHERE current_setting('synchronous_commit') IN ('off', 'local')";

    private const string Insert = """
        INSERT INTO payment_journal (id, number, entry)
        SELECT $1, $2, $3 WHERE $2 = (SELECT count(*) FROM payment_journal WHERE id = $1) ON CONFLICT DO NOTHING
        """;

    private volatile bool _hasTable;

    /// <summary>Whether the table was missing at the first call.</summary>
    public bool IsNew { get; private set; }

    public async Task<IReadOnlyList<string>> Read(string id, CancellationToken cancellation)
    {
        using var alone = OutsideTransactions();
        await EnsureTable(cancellation);
        await using var select = database.CreateCommand("SELECT number, entry FROM payment_journal WHERE id = $1 ORDER BY number");
        select.Parameters.AddWithValue(id);
        await using var rows = await select.ExecuteReaderAsync(cancellation);
        var entries = new List<string>();
        while (await rows.ReadAsync(cancellation))
        {
            if (rows.GetInt32(0) != entries.Count) throw new InvalidDataException($"the table {this} lacks entry {entries.Count} of {id}");
            entries.Add(rows.GetString(1));
        }

        return entries;
    }

    public async Task<bool> TryAppend(string id, int number, string entry, CancellationToken cancellation)
    {
        using var alone = OutsideTransactions();
        await EnsureTable(cancellation);
        var insert = new NpgsqlBatchCommand(Insert);
        foreach (var value in (object[])[id, number, entry]) insert.Parameters.AddWithValue(value);
        await using var transaction = database.CreateBatch();
        transaction.BatchCommands.Add(new NpgsqlBatchCommand(CommitDurably));
        transaction.BatchCommands.Add(insert);
        return await transaction.ExecuteNonQueryAsync(cancellation) == 1;
    }

    public override string ToString() => "payment_journal";

    private static TransactionScope OutsideTransactions() => new(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);

    private async Task EnsureTable(CancellationToken cancellation)
    {
        if (_hasTable) return;
        await using var isMissing = database.CreateCommand("SELECT to_regclass('payment_journal') IS NULL");
        if (await isMissing.ExecuteScalarAsync(cancellation) is true)
        {
            await using var create = database.CreateCommand(CreateTable);
            await create.ExecuteNonQueryAsync(cancellation);
            IsNew = true;
        }

        _hasTable = true;
    }
}
