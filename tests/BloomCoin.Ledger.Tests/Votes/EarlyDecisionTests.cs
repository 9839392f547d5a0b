using BloomCoin.Abstractions;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Replica;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>No decision of the operator overtakes a running node (spec/finality 4). The only sealer has just been restored.</summary>
public sealed class EarlyDecisionTests : IAsyncLifetime
{
    private const string Standby = "standby:8333";

    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(1), Almost = VoteMemory.LongestRedial - Moment;

    private VotingScene _node = null!;
    private PeerSurvey _survey = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await VotingScene.Start("a", quorum: 1);
        await _node.Seal(_node.MakeBare(_node.Genesis, 'a'));
        await _node.Open(await _node.BackUp());
        await _node.Restart(triesNodes: false);
        _survey = new PeerSurvey(_node.Voting, _node, _node.Time);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task The_time_counts_from_the_first_report_of_a_gateway()
    {
        await AssertHeldAfter(TimeSpan.Zero);
        await AssertHeldAfter(Almost);
        _node.Sync = Reporting(hasBlocks: true);
        await AssertHeldAfter(TimeSpan.Zero);
        await AssertHeldAfter(Almost);

        await Pass(Moment);

        Assert.True((await _node.Voting.DeclareLost(Standby)).IsLost);
        Assert.True(await _node.Voting.Resume());
    }

    [Fact]
    public async Task Without_a_gateway_the_time_counts_from_the_start()
    {
        await AssertHeldAfter(Almost);

        await Pass(Moment);

        Assert.True(await _node.Voting.Resume());
    }

    [Fact]
    public async Task No_time_ends_the_hold_while_blocks_of_a_peer_are_to_come_and_a_held_decision_is_not_kept()
    {
        _node.Sync = Reporting(hasBlocks: false);
        await AssertHeldAfter(TimeSpan.Zero);
        await AssertHeldAfter(TimeSpan.FromHours(1));

        _node.Sync = Reporting(hasBlocks: true);
        await Pass(Moment);

        Assert.Equal((false, true), (_node.Voting.ListKnownNodes().IsTooEarly, _node.Writer.End.IsSealingHeld));
        Assert.Equal([Standby], _node.Votes.Recovery.Status.Awaited);
    }

    [Fact]
    public async Task A_new_wait_needs_new_news()
    {
        await Pass(VoteMemory.LongestRedial);
        _node.Votes.Recovery.Suspect(WaitCause.LostWrites);

        Assert.False(await _node.Voting.Resume());   // before the step that stores the wait
        Assert.False(await _node.Voting.Resume());

        await Pass(Moment);
        Assert.True(await _node.Voting.Resume());
    }

    private static SyncStatus Reporting(bool hasBlocks) =>
        new(false, null, 1, 1, 1) { Dialled = [new DialledPeer(Standby, null)], HasTriedPeers = hasBlocks };

    private Task Pass(TimeSpan time)
    {
        _node.Time.Advance(time);
        return _survey.Run();
    }

    private async Task AssertHeldAfter(TimeSpan time)
    {
        await Pass(time);
        Assert.True(await _node.Voting.DeclareLost(Standby) is { IsLost: false, IsTooEarly: true });
        Assert.True(await _node.Voting.DeclareAllLost("10.0.0.2") is { IsLost: false, IsTooEarly: true });
        Assert.False(await _node.Voting.Resume());
        Assert.True(_node.Voting.ListKnownNodes().IsTooEarly && _node.Writer.End.IsSealingHeld);
    }
}
