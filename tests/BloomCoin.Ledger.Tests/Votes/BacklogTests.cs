using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>A slow store lets blocks and votes pile up. No call may cost more for that, and no sealer gets the blame.</summary>
public sealed class BacklogTests
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task Pushed_blocks_that_wait_together_cost_the_same_calls_however_many_they_are(bool areStored)
    {
        var calls = new List<int>();
        foreach (var pairs in (int[])[2, 20])
        {
            await using var node = await VotingScene.Start();
            var blocks = node.Make(node.Genesis, Turns(pairs));
            if (areStored) await node.Append(blocks);
            calls.Add(await node.CountChainCalls(async () => Assert.All(
                await OfferTogether(node, blocks),
                report => Assert.Equal((1, areStored ? 0 : 1, null), (report.Accepted, report.New, report.Refusal)))));
            Assert.Equal(blocks[^1].Hash, node.Writer.Tip.Hash);
        }

        Assert.Equal(calls[0], calls[1]);
    }

    [Fact]
    public async Task Orphans_cost_the_same_calls_however_many_they_are_also_when_the_sync_brings_some_of_them_again()
    {
        var calls = new List<int>();
        foreach (var pairs in (int[])[4, 40])
        {
            await using var node = await VotingScene.Start();
            var blocks = node.Make(node.Genesis, Turns(pairs));
            calls.Add(await node.CountChainCalls(async () =>
            {
                Assert.All(await OfferTogether(node, blocks[1..]), report => Assert.Equal(RefusalKind.Orphan, report.Refusal?.Kind));
                Assert.Equal(pairs, (await node.Append(blocks[..pairs])).New);
                Assert.Equal((blocks[^1].Hash, 0), (node.Writer.Tip.Hash, node.Writer.Orphans));
                var again = await node.Append(blocks[pairs..]);
                Assert.Equal((pairs, 0), (again.Accepted, again.New));
            }));
        }

        Assert.Equal(calls[0], calls[1]);
    }

    [Fact]
    public async Task An_invalid_block_among_waiting_ones_costs_only_itself_and_its_descendants()
    {
        await using var node = await VotingScene.Start();
        var reports = await OfferTogether(node, node.Make(node.Genesis, "bccbc"));
        RefusalKind?[] expected = [null, null, RefusalKind.Condemned, RefusalKind.Condemned, RefusalKind.Condemned];
        Assert.Equal(expected, reports.Select(report => report.Refusal?.Kind));
        Assert.Equal((2, 0), (node.Writer.Tip.Height, node.Writer.Orphans));
    }

    [Fact]
    public async Task A_failed_write_fails_all_blocks_that_share_it()
    {
        await using var node = await VotingScene.Start();
        var (blocks, offers) = (node.Make(node.Genesis, "bcb"), new List<Task<AppendReport>>());
        await node.Writer.Settle(change: () =>
        {
            offers.AddRange(blocks.Select(node.Offer));
            node.Faults.IsBroken = true;
        }).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        foreach (var offer in offers) await Assert.ThrowsAsync<ChainStoreException>(() => offer);
    }

    [Fact]
    public async Task A_block_on_a_side_branch_counts_against_its_key_also_when_it_waits_with_its_parent()
    {
        await using var node = await VotingScene.Start();
        await node.Add(node.Genesis, "bcbc");
        var parents = node.MakeTwins(node.Genesis, 'c', 2);
        await node.Offer(parents[0]);
        foreach (var twin in node.MakeTwins(parents[0], 'b', 2)) Assert.Null((await node.Offer(twin)).Refusal);

        var reports = await OfferTogether(node, [parents[1], node.MakeBare(parents[1], 'b')]);
        Assert.Equal([null, RefusalKind.NotNews], reports.Select(report => report.Refusal?.Kind));
    }

    [Fact]
    public async Task Finality_follows_each_write_although_the_node_cannot_keep_the_votes_of_its_whole_backlog()
    {
        await using var node = await VotingScene.Start();
        var blocks = node.Make(node.Genesis, Turns(100));
        foreach (var block in blocks)
        {
            await node.Prepare(block, "bc");
            await node.Commit(block, "bc");
        }

        foreach (var some in blocks.Chunk(25))
        {
            await node.Append(some);
            Assert.InRange(node.Writer.Tip.Height - node.State.Final.Height, 0, 12);
        }

        Assert.Equal(blocks[^1].Hash, node.State.Final.Hash);
    }

    [Theory, InlineData(true, true, false), InlineData(true, false, true), InlineData(false, true, true)]
    public async Task Sealers_are_spared_the_blame_only_if_a_slow_part_holds_up_the_writer(bool isSlow, bool isHeldUp, bool blames)
    {
        await using var node = await VotingScene.Start();
        await node.Add(node.Genesis, "b");
        node.Conditions.Report(ConditionKind.DatabaseSlow, isSlow ? "slow" : null);
        node.Writer.Stored.IsUncertain = isHeldUp;
        await node.ReadAfterStall();
        Assert.Equal(blames, await node.Read(ConditionKind.FinalityStalled) is not null);
    }

    private static string Turns(int pairs) => string.Concat(Enumerable.Repeat("bc", pairs));

    /// <summary>Pushes blocks while the writer is busy.</summary>
    private static async Task<AppendReport[]> OfferTogether(VotingScene node, Block[] blocks)
    {
        var offers = new List<Task<AppendReport>>();
        await node.Writer.Settle(change: () => offers.AddRange(blocks.Select(node.Offer)));
        return await Task.WhenAll(offers);
    }
}
