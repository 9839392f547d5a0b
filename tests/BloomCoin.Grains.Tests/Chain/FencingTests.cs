using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace BloomCoin.Grains.Tests.Chain;

/// <summary>The store's tip is authoritative: the blocks of a second writer are detected, not overwritten.</summary>
[Trait("Needs", "Time")]
public sealed class FencingTests
{
    private readonly Owner _alice = new("alice");

    [Fact]
    public async Task A_chain_grain_continues_from_the_new_tip_after_another_writer_moved_it()
    {
        await using var cluster = await ChainCluster.Start();
        var branch = TestBranch.FromGenesis().Extend(12, nonce: 1);
        await cluster.Chain.Append(branch.Batch(1, 4));

        // Another activation appends a block, as can happen during a partition.
        var tip = await cluster.Store.ReadTip();
        Assert.True(await cluster.Store.Append(tip, [Stored(branch, 5, tip!.Work)]));

        var report = await cluster.Chain.Append(branch.Batch(5));
        Assert.Equal((8, null), (report.Accepted, report.Refusal));
        Assert.Equal(branch.Tip, (await cluster.Store.ReadTip())!.Hash);
    }

    [Fact]
    public async Task A_failed_write_throws_at_the_caller_and_leaves_the_tip_unchanged()
    {
        var failing = new FailingStore();
        await using var cluster = await ChainCluster.Start(store => failing.Around(store));
        var branch = TestBranch.FromGenesis().Extend(4, nonce: 1);
        await cluster.Chain.Append(branch.Batch(1, 2));

        failing.IsBroken = true;
        await Assert.ThrowsAnyAsync<Exception>(() => cluster.Chain.Append(branch.Batch(3)));
        Assert.Equal(2, (await cluster.Chain.GetTip()).Height);

        failing.IsBroken = false;
        Assert.Equal(branch.Tip, (await cluster.Chain.Append(branch.Batch(3))).Tip.Hash);
    }

    [Fact]   // spec/chain 7.6: a block is judged by the outputs of its own branch, even if another writer has moved the tip
    public async Task A_block_on_a_branch_that_another_writer_replaced_is_stored_and_not_condemned()
    {
        await using var cluster = await ChainCluster.Start();
        var old = PayingBranch.FromGenesis(_alice).Extend(10);
        var (spent, heavier) = (_alice.Pay(old.Coinbase(1), fee: 5), old.ForkAt(10).Extend(2, nonce: 2));
        old.Mine(1, spent);
        await cluster.Chain.Append(old.Batch(1));
        await AppendElsewhere(cluster, heavier.Batch(11));

        old.Mine(1, _alice.Pay(spent, fee: 5));   // spends an output that does not exist on the store's best chain
        Assert.Null((await cluster.Chain.Append(old.Batch(12))).Refusal);
        Assert.Equal(-1, await cluster.Chain.FindCondemned(old.Tip.ToArray()));
        Assert.Equal(heavier.Tip, (await cluster.Chain.GetTip()).Hash);
    }

    [Fact]
    public async Task A_block_that_is_valid_only_on_the_branch_of_another_writer_is_accepted()
    {
        await using var cluster = await ChainCluster.Start();
        var old = PayingBranch.FromGenesis(_alice).Extend(10);
        var paid = _alice.Pay(old.Coinbase(1), fee: 5);
        var heavier = old.ForkAt(10).Mine(2, paid).Extend(2, nonce: 2);
        await cluster.Chain.Append(old.Extend(2).Batch(1));
        await AppendElsewhere(cluster, heavier.Batch(11));

        heavier.Mine(2, _alice.Pay(paid, fee: 5));
        var report = await cluster.Chain.Append(heavier.Batch(14));
        Assert.Equal((1, null, heavier.Tip), (report.Accepted, report.Refusal, report.Tip.Hash));
    }

    [Fact]   // the cached branch now forks from the best chain at another height
    public async Task A_cached_side_branch_is_read_again_after_another_writer_reorganised_the_chain()
    {
        await using var cluster = await ChainCluster.Start();
        var old = PayingBranch.FromGenesis(_alice).Extend(10);
        var (onOld, onNew) = (_alice.Pay(old.Coinbase(1), fee: 5), _alice.Pay(old.Coinbase(2), fee: 5));
        var heavier = old.ForkAt(10).Mine(2, onNew).Extend(5, nonce: 2);
        old.Mine(1, onOld).Extend(3);
        var side = old.ForkAt(12).Extend(1, nonce: 3);
        await cluster.Chain.Append(old.Batch(1));
        await cluster.Chain.Append(side.Batch(13));
        await AppendElsewhere(cluster, heavier.Batch(11));

        var stolen = side.ForkAt(13).Mine(3, _alice.Pay(onNew, fee: 5));   // created below the old fork, but not on this branch
        Assert.Equal(RefusalKind.Condemned, (await cluster.Chain.Append(stolen.Batch(14))).Refusal?.Kind);
        Assert.Null(await cluster.Store.FindHeader(stolen.Tip));
    }

    [Fact]
    public async Task A_side_branch_keeps_its_outputs_when_another_writer_undoes_their_blocks_on_the_best_chain()
    {
        await using var cluster = await ChainCluster.Start();
        var old = PayingBranch.FromGenesis(_alice).Extend(10);
        var paid = _alice.Pay(old.Coinbase(1), fee: 5);
        var heavier = old.ForkAt(10).Extend(6, nonce: 2);
        old.Mine(1, paid).Extend(3);
        var side = old.ForkAt(12).Extend(1, nonce: 3);
        await cluster.Chain.Append(old.Batch(1));
        await cluster.Chain.Append(side.Batch(13));
        await AppendElsewhere(cluster, heavier.Batch(11));

        side.Mine(3, _alice.Pay(paid, fee: 5));
        Assert.Null((await cluster.Chain.Append(side.Batch(14))).Refusal);
        Assert.Equal(-1, await cluster.Chain.FindCondemned(side.Tip.ToArray()));
        Assert.False((await cluster.Store.FindHeader(side.Tip))!.OnBestChain);
    }

