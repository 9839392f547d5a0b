using System.Data;
using System.Globalization;
using BloomCoin.Chain.Amendments;
using BloomCoin.Keys;
using Microsoft.Data.Sqlite;

namespace BloomCoin.Ledger.Storage;

/// <summary>Copies the chain and the waiting transactions of a running node into one file, and puts such a copy back.</summary>
/// <remarks>Orleans' file is left out: it has only the records of peers and the incidents of the last day.</remarks>
public static class SqliteBackup
{
    /// <summary>The name of a copy in the data folder. The next copy replaces one that a crash has left.</summary>
    private const string CopyFile = "chain.copy";

    /// <summary>The disk space that a copy leaves for the blocks that arrive meanwhile.</summary>
    public const long Reserve = 256 << 20;

    /// <summary>
    /// Adds the transactions that waited before the chain was copied, and those that wait afterwards. Meanwhile, a block can take some from the mempool, and a
    /// reorganisation can return some.
    /// </summary>
    /// <remarks>Their numbers begin anew, because a restored row can have left the counter at its end.</remarks>
    private const string AddWaiting = """
        DELETE FROM main.sqlite_sequence WHERE name = 'mempool';
        INSERT OR IGNORE INTO main.mempool (txid, received, is_local, bytes)
        SELECT txid, received, is_local, bytes FROM temp.early UNION ALL SELECT txid, received, is_local, bytes FROM waiting.mempool
        """;

    /// <summary>The files of a database. The log of an earlier database would damage a restored one.</summary>
    internal static readonly IReadOnlyList<string> Suffixes = ["", "-wal", "-shm"];

    /// <summary>Returns a consistent copy and the height of its tip. Disposing the stream frees its disk space. Calls must not overlap.</summary>
    /// <param name="directory">The data folder.</param>
    /// <param name="onDamage">Gets the damage, if that is why the copy fails.</param>
    /// <exception cref="IOException">The disk has no room for the copy, or the database cannot be read or is damaged.</exception>
    public static (Stream Database, int Height) Copy(string directory, Action<string>? onDamage = null)
    {
        var (file, copy) = (Path.Combine(directory, ChainStorage.ChainFile), Path.Combine(directory, CopyFile));
        Delete(copy);
        var mempool = Path.Combine(directory, ChainStorage.MempoolFile);
        var needed = new[] { file, mempool }.Sum(one => new FileInfo(DurableFile.FollowLinks(one)).Length) + Reserve;
        if (DiskSpace.ReadFree(directory) < needed)
            throw new IOException($"the disk of the data folder needs {needed >> 20} MiB free for a copy of the database");
        try
        {
            DurableFile.OpenLocked(copy, FileMode.CreateNew).Dispose();   // SQLite would create a file that other users can read
            using SqliteConnection source = SqliteDataSource.OpenAlone(file), target = SqliteDataSource.OpenAlone(copy);
            using var attach = new SqliteCommand("PRAGMA temp_store = MEMORY; ATTACH @file AS waiting; CREATE TABLE temp.early AS SELECT * FROM waiting.mempool", target);
            attach.Parameters.AddWithValue("@file", mempool);
            attach.ExecuteNonQuery();
            source.BackupDatabase(target);   // one read transaction, which does not block the writer
            using var add = new SqliteCommand(AddWaiting, target);
            add.ExecuteNonQuery();
            MarkRestored(target);   // also for an operator who puts the copy in place by hand
            using var query = new SqliteCommand("SELECT height FROM tip", target);
            var height = Convert.ToInt32(query.ExecuteScalar(), CultureInfo.InvariantCulture);
            if (SqliteDamage.Find(target, height) is { } damage) throw Damaged(damage);
            SqliteDataSource.Complete(target);
            return (new FileStream(copy, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete), height);
        }
        catch (SqliteException failure)
        {
            throw SqliteFailure.Of(failure).IsDamage ? Damaged(failure.Message) : new IOException(failure.Message, failure);
        }
        finally
        {
            Delete(copy);
        }

        IOException Damaged(string damage)
        {
            onDamage?.Invoke(damage);
            return new IOException($"the database is damaged: {damage}");
        }
    }

