using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>The writer is asked about blocks before it has noticed that its database has gone back.</summary>
public sealed class UnnoticedFailoverTests
{
    [Fact]
    public async Task The_final_block_is_not_taken_for_one_that_contradicts_it()
    {
        await using var node = await VotingScene.Start();
        var standby = node.Replicate();
        var blocks = await node.Add(node.Genesis, "b");
        await node.Commit(blocks[0], "bc");

        await node.Open(standby);
        Assert.Null((await node.Append(blocks)).Refusal);
        await node.Commit(node.Make(blocks[0], "c")[0], "bc");
        Assert.Null(node.State.Contradiction);
    }
}
