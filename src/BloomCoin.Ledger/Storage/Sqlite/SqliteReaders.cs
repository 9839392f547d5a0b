using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace BloomCoin.Ledger.Storage;

/// <summary>Runs the queries of a SQLite file on a few connections that keep their statements. Thread-safe.</summary>
/// <remarks>Parsing a statement takes longer than finding a payment's coin with it, and the pool keeps no statements.</remarks>
internal sealed class SqliteReaders(SqliteDataSource source) : IDisposable
{
    /// <summary>The most idle connections. Further ones return to the pool.</summary>
    private const int MaxIdle = 4;

    private readonly Lock _lock = new();
    private readonly Stack<Reader> _idle = [];
    private bool _isDisposed;

    /// <summary>Runs a query on this thread, in one transaction. Cancelling it ends the running statement.</summary>
    public async Task<T> Run<T>(Func<StoreSession, Task<T>> query, CancellationToken cancellation)
    {
        var (reader, isKept) = (TakeIdle() ?? new Reader(source.OpenConnection()), false);
        try
        {
            var result = await reader.Run(query, cancellation);
            isKept = TryKeep(reader);
            return result;
        }
        finally
        {
            if (!isKept) reader.Dispose();
        }
    }

    public void Dispose()
    {
        lock (_lock) _isDisposed = true;
        while (TakeIdle() is { } reader) reader.Dispose();
    }

    private Reader? TakeIdle()
    {
        lock (_lock) return _idle.TryPop(out var reader) ? reader : null;
    }

    private bool TryKeep(Reader reader)
    {
        using var locked = _lock.EnterScope();
        if (_isDisposed || _idle.Count == MaxIdle) return false;
        _idle.Push(reader);
        return true;
    }

    private sealed class Reader(SqliteConnection connection) : IDisposable
    {
        private readonly PreparedStatements _prepared = new();

        public async Task<T> Run<T>(Func<StoreSession, Task<T>> query, CancellationToken cancellation)
        {
            var db = new StoreSession(connection, cancellation) { Prepared = _prepared };
            using var transaction = new PreparedTransaction(db, isImmediate: false);
            using var end = cancellation.UnsafeRegister(static running => raw.sqlite3_interrupt((sqlite3)running!), connection.Handle);
            cancellation.ThrowIfCancellationRequested();   // an interrupt before the first statement has no effect
            return await query(db);
        }

        public void Dispose()
        {
            _prepared.Dispose();

            // After a failed rollback, the connection would keep its snapshot in the pool, and fail every later query.
            if (raw.sqlite3_get_autocommit(connection.Handle) == 0) SqliteConnection.ClearPool(connection);
            connection.Dispose();
        }
    }
}
