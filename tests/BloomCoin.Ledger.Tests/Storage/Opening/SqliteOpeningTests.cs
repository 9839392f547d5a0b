using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using Microsoft.Data.Sqlite;

namespace BloomCoin.Ledger.Tests.Storage.Opening;

/// <summary>The errors when a data folder cannot be opened, and when its files fail later.</summary>
public sealed class SqliteOpeningTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("bloom-open-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_missing_data_folder_is_created_with_one_file_for_the_chain_and_one_for_Orleans()
    {
        var folder = Path.Combine(_directory, "a", "b");
        await using var storage = await ChainStorage.OpenSqlite(folder);

        Assert.True(File.Exists(Path.Combine(folder, "chain.db")));
        Assert.True(File.Exists(Path.Combine(folder, "orleans.db")));
    }

    [Theory, InlineData("data"), InlineData("data/"), InlineData("data/shop"), NeedsLinux("symbolic links")]
    public async Task A_link_to_a_disk_that_is_not_mounted_is_named_and_left_alone(string folder)
    {
        var (link, disk) = (Path.Combine(_directory, "data"), Path.Combine(_directory, "disk"));
        Directory.CreateSymbolicLink(link, disk);

        var refusal = await Assert.ThrowsAsync<StorageException>(() => ChainStorage.OpenSqlite(Path.Combine(_directory, folder)));
        Assert.Contains($"{link} is a link to {disk}, where there is no folder. Mount its disk", refusal.Message, StringComparison.Ordinal);
        Assert.False(Path.Exists(disk));
    }

    [Fact]
    public async Task A_second_node_cannot_use_the_same_folder_until_the_first_has_stopped()
    {
        await using (var storage = await ChainStorage.OpenSqlite(_directory))
        {
            var refusal = await Assert.ThrowsAsync<StorageException>(() => ChainStorage.OpenSqlite(_directory));
            Assert.Equal($"the data folder {_directory} is in use by another node", refusal.Message);
        }

        await using var next = await ChainStorage.OpenSqlite(_directory);
    }

    [Fact, Trait("Needs", "Time")]
    public async Task The_update_of_the_schema_waits_for_a_program_that_writes_the_file_and_says_so()
    {
        await (await ChainStorage.OpenSqlite(_directory)).DisposeAsync();
        var file = Path.Combine(_directory, "chain.db");
        var said = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var other = SqliteDataSource.OpenAlone(file);
        await using var writing = await other.BeginTransactionAsync();

        var settings = new StorageOpening(null, line => said.TrySetResult(line));
        var opening = Task.Run(() => ChainStorage.OpenSqlite(_directory, settings, CancellationToken.None));
        await Task.WhenAny(said.Task, opening);
        Assert.False(opening.IsCompleted);
        Assert.Equal($"the update of the schema waits for another program that writes {file}", await said.Task);
        await writing.CommitAsync();
        await (await opening).DisposeAsync();
    }

    [Fact, NeedsLinux("/dev/shm")]
    public async Task The_free_space_is_that_of_the_fullest_disk_to_which_a_database_is_linked()
    {
        // Which of the two disks is fuller depends on the machine, so the link points to the fuller one.
        var memory = Directory.CreateDirectory($"/dev/shm/bloom-disk-{Path.GetRandomFileName()}");
        var disks = new[] { _directory, memory.FullName }.OrderBy(DiskSpace.ReadFree).ToList();
        try
        {
            File.CreateSymbolicLink(Path.Combine(disks[1], "chain.db"), Path.Combine(disks[0], "linked.db"));
            await using var storage = await ChainStorage.OpenSqlite(disks[1]);

            // Other programs write to the disks meanwhile.
            await Eventually.Passes(async () => Assert.Equal(
                new DriveInfo(disks[0]).AvailableFreeSpace >> 26, (await storage.State.ReadSpace()).Free >> 26));
        }
        finally
        {
            memory.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Commits_ask_macOS_to_empty_the_cache_of_the_drive()
    {
        await using var storage = await ChainStorage.OpenSqlite(_directory);
        await using var source = SqliteDataSource.ForChain(Path.Combine(_directory, "chain.db"));
        await using var pragma = source.CreateCommand("PRAGMA fullfsync");
        Assert.Equal(1L, await pragma.ExecuteScalarAsync());
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_second_process_on_the_same_folder_ends_with_the_same_error()
    {
        await using var storage = await ChainStorage.OpenSqlite(_directory);

        var (code, output) = await ChildProcess.Run("BloomCoin.Ledger.Tests", OpeningProcess.Argument, "sqlite", _directory);

        Assert.Equal((1, $"the data folder {_directory} is in use by another node"), (code, output));
    }

    [Fact]   // a file in place of the folder, because root may write to any folder
    public async Task The_error_for_an_unwritable_folder_names_it()
    {
        var file = Path.Combine(_directory, "file");
        await File.WriteAllTextAsync(file, "");

        var refusal = await Assert.ThrowsAsync<StorageException>(() => ChainStorage.OpenSqlite(Path.Combine(file, "data")));

        Assert.StartsWith($"the data folder {Path.Combine(file, "data")} cannot be written: ", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_is_not_a_database_is_rejected_and_the_folder_is_unlocked()
    {
        var file = Path.Combine(_directory, "chain.db");
        await File.WriteAllTextAsync(file, new string('x', 5000));

        var refusal = await Assert.ThrowsAsync<StorageException>(() => ChainStorage.OpenSqlite(_directory));
        Assert.Contains("not a database", refusal.Message, StringComparison.Ordinal);

        File.Delete(file);
        await using var storage = await ChainStorage.OpenSqlite(_directory);
    }

    [Fact]
    public async Task A_store_can_be_disposed_of_twice()
    {
        var storage = await ChainStorage.OpenSqlite(_directory);
        await storage.Chain.Append(null, TestChain.New(1));
        await storage.DisposeAsync();
        await storage.DisposeAsync();
    }

    [Theory, InlineData(5, true), InlineData(6, true), InlineData(13, false), InlineData(10, false), InlineData(11, false)]   // sqlite.org/rescode.html
    public void Only_a_held_lock_is_transient(int code, bool transient) =>
        Assert.Equal(transient, SqliteFailure.Of(new SqliteException("x", code)).IsTransient);

    [Fact]
    public async Task A_full_disk_fails_the_append_and_leaves_the_tip()
    {
        var chain = TestChain.New(400);
        await using var storage = await ChainStorage.OpenSqlite(_directory);
        await storage.Chain.Append(null, chain[..10]);
        await using var source = SqliteDataSource.WithPragmas(Path.Combine(_directory, "chain.db"), "PRAGMA max_page_count=1");   // the file cannot grow
        using var full = new SqliteChainStore(source);

        var failure = await Assert.ThrowsAsync<ChainStoreException>(() => full.Append(TestChain.Tip(chain[9]), chain[10..]));

        Assert.False(failure.IsTransient);
        Assert.Equal(TestChain.Tip(chain[9]), await Consistency.Check(storage.Chain));
    }
}
