using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>A node chooses its best chain among more blocks above the final one than it keeps in memory, as during a sync.</summary>
public sealed class LongTailTests
{
    [Fact]
    public async Task A_branch_whose_parent_was_forgotten_takes_over_when_a_new_definition_drops_the_long_one()
    {
        await using var node = await VotingScene.Start("abcd", quorum: 3);
        var first = await node.Add(node.Genesis, "bcd");
        await node.Commit(first[0], "bcd");
        var tail = await node.Add(first[^1], string.Concat(Enumerable.Repeat("bcd", BestChain.Generation * 3 / 4)));
        var onDropped = await node.Add(tail[8], "ab");
        var onAllowed = await node.Add(tail[0], "adb");
        await node.Restart();
        Assert.Equal(tail[^1].Hash, node.Writer.Tip.Hash);

        await node.Redefine(new SealerChange(5, node.Keys("abde")) { Quorum = 3 });   // block 5 is of c

        Assert.Equal(onAllowed[^1].Hash, node.Writer.Tip.Hash);
        Assert.NotNull(await node.Storage.Chain.FindHeader(onDropped[^1].Hash));
    }

    [Fact]
    public async Task A_clock_that_is_far_behind_leaves_only_the_first_early_block_in_memory()
    {
        await using var node = await VotingScene.Start();
        var first = (await node.Add(node.Genesis, "b"))[0];
        await node.Commit(first, "bc");
        node.Time.Advance(TimeSpan.FromHours(1));
        var tail = await node.Add(first, "cbcbcb");
        var tree = node.Votes.Branches.TreeOf(node.Writer.Stored);

        var then = DateTimeOffset.FromUnixTimeSeconds(first.Header.Timestamp);
        var root = new BlockId(1, first.Hash);
        var best = await BestChain.Find(tree, node.Network.Definition!, root, tree.ReadDescendants(root), then, _ => Task.FromResult(true));

        Assert.Equal((root, tail[0].Hash), (best.Tip, Assert.Single(best.Early).Id.Hash));
    }
}
