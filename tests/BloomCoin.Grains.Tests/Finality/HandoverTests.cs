using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using static BloomCoin.Chain.Finality.VoteKind;

namespace BloomCoin.Grains.Tests.Finality;

/// <summary>Definitions that change while the node runs (spec/finality 2 and 5). The node is the sealer a.</summary>
public sealed class HandoverTests
{
    [Fact]
    public async Task Votes_begin_at_their_height_without_a_restart()
    {
        await using var node = await VotingScene.Start(quorum: null);
        var blocks = await node.Add(node.Genesis, "bc");
        await node.Redefine(new SealerChange(3, node.Keys("abc")) { Quorum = 3 });
        Assert.Empty(node.OwnVotes);

        var third = (await node.Add(blocks[1], "b"))[0];
        Assert.Equal([(Prepare, third.Hash)], node.OwnVotes);
        Assert.Equal([(2, true), (2, true), (3, false)], (await node.Ledger.ListBlocks(1, 3)).Select(Describe));

        static (int, bool) Describe(BlockSummary block) => (block.Confirmations!.Majority, block.Confirmations.IsFinal);
    }

    [Fact]
    public async Task A_block_of_the_new_sealers_is_prepared_only_with_a_quorum_of_the_old_ones_too()
    {
        await using var node = await VotingScene.Start("bcd");
        await node.Redefine(new SealerChange(2, node.Keys("aef")));
        var blocks = await node.Add(node.Genesis, "be");
        await node.Prepare(blocks[1], "efb");
        Assert.Equal([(Prepare, blocks[1].Hash)], node.OwnVotes);

        Assert.StartsWith("The handover to the new sealers cannot succeed", await ReadAfterStall(node));

        await node.Prepare(blocks[1], "c");
        await node.Commit(blocks[1], "e");
        Assert.Equal(2, node.State.Final.Height);

        var next = (await node.Add(blocks[1], "f"))[0];
        Assert.False(await node.Prepare(next, "bc"));
        await node.Prepare(next, "f");
        Assert.Equal((Commit, next.Hash), node.OwnVotes.Last());
    }

    [Fact]   // its sealers may have made another block 3 final, with a file that lacks the second entry
    public async Task A_late_entry_whose_heights_are_all_final_still_has_to_hand_over()
    {
        await using var node = await VotingScene.Start("bcd");
        var blocks = await node.Add(node.Genesis, "bc");
        await node.Commit(blocks[1], "bc");
        await node.Redefine(new(2, node.Keys("bcdeg")) { Quorum = 3 }, new(3, node.Keys("abcdefg")) { Quorum = 4 });
        var third = (await node.Add(blocks[1], "f"))[0];

        await node.Prepare(third, "bcf");
        Assert.Equal(2, node.State.Anchor.Height);
        await node.Prepare(third, "e");
        Assert.Equal(third.Hash, node.State.Anchor.Hash);
    }

    [Fact]
    public async Task A_late_file_keeps_the_anchor_but_the_sealer_does_not_commit_it_under_the_new_list()
    {
        await using var node = await VotingScene.Start("bcd");
        var blocks = await node.Add(node.Genesis, "bc");
        await node.Prepare(blocks[1], "bc");
        await node.Redefine(new SealerChange(2, node.Keys("ace")));

        Assert.Equal(blocks[1].Hash, node.State.Anchor.Hash);
        Assert.Equal([(Prepare, blocks[1].Hash)], node.OwnVotes);
        Assert.StartsWith("The definition came too late", await ReadAfterStall(node));
    }

    [Fact]
    public async Task A_late_file_under_which_finality_goes_on_needs_no_parent_and_receipts_use_the_new_votes()
    {
        await using var node = await VotingScene.Start();
        var blocks = await node.Add(node.Genesis, "bcbcb");
        foreach (var block in blocks) await node.Commit(block, "bc");
        await node.Redefine(new SealerChange(2, node.Keys("abc")) { Quorum = 3 });
        Assert.Null(await node.Read(ConditionKind.ParentNeeded));
        Assert.Equal(1, (await node.Ledger.FindCommits(1))!.Ballot.Height);
        Assert.Null(await node.Ledger.FindCommits(2));

        var next = await node.Add(blocks[^1], "cb");
        await node.Commit(next[0], "abc");
        Assert.Equal(6, (await node.Ledger.FindCommits(2))!.Ballot.Height);
        Assert.Null(await ReadAfterStall(node));
        Assert.NotNull(await node.Read(ConditionKind.FinalityStalled));
    }

