using BloomCoin.Keys;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace BloomCoin.Ledger.Storage;

/// <summary>Makes SQLite sort beside a database until it is disposed. The system's temporary folder can be small, or in memory.</summary>
/// <remarks>The setting holds for the whole process, so use it only while the node starts.</remarks>
internal sealed class SqliteTempFolder : IDisposable
{
    private readonly SqliteConnection _connection = SqliteDataSource.OpenAlone(":memory:");

    public SqliteTempFolder(string database) => Set(Path.GetDirectoryName(DurableFile.FollowLinks(database))!);

    public void Dispose()
    {
        Set("");
        _connection.Dispose();
    }

    private void Set(string folder) => SqliteException.ThrowExceptionForRC(
        raw.sqlite3_exec(_connection.Handle, $"PRAGMA temp_store_directory = '{folder.Replace("'", "''", StringComparison.Ordinal)}'"),
        _connection.Handle);
}
