using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace BloomCoin.Ledger.Storage;

/// <summary>A transaction of SQLite, which rolls back unless it is committed.</summary>
/// <remarks><see cref="SqliteTransaction"/> parses its statements each time, which takes longer than finding a coin.</remarks>
internal readonly struct PreparedTransaction : IDisposable
{
    private readonly StoreSession _db;

    /// <param name="db">The connection.</param>
    /// <param name="isImmediate">Whether to take the write lock of all attached files now, instead of at their first change.</param>
    public PreparedTransaction(StoreSession db, bool isImmediate)
    {
        _db = db;
        Run(isImmediate ? "BEGIN IMMEDIATE" : "BEGIN");
    }

    public void Commit() => Run("COMMIT");

    /// <remarks>After some errors, such as a full disk, SQLite has rolled back by itself.</remarks>
    public void Dispose()
    {
        if (raw.sqlite3_get_autocommit(((SqliteConnection)_db.Connection).Handle) == 0) Run("ROLLBACK");
    }

    private void Run(string sql)
    {
        using var statement = new SqliteStatement(_db, sql);
        statement.Run();
    }
}
