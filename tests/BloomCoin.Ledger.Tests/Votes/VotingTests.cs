using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using static BloomCoin.Chain.Finality.VoteKind;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>Votes in the chain's writer (spec/finality 2 and 3). The node is the sealer a.</summary>
public sealed class VotingTests
{
    [Fact]
    public async Task A_lone_sealer_makes_its_block_final_with_one_write()
    {
        await using var node = await VotingScene.Start("a", quorum: 1);
        var before = (await node.Storage.Votes.ReadFence()).Revision;
        await node.Seal(node.Make(node.Genesis, "a")[0]);

        Assert.Equal((1, before + 1), (node.State.Final.Height, (await node.Storage.Votes.ReadFence()).Revision));
    }

    [Fact]
    public async Task A_sealer_prepares_one_block_of_a_height_and_commits_none_below_what_it_has_prepared()
    {
        await using var node = await VotingScene.Start();
        var rivals = node.Make(node.Genesis, "b").Concat(node.Make(node.Genesis, "c")).OrderByDescending(block => block.Hash).ToArray();
        foreach (var rival in rivals) await node.Append(rival);
        Assert.Equal(rivals[1].Hash, node.Writer.Tip.Hash);

        var next = node.Make(rivals[1], "a")[0];
        await node.Seal(next);
        await node.Prepare(rivals[1], "bc");
        Assert.Equal(rivals[1].Hash, node.State.Anchor.Hash);
        Assert.Equal([(Prepare, rivals[0].Hash), (Prepare, next.Hash)], node.OwnVotes);
    }

    [Fact]
    public async Task A_chain_that_leaves_the_final_block_is_ignored_however_long_it_is()
    {
        await using var node = await VotingScene.Start();
        var final = (await node.Add(node.Genesis, "b"))[0];
        await node.Commit(final, "bc");
        var rival = node.Make(node.Genesis, "cbcb");

        Assert.Equal(RefusalKind.NotNews, (await node.Append(rival[..3])).Refusal!.Kind);
        Assert.Equal(RefusalKind.NotNews, (await node.Writer.Offer(TestBranch.BatchOf(rival[3..]), Guid.NewGuid())).Refusal!.Kind);
        Assert.Equal(final.Hash, node.Writer.Tip.Hash);
        Assert.Null(await node.Storage.Chain.FindHeader(rival[0].Hash));
    }

    [Fact]
    public async Task A_quorum_that_comes_before_its_block_makes_it_wanted_and_then_final()
    {
        await using var node = await VotingScene.Start();
        await node.Add(node.Genesis, "bcb");
        var wanted = node.Make(node.Genesis, "cb");
        await node.Commit(wanted[1], "bc");
        Assert.Equal(new BlockId(2, wanted[1].Hash), node.Votes.Voter.Wanted);

        await node.Append(wanted);
        Assert.Equal((wanted[1].Hash, wanted[1].Hash, null), (node.State.Final.Hash, node.Writer.Tip.Hash, node.Votes.Voter.Wanted));
    }

    [Fact]
    public async Task A_vote_that_was_not_stored_never_leaves()
    {
        await using var node = await VotingScene.Start();
        node.Faults.IsBroken = true;
        await Assert.ThrowsAsync<ChainStoreException>(() => node.Add(node.Genesis, "b"));
        Assert.Empty(node.OwnVotes);
        Assert.Empty(node.Voting.GetView().Greeting);

        node.Faults.IsBroken = false;
        await node.Writer.Settle();
        Assert.Equal([(Prepare, node.Writer.Tip.Hash)], node.OwnVotes);
    }

    [Theory]
    [InlineData(true)]    // killed between storing and sending
    [InlineData(false)]   // the acknowledgement of the commit was lost
    public async Task A_vote_that_was_stored_but_not_sent_binds_the_sealer_and_is_repeated(bool isKilled)
    {
        await using var node = await VotingScene.Start();
        var rivals = node.Make(node.Genesis, "b").Concat(node.Make(node.Genesis, "c")).OrderByDescending(block => block.Hash).ToArray();
        node.Faults.LosesAnswers = true;
        await Assert.ThrowsAsync<ChainStoreException>(() => node.Append(rivals[0]));
        node.Faults.LosesAnswers = false;

        if (isKilled) await node.Restart();
        await node.Append(rivals[1]);
        Assert.Equal(rivals[1].Hash, node.Writer.Tip.Hash);
        Assert.Empty(node.OwnVotes);
        Assert.Equal(rivals[0].Hash, Assert.Single(node.Voting.GetView().Greeting).Ballot.Block);
    }

