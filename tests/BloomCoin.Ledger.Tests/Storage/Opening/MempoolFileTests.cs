using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Peering;
using BloomCoin.Testing;
using Microsoft.Data.Sqlite;

namespace BloomCoin.Ledger.Tests.Storage.Opening;

/// <summary>On SQLite the waiting transactions have a file of their own.</summary>
public sealed class MempoolFileTests : IDisposable
{
    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-waiting-");

    private string MempoolFile => Path.Combine(_folder.FullName, "mempool.db");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_payment_is_stored_while_the_chain_is_being_written()
    {
        await using var storage = await ChainStorage.OpenSqlite(_folder.FullName);
        var epoch = await storage.Writers.TakeOver("mempool");
        await using var chain = new SqliteConnection($"Data Source={Path.Combine(_folder.FullName, "chain.db")};Pooling=False");
        await chain.OpenAsync();
        await using var writing = chain.BeginTransaction(deferred: false);

        await storage.Mempool.Change(epoch, Adding(0, 1));
        Assert.Single(await storage.Mempool.ReadTransactions(0, 10));
    }

    [Fact]
    public async Task A_backup_has_the_waiting_transactions_in_their_order_and_replaces_a_damaged_file()
    {
        using var backup = new MemoryStream();
        await using (var storage = await ChainStorage.OpenSqlite(_folder.FullName))
        {
            await storage.Chain.Append(null, TestChain.New(1));
            await storage.Mempool.Change(await storage.Writers.TakeOver("mempool"), Adding(0, 600));
            await using var copy = SqliteBackup.Copy(_folder.FullName).Database;
            await copy.CopyToAsync(backup);
        }

        await File.WriteAllTextAsync(MempoolFile, "damaged");
        await SqliteBackup.Restore(_folder.FullName, file => file.WriteAsync(backup.ToArray()).AsTask());
        Assert.Equal("damaged", await File.ReadAllTextAsync($"{MempoolFile}.replaced-1"));

        var ids = Adding(0, 600).Added.Select(added => added.Id).ToList();
        await using (var storage = await ChainStorage.OpenSqlite(_folder.FullName))
        {
            Assert.Equal(ids, (await storage.Mempool.ReadTransactions(0, 1000)).Select(kept => kept.Id));
            await storage.Mempool.Change(await storage.Writers.TakeOver("mempool"), new MempoolChange([], ids, []));
        }

        await using var again = await ChainStorage.OpenSqlite(_folder.FullName);
        Assert.Empty(await again.Mempool.ReadTransactions(0, 1000));   // they have left the chain's file
    }

    [Fact, NeedsLinux("file modes"), UnsupportedOSPlatform("windows")]
    public async Task Only_the_owner_can_read_the_copy_for_a_backup()
    {
        await using var storage = await ChainStorage.OpenSqlite(_folder.FullName);
        await storage.Chain.Append(null, TestChain.New(1));
        await using var copy = (FileStream)SqliteBackup.Copy(_folder.FullName).Database;
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(copy.SafeFileHandle));
    }

    [Fact]
    [NeedsLinux("deleting an open database")]
    public async Task No_payment_is_stored_once_the_file_is_deleted()
    {
        await using var storage = await ChainStorage.OpenSqlite(_folder.FullName);
        var epoch = await storage.Writers.TakeOver("mempool");
        await storage.Mempool.Change(epoch, Adding(0, 1));
        File.Delete(MempoolFile);

        Assert.Equal(ConditionKind.DatabaseDeleted, (await Assert.ThrowsAsync<ChainStoreException>(() => storage.Mempool.Change(epoch, Adding(1, 1)))).Condition);
        Assert.Equal(ConditionKind.DatabaseDeleted, (await Assert.ThrowsAsync<ChainStoreException>(() => storage.Chain.ProbeWrite())).Condition);
    }

    private static MempoolChange Adding(int start, int count) => new(
        [.. Enumerable.Range(start, count).Select(BitConverter.GetBytes).Select(bytes => new KeptTransaction(0, DoubleSha256.Of(bytes), DateTimeOffset.UnixEpoch, true, bytes))], [], []);
}