    /// <summary>Replaces the chain and the waiting transactions by a copy, and keeps the former files under other names.</summary>
    /// <param name="directory">The data folder.</param>
    /// <param name="write">Writes the copy. If it fails, the folder stays as it is.</param>
    /// <returns>The new path of the former file; null if there was none.</returns>
    /// <exception cref="StorageException">A node uses the folder, or it cannot be written.</exception>
    /// <exception cref="InvalidDataException">The copy is no database of SQLite.</exception>
    public static async Task<string?> Restore(string directory, Func<Stream, Task> write)
    {
        using var owner = DataDirectoryLock.Take(directory);
        var (file, copy) = (Path.Combine(directory, ChainStorage.ChainFile), Path.Combine(directory, CopyFile));
        try
        {
            Delete(copy);   // one that a crash has left would keep its mode
            await using (var target = DurableFile.OpenLocked(copy, FileMode.CreateNew))
            {
                await write(target);
                DurableFile.Flush(target);
                if (!IsSqlite(target)) throw new InvalidDataException("it has no database of SQLite; deploy/postgresql/restore restores those of PostgreSQL");
            }

            MarkRestored(copy);
            SetAside(Path.Combine(directory, ChainStorage.MempoolFile));
            var former = SetAside(file);
            File.Move(copy, file);
            DurableFile.FlushName(file);
            return File.Exists(former) ? former : null;
        }
        finally
        {
            Delete(copy);
        }
    }

    /// <summary>Returns the proofs in a restored database without updating its schema; none if it is older or damaged.</summary>
    public static IReadOnlyList<AmendmentProof> ReadAmendments(string directory)
    {
        try
        {
            using var database = SqliteDataSource.OpenAlone(Path.Combine(directory, ChainStorage.ChainFile));
            using var query = new SqliteCommand("SELECT proof FROM amendment", database);
            using var rows = query.ExecuteReader();
            return [.. rows.Cast<IDataRecord>().Select(row => AmendmentProof.Read((byte[])row[0]))];
        }
        catch (Exception exception) when (exception is SqliteException or FormatException or InvalidCastException)
        {
            return [];   // the start of the node reports damage
        }
    }

    private static void MarkRestored(string file)
    {
        try
        {
            // The flag makes the node check the chain, so a backup from another hand must not be able to suppress it.
            using var database = SqliteDataSource.OpenAlone(file);
            using var drop = new SqliteCommand("DROP TABLE IF EXISTS restored", database);
            drop.ExecuteNonQuery();
            MarkRestored(database);
            SqliteDataSource.Complete(database);
        }
        catch (SqliteException failure)
        {
            throw new InvalidDataException($"its database cannot be written: {failure.Message}", failure);
        }
    }

    /// <summary>Makes a sealer that starts on this database wait, because it may have voted since the backup (spec/finality 4).</summary>
    private static void MarkRestored(SqliteConnection database)
    {
        using var flag = new SqliteCommand(ChainStore.MarkRestored, database);
        flag.ExecuteNonQuery();
    }

    /// <summary>Deletes a copy. A log or journal that stayed would be applied to the next copy.</summary>
    private static void Delete(string copy)
    {
        foreach (var suffix in Suffixes.Append("-journal").Reverse()) File.Delete(copy + suffix);
    }

    /// <summary>Renames the files of a database, and returns its new path.</summary>
    internal static string SetAside(string file)
    {
        var former = NameFormer(file);
        foreach (var suffix in Suffixes.Where(suffix => File.Exists(file + suffix))) File.Move(file + suffix, former + suffix);
        return former;
    }

    /// <summary>Returns the first free path for a database that is replaced.</summary>
    internal static string NameFormer(string file) => Enumerable.Range(1, int.MaxValue).Select(number => $"{file}.replaced-{number}")
        .First(name => !Suffixes.Any(suffix => File.Exists(name + suffix)));

    private static bool IsSqlite(FileStream file)
    {
        Span<byte> start = stackalloc byte[16];
        return start[..RandomAccess.Read(file.SafeFileHandle, start, 0)].SequenceEqual("SQLite format 3\0"u8);
    }
}
