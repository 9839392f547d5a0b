using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Sync;

/// <summary>
/// Continuation after the loss of a silo, a gateway or the store (internals/scenarios 25), and after a round without progress (spec/wire-protocol 6.2,
/// sync_timeout).
/// </summary>
public sealed class RecoveryTests
{
    private static readonly TestBranch Branch = TestBranch.FromGenesis().Extend(6_000, nonce: 1);

    private readonly SyncScene _scene = new(TestBranch.FromGenesis());

    [Fact]
    public void After_the_loss_of_a_coordinator_the_next_one_continues_from_the_tip()
    {
        Connect("peer:a");
        Connect("peer:b");
        _scene.Until(() => _scene.Chain.Tip.Height >= 2_000, TimeSpan.FromSeconds(20));
        _scene.LoseCoordinator();
        _scene.UntilTip(Branch.Tip, withinSeconds: 60);
        ExpectEachBlockOnce();
    }

    [Fact]   // internals/scenarios 25: a gateway is killed during a sync
    public void After_the_loss_of_a_gateway_the_peers_of_the_other_continue()
    {
        var lost = new[] { Connect("peer:a"), Connect("peer:b") };
        Connect("peer:c");
        _scene.Until(() => _scene.Chain.Tip.Height >= 1_000, TimeSpan.FromSeconds(20));
        foreach (var peer in lost) _scene.Lose(peer);
        _scene.UntilTip(Branch.Tip, withinSeconds: 30);
        ExpectEachBlockOnce();
    }

    [Fact]   // internals/scenarios 25: at once, without waiting for the deadline of 2 s
    public void The_requests_to_a_lost_gateways_peers_go_to_others_at_the_next_tick()
    {
        ScenePeer[] lost = [Silent("peer:a"), Silent("peer:b")];
        var other = _scene.Connect(new ScriptedPeer("peer:c", Branch), (uint)Branch.Height);
        _scene.Until(() => other.Script.Delivered > 0, TimeSpan.FromSeconds(1));
        Assert.Equal(0, _scene.Chain.Tip.Height);   // one of the lost peers was asked for the first range
        foreach (var peer in lost) _scene.Lose(peer);
        _scene.Until(() => _scene.Chain.Tip.Height > 0, TimeSpan.FromSeconds(0.5));

        ScenePeer Silent(string key) =>
            _scene.Connect(new ScriptedPeer(key, Branch) { BeforeBlocks = _ => new TaskCompletionSource().Task }, (uint)Branch.Height);
    }

    [Fact]
    public void A_failed_append_ends_the_run_and_the_next_report_starts_another()
    {
        var appends = 0;
        _scene.Chain.BeforeAppend = () => ++appends == 3 ? throw new InvalidOperationException("the database went away") : Task.CompletedTask;
        Connect("peer:a");
        Connect("peer:b");
        _scene.UntilTip(Branch.Tip, withinSeconds: 60);
        Assert.Single(_scene.Failures);
        ExpectEachBlockOnce();
    }

    [Fact]   // spec/wire-protocol 6.2: after 300 s without progress the sync restarts from the tip with other peers
    public void A_round_without_progress_ends_after_300_s_and_other_peers_are_preferred()
    {
        var appends = 0;
        _scene.Chain.BeforeAppend = () => ++appends == 2 ? new TaskCompletionSource().Task : Task.CompletedTask;
        var used = Connect("peer:used");
        _scene.Until(() => _scene.Chain.Tip.Height == 8, TimeSpan.FromSeconds(20));
        var delivered = used.Script.Delivered;
        var other = Connect("peer:other");
        _scene.Pass(TimeSpan.FromSeconds(280));
        Assert.Equal(8, _scene.Chain.Tip.Height);
        _scene.UntilTip(Branch.Tip, withinSeconds: 60);
        Assert.True(other.Script.HeadersAsked.Count > 0 && used.Script.Delivered > 0 && delivered > 0);
    }

    [Fact]
    public void The_sync_does_not_run_without_a_better_chain()
    {
        Connect("peer:a");
        _scene.UntilTip(Branch.Tip, withinSeconds: 60);
        _scene.Pass(TimeSpan.FromSeconds(1));
        Assert.False(_scene.IsRunning);
    }

    private ScenePeer Connect(string key) => _scene.Connect(
        new ScriptedPeer(key, Branch) { BeforeBlocks = _ => Task.Delay(TimeSpan.FromSeconds(1), _scene.Time) }, (uint)Branch.Height);

    private void ExpectEachBlockOnce() => Assert.Equal(Branch.Blocks.Skip(1).Select(block => block.Hash), _scene.Chain.Appended);
}
