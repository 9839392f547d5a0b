using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Waiting;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Waiting;

/// <summary>Each wait is for the coinbase of a block, which differs by height and sealer.</summary>
public sealed class FinalWaitTests
{
    [Fact]
    public async Task One_read_of_a_final_block_ends_all_its_waits_and_makes_all_its_receipts()
    {
        await using var scene = await WaitScene.Start();
        var block = scene.Node.Make(scene.Node.Genesis, "b")[0];
        var waits = Enumerable.Range(0, 2000).Select(_ => scene.Wait(block)).ToList();
        await scene.AwaitReader(0);
        await scene.Node.Append(block);
        Assert.DoesNotContain(waits, wait => wait.IsCompleted);

        await scene.Node.Commit(block, "bc");
        scene.Announce();
        Assert.All(await Task.WhenAll(waits), final => Assert.Equal((1, block.Hash), Describe(final!)));
        Assert.Equal(2, scene.Calls.Count(call => call == nameof(IChainStore.ReadBlocks)));   // the genesis block, and this one
        Assert.DoesNotContain(nameof(ICoinStore.FindTransactions), scene.Calls);
    }

    [Fact]
    public async Task A_wait_ends_with_null_when_its_time_is_over()
    {
        await using var scene = await WaitScene.Start();
        var block = (await scene.Node.Add(scene.Node.Genesis, "b"))[0];
        var wait = scene.Finals.Wait(block.Transactions[0].Id, TimeSpan.FromSeconds(3), ReceiptNeed.None, CancellationToken.None);
        Assert.Null(await scene.PollUntil(wait));
    }

    [Fact]
    public async Task A_transaction_below_the_final_block_needs_no_event()
    {
        await using var scene = await WaitScene.Start();
        var blocks = await scene.Node.Add(scene.Node.Genesis, "bcb");
        await scene.Node.Commit(blocks[2], "bc");
        var found = (await scene.Wait(blocks[0]))!.Found;
        Assert.Equal((1, true), (found.Height, found.Confirmations!.IsFinal));
    }

    [Fact]
    public async Task A_lost_event_and_a_store_that_fails_only_delay_a_wait()
    {
        await using var scene = await WaitScene.Start();
        var block = scene.Node.Make(scene.Node.Genesis, "b")[0];
        using var wait = scene.Reader.Begin(block.Transactions[0].Id);
        await scene.AwaitReader(0);
        using var later = await BeginAfter(scene, wait, block);

        (scene.IsStoreDown, var calls) = (true, scene.Calls.Count);
        scene.Announce();
        await Eventually.True("the reader has failed", () => scene.Calls.Count > calls);
        await scene.Node.Append(block);
        await scene.Node.Commit(block, "bc");
        scene.IsStoreDown = false;
        await scene.PollUntil(later.Ended.ContinueWith(_ => (FinalTransaction?)null, TaskScheduler.Default));
        Assert.Equal(block.Hash, (await later.Ended)!.Value.Block.Block.Hash);
    }

    [Theory, InlineData(0), InlineData(864_000)]
    public async Task A_silent_connection_of_the_reader_neither_denies_a_final_transaction_nor_holds_a_long_wait(int seconds)
    {
        await using var scene = await WaitScene.Start();
        var block = scene.Node.Make(scene.Node.Genesis, "b")[0];
        using (scene.Reader.Begin(default)) await scene.AwaitReader(0);
        scene.Silence = new(TaskCreationOptions.RunContinuationsAsynchronously);
        scene.Reader.Wake();
        await scene.Silence.Task.WaitAsync(Eventually.Limit);
        await scene.Node.Append(block);
        await scene.Node.Commit(block, "bc");

        var wait = scene.Finals.Wait(block.Transactions[0].Id, TimeSpan.FromSeconds(seconds), ReceiptNeed.Usual, CancellationToken.None);
        Assert.Equal(1, (await (seconds == 0 ? wait : scene.PollUntil(wait)))?.Found.Height);
    }

