using System.Data.Common;
using System.Runtime.CompilerServices;
using BloomCoin.Keys;
using BloomCoin.Peering;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace BloomCoin.Ledger.Storage;

/// <summary>The data source of one SQLite file. Its pooled connections all get the same pragmas.</summary>
public sealed class SqliteDataSource : DbDataSource
{
    /// <summary>The page size of a new file. A payment changes a few bytes in several pages, and the log gets whole pages.</summary>
    /// <remarks>A file keeps its page size. SQLite's own is 4 096, and a file has at most 2^32 pages.</remarks>
    internal const int PageBytes = 2048;

    /// <summary>Seconds that a command waits for a lock before it fails with SQLITE_BUSY.</summary>
    private const int LockTimeout = 5;

    private const int MemoryStatistics = 9;   // SQLITE_CONFIG_MEMSTATUS

    private const int EnableTriggers = 1003;   // SQLITE_DBCONFIG_ENABLE_TRIGGER

    /// <summary>Makes plans independent of bound values. Otherwise SQLite parses a statement again when some values change.</summary>
    private const int StablePlans = 1007;   // SQLITE_DBCONFIG_ENABLE_QPSG

    private readonly string _pragmas;

    /// <summary>Stays true until the process ends, because its connections keep the old file open.</summary>
    private volatile bool _isLost;

    private long _watch;

    /// <summary>SQLite's statistics of memory take one lock for all connections, so each reader would delay the writer.</summary>
    /// <remarks>The call has no effect in a process that has already used SQLite.</remarks>
    static SqliteDataSource()
    {
        Batteries_V2.Init();
        _ = raw.sqlite3_config(MemoryStatistics, 0);
    }

    private SqliteDataSource(string file, string pragmas)
    {
        // On macOS, a plain fsync leaves the data in the drive's cache. Other systems ignore this pragma.
        (Path, _pragmas) = (file, $"PRAGMA fullfsync=ON; {pragmas}");
        ConnectionString = new SqliteConnectionStringBuilder
        {
            DataSource = file,
            Mode = SqliteOpenMode.ReadWrite,   // a deleted file must not be replaced by an empty one while the node runs
            Pooling = true,
            ForeignKeys = true,
            DefaultTimeout = LockTimeout,
        }.ToString();
    }

    public override string ConnectionString { get; }

    public string Path { get; }

    /// <summary>The I/O errors of the file since <see cref="Create"/>.</summary>
    internal DiskErrors Errors => LazyInitializer.EnsureInitialized(ref field, () => new DiskErrors(Path, SyncsCommits));

    private bool SyncsCommits { get; init; } = true;

    /// <summary>Whether triggers run. Only Orleans' file has some of its own; one in another file has come with a backup.</summary>
    private bool HasTriggers { get; init; }

    /// <summary>Creates the data source of the chain. A commit is on the disk when it returns (synchronous=FULL).</summary>
    /// <remarks><see cref="SqliteCheckpoints"/> usually shortens the write-ahead log. A longer one shrinks to 256 MB afterwards.</remarks>
    public static SqliteDataSource ForChain(string file) => new(
        file,
        $"PRAGMA busy_timeout=5000; PRAGMA synchronous=FULL; PRAGMA journal_size_limit={SqliteCheckpoints.LongestLog}; "
            + $"PRAGMA wal_autocheckpoint={2 * SqliteCheckpoints.LongestLog / PageBytes}; "
            + "PRAGMA cache_size=-4000;");   // for readers, whose caches each commit empties

    /// <summary>Creates the data source of the waiting transactions. A commit is on the disk when it returns.</summary>
    public static SqliteDataSource ForMempool(string file) => new(file, "PRAGMA busy_timeout=5000; PRAGMA synchronous=FULL;");

    /// <summary>
    /// Creates the data source of Orleans' tables. A commit survives a crash of the process; a power failure may roll back the last
    /// commits, but never leaves half of one (synchronous=NORMAL). This allows several thousand grain writes a second, because they need no
    /// fsync each.
    /// </summary>
    public static SqliteDataSource ForOrleans(string file) =>
        new(file, "PRAGMA busy_timeout=5000; PRAGMA synchronous=NORMAL;") { HasTriggers = true, SyncsCommits = false };

    /// <summary>Creates a data source with other pragmas.</summary>
    internal static SqliteDataSource WithPragmas(string file, string pragmas) => new(file, pragmas);

    /// <summary>Opens or creates a file outside the pool and without triggers. Disposing the connection closes the file.</summary>
    internal static SqliteConnection OpenAlone(string file)
    {
        var settings = new SqliteConnectionStringBuilder { DataSource = file, Pooling = false };
        var connection = new Connection(settings.ToString(), "PRAGMA fullfsync=ON", hasTriggers: false);
        connection.Open();
        return connection;
    }

    /// <summary>Copies the log into the file, and closes the only connection. Closing alone would not report a failure.</summary>
    internal static void Complete(SqliteConnection alone)
    {
        using (var checkpoint = new SqliteCommand("PRAGMA main.wal_checkpoint(TRUNCATE)", alone)) checkpoint.ExecuteNonQuery();
        alone.Close();
    }

