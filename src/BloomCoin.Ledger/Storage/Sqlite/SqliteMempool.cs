using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>The waiting transactions in a SQLite file of their own. A file has one writer, and a payment must not wait while a block is stored.</summary>
/// <remarks>The chain's file has the epochs of writers and the undone blocks.</remarks>
internal sealed class SqliteMempool(SqliteDataSource source, SqliteDataSource chainSource, SqliteChainStore chain) : IMempoolStore, IWriterStore, IDisposable
{
    /// <summary>The transactions that are moved at once: at most 25 MB.</summary>
    private const int PageSize = 250;

    private readonly SqliteWriter _writer = new(source, db => db.Execute("ATTACH @file AS chain", ("@file", chainSource.Path)));

    /// <summary>The row of each transaction; null at the start, and after a write that may have failed.</summary>
    private Dictionary<Hash256, long>? _numbers;

    /// <summary>Moves the transactions in the chain's file to this one. A backup has them there, and so has the file of an older version.</summary>
    public async Task Collect(CancellationToken cancellation)
    {
        while (await chain.ReadTransactions(0, PageSize, cancellation) is { Count: > 0 } page)
        {
            var epoch = await TakeOver("mempool", cancellation);
            await Change(epoch, new MempoolChange(page, [], []), cancellation);
            await chain.Change(epoch, new MempoolChange([], [.. page.Select(moved => moved.Id)], []), cancellation);
        }
    }

    public Task<IReadOnlyList<KeptTransaction>> ReadTransactions(long after, int count, CancellationToken cancellation = default) =>
        _writer.InTurn(db => db.All(ChainStore.SelectTransactions, StoredRows.TransactionOf, ("@after", after), ("@count", count)), cancellation);

    public Task<IReadOnlyList<UndoneBlock>> ReadUndone(int count, CancellationToken cancellation = default) => chain.ReadUndone(count, cancellation);

    public async Task Change(WriterEpoch writer, MempoolChange change, CancellationToken cancellation = default)
    {
        await _writer.InTurn(db => Write(db, writer, change), cancellation);
        if (change.Returned.Count > 0) await chain.Change(writer, new MempoolChange([], [], change.Returned), cancellation);
    }

    public Task<WriterEpoch> TakeOver(string writer, CancellationToken cancellation = default) => _writer.InTurn(_ => chain.TakeOver(writer, cancellation), cancellation);

    public Task Confirm(WriterEpoch writer, CancellationToken cancellation = default) => chain.Confirm(writer, cancellation);

    public void Dispose() => _writer.Dispose();

    private async Task<bool> Write(StoreSession db, WriterEpoch writer, MempoolChange change)
    {
        chainSource.RequireFile();
        await ChainStore.RequireEpoch(db, writer);
        var numbers = _numbers ?? (await db.All("SELECT txid, number FROM main.mempool", row => (StoredRows.HashOf(row, 0), row.GetInt64(1)))).ToDictionary();
        _numbers = null;

        using var transaction = new PreparedTransaction(db, isImmediate: false);   // an immediate one would lock the chain's file too
        using var insert = new SqliteStatement(db, "INSERT INTO main.mempool (txid, received, is_local, bytes) VALUES (@txid, @received, @local, @bytes)");
        using var delete = new SqliteStatement(db, "DELETE FROM main.mempool WHERE number = @number");
        foreach (var added in change.Added.Where(added => !numbers.ContainsKey(added.Id)))
            numbers[added.Id] = insert.With(added.Id).With(added.Received.ToUnixTimeMilliseconds()).With(added.IsLocal).With(added.Bytes.Span).Insert();
        foreach (var txid in change.Removed)
        {
            if (numbers.Remove(txid, out var number)) delete.With(number).Run();
        }

        transaction.Commit();
        _numbers = numbers;
        return true;
    }
}
