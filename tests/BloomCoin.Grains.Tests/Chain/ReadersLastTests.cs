using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Grains.Tests.Chain;

public sealed class ReadersLastTests
{
    [Fact]
    public async Task Questions_reach_the_store_as_readers_and_the_grains_that_they_activate_do_not()
    {
        var calls = new ConcurrentQueue<(string Method, bool IsReader)>();
        var watch = new FailingStore { OnCall = method => calls.Enqueue((method, ReaderQueue.IsReader)) };
        await using var cluster = await ChainCluster.Start(watch.Around);
        var ledger = cluster.Grains.GetGrain<ILedgerGrain>(0);
        await ledger.GetAvailable(default);   // activates the mempool, which reads the tip
        await cluster.Chain.Append(TestBranch.FromGenesis().Extend(2, nonce: 1).Batch(1, 2));
        await ledger.ListBlocks(0, 3);

        Assert.Contains((nameof(IChainStore.Append), false), calls);
        Assert.Contains((nameof(IChainStore.ReadTip), false), calls);
        Assert.Contains((nameof(IChainStore.ReadOutlines), true), calls);

        calls.Clear();
        await cluster.Grains.GetChainSegment(0).GetHeaders(0, 3);
        Assert.Contains((nameof(IChainStore.ReadHeaders), true), calls);
    }
}
