using BloomCoin.Chain;
using BloomCoin.Peering;
using Microsoft.Data.Sqlite;

namespace BloomCoin.Ledger.Storage;

// Whether the files can be written, and how much space they have.
internal sealed partial class SqliteChainStore
{
    /// <summary>The disk space that the largest block needs: once in the write-ahead log and once in the file.</summary>
    private const long RequiredSpace = 2L * Constants.MaxBlockLength;

    /// <summary>How long a probe waits for another write.</summary>
    private static readonly TimeSpan UsualWrite = TimeSpan.FromSeconds(1);

    /// <summary>The number of the last probe, which is in the file's header as its user_version.</summary>
    private int _probes = Environment.TickCount & 0xFFFFFF;

    /// <summary>The file of the waiting transactions. A probe fails when it is lost.</summary>
    public SqliteDataSource? MempoolFile { get; init; }

    /// <summary>The file of Orleans' tables, whose disk must not fill up either.</summary>
    public SqliteDataSource? OrleansFile { get; init; }

    public override async Task<string?> ProbeWrite(CancellationToken cancellation = default)
    {
        await Memory.DropOnFailure(_writer.InTurn(db =>
        {
            TouchFile();
            Checkpoints.StartIfFull(db);   // probes alone fill the log of an idle node
            return Task.FromResult(true);
        }, cancellation, UsualWrite));
        return null;
    }

    /// <remarks>Leaves out the write-ahead log, which fills after each start and would look like growth.</remarks>
    public override Task<(long Size, long? Free)> ReadSpace() => Read(db => db.First(
        "SELECT page_count * page_size FROM pragma_page_count(), pragma_page_size()",
        row => (row.GetInt64(0), (long?)ReadFree())), CancellationToken.None);

    public override Task<IReadOnlyList<string>> FindRisks() => Read<IReadOnlyList<string>>(async db =>
    {
        var (pages, most) = (await CountOf("page_count"), await CountOf("max_page_count"));
        return pages < most / 4 * 3
            ? []
            : [$"the SQLite file has {100 * pages / most} % of its greatest size: see docs/limits.md#the-store"];

        Task<long> CountOf(string pragma) => db.First($"PRAGMA {pragma}", row => row.GetInt64(0));
    }, CancellationToken.None);

    /// <summary>
    /// Writes a number to the first page of the file, and reads it from the file that is at the path. The write reaches only the
    /// write-ahead log, which reuses its old pages. So the free space and the checkpoints are checked too.
    /// </summary>
    private void TouchFile()
    {
        MempoolFile?.RequireFile();
        using var connection = source.OpenConnection();
        var patience = Execute(connection, "PRAGMA busy_timeout");
        connection.DefaultTimeout = (int)UsualWrite.TotalSeconds;
        Execute(connection, "PRAGMA busy_timeout = 0");
        try
        {
            using (Commits.Begin()) Execute(connection, $"PRAGMA user_version = {++_probes}");
        }
        catch (SqliteException e) when (SqliteFailure.IsLock(e))
        {
            throw new ChainStoreException("another program holds the lock on the database: close it", isTransient: true, e)
            {
                Condition = ConditionKind.TipHeld,
            };
        }
        finally
        {
            Execute(connection, $"PRAGMA busy_timeout = {patience}");   // the connection returns to the pool
        }

        using (var again = source.OpenAgain())
            source.RequireFile(isSame: Execute(again, "PRAGMA user_version") is long probe && probe == _probes);

        if (ReadFree() is < RequiredSpace and var free)
        {
            throw new ChainStoreException(
                $"the disk of the data folder has {free >> 20} MiB left, and a block may need {RequiredSpace >> 20}", false, null);
        }

        foreach (var file in (SqliteDataSource?[])[source, MempoolFile, OrleansFile]) file?.CheckDisk();
    }

    /// <summary>Returns the free bytes of the fullest disk among those of the data folder and its databases.</summary>
    private long ReadFree() => new[] { source.Path, MempoolFile?.Path, OrleansFile?.Path, Path.GetDirectoryName(source.Path) }
        .Where(Path.Exists).Min(path => DiskSpace.ReadFree(path!));

    private static object? Execute(SqliteConnection connection, string pragma)
    {
        using var command = connection.CreateCommand();
#pragma warning disable CA2100 // The text contains at most a number of this class.
        command.CommandText = pragma;
#pragma warning restore CA2100
        return command.ExecuteScalar();
    }
}
