using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>The miner of the sealer a has a block while that of another sealer is being judged (spec/networks 2.9).</summary>
public sealed class RivalTests
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task The_own_block_gives_way_unless_the_rival_takes_longer_than_a_block_time(bool isCostly)
    {
        await using var node = await VotingScene.Start();
        var (rival, own, judged) = (node.Make(node.Genesis, "b")[0], node.Make(node.Genesis, "a")[0], new TaskCompletionSource());
        node.Cores.HoldNext(judged.Task);
        var offered = node.Writer.Offer(TestBranch.BatchOf([rival]), Guid.NewGuid());
        var sealing = node.Seal(own);

        if (isCostly) node.Time.Advance(node.Network.BlockTime);
        else judged.SetResult();
        Assert.Equal(isCostly ? (1, own.Hash) : (0, rival.Hash), ((await sealing).Accepted, (await sealing).Tip.Hash));
        judged.TrySetResult();
        Assert.Null((await offered).Refusal);
    }
}
