using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>A node that is behind still gets the votes for every new block. They must leave its writer the time to catch up.</summary>
public sealed class CatchingUpTests
{
    [Fact]
    public async Task A_step_costs_no_more_queries_when_more_blocks_are_missing()
    {
        await using var node = await VotingScene.Start();
        var missing = node.Make(node.Genesis, string.Concat(Enumerable.Repeat("bc", 20)));
        var queries = new List<int>();
        foreach (var block in missing)
        {
            foreach (var sealer in (string[])["b", "c"]) await node.Prepare(block, sealer);
            foreach (var sealer in (string[])["b", "c"]) await node.Commit(block, sealer);
            node.Writer.Stored.Missing.Forget();
            queries.Add(await node.CountChainCalls(() => node.Writer.Settle()));
        }

        Assert.Equal(queries[0], queries[^1]);
        Assert.Equal(missing[^1].Hash, node.Votes.Voter.Wanted?.Hash);

        await node.Append(missing[..10]);
        Assert.Equal(missing[9].Hash, node.State.Final.Hash);
        await node.Append(missing[10..]);
        Assert.Equal(missing[^1].Hash, node.State.Final.Hash);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_missing_block_is_looked_up_once_and_found_when_a_writer_has_stored_it_on_a_side_branch(bool isOwnWriter)
    {
        await using var node = await VotingScene.Start();
        var work = (await node.Storage.Chain.FindHeader((await node.Add(node.Genesis, "bc"))[0].Hash))!.Work;
        var rival = node.Make(node.Genesis, "c")[0];
        await node.Commit(rival, "bc");
        Assert.Equal(0, await node.CountChainCalls(() => node.Writer.Settle()));

        if (isOwnWriter)
        {
            await node.Append(rival);
        }
        else
        {
            await node.Storage.Chain.StoreBranch([new StoredBlock(rival, 1, work)]);
            await node.Writer.CheckTip();
            await node.Writer.Settle();
        }

        Assert.Equal(rival.Hash, node.State.Final.Hash);
    }

    [Fact]
    public async Task Calls_that_wait_for_the_writer_share_one_step()
    {
        await using var node = await VotingScene.Start();
        await node.Add(node.Genesis, "b");
        await node.Restart();   // the tip is no longer in memory, so each step reads it
        var alone = await node.CountChainCalls(() => node.Writer.Settle());

        var together = await node.CountChainCalls(async () =>
        {
            var waiting = new List<Task>();
            await node.Writer.Settle(change: () => waiting.AddRange(Enumerable.Range(0, 50).Select(_ => node.Writer.Settle())));
            await Task.WhenAll(waiting);
        });
        Assert.InRange(together, 1, alone);
    }
}
