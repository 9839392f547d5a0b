using System.Data.Common;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace BloomCoin.Ledger.Restore;

/// <summary>Moves the rows of a restored SQLite folder into files that the node's own scripts have made.</summary>
/// <remarks>
/// Only the values of the node's columns cross over, and each must have its column's type. So no page, index, view or trigger of the backup
/// remains. The new file has the backup's version of the schema, and is migrated like any other. A file with objects that the node has
/// not made is kept under another name.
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

    /// <summary>A larger file gets pages of twice the size, so that it can grow to 16 TiB instead of 8.</summary>
    private const long LargeFile = 4L << 40;

    /// <summary>Keeps <see cref="RestoreFlag.IsForeign"/> true until the check has begun.</summary>
    private const string KeepForeign = "CREATE TABLE restore_check (id integer PRIMARY KEY); INSERT INTO restore_check VALUES (1)";

    /// <summary>Replaces the files of a folder if its chain is restored. No connection to them may be open.</summary>
    /// <exception cref="StorageException">The disk has no room for a copy, or the rows do not fit the node's tables.</exception>
    public static async Task Replace(string directory, Action<string>? onDrop, CancellationToken cancellation)
    {
        var (chain, mempool) = (Path.Combine(directory, ChainStorage.ChainFile), Path.Combine(directory, ChainStorage.MempoolFile));
        bool isMarked;
        await using (var found = SqliteDataSource.OpenAlone(chain))
        {
            var db = new StoreSession(found, cancellation);
            if (!await RestoreFlag.IsForeign(db, SqlDialect.Sqlite)) return;
            isMarked = await RestoreFlag.IsSet(db, SqlDialect.Sqlite);
        }

        // Orleans' file has only the records of peers and the incidents of the last day, and the node makes it anew.
        var orleans = DurableFile.FollowLinks(Path.Combine(directory, ChainStorage.OrleansFile));
        if (await FindInOrleans(orleans, cancellation) is [_, ..] added)
            onDrop?.Invoke(DescribeDrop(orleans, added, SqliteBackup.SetAside(orleans)));
        foreach (var suffix in SqliteBackup.Suffixes.Reverse()) File.Delete(orleans + suffix);
        if (File.Exists(mempool)) await Rewrite(mempool, "mempool", _ => Task.CompletedTask, onDrop, cancellation);
        await Rewrite(chain, "chain", async db =>
        {
            await db.Execute(KeepForeign);

            // The new file is no copy for which a sealer must wait, unless the former one was.
            await (isMarked ? db.Execute(ChainStore.MarkRestored) : db.Execute(
                "UPDATE finality SET state = replace(state, @former, @place)",
                ("@former", SqlitePlace.Of(chain)), ("@place", SqlitePlace.Of(db.Connection.DataSource))));
        }, onDrop, cancellation);
    }

    /// <summary>Says what <see cref="Replace"/> would drop or refuse.</summary>
    public static async Task<IReadOnlyList<string>> Preview(string directory, CancellationToken cancellation)
    {
        var lines = new List<string>();
        foreach (var name in (string[])[ChainStorage.ChainFile, ChainStorage.MempoolFile, ChainStorage.OrleansFile])
        {
            if (DurableFile.FollowLinks(Path.Combine(directory, name)) is var file && !File.Exists(file)) continue;
            var difference = name == ChainStorage.OrleansFile
                ? new SchemaDifference(await FindInOrleans(file, cancellation), [])
                : await SqliteObjects.Compare(file, component: Path.GetFileNameWithoutExtension(name), cancellation);
            lines.AddRange(difference.Announce(file, $"the present file as {SqliteBackup.NameFormer(file)}"));
            if (name != ChainStorage.OrleansFile && FindLackOfRoom(file) is { } lack) lines.Add($"the node will not start yet: {lack}");
        }

        return lines;
    }

    private static async Task<IReadOnlyList<string>> FindInOrleans(string file, CancellationToken cancellation)
    {
        try
        {
            return File.Exists(file) ? (await SqliteObjects.Compare(file, "orleans", cancellation)).Dropped : [];
        }
        catch (Exception failure) when (failure is SqliteException or SchemaException or InvalidOperationException)
        {
            return ["contents that it cannot read"];   // a restore also mends a damaged folder
        }
    }

    private static string DescribeDrop(string file, IReadOnlyList<string> dropped, string former) =>
        $"the node drops from the restored {file} {SchemaDifference.List(dropped)}. It keeps the former file as {former}";

    /// <summary>The disk must hold a copy, and an eighth more to sort an index.</summary>
    private static string? FindLackOfRoom(string file)
    {
        var (needed, free) = (new FileInfo(file).Length / 8 * 9, DiskSpace.ReadFree(file));
        if (free >= needed) return null;
        var former = Directory.GetFiles(Path.GetDirectoryName(file)!, $"{Path.GetFileName(file)}.replaced-*");
        return $"the check of the restored chain needs {(needed >> 20) + 1} MiB free on the disk of {file}, which has {free >> 20}"
            + (former.Length == 0 ? "" : $". To make room, move {string.Join(", ", former.Order(StringComparer.Ordinal))} to another disk");
    }

    private static async Task Rewrite(
        string path, string component, Func<StoreSession, Task> complete, Action<string>? onDrop, CancellationToken cancellation)
    {
        var file = DurableFile.FollowLinks(path);
        var copy = Path.ChangeExtension(file, "copy");
        try
        {
            var scripts = await Close(file, component, cancellation);
            File.Delete(copy);
            if (FindLackOfRoom(file) is { } lack) throw new StorageException(lack);
            var (dropped, former) = ((await SqliteObjects.Compare(file, component, cancellation)).Dropped, SqliteBackup.NameFormer(file));
            if (dropped.Count > 0) onDrop?.Invoke(DescribeDrop(file, dropped, former));
            await DurableFile.OpenLocked(copy, FileMode.CreateNew).DisposeAsync();

            // Windows can give a file the time of creation of the one that it replaces, which would change its place after it was stored.
            if (OperatingSystem.IsWindows()) File.SetCreationTimeUtc(copy, File.GetCreationTimeUtc(file));
            var pageBytes = SqliteDataSource.PageBytes * (new FileInfo(file).Length < LargeFile ? 1 : 2);
            await using (var source = SqliteDataSource.WithPragmas(copy, $"PRAGMA page_size = {pageBytes}; {Unguarded}"))
            {
                await new SchemaMigration(SqlDialect.Sqlite, component, scripts).Apply(source, cancellation);
                await using var target = source.OpenAgain();
                await CopyRows(file, target, cancellation);
                await complete(new StoreSession(target, cancellation));
            }

            if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(copy, File.GetUnixFileMode(file));
            await using (var written = File.Open(copy, FileMode.Open)) DurableFile.Flush(written);
            if (dropped.Count > 0) File.Replace(copy, file, former);   // a crash between two renames would leave no database
            else File.Move(copy, file, overwrite: true);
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

        using var sorting = new SqliteTempFolder(file);
        foreach (var index in indexes) await db.Execute(index.Text);
    }
}
