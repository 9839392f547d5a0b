using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Peering;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Storage.Faults;

/// <summary>Somebody deletes the data folder of a running node. Its open connections could write on, but the data would be gone with the process.</summary>
[NeedsLinux("deleting an open database")]
public sealed class DeletedFileTests : IDisposable
{
    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-deleted-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Writes_fail_once_the_files_are_deleted_and_no_new_ones_appear()
    {
        var chain = TestChain.New(4);
        await using var storage = await ChainStorage.OpenSqlite(_folder.FullName);
        await storage.Chain.Append(null, chain[..2]);
        foreach (var file in _folder.EnumerateFiles()) file.Delete();

        var failure = await Assert.ThrowsAsync<ChainStoreException>(() => storage.Chain.Append(TestChain.Tip(chain[1]), chain[2..]));

        Assert.Equal(ConditionKind.DatabaseDeleted, failure.Condition);
        Assert.Equal(TestChain.Tip(chain[1]), await storage.Chain.ReadTip());
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Record.ExceptionAsync(() => storage.Chain.ReadTip()).AsTask()));   // opens more connections
        Assert.Empty(_folder.EnumerateFiles("*.db"));
    }

    [Fact]
    public async Task A_backup_that_replaces_the_files_does_not_hide_it()
    {
        var chain = TestChain.New(4);
        var backup = _folder.CreateSubdirectory("backup");
        await using (var storage = await ChainStorage.OpenSqlite(_folder.FullName)) await storage.Chain.Append(null, chain[..2]);
        foreach (var file in _folder.EnumerateFiles("*.db")) file.CopyTo(Path.Combine(backup.FullName, file.Name));
        await using var running = await ChainStorage.OpenSqlite(_folder.FullName);
        await running.Chain.ProbeWrite();

        foreach (var file in _folder.EnumerateFiles()) file.Delete();
        foreach (var file in backup.EnumerateFiles()) file.CopyTo(Path.Combine(_folder.FullName, file.Name));

        Assert.Equal(ConditionKind.DatabaseDeleted, (await Assert.ThrowsAsync<ChainStoreException>(() => running.Chain.ProbeWrite())).Condition);
        await Assert.ThrowsAsync<ChainStoreException>(() => running.Chain.Append(TestChain.Tip(chain[1]), chain[2..]));
    }
}
