using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>The chain has moved to another silo, and its sealer a is slow to try its peers. A condition asks for an operator.</summary>
public sealed class SlowStartTests
{
    [Fact]
    public async Task A_start_needs_an_operator_only_after_90_s_and_not_while_the_node_catches_up()
    {
        await using var node = await VotingScene.Start();
        await node.Restart(triesNodes: false);
        node.Time.Advance(TimeSpan.FromSeconds(89));
        Assert.Null(await node.Read(ConditionKind.SealerWaits));

        node.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Contains("Check that a gateway runs", await node.Read(ConditionKind.SealerWaits));

        await node.Voting.ReportPeers(new PeerNews { IsBehind = true });
        Assert.True(node.Writer.End.IsSealingHeld);
        Assert.Null(await node.Read(ConditionKind.SealerWaits));
    }

    [Fact]
    public async Task A_sealer_that_starts_blames_no_other_sealer_for_a_stall()
    {
        await using var node = await VotingScene.Start();
        await node.Restart(triesNodes: false);
        await node.Add(node.Genesis, "bcb");
        for (var second = 0; second < 88; second += 2, node.Time.Advance(TimeSpan.FromSeconds(2)))
            Assert.Null(await node.Read(ConditionKind.FinalityStalled) ?? await node.Read(ConditionKind.TooFewSealers));

        node.Time.Advance(TimeSpan.FromSeconds(2));
        Assert.NotNull(await node.Read(ConditionKind.FinalityStalled) ?? await node.Read(ConditionKind.TooFewSealers));
    }

    [Fact]
    public async Task A_sealer_that_starts_does_not_report_its_own_missing_votes()
    {
        await using var node = await VotingScene.Start();
        await node.Restart(triesNodes: false);
        var block = node.Genesis;
        foreach (var sealer in "bcbcbcbcbc")
        {
            block = (await node.Add(block, $"{sealer}"))[0];
            await node.Prepare(block, "bc");
            await node.Commit(block, "bc");
            Assert.Null(await node.Read(ConditionKind.SealerLate) ?? await node.Read(ConditionKind.SealerNotVoting));
        }

        node.Time.Advance(RecoveryStatus.LongestStart);
        Assert.Contains("(this node)", await node.Read(ConditionKind.SealerLate) ?? await node.Read(ConditionKind.SealerNotVoting));
    }
}
