using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using static BloomCoin.Ledger.Tests.Support.Connected;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>An only sealer never decides by itself that history is lost (spec/finality 4.4). The sealer has the key a.</summary>
public sealed class OnlySealerTests : IAsyncLifetime
{
    private const string Standby = "standby:8333";

    private static readonly TimeSpan LongStop = SealerWait.LongestQuickStop + TimeSpan.FromSeconds(1);

    private static readonly PeerNews Silence =
        new() { Dialled = [new DialledPeer(Standby, null) { IsConfigured = true }, new DialledPeer("seed:8333", null)] };

    private VotingScene _node = null!;

    private bool Waits => _node.Writer.End.IsSealingHeld;

    public async ValueTask InitializeAsync() => _node = await VotingScene.Start("a", quorum: 1);

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_chain_begins_once_and_neither_time_nor_a_peer_without_blocks_begins_another()
    {
        Assert.False(Waits);
        await _node.Empty();
        _node.Time.Advance(TimeSpan.FromDays(30));
        await _node.Meet(PeerContact.Complete, new PeerNews { Nodes = [Peer('1')] });

        Assert.True(Waits);
        var status = await _node.Read(ConditionKind.SealerWaits);
        Assert.Matches(
            "does not begin a new chain.* every payment since 2026-01-01 00:00:00Z.* backup.* bloom network begin.* new network$", status);
        Assert.DoesNotContain("resume", status, StringComparison.Ordinal);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task The_operator_cannot_resume_the_founder_on_a_store_without_a_block(bool isRestored)
    {
        var early = await _node.BackUp();
        await Seal();
        await (isRestored ? _node.Open(early) : _node.Empty());
        await _node.Restart();
        await _node.Meet(PeerContact.Complete);

        Assert.False(await _node.Voting.Resume());
        await _node.Meet(PeerContact.Complete);

        Assert.True(Waits);
        Assert.Equal(isRestored ? FirstStartState.NeedsChain : FirstStartState.Waiting, (await _node.Voting.FindFirstStart()).State);
        Assert.DoesNotContain("resume", await _node.Read(ConditionKind.SealerWaits), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_permission_that_comes_after_the_start_lets_an_empty_sealer_try_its_peers_and_begin()
    {
        await _node.Empty();
        var id = (await _node.Voting.FindFirstStart()).NodeId!.Value;
        Assert.Equal((FirstStartState.Permitted, true), ((await _node.Voting.PermitFirstStart(id)).State, Waits));

        await _node.Meet(PeerContact.Complete);
        Assert.Equal((FirstStartState.Begun, false), ((await _node.Voting.PermitFirstStart(id)).State, Waits));

        await _node.Empty();
        Assert.Equal(FirstStartState.Waiting, (await _node.Voting.PermitFirstStart(id)).State);   // it was for the former store
    }

    [Theory]
    [InlineData("restored"), InlineData("restored without a block"), InlineData("copied"), InlineData("synced")]
    [InlineData("stopped"), InlineData("another key")]
    public async Task A_permission_ends_no_other_wait(string cause)
    {
        var early = await _node.BackUp();
        var block = await Seal();
        if (cause == "stopped") await Stop(LongStop);
        else if (cause is "synced" or "another key") await _node.Empty();
        else await _node.Open(cause == "copied" ? _node.Replicate() : cause == "restored" ? await _node.BackUp() : early);
        if (cause == "synced") await _node.Append(block);
        if (cause != "stopped") await _node.Restart(cause == "another key" ? 'b' : 'a');

        var id = (await _node.Voting.FindFirstStart()).NodeId!.Value;
        Assert.NotEqual(FirstStartState.Permitted, (await _node.Voting.PermitFirstStart(id)).State);
        if (cause == "another key") return;
        await _node.Meet(PeerContact.Partial, Silence);
        Assert.True(Waits);
    }

    [Fact]
    public async Task A_sealer_whose_clock_was_set_back_names_the_clock_until_it_has_passed_the_last_block()
    {
        await Seal();
        _node.Time.Error = -TimeSpan.FromHours(1);
        Assert.Matches("last block is dated 2026-01-01 00:01:01Z.* goes on by itself", await _node.Read(ConditionKind.ClockDiffers));

        _node.Time.Advance(TimeSpan.FromHours(1));
        Assert.Null(await _node.Read(ConditionKind.ClockDiffers));
    }

    [Fact]
    public async Task The_permission_to_begin_outlasts_a_failed_write_and_a_crash()
    {
        (_node.MayBeginChain, _node.Faults.IsBroken) = (true, true);
        await Assert.ThrowsAnyAsync<Exception>(_node.Empty);
        _node.Faults.IsBroken = false;
        await _node.Writer.Settle();
        Assert.False(_node.MayBeginChain);
        await _node.Restart();
        await _node.Meet(PeerContact.Complete);

        Assert.False(Waits);
    }

    [Fact]
    public async Task A_start_on_a_store_with_the_chain_uses_a_permission_up()
    {
        await Seal();
        _node.MayBeginChain = true;
        await _node.Restart();

        Assert.False(_node.MayBeginChain);
    }

    [Fact]
    public async Task The_chain_of_a_peer_may_be_too_short_so_an_emptied_sealer_still_needs_the_operator()
    {
        var block = await Seal();
        await _node.Empty();
        await _node.Append(block);
        await _node.Commit(block, "a");
        await _node.Meet(PeerContact.Complete, new PeerNews { Nodes = [Peer('1')] });

        Assert.True(Waits);
        var time = Stall.Format(DateTimeOffset.FromUnixTimeSeconds(block.Header.Timestamp));
        Assert.Matches($"last final block is 1, of {time}.* run bloom resume$", await _node.Read(ConditionKind.SealerWaits));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_key_that_becomes_the_only_sealer_begins_its_term_only_with_the_operator(bool hasKeyBefore)
    {
        var last = await Seal();
        await _node.Restart(hasKeyBefore ? 'b' : 'a');
        await _node.Meet(PeerContact.Complete);
        await _node.Redefine(new SealerChange(2, _node.Keys("b")) { Quorum = 1, Parent = last.Hash });
        await _node.Restart('b');
        await _node.Meet(PeerContact.Complete);
        Assert.True(Waits);

        await _node.Voting.Resume();
        await _node.Restart('b');
        Assert.False(Waits);
    }

    [Fact]
    public async Task A_quick_restart_of_an_idle_sealer_needs_no_peer()
    {
        await Seal();
        _node.Time.Advance(TimeSpan.FromHours(1));
        await _node.Writer.Settle();
        await Stop(TimeSpan.FromSeconds(45));

        Assert.False(Waits);
    }

    [Fact]
    public async Task After_a_long_stop_a_sealer_without_configured_peers_goes_on()
    {
        await Seal();
        await Stop(LongStop, new PeerNews { Dialled = [Silence.Dialled[1]] });

        Assert.False(Waits);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task After_a_long_stop_a_configured_peer_must_answer_or_be_declared_lost(bool answers)
    {
        await Seal();
        await Stop(LongStop);
        await Stop(TimeSpan.Zero);
        await _node.Meet(PeerContact.Partial, new PeerNews { LacksGateway = true });
        await _node.Meet(PeerContact.Partial, Silence);
        Assert.True(Waits);
        var status = await _node.Read(ConditionKind.SealerWaits);
        Assert.Matches($"last final block is 1, of .* No answer from: {Standby}. .* run bloom lost {Standby}$", status);

        if (answers) await _node.Meet(PeerContact.Partial, Silence with { Nodes = [Peer('1', at: Standby)] });
        else await _node.Voting.DeclareLost(Standby);
        Assert.False(Waits);
    }

    [Fact]
    public async Task A_peer_that_shows_a_forgotten_block_proves_the_rollback_and_leaves_the_decision_to_the_operator()
    {
        var later = _node.Make(await Seal(), "a");
        await Stop(LongStop);
        await _node.Append(later);
        await _node.Meet(PeerContact.Complete, Silence with { Nodes = [Peer('1', at: Standby)] });

        Assert.True(Waits);
        Assert.EndsWith("run bloom resume", await _node.Read(ConditionKind.SealerWaits));
    }

    [Fact]
    public async Task One_of_several_sealers_does_not_wait_after_a_long_stop()
    {
        await using var node = await VotingScene.Start("ab", quorum: 2);
        await node.Writer.Settle();
        node.Time.Advance(LongStop);
        await node.Restart(triesNodes: false);
        await node.Meet(PeerContact.Partial, Silence);

        Assert.Equal((false, null), (node.Writer.End.IsSealingHeld, node.State.RanAt));
    }

    private async Task<Block> Seal()
    {
        var block = _node.Make(_node.Genesis, "a")[0];
        await _node.Seal(block);
        await _node.Writer.Settle();
        Assert.Equal(1, _node.State.Final.Height);
        return block;
    }

    /// <summary>Starts the node after some time, and lets it try its peers in vain.</summary>
    private async Task Stop(TimeSpan duration, PeerNews? news = null)
    {
        _node.Time.Advance(duration);
        await _node.Restart(triesNodes: false);
        await _node.Meet(PeerContact.Partial, news ?? Silence);
    }
}
