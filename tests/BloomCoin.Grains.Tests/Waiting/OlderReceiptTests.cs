using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Waiting;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains.Tests.Waiting;

/// <summary>The receipts of blocks that were final before anybody waited. Each is for the coinbase of a block.</summary>
public sealed class OlderReceiptTests
{
    [Fact]
    public async Task An_older_block_is_read_once_for_all_its_receipts_and_only_with_a_permit()
    {
        await using var scene = await WaitScene.Start();
        var blocks = await scene.Node.Add(scene.Node.Genesis, "bcb");
        await scene.Node.Commit(blocks[2], "bc");
        await Assert.ThrowsAsync<LimitExceededException>(() => scene.Find(blocks[0], Refuse));
        var plain = await scene.Finals.Find(blocks[0].Transactions[0].Id, ReceiptNeed.None, Refuse, CancellationToken.None);
        Assert.Equal((1, null, 0), (plain!.Found.Height, plain.Receipt, CountReads(scene)));

        var all = await Task.WhenAll(Enumerable.Range(0, 300).Select(_ => scene.Find(blocks[0])));
        Assert.All(all.Append(await scene.Find(blocks[0], Refuse)), final => Assert.Equal(3, final!.Receipt!.Headers.Length));
        Assert.Equal(1, CountReads(scene));
    }

    [Fact]
    public async Task A_transaction_that_a_repair_has_moved_gets_the_receipt_of_its_new_block()
    {
        await using var scene = await WaitScene.Start();
        var ours = await scene.Node.Add(scene.Node.Genesis, "bcb");
        await scene.Node.Commit(ours[2], "bc");
        Assert.Equal(ours[2].Hash, BlockHeader.HashOf((await scene.Find(ours[2]))!.Receipt!.Headers[0]));

        var chosen = scene.Node.Make(ours[0], "a")[0];
        await scene.Node.Redefine(new SealerChange(3, scene.Node.Keys("abd")) { Parent = chosen.Hash });
        await scene.Node.Append(chosen);
        Assert.Null(await scene.Find(ours[2]));

        var moved = (await scene.Node.Add(chosen, "b"))[0];
        Assert.Equal(ours[2].Transactions[0].Id, moved.Transactions[0].Id);
        Assert.Null(await scene.Find(moved));
        await scene.Node.Commit(moved, "bd");
        var receipt = (await scene.Find(moved))!.Receipt!;
        Assert.Equal((moved.Hash, moved.Hash), (BlockHeader.HashOf(receipt.Headers[0]), receipt.Votes.Commits.Ballot.Block));
    }

    [Fact]
    public async Task The_oldest_trees_leave_a_full_memory_and_a_failed_read_is_not_remembered()
    {
        await using var scene = await WaitScene.Start();
        var blocks = await scene.Node.Add(scene.Node.Genesis, "bcb");
        var trees = new OlderTrees(scene.Chain, scene.Time, maxBytes: 1000);   // two trees
        scene.IsStoreDown = true;
        await Assert.ThrowsAsync<ChainStoreException>(() => Find(0));
        scene.IsStoreDown = false;

        foreach (var (block, reads) in new[] { (0, 2), (1, 3), (0, 3), (2, 4), (1, 4), (0, 5) })
            Assert.Equal((blocks[block].Header.MerkleRoot, reads), ((await Find(block))!.Root, CountReads(scene)));

        Task<MerkleTree?> Find(int block) => trees.Find(blocks[block].Hash, read => read(), CancellationToken.None);
    }

    [Theory, InlineData(2), InlineData(null)]
    public async Task Scattered_blocks_are_described_as_each_is_alone(int? quorum)
    {
        await using var scene = await WaitScene.Start(quorum);
        var blocks = await scene.Node.Add(scene.Node.Genesis, "bcbcbcbcbcbcbcbcbcbc");
        if (quorum is not null) await scene.Node.Commit(blocks[14], "bc");
        int[] heights = [0, 1, 2, 11, 15, 16, 20];
        var found = await scene.Queries.FindBlocks([.. heights, 2, 21]);
        Assert.Equal(heights, found.Keys.Order());
        foreach (var height in heights) Assert.Equivalent((await scene.Queries.ListBlocks(height, 1))[0], found[height]);
    }

    private static Task Refuse(Func<Task> read) => throw new LimitExceededException("no permit");

    private static int CountReads(WaitScene scene) => scene.Calls.Count(call => call == nameof(IChainStore.ReadBlocks));
}
