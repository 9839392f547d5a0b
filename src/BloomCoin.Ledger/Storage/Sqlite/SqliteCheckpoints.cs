using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace BloomCoin.Ledger.Storage;

/// <summary>Decides when the chain's write-ahead log is copied into its file.</summary>
/// <remarks>
/// SQLite does that in the commit that fills the log, which usually stores a block that the votes wait for. After a final block, the writer
/// is idle until the next one. So a log that is nearly full is copied then.
/// </remarks>
/// <param name="writer">The writer of the chain.</param>
/// <param name="longestLog">The most pages in the log.</param>
internal sealed class SqliteCheckpoints(SqliteWriter writer, int longestLog)
{
    /// <summary>
    /// The log holds about four appends, and at least 32 MB, so that a page which several appends have changed is copied once. A long log
    /// of small appends would make one block wait for the pages of hundreds.
    /// </summary>
    public const int ShortestLog = 8000, PagesPerTransaction = 16;

    /// <summary>The pages that the next block may need. One with 20 payments changes 200 pages of an aged chain.</summary>
    private const int Reserve = 500;

    /// <summary>The pages at which the log is full. Only the writer's turns use this field.</summary>
    private int _limit = ShortestLog;

    /// <summary>Fits the length of the log to an append, in the turn of that append.</summary>
    public void FitTo(StoreSession db, int transactions)
    {
        _limit = Math.Clamp(transactions * PagesPerTransaction, ShortestLog, longestLog);
        raw.sqlite3_wal_autocheckpoint(((SqliteConnection)db.Connection).Handle, _limit);
    }

    /// <summary>Takes the writer's next turn. No caller has to wait for it, because the log is durable.</summary>
    public async Task RunIfNearlyFull()
    {
        try
        {
            await writer.InTurn(async db =>
            {
                var pages = await db.First("PRAGMA wal_checkpoint(NOOP)", row => row.GetInt32(1));
                return pages < _limit - Reserve ? 0 : await db.Execute("PRAGMA wal_checkpoint(PASSIVE)");
            }, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is ChainStoreException or ObjectDisposedException)
        {
            // SQLite tries again when the log is full. DiskErrors has recorded an I/O error.
        }
    }
}