    [Fact]
    public async Task A_reorganisation_ends_only_the_wait_of_the_block_that_becomes_final()
    {
        await using var scene = await WaitScene.Start();
        var (lost, won) = ((await scene.Node.Add(scene.Node.Genesis, "b"))[0], scene.Node.Make(scene.Node.Genesis, "c")[0]);
        var (forLost, forWon) = (scene.Wait(lost), scene.Wait(won));
        await scene.AwaitReader(0);

        await scene.Node.Append(won);
        await scene.Node.Commit(won, "bc");
        scene.Announce();
        Assert.Equal((1, won.Hash), Describe((await forWon)!));
        Assert.Equal((false, null), (forLost.IsCompleted, await scene.Find(lost)));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task After_a_failover_the_memory_proves_nothing_and_waits_follow_the_new_chain(bool isAskedFirst)
    {
        await using var scene = await WaitScene.Start();
        var standby = scene.Node.Replicate();
        var (lost, others) = ((await scene.Node.Add(scene.Node.Genesis, "b"))[0], scene.Node.Make(scene.Node.Genesis, "cb"));
        await scene.Node.Commit(lost, "bc");
        var forOther = scene.Wait(others[0]);
        await scene.AwaitReader(1);
        Assert.NotNull(await scene.Find(lost));

        await scene.Node.Open(standby);
        await scene.Node.Restart();
        if (isAskedFirst) Assert.Null(await scene.Find(lost));
        await scene.Node.Append(others);
        await scene.Node.Commit(others[1], "bc");
        scene.Announce();
        Assert.Equal(BlockHeader.HashOf((await forOther)!.Found.Header), others[0].Hash);
        Assert.Null(await scene.Find(lost));
    }

    [Fact]
    public async Task A_block_that_a_failover_has_kept_without_its_votes_is_not_final()
    {
        await using var scene = await WaitScene.Start();
        var blocks = await scene.Node.Add(scene.Node.Genesis, "bc");
        var standby = scene.Node.Replicate();
        await scene.Node.Commit(blocks[0], "bc");
        _ = scene.Wait(blocks[1]);
        await scene.AwaitReader(1);

        await scene.Node.Open(standby);
        Assert.Null(await scene.Find(blocks[0]));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task After_a_repair_an_undone_block_is_not_final_and_the_chosen_one_is(bool isAskedFirst)
    {
        await using var scene = await WaitScene.Start();
        var ours = await scene.Node.Add(scene.Node.Genesis, "bcb");
        await scene.Node.Commit(ours[2], "bc");
        var chosen = scene.Node.Make(ours[0], "a")[0];
        var wait = scene.Wait(chosen);
        await scene.AwaitReader(3);
        Assert.NotNull(await scene.Find(ours[2]));

        await scene.Node.Redefine(new SealerChange(3, scene.Node.Keys("ad")) { Parent = chosen.Hash });
        await scene.Node.Append(chosen);
        if (isAskedFirst) Assert.Null(await scene.Find(ours[2]));
        Assert.Equal(chosen.Hash, BlockHeader.HashOf((await scene.PollUntil(wait))!.Found.Header));
        Assert.Null(await scene.Find(ours[2]));
    }

    [Fact]
    public async Task A_receipt_follows_a_change_of_the_definition_at_once()
    {
        await using var scene = await WaitScene.Start();
        var blocks = scene.Node.Make(scene.Node.Genesis, "bcbc");
        _ = scene.Wait(blocks[3]);
        await scene.AwaitReader(0);
        await scene.Node.Append(blocks[..3]);
        foreach (var block in blocks[..3]) await scene.Node.Commit(block, "bc");
        scene.Announce();
        await scene.AwaitReader(3);
        Assert.Equal((1, blocks[0].Hash), Describe((await scene.Find(blocks[0]))!));

        await scene.Node.Redefine(new SealerChange(4, scene.Node.Keys("abd")) { Parent = blocks[2].Hash });
        Assert.Equal((3, blocks[2].Hash), Describe((await scene.Find(blocks[0]))!));
    }

    [Fact]
    public async Task Without_votes_a_wait_ends_when_a_majority_has_sealed_and_brings_no_receipt()
    {
        await using var scene = await WaitScene.Start(quorum: null);
        var first = (await scene.Node.Add(scene.Node.Genesis, "b"))[0];
        var wait = scene.Wait(first);
        await scene.AwaitReader(0);
        Assert.False(wait.IsCompleted);

        await scene.Node.Add(first, "c");
        scene.Announce();
        Assert.Equal((1, null), await wait is var (found, receipt) ? (found.Height, receipt) : default);
    }

    [Fact]
    public async Task A_reader_that_is_far_behind_begins_again_at_the_final_block_and_loses_no_wait()
    {
        await using var scene = await WaitScene.Start();
        var blocks = scene.Node.Make(scene.Node.Genesis, string.Concat(Enumerable.Repeat("bc", FinalBlockReader.MaxBehind)));
        var wait = scene.Wait(blocks[10]);
        await scene.AwaitReader(0);
        await scene.Node.Append(blocks);
        await scene.Node.Commit(blocks[^1], "bc");
        scene.Announce();
        Assert.Equal(11, (await wait)!.Found.Height);
        await scene.AwaitReader(blocks.Length);
        Assert.Null(scene.Reader.Find(blocks[^2].Transactions[0].Id));
    }

    [Fact]
    public async Task The_reader_rests_and_frees_its_blocks_when_nobody_waits()
    {
        await using var scene = await WaitScene.Start();
        using (scene.Reader.Begin(default)) await scene.AwaitReader(0);
        await Eventually.True("the reader rests", TimeSpan.FromMilliseconds(20), () =>
        {
            scene.Time.Advance(FinalBlockReader.Linger);
            return Task.FromResult(scene.Reader.Height is null);
        });
    }

    [Fact]
    public async Task Only_the_newest_blocks_stay_in_memory()
    {
        await using var scene = await WaitScene.Start();
        var (recent, blocks) = (new RecentBlocks(), new List<Block> { scene.Node.Genesis });
        while (blocks.Count <= RecentBlocks.MaxBlocks + 1)
        {
            blocks.Add(scene.Node.MakeBare(blocks[^1], 'b'));
            recent.Add(blocks.Count - 1, blocks[^1]);
        }

        Assert.Null(recent.Find(blocks[1].Transactions[0].Id));
        Assert.Equal(2, recent.Find(blocks[2].Transactions[0].Id)?.Block.Height);
    }

    /// <summary>Returns a wait that the start of the reader does not end.</summary>
    private static async Task<FinalBlockReader.Wait> BeginAfter(WaitScene scene, FinalBlockReader.Wait first, Block block)
    {
        await first.Ended.WaitAsync(Eventually.Limit);
        return scene.Reader.Begin(block.Transactions[0].Id);
    }

    /// <summary>Returns the number of headers in the receipt, and the block of its votes.</summary>
    private static (int Headers, Hash256 Voted) Describe(FinalTransaction final) =>
        (final.Receipt!.Headers.Length, final.Receipt.Votes.Commits.Ballot.Block);
}