    [Fact]
    public async Task The_final_block_and_the_anchor_survive_a_restart_with_their_votes()
    {
        await using var node = await VotingScene.Start();
        var blocks = await node.Add(node.Genesis, "bc");
        await node.Commit(blocks[0], "bc");
        await node.Prepare(blocks[1], "b");

        await node.Restart();
        await node.Add(blocks[0], "abc");
        Assert.Equal((blocks[0].Hash, blocks[1].Hash), (node.State.Final.Hash, node.Writer.Tip.Hash));
        Assert.Equal(
            [(Commit, 1, 2), (Prepare, 2, 2), (Commit, 2, 1)],
            node.Voting.GetView().Greeting
                .Select(votes => (votes.Ballot.Kind, votes.Ballot.Height, votes.Votes.Count)));
    }

    [Fact]
    public async Task A_superseded_activation_neither_votes_nor_moves_the_tip_off_the_anchor()
    {
        await using var node = await VotingScene.Start();
        var block = (await node.Add(node.Genesis, "b"))[0];
        using var paused = (await node.Restart()).Writer;
        var asleep = await node.Restart();
        await node.Prepare(block, "b");
        var sent = node.OwnVotes.Count();

        await Assert.ThrowsAsync<SupersededException>(() => paused.Append(TestBranch.BatchOf(node.Make(node.Genesis, "cbc"))));
        await Assert.ThrowsAsync<SupersededException>(() => paused.Append(TestBranch.BatchOf(node.Make(block, "c"))));
        await Assert.ThrowsAsync<SupersededException>(() => asleep.AddVotes(node.Sign(Prepare, block, "bc"), Guid.NewGuid()));
        Assert.Equal((block.Hash, sent), ((await node.Storage.Chain.ReadTip())!.Hash, node.OwnVotes.Count()));
    }

    [Fact]
    public async Task Status_names_the_sealers_for_which_finality_waits()
    {
        await using var node = await VotingScene.Start("abcd", quorum: 3);
        var blocks = await node.Add(node.Genesis, "bc");
        await node.Prepare(blocks[1], "b");
        Assert.Null(await node.Read(ConditionKind.FinalityStalled));

        node.Time.Advance(TimeSpan.FromSeconds(51));
        await node.Read(ConditionKind.FinalityStalled);
        var text = await node.Read(ConditionKind.FinalityStalled);
        Assert.Equal([false, false, true, true], "abcd".Select(key => text!.Contains(node.Name(key), StringComparison.Ordinal)));

        await node.Commit(blocks[1], "bcd");
        await node.Read(ConditionKind.FinalityStalled);
        Assert.Null(await node.Read(ConditionKind.FinalityStalled));
    }

    [Fact]
    public async Task Status_names_a_sealer_without_which_blocks_become_final()
    {
        await using var node = await VotingScene.Start();
        var tip = node.Genesis;
        foreach (var sealer in "bababab")
        {
            Assert.Null(await node.Read(ConditionKind.SealerNotVoting));
            tip = node.Make(tip, $"{sealer}")[0];
            await (sealer == 'a' ? node.Seal(tip) : node.Append(tip));
            await node.Prepare(tip, "b");
            await node.Commit(tip, "b");
        }

        Assert.StartsWith($"Blocks become final without a vote of {node.Name('c')}.", await node.Read(ConditionKind.SealerNotVoting));
        Assert.Null(await node.Read(ConditionKind.SealerLate));

        await node.Meet(PeerContact.Complete, new PeerNews { Nodes = Connected.Named($"{node.Keys("c")[0]}") });
        Assert.Null(await node.Read(ConditionKind.SealerNotVoting));
        Assert.Contains($"Running, but late: {node.Name('c')}.", await node.Read(ConditionKind.SealerLate));
        Assert.DoesNotContain("remove", await node.Read(ConditionKind.SealerLate));
        Assert.Equal(node.Keys("c"), node.Writer.End.Connected);

        await node.Prepare(node.Make(tip, "c")[0], "c");
        Assert.Null(await node.Read(ConditionKind.SealerLate));
    }

    [Fact]
    public async Task A_sealer_names_its_disk_after_many_slow_writes_in_a_row_and_until_a_quick_one()
    {
        await using var node = await VotingScene.Start();
        var (tip, writes) = (node.Genesis, 0);
        node.Faults.BeforeSave = () => node.Time.Advance(TimeSpan.FromMilliseconds(300 + writes++));
        while (writes < WriteTimes.LeastSlow)
        {
            Assert.Null(await node.Read(ConditionKind.DiskSlow));
            tip = (await node.Add(tip, writes % 2 == 0 ? "b" : "c"))[0];
        }

        Assert.Contains("at least 300 ms to store a vote, and a sealer needs less than 250 ms", await node.Read(ConditionKind.DiskSlow));
        node.Faults.BeforeSave = null;
        await node.Commit(tip, "bc");
        Assert.Null(await node.Read(ConditionKind.DiskSlow));
    }
}
