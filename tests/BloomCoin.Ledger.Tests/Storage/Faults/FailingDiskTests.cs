using System.Data.Common;
using BloomCoin.Chain;
using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Testing;
using Microsoft.Data.Sqlite;

namespace BloomCoin.Ledger.Tests.Storage.Faults;

/// <summary>Lets each write and each fsync of SQLite's files fail in turn.</summary>
public sealed class FailingDiskTests : IAsyncLifetime
{
    /// <summary>The blocks of the first append, which fill pages that no later append writes again.</summary>
    private const int FirstAppend = 40;

    private static readonly string[] Databases = ["chain.db", "mempool.db", "orleans.db"];
    private static readonly List<StoredBlock> Blocks = [.. TestChain.Reference.Take(FirstAppend + 8)];

    private readonly DirectoryInfo _template = StoreFolder.Create("bloom-disk-");

    public enum Reader
    {
        None,

        /// <summary>A reader cuts a checkpoint short. The node is killed, and the reader opens the files before it returns.</summary>
        Returning,

        /// <summary>The same, but the node stops normally, and the reader's program keeps the files open until after the restart.</summary>
        Staying,
    }

    public static MatrixTheoryData<DiskCall, bool, Reader> Writes =>
        new([DiskCall.Write], [false, true], [Reader.None, Reader.Returning]);

    public static MatrixTheoryData<DiskCall, bool, Reader> Syncs => new([DiskCall.Sync], [false, true], Enum.GetValues<Reader>());

    public async ValueTask InitializeAsync()
    {
        await using var storage = await ChainStorage.OpenSqlite(_template.FullName);
        await storage.Chain.Append(null, Blocks[..1]);
    }

    public ValueTask DisposeAsync()
    {
        _template.Delete(recursive: true);
        return default;
    }

    [Fact, Trait("Needs", "Time")]
    public Task One_failed_fsync_beside_a_long_reader_loses_nothing() => Search(DiskCall.Sync, lasts: false, Reader.Returning);

    [Theory, MemberData(nameof(Writes)), MemberData(nameof(Syncs)), Trait("Needs", "Time"), Trait("Part", "Shipping")]
    public Task Each_failed_call_is_reported_and_loses_nothing(DiskCall call, bool lasts, Reader reader) => Search(call, lasts, reader);

    [Theory, InlineData(false, Reader.None), InlineData(false, Reader.Returning), InlineData(true, Reader.Returning)]
    [Trait("Needs", "Time"), Trait("Part", "Shipping")]
    public Task Each_failed_fsync_whose_pages_leave_the_cache_loses_nothing(bool lasts, Reader reader) =>
        Search(DiskCall.Sync, lasts, reader, evicts: true);

    [Theory, InlineData("chain.db", false), InlineData("chain.db", true), InlineData("mempool.db", true), InlineData("orleans.db", false)]
    public async Task The_probe_fails_as_long_as_checkpoints_do(string database, bool isFull)
    {
        using var scene = new Scene(_template);
        await using var storage = await scene.Open();
        await scene.Store(storage);
        await using (var connection = scene.Connect(database))
        {
            await Run(connection, "PRAGMA user_version = 1");
            scene.Disk.Fail(DiskCall.Write, after: 0, lasts: true, isFull);
            await Assert.ThrowsAsync<SqliteException>(() => Run(connection, "PRAGMA wal_checkpoint"));
        }

        for (var probe = 0; probe < 2; probe++)
        {
            var failure = await Assert.ThrowsAsync<ChainStoreException>(() => storage.Chain.ProbeWrite());
            Assert.Contains($"{database} failed{(isFull ? " (the disk is full)" : "")}", failure.Message, StringComparison.Ordinal);
        }

        scene.Disk.Mend();
        await storage.Chain.ProbeWrite();
        await scene.Store(storage);
        Assert.Equal((FirstAppend + 1, 2), (scene.Height, scene.Payments.Count));
    }

    [Theory, InlineData(DiskCall.Write), InlineData(DiskCall.Sync)]
    public async Task Commits_go_on_without_a_restart_when_the_log_can_be_written_again(DiskCall call)
    {
        using var scene = new Scene(_template);
        await using var storage = await scene.Open();
        scene.Disk.Fail(call, after: 0, lasts: true, isFull: call == DiskCall.Write);
        await scene.Store(storage);
        Assert.Equal(0, scene.Height);

        scene.Disk.Mend();
        await storage.Chain.ProbeWrite();
        await scene.Store(storage);
        Assert.Equal((FirstAppend, 1), (scene.Height, scene.Payments.Count));
    }

