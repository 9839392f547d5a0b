using BloomCoin.Abstractions;
using BloomCoin.Chain.Amendments;
using BloomCoin.Keys;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Peering;
using static BloomCoin.Chain.Finality.VoteKind;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>The node is the sealer a, whose key agent gives wrong signatures until the test repairs it.</summary>
[Trait("Needs", "Time")]
public sealed class FailingAgentTests
{
    private KeyAgent _agent = null!;
    private bool _isRepaired;
    private int _requests;

    [Fact]
    public async Task The_sealer_asks_once_stores_and_sends_nothing_and_votes_after_a_probe_without_a_new_block()
    {
        await using var node = await Start();
        var blocks = await node.Add(node.Genesis, "bc");
        await node.Prepare(blocks[0], "bc");
        await node.Commit(blocks[0], "bc");
        Assert.Equal((1, 1, SealWait.Signer), (_requests, node.State.Final.Height, node.Writer.End.Hold));
        Assert.True(node.State is { OwnPrepare: null, OwnCommit: null });
        Assert.Empty(node.OwnVotes);

        node.FinalityChanges.Clear();
        await Repair(node);
        Assert.Equal([(Prepare, blocks[1].Hash)], node.OwnVotes);
        Assert.False(node.Writer.End.IsSealingHeld);
        Assert.Contains(node.FinalityChanges, change => change.SealingChanged);
    }

    [Fact]
    public async Task The_sealer_blames_no_other_sealer_for_the_stall()
    {
        await using var node = await Start();
        await node.Add(node.Genesis, "b");
        await node.ReadAfterStall();
        Assert.Empty(node.Conditions.Active);
        await Repair(node);
        Assert.NotNull(await node.Read(ConditionKind.FinalityStalled));
    }

    [Fact]
    public async Task An_approval_is_refused_and_can_be_repeated()
    {
        await using var node = await Start();
        var amendment = node.Propose(new NetworkChange { FeeRate = 2 }, "b").Amendment;
        Assert.Equal(ApprovalReport.AgentDown, await node.Amending.Approve(amendment));
        Assert.Empty(node.Amending.GetView().Open);
        await Repair(node);
        Assert.Equal(node.Keys("a"), (await node.Amending.Approve(amendment)).Proposal!.Keys);
    }

    [Fact]
    public async Task A_restored_sealer_serves_its_gateways_and_signs_its_request_for_a_block_later()
    {
        await using var node = await Start();
        await node.Open(await node.BackUp());
        await node.Restart();
        node.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Null(node.Voting.GetView().BlockRequest);
        await Repair(node);
        Assert.NotNull(node.Voting.GetView().BlockRequest);
    }

    private async Task<VotingScene> Start()
    {
        var node = await VotingScene.Start();
        node.OpenKey = key => new PrivateKey(key.Address, _agent = new(key.Address, message => Sign(key, message)) { FailsFast = true });
        await node.Restart();
        return node;
    }

    private byte[] Sign(PrivateKey key, byte[] message)
    {
        _requests++;
        return key.SignBytes(_isRepaired ? message : [.. message, 0]);
    }

    private Task Repair(VotingScene node)
    {
        _isRepaired = true;
        Assert.Null(_agent.Probe());
        return node.Writer.Settle();
    }
}
