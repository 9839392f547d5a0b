using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>What the sealer a of four knows about who is there, and about its own backlog (spec/networks 2.9).</summary>
public sealed class AttendanceTests : IAsyncLifetime
{
    private VotingScene _node = null!;
    private Block _tip = null!;

    private Hash256[]? Absent => _node.Writer.End.Absent;

    public async ValueTask InitializeAsync()
    {
        _node = await VotingScene.Start("abcd", quorum: 3);
        _tip = _node.Genesis;
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_sealer_without_a_connection_is_absent_after_two_final_blocks_without_its_vote()
    {
        await Finish("b", voters: "bc");
        Assert.Empty(Absent!);
        await Finish("c", voters: "bc");
        Assert.Equal(_node.Keys("d"), Absent);
        await Finish("d", voters: "cd");
        Assert.Empty(Absent!);
    }

    [Fact]
    public async Task A_connected_sealer_is_there_although_its_votes_come_too_late()
    {
        await Connect("d");
        await Finish("bcd", voters: "bc");
        Assert.Empty(Absent!);
    }

    [Fact]
    public async Task A_lost_connection_counts_without_a_block_and_until_the_next_vote()
    {
        await Connect("bcd");
        await Finish("b", voters: "bcd");
        _node.FinalityChanges.Clear();
        await Connect("bc");
        Assert.Equal(_node.Keys("d"), Absent);
        Assert.Contains(_node.FinalityChanges, change => change.ConcernsMiners);
        await Finish("c", voters: "bcd");
        Assert.Empty(Absent!);
    }

    [Fact]
    public async Task A_node_that_is_cut_off_from_the_quorum_calls_nobody_absent()
    {
        await Connect("bcd");
        await Connect("b");
        Assert.Null(Absent);
    }

    [Fact]
    public async Task The_status_names_a_sealer_that_keeps_voting_without_a_connection()
    {
        await Connect("bc");
        await Finish("b", voters: "bcd");
        _node.Time.Advance(Attendance.TimeToConnect);
        Assert.Null(await _node.Read(ConditionKind.SealerNotConnected));   // it may have stopped since
        await Finish("c", voters: "bcd");
        Assert.Contains($"no connection to {_node.Name('d')}, whose", await _node.Read(ConditionKind.SealerNotConnected));
        await Connect("bcd");
        Assert.Null(await _node.Read(ConditionKind.SealerNotConnected));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_sealer_that_has_seen_a_higher_final_block_waits_for_it_but_not_for_ever(bool arrives)
    {
        var missed = _node.Make(_tip, "bc");
        await _node.Commit(missed[^1], "bc");
        await _node.Writer.Settle();
        Assert.Null(_node.Writer.End.Hold);
        await _node.Commit(missed[^1], "d");
        Assert.Equal(SealWait.Sync, _node.Writer.End.Hold);
        Assert.Equal(0, (await _node.Seal(_node.Make(_tip, "a")[0])).Accepted);

        if (arrives) await _node.Append(missed);
        else _node.Time.Advance(SealGate.LongestCatchUp);
        await _node.Writer.Settle();
        Assert.Null(_node.Writer.End.Hold);
    }

    private Task Connect(string keys) =>
        _node.Meet(PeerContact.Complete, new PeerNews { Nodes = Connected.Named([.. _node.Keys(keys).Select(key => $"{key}")]) });

    private async Task Finish(string sealers, string voters)
    {
        foreach (var sealer in sealers)
        {
            _tip = (await _node.Add(_tip, $"{sealer}"))[0];
            await _node.Prepare(_tip, voters);
            await _node.Commit(_tip, voters);
            Assert.Equal(_tip.Hash, _node.State.Final.Hash);
        }
    }
}
