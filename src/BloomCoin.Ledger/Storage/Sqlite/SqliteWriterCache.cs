namespace BloomCoin.Ledger.Storage;

/// <summary>Fits the page cache of the chain's writer to each append. Only the writer's turns use it.</summary>
/// <remarks>
/// The outputs and addresses of a block are on pages all over the file, and pages that do not fit are written and read again several times
/// in one transaction. A larger cache would only fill with pages that the operating system has too.
/// </remarks>
/// <param name="mostKiB">The size for the largest blocks.</param>
internal sealed class SqliteWriterCache(int mostKiB)
{
    /// <summary>The size for small blocks, which holds the upper levels of the indexes.</summary>
    public const int LeastKiB = 4000;

    /// <summary>An input or an output changes about five pages of 4 KiB.</summary>
    private const int KiBPerCoin = 20;

    /// <summary>An append of more blocks changes pages all over five indexes. It gets this much page cache for each of its bytes.</summary>
    private const int ManyBlocks = 500, CachePerByte = 9;

    private long _kiB = LeastKiB;

    public async Task FitTo(StoreSession db, IReadOnlyList<StoredBlock> blocks)
    {
        var coins = blocks.Sum(block => block.Transactions.Sum(one => (long)one.Inputs.Count + one.Outputs.Count));
        var forSync = blocks.Count > ManyBlocks ? blocks.Sum(block => (long)block.Bytes.Length) * CachePerByte / 1024 : 0;
        var needed = Math.Max(Math.Clamp(coins * KiBPerCoin, LeastKiB, mostKiB), forSync);

        // A change makes SQLite parse all statements again, so the size stays while it is about right.
        if (needed <= _kiB && needed > _kiB / 2) return;
        await db.Execute(FormattableString.Invariant($"PRAGMA cache_size = -{needed}"));
        _kiB = needed;
    }
}
