using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace BloomCoin.Ledger.Storage;

/// <summary>Copies the chain's write-ahead log into its file, while the writer goes on.</summary>
/// <remarks>
/// The longer the log, the more changes of a page are copied as one. SQLite itself would copy it in the commit that fills it, which usually
/// stores a block that the votes wait for. So a connection of this class does that. The log can only begin anew when all of it is copied,
/// so the last few pages take a turn of the writer. If the log reaches twice its length meanwhile, SQLite copies the rest in a commit.
/// </remarks>
/// <param name="source">The file.</param>
/// <param name="writer">The writer of the chain.</param>
/// <param name="shortestLog">The bytes of the log for small appends.</param>
internal sealed class SqliteCheckpoints(SqliteDataSource source, SqliteWriter writer, long shortestLog) : IDisposable
{
    /// <summary>The bytes of the log. Between these limits, it holds about eight appends.</summary>
    public const long ShortestLog = 128 << 20, LongestLog = 256 << 20;

    private const int PagesPerTransaction = 64;

    /// <summary>The pages that may be left for the writer's turn, and the attempts to get there.</summary>
    private const int FewPages = 500, MaxPasses = 4;

    private const int OnlyCount = -1;   // SQLITE_CHECKPOINT_NOOP

    private readonly Lock _lock = new();

    /// <summary>Is opened at the first commit, because another file may be at the path later.</summary>
    private SqliteConnection? _connection;

    private int _pageBytes, _transactions;
    private bool _isDisposed;

    /// <summary>The running or last copy. It never fails, and no caller has to wait for it, because the log is durable.</summary>
    public Task Copying { get; private set; } = Task.CompletedTask;

    /// <summary>Fits the length of the log to an append, in the turn of that append.</summary>
    public void FitTo(int transactions) => _transactions = transactions;

    /// <summary>Starts a copy if the log is full. Runs in the writer's turn, after a commit, and so reports no failure.</summary>
    public void StartIfFull(StoreSession db)
    {
        using var locked = _lock.EnterScope();
        if (_isDisposed || !TryOpen()) return;
        var full = (int)Math.Clamp((long)_transactions * PagesPerTransaction, shortestLog / _pageBytes, LongestLog / _pageBytes);
        raw.sqlite3_wal_autocheckpoint(HandleOf(db), 2 * full);
        if (!Copying.IsCompleted) return;
        raw.sqlite3_wal_checkpoint_v2(HandleOf(db), "main", OnlyCount, out var pages, out _);
        if (pages < full) return;
        using var unrelated = ExecutionContext.SuppressFlow();
        Copying = Task.Factory.StartNew(Copy, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();
    }

    /// <remarks>Waits for a running copy, which needs the writer.</remarks>
    public void Dispose()
    {
        lock (_lock) _isDisposed = true;
        Copying.GetAwaiter().GetResult();
        _connection?.Dispose();
    }

    private static sqlite3 HandleOf(StoreSession db) => ((SqliteConnection)db.Connection).Handle!;

    /// <summary>Runs a checkpoint that waits for nobody, and returns the pages of the log and how many of them are copied.</summary>
    private static (int Pages, int Copied) Run(SqliteConnection connection, string mode)
    {
#pragma warning disable CA2100 // The mode is a constant.
        using var checkpoint = new SqliteCommand($"PRAGMA wal_checkpoint({mode})", connection);
#pragma warning restore CA2100
        using var row = checkpoint.ExecuteReader();
        row.Read();
        return (row.GetInt32(1), row.GetInt32(2));
    }

    private bool TryOpen()
    {
        if (_pageBytes > 0) return true;
        try
        {
            using var size = new SqliteCommand("PRAGMA page_size", _connection ??= source.OpenAgain());
            _pageBytes = (int)(long)size.ExecuteScalar()!;
            return true;
        }
        catch (SqliteException)
        {
            return false;   // the next commit tries again
        }
    }

    private async Task Copy()
    {
        try
        {
            for (var pass = 0; pass < MaxPasses; pass++)
            {
                var before = Run(_connection!, "NOOP");
                if (before.Pages - before.Copied <= FewPages) break;
                if (Run(_connection!, "PASSIVE").Copied == before.Copied) return;   // a long reader, such as a backup, needs the log
                SqliteVfs.SyncFile(_connection!);   // SQLite leaves that to the checkpoint that reaches the end of the log
            }

            await writer.InTurn(db => Task.FromResult(Run((SqliteConnection)db.Connection, "PASSIVE")), CancellationToken.None)
                .ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is SqliteException or ChainStoreException or ObjectDisposedException)
        {
            // The next commit tries again. DiskErrors has recorded an I/O error.
        }
    }
}