    [Fact]   // the commit succeeded: a repeated call finds the blocks, and their children are accepted
    public async Task After_an_append_whose_acknowledgement_was_lost_the_chain_continues_and_the_new_tip_is_published()
    {
        var failing = new FailingStore();
        await using var cluster = await ChainCluster.Start(store => failing.Around(store));
        var branch = TestBranch.FromGenesis().Extend(6, nonce: 1);
        await cluster.Chain.Append(branch.Batch(1, 2));
        await LoseAnswer(failing, cluster, branch.Batch(3, 2));

        var again = await cluster.Chain.Append(branch.Batch(3, 2));
        Assert.Equal((2, null, branch.Blocks[4].Hash), (again.Accepted, again.Refusal, again.Tip.Hash));
        await cluster.AwaitTipNews(branch.Blocks[4].Hash);
        Assert.Equal(branch.Tip, (await cluster.Chain.Append(branch.Batch(5))).Tip.Hash);
    }

    [Fact]
    public async Task After_a_reorganisation_whose_acknowledgement_was_lost_the_old_branch_is_a_side_branch_and_the_new_tip_is_published()
    {
        var failing = new FailingStore();
        await using var cluster = await ChainCluster.Start(store => failing.Around(store));
        var old = PayingBranch.FromGenesis(_alice).Extend(10);
        var (spent, heavier) = (_alice.Pay(old.Coinbase(1), fee: 5), old.ForkAt(10).Extend(3, nonce: 2));
        old.Mine(1, spent);
        await cluster.Chain.Append(old.Batch(1));
        await cluster.Segment(0).GetHeaders(0, 2000);
        await LoseAnswer(failing, cluster, heavier.Batch(11));

        old.Mine(1, _alice.Pay(spent, fee: 5));
        Assert.Null((await cluster.Chain.Offer(old.Batch(12), null)).Refusal);
        Assert.Equal(-1, await cluster.Chain.FindCondemned(old.Tip.ToArray()));
        Assert.Equal(heavier.Tip, (await cluster.Chain.GetTip()).Hash);
        await cluster.AwaitTipNews(heavier.Tip);
        var headers = await cluster.Segment(0).GetHeaders(0, 2000);
        Assert.Equal((14, heavier.Tip), (headers.Count, BlockHeader.HashOf(headers[13])));
    }

    [Fact]   // the side branch was stored, so its blocks are known
    public async Task After_a_side_branch_whose_acknowledgement_was_lost_its_next_blocks_are_accepted()
    {
        var failing = new FailingStore();
        await using var cluster = await ChainCluster.Start(store => failing.Around(store));
        var best = TestBranch.FromGenesis().Extend(6, nonce: 1);
        var side = best.ForkAt(2).Extend(6, nonce: 2);
        await cluster.Chain.Append(best.Batch(1));
        await LoseAnswer(failing, cluster, side.Batch(3, 2));

        var report = await cluster.Chain.Append(side.Batch(5));
        Assert.Equal((4, null, side.Tip), (report.Accepted, report.Refusal, report.Tip.Hash));
    }

    [Fact]   // miners get no template for the old tip, so there may be no further append
    public async Task A_commit_whose_acknowledgement_was_lost_is_detected_without_another_append()
    {
        var failing = new FailingStore();
        await using var cluster = await ChainCluster.Start(failing.Around);
        var branch = TestBranch.FromGenesis().Extend(3, nonce: 1);
        await cluster.Chain.GetTip();
        await LoseAnswer(failing, cluster, branch.Batch(1));
        await cluster.PassTime(() => cluster.AssertTip(branch.Tip), step: TimeSpan.FromSeconds(1));
        await cluster.AwaitTipNews(branch.Tip);
    }

    [Fact]   // a partition can create a second activation, which ends when the partition heals
    public async Task Blocks_of_another_activation_are_detected_without_an_append()
    {
        await using var cluster = await ChainCluster.Start();
        var branch = TestBranch.FromGenesis().Extend(3, nonce: 1);
        await cluster.Chain.GetTip();
        await AppendElsewhere(cluster, branch.Batch(1));
        await cluster.PassTime(() => cluster.AssertTip(branch.Tip), step: TimeSpan.FromSeconds(1));
    }

    private static async Task LoseAnswer(FailingStore failing, ChainCluster cluster, BlockBatch blocks)
    {
        failing.LosesAnswers = true;
        await Assert.ThrowsAnyAsync<Exception>(() => cluster.Chain.Append(blocks));
        failing.LosesAnswers = false;
    }

    /// <summary>Writes as a second activation would during a partition.</summary>
    private static async Task AppendElsewhere(ChainCluster cluster, BlockBatch blocks)
    {
        var other = new ChainWriter(
            cluster.Store, cluster.Coins, TestBranch.Parameters, new ChainMetrics(new TestMeters(), TimeProvider.System), new SealerKeys(null, TimeProvider.System),
            TimeProvider.System, NullLogger.Instance, _ => Task.CompletedTask);
        await other.Load();
        Assert.Null((await other.Append(blocks)).Refusal);
    }

    private static StoredBlock Stored(TestBranch branch, int height, ChainWork parentWork)
    {
        var block = branch.Blocks[height];
        return new StoredBlock(block, height, parentWork + CompactTarget.Work(block.Header.Difficulty));
    }
}