    [Fact]
    public async Task A_file_that_moves_an_entry_under_which_the_node_has_voted_needs_parent()
    {
        await using var node = await VotingScene.Start();
        var entry = new SealerChange(2, node.Keys("abd"));
        await node.Redefine(entry);
        var blocks = await node.Add(node.Genesis, "b");
        Assert.Null(await FindFault(entry with { Height = 5 }));

        await node.Add(blocks[0], "d");
        Assert.Contains("from height 2 on", await FindFault(entry with { Height = 5 }));
        Assert.Null(await FindFault(entry with { Parent = blocks[0].Hash }));

        await node.Redefine();   // as when the node starts with such a file
        Assert.True(node.Writer.End.IsSealingHeld);
        Assert.Contains("neither seals nor votes", await node.Read(ConditionKind.ParentNeeded));

        Task<string?> FindFault(SealerChange change) => DefinitionCheck.FindFault(
            node.Storage.Votes, node.Network.Definition! with { Changes = [change] }, node.Network, CancellationToken.None);
    }

    [Fact]
    public async Task Parent_drops_the_later_blocks_that_the_new_list_does_not_allow_and_the_sealer_votes_anew()
    {
        await using var node = await VotingScene.Start();
        var blocks = await node.Add(node.Genesis, "bcb");
        await node.Redefine(new SealerChange(2, node.Keys("acd")) { Parent = blocks[0].Hash });
        Assert.Equal((blocks[0].Hash, blocks[1].Hash), (node.State.Final.Hash, node.Writer.Tip.Hash));
        Assert.Equal([(Prepare, blocks[2].Hash), (Prepare, blocks[1].Hash)], node.OwnVotes);
        Assert.True((await node.Ledger.GetBlockAt(1))!.Confirmations!.IsFinal);

        await node.Restart();
        await node.Add(blocks[2], "dc");
        await node.Prepare(blocks[1], "d");
        await node.Commit(blocks[1], "d");
        Assert.Equal((blocks[1].Hash, blocks[1].Hash), (node.State.Final.Hash, node.Writer.Tip.Hash));
        Assert.Null(await node.Read(ConditionKind.ConfirmedBlockUndone));
    }

    [Fact]
    public async Task A_receipt_below_a_parent_reaches_up_to_it()
    {
        await using var node = await VotingScene.Start();
        var blocks = await node.Add(node.Genesis, "bcb");
        foreach (var block in blocks) await node.Commit(block, "bc");
        Assert.Equal(blocks[0].Hash, (await node.Ledger.FindReceiptVotes(1))!.Commits.Ballot.Block);

        await node.Redefine(new SealerChange(4, node.Keys("abd")) { Parent = blocks[2].Hash });
        Assert.Equal(blocks[2].Hash, (await node.Ledger.FindReceiptVotes(1))!.Commits.Ballot.Block);
    }

    [Fact]
    public async Task Parent_on_another_branch_is_fetched_undoes_final_blocks_and_says_so()
    {
        await using var node = await VotingScene.Start();
        var ours = await node.Add(node.Genesis, "bcb");
        await node.Commit(ours[2], "bc");
        var chosen = node.Make(ours[0], "a");
        await node.Redefine(new SealerChange(3, node.Keys("ad")) { Parent = chosen[0].Hash });
        Assert.Equal((chosen[0].Hash, true), (node.Votes.Voter.Wanted?.Hash, node.Writer.End.IsSealingHeld));
        Assert.Contains("the node waits for it", await node.Read(ConditionKind.ParentNeeded));

        await node.Append(chosen);
        Assert.Equal((chosen[0].Hash, 2), (node.Writer.Tip.Hash, await node.Storage.Votes.ReadFinalHeight()));
        Assert.Null(await node.Ledger.FindCommits(1));
        Assert.StartsWith("Blocks 2 to 3 were final, and undone", await node.Read(ConditionKind.ConfirmedBlockUndone));
        Assert.Null(await node.Read(ConditionKind.ParentNeeded));
    }

    private static async Task<string?> ReadAfterStall(VotingScene node)
    {
        await node.Read(ConditionKind.ParentNeeded);
        node.Time.Advance(TimeSpan.FromMinutes(1));
        await node.Read(ConditionKind.ParentNeeded);
        return await node.Read(ConditionKind.ParentNeeded);
    }
}