    /// <summary>
    /// Creates the file if it does not exist, and switches it to a write-ahead log, so that readers and the writer do not block each other. The setting is stored in
    /// the file.
    /// </summary>
    /// <remarks>
    /// A log that the last process has left may end with a commit whose fsync failed, and which is only in the system's cache. SQLite would
    /// append to it, and a power failure would then lose all later commits. So such a log is written again.
    /// </remarks>
    public async Task Create(CancellationToken cancellation)
    {
        if (_watch == 0) _watch = SqliteVfs.Watch(Path, Errors);
        var hasLog = new FileInfo($"{DurableFile.FollowLinks(Path)}-wal") is { Exists: true, Length: > 0 };
        await using var connection = new SqliteConnection(new SqliteConnectionStringBuilder(ConnectionString) { Mode = SqliteOpenMode.ReadWriteCreate, Pooling = false }.ToString());
        await connection.OpenAsync(cancellation);
        await using var command = connection.CreateCommand();
        command.CommandText = $"PRAGMA page_size={PageBytes}; PRAGMA journal_mode=WAL";
        await command.ExecuteNonQueryAsync(cancellation);
        if (!hasLog) return;
        await using var exclusive = await connection.BeginTransactionAsync(cancellation);
        SqliteVfs.RewriteLog(connection);
    }

    /// <inheritdoc cref="DiskErrors.Check"/>
    internal void CheckDisk() => Errors.Check(() =>
    {
        using var connection = OpenConnection();
        using var checkpoint = new SqliteCommand("PRAGMA wal_checkpoint(PASSIVE)", connection);
        checkpoint.ExecuteNonQuery();
    });

    /// <summary>
    /// Must be called before a write. Open connections could still write to a file that was deleted or replaced, and their data would be lost at the end of the process.
    /// </summary>
    /// <param name="isSame">False if the file at this path is known to be another one now.</param>
    /// <exception cref="ChainStoreException">The file was deleted or replaced since it was opened.</exception>
    public void RequireFile(bool isSame = true)
    {
        _isLost |= !isSame || !File.Exists(Path);
        if (!_isLost) return;
        throw new ChainStoreException(
            "the database was deleted or replaced while the node runs: stop the node, restore a backup if there is one, and start the node again", isTransient: false, null)
        {
            Condition = ConditionKind.DatabaseDeleted,
        };
    }

    /// <summary>Opens the file that is at the path now, unlike a pooled connection, which may have another one open.</summary>
    public SqliteConnection OpenAgain()
    {
        var settings = new SqliteConnectionStringBuilder(ConnectionString) { Pooling = false };
        var connection = new Connection(settings.ToString(), _pragmas, HasTriggers);
        connection.Open();
        return connection;
    }

    /// <inheritdoc cref="DbDataSource.OpenConnection"/>
    public new SqliteConnection OpenConnection() => (SqliteConnection)base.OpenConnection();

    /// <summary>Closes the connections in the pool.</summary>
    internal void CloseIdle()
    {
        using var connection = new SqliteConnection(ConnectionString);
        SqliteConnection.ClearPool(connection);
    }

    protected override DbConnection CreateDbConnection() => new Connection(ConnectionString, _pragmas, HasTriggers);

    protected override void Dispose(bool disposing)
    {
        if (disposing) CloseIdle();
        if (disposing && _watch != 0) SqliteVfs.Forget(_watch);
        base.Dispose(disposing);
    }

    protected override async ValueTask DisposeAsyncCore()
    {
        Dispose(disposing: true);
        await base.DisposeAsyncCore();
    }

    /// <summary>Runs the pragmas when the pool gives it a new connection, because SQLite keeps them per connection and not in the file.</summary>
    private sealed class Connection(string connectionString, string pragmas, bool hasTriggers) : SqliteConnection(connectionString)
    {
        private static readonly ConditionalWeakTable<sqlite3, string> Configured = [];

        public override void Open()
        {
            base.Open();
            if (Configured.TryGetValue(Handle!, out var applied) && applied == pragmas) return;
            SqliteException.ThrowExceptionForRC(raw.sqlite3_db_config(Handle, EnableTriggers, hasTriggers ? 1 : 0, out _), Handle);
            SqliteException.ThrowExceptionForRC(raw.sqlite3_db_config(Handle, StablePlans, 1, out _), Handle);
            using var command = CreateCommand();
#pragma warning disable CA2100 // The text is a constant of this class or of a test.
            command.CommandText = pragmas;
#pragma warning restore CA2100
            command.ExecuteNonQuery();
            Configured.AddOrUpdate(Handle!, pragmas);
        }
    }
}

/// <summary>The connection that writes a file. SQLite allows one writer at a time. Waiting here is fair; waiting for SQLite's own lock would poll the file.</summary>
/// <param name="source">The file.</param>
/// <param name="configure">Runs once, on the new connection.</param>
internal sealed class SqliteWriter(SqliteDataSource source, Func<StoreSession, Task> configure) : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly PreparedStatements _prepared = new();
    private SqliteConnection? _connection;
    private WriterThread? _thread;
    private bool _isConfigured, _isDisposed;

    /// <summary>Runs work on the writer's own thread, after all earlier work.</summary>
    /// <exception cref="ChainStoreException">SQLite failed, or the earlier work took longer than <paramref name="patience"/>.</exception>
    public async Task<T> InTurn<T>(Func<StoreSession, Task<T>> work, CancellationToken cancellation, TimeSpan? patience = null)
    {
        if (!await _turn.WaitAsync(patience ?? Timeout.InfiniteTimeSpan, cancellation).ConfigureAwait(false))
            throw new ChainStoreException("the node writes to the database", isTransient: true, null);
        try
        {
            return await (_thread ??= new WriterThread()).Run(async () =>
            {
                source.RequireFile();
                var db = new StoreSession(_connection ??= source.OpenAgain(), cancellation) { Prepared = _prepared };
                if (!_isConfigured) await configure(db);
                _isConfigured = true;
                return await work(db);
            }).ConfigureAwait(false);
        }
        catch (SqliteException e)
        {
            throw SqliteFailure.Of(e);
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose()
    {
        if (_isDisposed) return;
        _isDisposed = true;
        _turn.Wait();   // for the end of the last write
        _prepared.Dispose();
        _connection?.Dispose();
        _thread?.Dispose();
        _turn.Dispose();
    }
}
