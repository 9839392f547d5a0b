using Microsoft.Data.Sqlite;

namespace BloomCoin.Ledger.Storage;

/// <summary>Says what an error of SQLite means for the caller of a store.</summary>
internal static class SqliteFailure
{
    private const int Busy = 5, Locked = 6, Corrupt = 11, NoDatabase = 26;   // https://www.sqlite.org/rescode.html

    public static ChainStoreException Of(SqliteException e) =>
        new($"the database failed: {e.Message}", IsLock(e), e) { IsDamage = e.SqliteErrorCode is Corrupt or NoDatabase };

    public static bool IsLock(SqliteException e) => e.SqliteErrorCode is Busy or Locked;
}
