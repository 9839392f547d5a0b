using Microsoft.Data.Sqlite;

namespace BloomCoin.Ledger.Storage;

/// <summary>The I/O errors of one SQLite database, and what follows from them. Thread-safe.</summary>
/// <remarks>
/// After a failed fsync, the system may drop the data that it covered, and let the next fsync succeed. That is harmless if the fsync
/// covered only one commit, which fails with it. Otherwise SQLite has already counted the data as written. The database then takes no
/// further write, so its log stays, and the next start copies the whole log again. Tests: FailingDiskTests.
/// </remarks>
/// <param name="file">The path of the database.</param>
/// <param name="syncsCommits">Whether each commit syncs the write-ahead log.</param>
internal sealed class DiskErrors(string file, bool syncsCommits)
{
    private readonly Lock _lock = new();
    private volatile string? _lostWrites;
    private string? _last;
    private long _count, _reported, _checked;

    /// <summary>The failed fsync after which the database takes no write; null if there was none.</summary>
    public string? LostWrites => _lostWrites;

    public void Add(string operation, bool isInLog, string cause)
    {
        lock (_lock) (_last, _count) = (Describe(operation, isInLog, cause), _count + 1);
    }

    public void AddFailedSync(bool isInLog, string cause)
    {
        if (!isInLog || !syncsCommits) _lostWrites ??= Describe("sync", isInLog, cause);
        Add("sync", isInLog, cause);
    }

    /// <summary>Describes the errors since the last call; null if there was none.</summary>
    public string? TakeReport()
    {
        using var locked = _lock.EnterScope();
        (var count, _reported) = (_count - _reported, _count);
        return count switch { 0 => null, 1 => _last, _ => $"{_last}, and {count - 1} operations before it" };
    }

    /// <summary>Finds out whether the errors last: runs a checkpoint if there was an error since the last one that succeeded.</summary>
    /// <exception cref="ChainStoreException">The checkpoint failed, or the database takes no write.</exception>
    public void Check(Action checkpoint)
    {
        if (LostWrites is { } lost) throw new ChainStoreException(lost, isTransient: false, null);
        var count = Interlocked.Read(ref _count);
        if (count == _checked) return;
        try
        {
            checkpoint();
            _checked = count;
        }
        catch (SqliteException failure) when (Interlocked.Read(ref _count) > count)
        {
            throw new ChainStoreException(_last!, isTransient: false, failure);
        }
    }

    private string Describe(string operation, bool isInLog, string cause) =>
        $"a {operation} of {file}{(isInLog ? "-wal" : "")} failed ({cause})";
}
