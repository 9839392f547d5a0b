using BloomCoin.Ledger.Pool;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

public abstract partial class ChainStoreRules
{
    private WriterEpoch? _writer;

    [Fact]
    public async Task Each_takeover_returns_the_next_epoch_of_the_writer()
    {
        Assert.Equal(new WriterEpoch("a", 1), await Writers.TakeOver("a"));
        var second = await Writers.TakeOver("a");
        Assert.Equal(new WriterEpoch("b", 1), await Writers.TakeOver("b"));
        await Reopen();

        await Writers.Confirm(second);
        Assert.Equal(new WriterEpoch("a", 3), await Writers.TakeOver("a"));
        await Assert.ThrowsAsync<SupersededException>(() => Writers.Confirm(second));
    }

    [Fact]
    public async Task A_write_that_names_an_older_epoch_changes_nothing()
    {
        var (kept, ban, address) = (Kept(1), new AddressBan("10.0.0.1", Noon, Noon.AddHours(1), "score", false), Known(1));
        var old = await Writers.TakeOver("a");
        await Mempool.Change(old, new MempoolChange([kept], [], []));
        await Reputation.ChangeBans(old, ban, []);
        await Addresses.Change(old, [(address.Address, address)]);

        var newest = await Writers.TakeOver("a");
        await Refused(() => Mempool.Change(old, new MempoolChange([Kept(2)], [kept.Id], [])));
        await Refused(() => Reputation.ChangeBans(old, ban with { Address = "10.0.0.2" }, [ban.Address]));
        await Refused(() => Addresses.Change(old, [(Known(2).Address, Known(2)), (address.Address, null)]));
        Assert.Equal(kept.Id, Assert.Single(await Mempool.ReadTransactions(0, 10)).Id);
        Assert.Equal(ban, Assert.Single(await Reputation.ReadBans(Noon, 10)));
        Assert.Equal(Text(address), Text(Assert.Single(await Addresses.ReadAddresses(after: null, 10))));

        await Mempool.Change(newest, new MempoolChange([], [kept.Id], []));
        Assert.Empty(await Mempool.ReadTransactions(0, 10));
    }

    [Fact]   // a read after the takeover returns every acknowledged write and no other
    public async Task A_takeover_during_writes_sees_every_acknowledged_write()
    {
        const int Most = 1_000_000;   // the writes go on for as long as a busy machine delays the takeover
        for (var round = 0; round < 10; round++)
        {
            var old = await Writers.TakeOver("a");
            var acknowledged = 0;
            var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var writing = Task.Run(async () =>
            {
                for (var number = 0; ; number++)
                {
                    await Mempool.Change(old, new MempoolChange([Kept((round * Most) + number)], [], []));
                    Interlocked.Increment(ref acknowledged);
                    begun.TrySetResult();
                }
            });
            await begun.Task;

            var newest = await Writers.TakeOver("a");
            var found = await Mempool.ReadTransactions(0, Most);
            await Refused(() => writing);
            Assert.Equal(found.Select(one => one.Id), (await Mempool.ReadTransactions(0, Most)).Select(one => one.Id));
            Assert.Equal(acknowledged, found.Count);
            await Mempool.Change(newest, new MempoolChange([], [.. found.Select(one => one.Id)], []));
        }
    }

    private static async Task Refused(Func<Task> write) =>
        Assert.Contains("a newer activation writes now", (await Assert.ThrowsAsync<SupersededException>(write)).Message, StringComparison.Ordinal);

    /// <summary>Returns a valid epoch for tests that are not about fencing.</summary>
    private async Task<WriterEpoch> Writer() => _writer ??= await Writers.TakeOver("tests");
}
