using System.Data.Common;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace BloomCoin.Ledger.Restore;

/// <summary>Moves the rows of a restored SQLite folder into files that the node's own scripts have made.</summary>
/// <remarks>
/// Only the values of the node's columns cross over, and each must have its column's type. So no page, index, view or trigger of the backup
/// remains. The new file has the backup's version of the schema, and is migrated like any other.
/// </remarks>
internal static class RestoredFile
{
    private const int EnableViews = 1015;   // SQLITE_DBCONFIG_ENABLE_VIEW

    private const string SelectColumns = """
        SELECT t.name, group_concat(c.name), group_concat(format(
            'iif(typeof(%s) IN (%Q, ''null''), %s, refuse_type(''%s.%s''))', c.name, lower(c.type), c.name, t.name, c.name))
        FROM main.sqlite_master t, pragma_table_info(t.name, 'main') c
        WHERE t.type = 'table' AND t.name NOT IN ('schema_version', 'sqlite_sequence', 'restored') GROUP BY t.name
        """;

    private const string SelectIndexes = "SELECT name, sql FROM main.sqlite_master WHERE type = 'index' AND sql IS NOT NULL";

    /// <summary>A file that is not complete is thrown away, so it needs no journal.</summary>
    private const string Unguarded =
        "PRAGMA foreign_keys = OFF; PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA cache_size = -64000";

    /// <summary>Keeps <see cref="RestoreMark.IsForeign"/> true until the check has begun.</summary>
    private const string KeepForeign = "CREATE TABLE restore_check (id integer PRIMARY KEY); INSERT INTO restore_check VALUES (1)";

    /// <summary>Replaces the files of a folder if its chain is restored. No connection to them may be open.</summary>
    /// <exception cref="StorageException">The disk has no room for a copy, or the rows do not fit the node's tables.</exception>
    public static async Task Replace(string directory, CancellationToken cancellation)
    {
        var (chain, mempool) = (Path.Combine(directory, ChainStorage.ChainFile), Path.Combine(directory, ChainStorage.MempoolFile));
        bool isMarked;
        await using (var found = SqliteDataSource.OpenAlone(chain))
        {
            var db = new StoreSession(found, cancellation);
            if (!await RestoreMark.IsForeign(db, SqlDialect.Sqlite)) return;
            isMarked = await RestoreMark.IsSet(db, SqlDialect.Sqlite);
        }

        // Orleans' file has only the records of peers and the incidents of the last day, and the node makes it anew.
        var orleans = DurableFile.FollowLinks(Path.Combine(directory, ChainStorage.OrleansFile));
        foreach (var suffix in SqliteBackup.Suffixes.Reverse()) File.Delete(orleans + suffix);
        if (File.Exists(mempool)) await Rewrite(mempool, "mempool", _ => Task.CompletedTask, cancellation);
        await Rewrite(chain, "chain", async db =>
        {
            await db.Execute(KeepForeign);

            // The new file is no copy for which a sealer must wait, unless the former one was.
            await (isMarked ? db.Execute(ChainStore.MarkRestored) : db.Execute(
                "UPDATE finality SET state = replace(state, @former, @place)",
                ("@former", SqlitePlace.Of(chain)), ("@place", SqlitePlace.Of(db.Connection.DataSource))));
        }, cancellation);
    }

    private static async Task Rewrite(string path, string component, Func<StoreSession, Task> complete, CancellationToken cancellation)
    {
        var file = DurableFile.FollowLinks(path);
        var copy = Path.ChangeExtension(file, "copy");
        try
        {
            var scripts = await Close(file, component, cancellation);
            File.Delete(copy);
            if (new FileInfo(file).Length is var needed && DiskSpace.ReadFree(file) < needed)
                throw new StorageException($"the check of the restored chain needs {(needed >> 20) + 1} MiB free on the disk of {file}");
            await DurableFile.OpenLocked(copy, FileMode.CreateNew).DisposeAsync();
            await using (var source = SqliteDataSource.WithPragmas(copy, Unguarded))
            {
                await new SchemaMigration(SqlDialect.Sqlite, component, scripts).Apply(source, cancellation);
                await using var target = source.OpenAgain();
                await CopyRows(file, target, cancellation);
                await complete(new StoreSession(target, cancellation));
            }

            if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(copy, File.GetUnixFileMode(file));
            await using (var written = File.Open(copy, FileMode.Open)) DurableFile.Flush(written);
            File.Move(copy, file, overwrite: true);
            DurableFile.FlushName(file);
        }
        catch (DbException failure)
        {
            throw new StorageException($"the restored file {file} cannot be copied into the node's tables: {failure.Message}", failure);
        }
        finally
        {
            File.Delete(copy);
        }
    }

    /// <summary>Moves the write-ahead log into the file, because it would damage the new one. Returns the file's scripts.</summary>
    private static async Task<IReadOnlyList<SchemaScript>> Close(string file, string component, CancellationToken cancellation)
    {
        await using var found = SqliteDataSource.OpenAlone(file);
        var db = new StoreSession(found, cancellation);
        await db.Execute("PRAGMA journal_mode = DELETE");   // fails while another program has the file open
        return await new SchemaMigration(SqlDialect.Sqlite, component).ReadApplied(db);
    }

    private static async Task CopyRows(string file, SqliteConnection target, CancellationToken cancellation)
    {
        var db = new StoreSession(target, cancellation);
        var tables = await db.All(SelectColumns, row => (Name: row.GetString(0), Columns: row.GetString(1), Values: row.GetString(2)));
        var indexes = await db.All(SelectIndexes, row => (Name: row.GetString(0), Text: row.GetString(1)));
        target.CreateFunction<string, int>("refuse_type", column => throw new FormatException($"{column} has a value of another type"));

        // A view in place of a table could yield rows without end.
        SqliteException.ThrowExceptionForRC(raw.sqlite3_db_config(target.Handle, EnableViews, 0, out _), target.Handle);
        await db.Execute("ATTACH @file AS backup", ("@file", file));
        foreach (var index in indexes) await db.Execute($"DROP INDEX main.{index.Name}");   // sorting once is faster than inserting

        // With a list of columns, SQLite does not take the pages of the backup's indexes as they are.
        foreach (var (name, columns, values) in tables)
            await db.Execute($"INSERT OR REPLACE INTO main.{name} ({columns}) SELECT {values} FROM backup.{name} NOT INDEXED");
        await db.Execute("DETACH backup");
        foreach (var index in indexes) await db.Execute(index.Text);
    }
}