    [Theory, InlineData(false), InlineData(true), Trait("Needs", "Time")]
    public Task A_backup_or_restore_is_whole_or_fails_after_a_failed_fsync(bool lasts) => SearchCopies(DiskCall.Sync, lasts);

    [Theory, InlineData(false), InlineData(true), Trait("Needs", "Time"), Trait("Part", "Shipping")]
    public Task A_backup_or_restore_is_whole_or_fails_after_a_failed_write(bool lasts) => SearchCopies(DiskCall.Write, lasts);

    private static async Task<object?> Run(DbConnection connection, string sql)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        return await command.ExecuteScalarAsync();
    }

    private async Task SearchCopies(DiskCall call, bool lasts)
    {
        for (var after = 0; ; after++)
        {
            using var scene = new Scene(_template);
            using var backup = new MemoryStream();
            var storage = await scene.Open();
            await scene.Store(storage);
            Exception? refusal = null;
            try
            {
                await using (storage)
                {
                    scene.Disk.Fail(call, after, lasts);
                    await using var copy = SqliteBackup.Copy(scene.Folder).Database;
                    await copy.CopyToAsync(backup);
                }

                await SqliteBackup.Restore(scene.Folder, file => file.WriteAsync(backup.ToArray()).AsTask());
            }
            catch (Exception failure) when (failure is IOException or InvalidDataException)
            {
                refusal = failure;
            }

            scene.Disk.Mend();
            Assert.Empty(Directory.GetFiles(scene.Folder, "chain.copy*"));
            await scene.Check(isRestored: refusal is null);
            if (scene.Disk.FailedFile is not null) continue;
            Assert.Null(refusal);
            Assert.InRange(after, 4, int.MaxValue);
            return;
        }
    }

    private async Task Search(DiskCall call, bool lasts, Reader reader, bool evicts = false)
    {
        var (faults, files) = (new List<string>(), new SortedSet<string>(StringComparer.Ordinal));
        for (var after = 0; ; after++)
        {
            using var scene = new Scene(_template);
            var failure = await Record.ExceptionAsync(async () =>
            {
                scene.Disk.Evicts = evicts;
                scene.Disk.Fail(call, after, lasts);
                await scene.Play(reader);
                scene.Disk.Mend();
                scene.Disk.LosePower();
                await scene.Check(isRestored: false);
                if (scene.Disk.FailedFile is { } file) Assert.True(scene.Notices.Any(line => line.Contains(file)), "not reported");
            });
            if (failure is not null) faults.Add($"{call} {after} ({scene.Disk.FailedFile}): {failure.Message.ReplaceLineEndings(" ")}");
            if (scene.Disk.FailedFile is null)
            {
                TestContext.Current.TestOutputHelper!.WriteLine($"{after} calls");
                break;
            }

            files.Add(scene.Disk.FailedFile);
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
        Assert.Equal(Databases.SelectMany(database => new[] { database, $"{database}-wal" }), files);
    }

    /// <summary>A data folder on a faulty disk, and what its store has acknowledged.</summary>
    private sealed class Scene : IDisposable
    {
        private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-disk-");
        private int _attempts;

        public Scene(DirectoryInfo template)
        {
            foreach (var database in Databases) File.Copy(Path.Combine(template.FullName, database), Path.Combine(Folder, database));
            Disk = new FaultyDisk(Folder);
        }

        public string Folder => _folder.FullName;

        public FaultyDisk Disk { get; }

        public List<string> Notices { get; } = [];

        public int Height { get; private set; }

        public List<Hash256> Payments { get; } = [];

        public Task<ChainStorage> Open() => ChainStorage.OpenSqlite(Folder, new StorageOpening(null, Notices.Add), default);

        public SqliteConnection Connect(string database, string settings = "")
        {
            var connection = new SqliteConnection($"Data Source={Path.Combine(Folder, database)};Pooling=False;{settings}");
            connection.Open();
            return connection;
        }

        /// <summary>Runs a node, restarts it without a reboot, and kills it. The node goes on after each error.</summary>
        public async Task Play(Reader kind)
        {
            // Like another program, the readers bypass any VFS of the node.
            var system = $"Vfs={FaultyDisk.SystemVfs}";
            List<SqliteConnection> readers = kind == Reader.None ? [] : [.. Databases.Select(database => Connect(database, system))];
            await RunNode(isKilled: kind != Reader.Staying, kind == Reader.Returning ? readers : [], async storage =>
            {
                await Store(storage);
                await Store(storage);
                foreach (var reader in readers) await Try(() => Run(reader, "BEGIN; SELECT count(*) FROM schema_version"));
                await Checkpoint();
                foreach (var reader in readers) await Run(reader, "ROLLBACK");
                await Checkpoint();
                await Checkpoint();
                await Store(storage);   // begins the log anew
            });
            foreach (var reader in readers)
            {
                await reader.OpenAsync();
                await Try(() => Run(reader, "SELECT count(*) FROM schema_version"));
            }

            await RunNode(isKilled: true, readers, async storage =>
            {
                if (kind == Reader.Staying) await Checkpoint();
                await Store(storage);
            });
            readers.ForEach(reader => reader.Dispose());
        }

        /// <summary>Stores blocks, a payment, and a row in Orleans' file.</summary>
        public async Task Store(ChainStorage storage)
        {
            var bytes = Enumerable.Repeat((byte)++_attempts, _attempts == 1 ? 5000 : 100).ToArray();
            await Try(async () =>
            {
                var tip = (await storage.Chain.ReadTip())!;
                var blocks = Blocks.GetRange(tip.Height + 1, tip.Height == 0 ? FirstAppend : 1);
                Assert.True(await storage.Chain.Append(tip, blocks));
                Height = blocks[^1].Height;
            });
            await Try(async () =>
            {
                var payment = new KeptTransaction(0, DoubleSha256.Of(bytes), DateTimeOffset.UnixEpoch, true, bytes);
                await storage.Mempool.Change(await storage.Writers.TakeOver("mempool"), new MempoolChange([payment], [], []));
                Payments.Add(payment.Id);
            });
            await Try(async () =>
            {
                await using var connection = await storage.Orleans.OpenConnectionAsync();
                await Run(connection, $"INSERT INTO OrleansQuery VALUES ('test {_attempts}', hex(zeroblob(2000)))");
            });
        }

        /// <remarks>Orleans' file may lose its last commits, but must be whole.</remarks>
        public async Task Check(bool isRestored)
        {
            await using var storage = await ChainStorage.OpenSqlite(Folder);
            foreach (var database in Databases)
            {
                await using var connection = Connect(database);
                Assert.Equal("ok", await Run(connection, "PRAGMA integrity_check"));
            }

            Assert.InRange((await Consistency.Check(storage.Chain))!.Height, Height, int.MaxValue);
            Assert.Empty(Payments.Except((await storage.Mempool.ReadTransactions(0, 100)).Select(kept => kept.Id)));
            Assert.Equal(isRestored, (await storage.Votes.ReadState()).IsRestored);
        }

        public void Dispose()
        {
            Disk.Dispose();
            _folder.Delete(recursive: true);
        }

        private static async Task Try(Func<Task> write)
        {
            try
            {
                await write();
            }
            catch (Exception failure) when (failure is StorageException or SqliteException)
            {
                // The write is not acknowledged.
            }
        }

        /// <summary>Makes SQLite run its automatic checkpoint, as it does when a log is full.</summary>
        private async Task Checkpoint()
        {
            foreach (var database in Databases)
            {
                await using var connection = Connect(database);
                await Try(() => Run(connection, $"PRAGMA wal_autocheckpoint = 1; PRAGMA user_version = {++_attempts}"));
            }
        }

        /// <summary>A kill is played by closing the files, and undoing what that has written.</summary>
        private async Task RunNode(bool isKilled, List<SqliteConnection> closed, Func<ChainStorage, Task> work)
        {
            ChainStorage? storage = null;
            await Try(async () => storage = await Open());
            if (storage is not null) await work(storage);
            var cache = Databases.SelectMany(database => new[] { database, $"{database}-wal" }).Select(name => Path.Combine(Folder, name))
                .Where(file => isKilled && File.Exists(file)).ToDictionary(file => file, ReadShared);
            Disk.IsBypassed = isKilled;
            closed.ForEach(reader => reader.Close());
            if (storage is not null) await storage.DisposeAsync();
            foreach (var (file, bytes) in cache) await File.WriteAllBytesAsync(file, bytes);
            Disk.IsBypassed = false;
        }

        private static byte[] ReadShared(string path)
        {
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite);
            var bytes = new byte[RandomAccess.GetLength(file)];
            RandomAccess.Read(file, bytes, 0);
            return bytes;
        }
    }
}
