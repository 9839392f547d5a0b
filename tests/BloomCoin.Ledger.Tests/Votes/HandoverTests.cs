using BloomCoin.Chain;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using static BloomCoin.Chain.Finality.VoteKind;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>Definitions that change while the node runs (spec/finality 2 and 5). The node is the sealer a.</summary>
public sealed class HandoverTests
{
    [Fact]
    public async Task A_block_of_the_new_sealers_is_prepared_only_with_a_quorum_of_the_old_ones_too()
    {
        await using var node = await VotingScene.Start("bcd");
        await node.Redefine(new SealerChange(2, node.Keys("aef")));
        var blocks = await node.Add(node.Genesis, "be");
        await node.MeetSealers("ef");
        await node.Prepare(blocks[1], "efb");
        Assert.Equal([(Prepare, blocks[1].Hash)], node.OwnVotes);

        Assert.StartsWith("The handover to the new sealers cannot succeed", await node.ReadAfterStall());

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
        await node.MeetSealers("ce");

        Assert.Equal(blocks[1].Hash, node.State.Anchor.Hash);
        Assert.Equal([(Prepare, blocks[1].Hash)], node.OwnVotes);
        Assert.StartsWith("The definition came too late", await node.ReadAfterStall());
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
}
