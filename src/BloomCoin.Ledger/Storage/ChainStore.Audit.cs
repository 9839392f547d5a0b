using System.Data.Common;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using static BloomCoin.Ledger.Storage.StoredRows;

namespace BloomCoin.Ledger.Storage;

// The check of a restored chain. Like the mark of a restore, its table is in no script: a backup must not bring one of its own.
internal abstract partial class ChainStore : IAuditStore
{
    private const string CreateAudit = """
        DROP TABLE IF EXISTS restore_check;
        CREATE TABLE restore_check (
            id integer PRIMARY KEY, height integer NOT NULL, hash bytea NOT NULL,
            outputs bigint NOT NULL, spent bigint NOT NULL, fault text)
        """;

    private const string InsertAudit = "INSERT INTO restore_check (id, height, hash, outputs, spent) VALUES (1, -1, @hash, 0, 0)";

    private const string UpdateAudit =
        "UPDATE restore_check SET height = @height, hash = @hash, outputs = @outputs, spent = @spent, fault = nullif(@fault, '')";

    private const string SelectChainRows = """
        SELECT c.height, h.height, h.hash, h.work, (SELECT hash FROM header WHERE id = h.parent_id)
        FROM best_chain c JOIN header h ON h.id = c.header_id
        WHERE c.height >= @first AND c.height <= @last ORDER BY c.height
        """;

    private const string SelectQuorums = "SELECT height, votes FROM quorum WHERE height >= @first AND height <= @last";

    private const string SelectHistoryRows = """
        SELECT height, position, address, txid, received, sent, balance, outputs, supply, supply_outputs
        FROM history WHERE height >= @first AND height <= @last
        """;

    /// <summary>A query that returns a row if the table restore_check exists.</summary>
    protected abstract string FindAuditTable { get; }

    /// <summary>The table with one row for each output. A view could hide rows.</summary>
    protected virtual string OutputTable => "output";

    public Task BeginAudit(bool clearsMark, CancellationToken cancellation) => WriteBlocks(async db =>
    {
        await db.Execute(CreateAudit);
        await db.Execute(InsertAudit, ("@hash", AuditProgress.None.Hash.ToArray()));
        if (clearsMark) await db.Execute("DELETE FROM restored");
        return true;
    }, cancellation);

    public Task<AuditProgress?> ReadProgress(CancellationToken cancellation) => Read(
        async db => await db.First(FindAuditTable, _ => true)
            ? await db.First("SELECT height, hash, outputs, spent, fault FROM restore_check", ProgressOf)
            : null,
        cancellation);

    public Task SaveProgress(AuditProgress? progress, CancellationToken cancellation) => Write(
        null,
        [
            progress is var (height, hash, outputs, spent, fault)
                ? new(UpdateAudit,
                    ("@height", height), ("@hash", hash.ToArray()), ("@outputs", outputs), ("@spent", spent), ("@fault", fault ?? ""))
                : new("DELETE FROM restore_check"),
        ],
        cancellation);

    public Task<(string? State, int FinalHeight)> ReadFinality(CancellationToken cancellation) => Read(
        db => db.First(
            "SELECT f.state, t.final_height FROM finality f, tip t WHERE f.id = 1",
            row => (row.IsDBNull(0) ? null : row.GetString(0), row.GetInt32(1))),
        cancellation);

    public Task<IReadOnlyList<ChainRow>> ReadChainRows(int first, int last, CancellationToken cancellation) => Read(
        db => db.All(
            SelectChainRows,
            row => new ChainRow(
                row.GetInt32(0), row.GetInt32(1), HashOf(row, 2), WorkOf(row, 3), row.IsDBNull(4) ? default : HashOf(row, 4)),
            ("@first", first), ("@last", last)),
        cancellation);

    public Task<IReadOnlyList<(int Height, VoteSet Commits)>> ReadQuorums(int first, int last, CancellationToken cancellation) => Read(
        db => db.All(SelectQuorums, row => (row.GetInt32(0), VoteSet.Read(BytesOf(row, 1))), ("@first", first), ("@last", last)),
        cancellation);

    public Task<int?> CompareHistory(IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation) => ReadSnapshot(async db =>
    {
        var derived = (await DeriveHistory(db, HistoryChanges.Of(blocks)))
            .Select(row => new Entry(row.Place, row.Address, row.TxId, row.Received, row.Sent, row.Balance, row.Supply)).ToHashSet();
        await foreach (var stored in db.Rows(SelectHistoryRows, EntryOf, ("@first", blocks[0].Height), ("@last", blocks[^1].Height)))
        {
            if (!derived.Remove(stored)) return stored.Place.Height;
        }

        return derived.Min(missing => (int?)missing.Place.Height);
    }, cancellation);

    public Task<Census> TakeCensus(CancellationToken cancellation) => ReadSnapshot(async db =>
    {
        await LiftTimeLimit(db);
        await using var command = db.Connection.CreateCommand();
        command.CommandTimeout = 0;
#pragma warning disable CA2100 // The name of the table is a constant.
        command.CommandText = $"""
            SELECT t.hash, t.height, t.work, o.made, o.spent,
                EXISTS (SELECT 1 FROM best_chain WHERE height < 0) OR EXISTS (SELECT 1 FROM best_chain WHERE height > t.height)
                OR EXISTS (SELECT 1 FROM history WHERE height < 0) OR EXISTS (SELECT 1 FROM history WHERE height > t.height)
                OR EXISTS (SELECT 1 FROM quorum WHERE height < 0) OR EXISTS (SELECT 1 FROM quorum WHERE height > t.height)
            FROM tip t, (SELECT count(*) AS made, count(spent_height) AS spent FROM {OutputTable}) o
            """;
#pragma warning restore CA2100
        await using var row = await command.ExecuteReaderAsync(cancellation);
        await row.ReadAsync(cancellation);
        return new Census(TipOf(row), row.GetInt64(3), row.GetInt64(4), row.GetBoolean(5));
    }, cancellation);

    public virtual Task<string?> FindSchemaFault(CancellationToken cancellation) => Task.FromResult<string?>(null);

    public virtual Task<string?> FindIndexFault(CancellationToken cancellation) => Task.FromResult<string?>(null);

    /// <summary>Returns the rows that stored blocks add to the history before them.</summary>
    protected abstract Task<List<HistoryRow>> DeriveHistory(StoreSession db, HistoryChanges changes);

    /// <summary>Lets the statements of a transaction take as long as they need.</summary>
    protected virtual Task LiftTimeLimit(StoreSession db) => Task.CompletedTask;

    private static AuditProgress ProgressOf(DbDataReader row) =>
        new(row.GetInt32(0), HashOf(row, 1), row.GetInt64(2), row.GetInt64(3), row.IsDBNull(4) ? null : row.GetString(4));

    private static Entry EntryOf(DbDataReader row) => new(
        new TransactionPlace(row.GetInt32(0), row.GetInt32(1)), HashOf(row, 2), HashOf(row, 3), row.GetInt64(4), row.GetInt64(5),
        SumOf(row, 6), SumOf(row, 8));

    /// <summary>A row of the history, for comparisons.</summary>
    private sealed record Entry(
        TransactionPlace Place, Hash256 Address, Hash256 TxId, long Received, long Sent, UnspentSum? Balance, UnspentSum? Supply);
}
