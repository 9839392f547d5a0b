using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Grains.Health;
using BloomCoin.Grains.Tests.Health;
using BloomCoin.Grains.Workers;
using BloomCoin.Ledger.Replica;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging.Abstractions;
using static BloomCoin.Chain.Finality.VoteKind;

namespace BloomCoin.Grains.Tests.Finality;

/// <summary>What the Ledger grain and the incidents report about votes. BloomCoin.Ledger.Tests has the other tests of the votes.</summary>
public sealed class FinalityReportTests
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
        Assert.Equal([(2, true), (2, true), (3, false)], (await LedgerOf(node).ListBlocks(1, 3)).Select(Describe));

        static (int, bool) Describe(BlockSummary block) => (block.Confirmations!.Majority, block.Confirmations.IsFinal);
    }

    [Fact]
    public async Task Parent_drops_the_later_blocks_that_the_new_list_does_not_allow_and_the_sealer_votes_anew()
    {
        await using var node = await VotingScene.Start();
        var blocks = await node.Add(node.Genesis, "bcb");
        await node.Redefine(new SealerChange(2, node.Keys("acd")) { Parent = blocks[0].Hash });
        Assert.Equal((blocks[0].Hash, blocks[1].Hash), (node.State.Final.Hash, node.Writer.Tip.Hash));
        Assert.Equal([(Prepare, blocks[2].Hash), (Prepare, blocks[1].Hash)], node.OwnVotes);
        Assert.True((await LedgerOf(node).GetBlockAt(1))!.Confirmations!.IsFinal);

        await node.Restart();
        await node.Add(blocks[2], "dc");
        await node.Prepare(blocks[1], "d");
        await node.Commit(blocks[1], "d");
        Assert.Equal((blocks[1].Hash, blocks[1].Hash), (node.State.Final.Hash, node.Writer.Tip.Hash));
        Assert.Null(await DescribeUndone(node));
    }

    [Fact]
    public async Task A_receipt_below_a_parent_reaches_up_to_it()
    {
        await using var node = await VotingScene.Start();
        var blocks = await node.Add(node.Genesis, "bcb");
        foreach (var block in blocks) await node.Commit(block, "bc");
        Assert.Equal(blocks[0].Hash, (await LedgerOf(node).FindReceiptVotes(1))!.Commits.Ballot.Block);

        await node.Redefine(new SealerChange(4, node.Keys("abd")) { Parent = blocks[2].Hash });
        Assert.Equal(blocks[2].Hash, (await LedgerOf(node).FindReceiptVotes(1))!.Commits.Ballot.Block);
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
        Assert.Null(await LedgerOf(node).FindCommits(1));
        Assert.StartsWith("Blocks 2 to 3 were final, and undone", await DescribeUndone(node));
        Assert.Null(await node.Read(ConditionKind.ParentNeeded));
    }

    [Fact]
    public async Task A_sealer_prepares_its_tip_commits_what_a_quorum_has_prepared_and_announces_the_final_block()
    {
        await using var node = await VotingScene.Start();
        var block = (await node.Add(node.Genesis, "b"))[0];
        Assert.Equal([(Prepare, block.Hash)], node.OwnVotes);

        Assert.True(await node.Prepare(block, "b"));
        Assert.False(await node.Prepare(block, "b"));
        Assert.Equal([(Prepare, block.Hash), (Commit, block.Hash)], node.OwnVotes);
        Assert.False((await LedgerOf(node).GetBlockAt(1))!.Confirmations!.IsFinal);

        await node.Commit(block, "c");
        Assert.Equal(node.Keys("ac").Order(), node.Sent[^1].Final!.Keys.Order());
        Assert.Equal(new Confirmations(2, 3) { Quorum = 2 }, (await LedgerOf(node).GetBlockAt(1))!.Confirmations);
        Assert.Equal(node.Sent[^1].Final!.ToArray(), (await LedgerOf(node).FindCommits(0))!.ToArray());
        Assert.Equal(1, node.Writer.End.FinalHeight);
        Assert.Null(await LedgerOf(node).FindCommits(2));
    }

    [Fact]
    public async Task Blocks_of_all_sealers_confirm_nothing_without_votes()
    {
        await using var node = await VotingScene.Start("abcde", quorum: 4);
        var blocks = await node.Add(node.Genesis, "bcdebcde");
        Assert.All(await LedgerOf(node).ListBlocks(1, 8), block => Assert.InRange(block.Confirmations!.Sealers, 1, 2));

        await node.Commit(blocks[5], "bcde");
        Assert.Equal("44444421", string.Concat((await LedgerOf(node).ListBlocks(1, 8)).Select(block => block.Confirmations!.Sealers)));
    }

    [Fact]
    public async Task The_anchor_takes_the_tip_to_a_shorter_chain_and_back()
    {
        await using var node = await VotingScene.Start();
        var longer = await node.Add(node.Genesis, "bcb");
        var shorter = await node.Add(node.Genesis, "c");

        await node.Prepare(shorter[0], "bc");
        Assert.Equal(
            (shorter[0].Hash, 3, true), ((await node.Storage.Chain.ReadTip())!.Hash, node.Tips[^1].Undone, node.Tips[^1].IsByVotes));
        Assert.Equal(3, (await node.Storage.Mempool.ReadUndone(10)).Count);
        Assert.Equal(0ul, (await LedgerOf(node).GetBalance(node.Keys("b")[0])).Total);

        var fourth = await node.Add(longer[2], "c");
        Assert.Equal(shorter[0].Hash, node.Writer.Tip.Hash);

        await node.Prepare(longer[1], "bc");
        Assert.Equal(fourth[0].Hash, node.Writer.Tip.Hash);
        Assert.Equal(2, (await LedgerOf(node).GetBalance(node.Keys("b")[0])).Outputs);
        Assert.Null(await DescribeUndone(node));
    }

    [Fact]
    public async Task A_late_file_under_which_finality_goes_on_needs_no_parent_and_receipts_use_the_new_votes()
    {
        await using var node = await VotingScene.Start();
        var blocks = await node.Add(node.Genesis, "bcbcb");
        foreach (var block in blocks) await node.Commit(block, "bc");
        await node.Redefine(new SealerChange(2, node.Keys("abc")) { Quorum = 3 });
        Assert.Null(await node.Read(ConditionKind.ParentNeeded));
        Assert.Equal(1, (await LedgerOf(node).FindCommits(1))!.Ballot.Height);
        Assert.Null(await LedgerOf(node).FindCommits(2));

        var next = await node.Add(blocks[^1], "cb");
        await node.Commit(next[0], "abc");
        Assert.Equal(6, (await LedgerOf(node).FindCommits(2))!.Ballot.Height);
        Assert.Null(await node.ReadAfterStall());
        Assert.NotNull(await node.Read(ConditionKind.FinalityStalled));
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_node_that_joins_asks_for_a_quorum_in_every_stretch_and_keeps_past_ones()
    {
        await using var node = await VotingScene.Start();
        var blocks = await node.Add(node.Genesis, string.Concat(Enumerable.Repeat("bc", 1_001)));
        await node.Commit(blocks[^1], "bc");
        Assert.Equal(1, await node.Voting.FindMissing(0));
        Assert.Null(await node.Voting.FindMissing(2));
        Assert.True(await node.Voting.IsFinal(7, blocks[6].Hash));
        Assert.False(await node.Voting.IsFinal(8, blocks[6].Hash));

        await node.Commit(blocks[6], "bc");
        Assert.Equal((7, 2_002), ((await LedgerOf(node).FindCommits(1))!.Ballot.Height, node.State.Final.Height));
        Assert.Null(await node.Voting.FindMissing(0));
    }

    private static LedgerGrain LedgerOf(VotingScene node)
    {
        var (chain, coins) = (node.Storage.Chain, node.Storage.Coins);
        var queries = new BlockQueries(chain, coins, node.Storage.Votes, node.Network, null!);
        return new(chain, coins, queries, new(queries, coins, node.Time), new(coins, node.Network, null!),
            null!, node.Network, node.Time);
    }

    private static async Task<string?> DescribeUndone(VotingScene node)
    {
        var conditions = new SiloConditions(node.Time);
        var incidents = new IncidentWatch(node.Network, node.Storage.Chain, conditions, node.Time, NullLogger<ChainWatch>.Instance);
        node.Tips.ForEach(incidents.Take);
        node.FinalityChanges.ForEach(incidents.Take);
        await incidents.Report(node.Writer, new IncidentStorage());
        return conditions.Active.FirstOrDefault(condition => condition.Kind == ConditionKind.ConfirmedBlockUndone)?.Text;
    }
}
