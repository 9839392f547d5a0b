using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Sync;

/// <summary>What finality needs of the sync (spec/finality 2.1 and 4).</summary>
public sealed class FetchingTests
{
    private static readonly TestBranch Ours = TestBranch.FromGenesis().Extend(10, nonce: 1);

    [Fact]
    public void A_chain_that_is_no_better_is_fetched_when_it_has_a_wanted_block()
    {
        var (scene, theirs) = (new SyncScene(Ours), Ours.ForkAt(3).Extend(4, nonce: 2));
        // Its tip has become lower since.
        var peer = scene.Connect(new ScriptedPeer("peer:shorter", theirs), claims: 10, announced: Ours.Tip);
        scene.Pass(TimeSpan.FromSeconds(10));
        Assert.Empty(scene.Chain.Appended);

        scene.Coordinator.Want(new BlockId(theirs.Height, theirs.Tip));
        scene.Until(() => scene.Chain.Appended.Contains(theirs.Tip), TimeSpan.FromSeconds(2));
        Assert.Equal((4, null), (scene.Chain.Appended.Count, peer.Verdict));
    }

    [Theory, InlineData(21, 11), InlineData(11, 0), InlineData(5, 0)]
    public void A_quorum_proves_that_blocks_are_missing_before_any_peer_delivers(int voted, int missing)
    {
        var scene = new SyncScene(Ours);
        scene.Pass(TimeSpan.FromSeconds(1));

        scene.Coordinator.Want(new BlockId(voted, default));

        Assert.Equal(missing, scene.Coordinator.Status(scene.IsRunning).MissingBlocks);
        scene.Pass(TimeSpan.FromSeconds(15));
        Assert.Equal(0, scene.Coordinator.Status(scene.IsRunning).MissingBlocks);
    }

    [Fact]
    public void The_peers_are_tried_only_when_the_chain_of_each_chosen_one_is_stored()
    {
        var (scene, longer, answers) = (new SyncScene(Ours), Ours.ForkAt(10).Extend(5, nonce: 1), new TaskCompletionSource());
        scene.Connect(new ScriptedPeer("peer:quick", Ours), claims: 10, isChosen: true);
        scene.Connect(new ScriptedPeer("peer:slow", longer), claims: 15, isChosen: true).BeforeHeaders = () => answers.Task;
        scene.Pass(TimeSpan.FromSeconds(1));
        Assert.False(scene.Coordinator.Status(scene.IsRunning).HasTriedPeers);

        answers.SetResult();
        scene.Until(() => scene.Coordinator.Status(scene.IsRunning).HasAllChains, TimeSpan.FromSeconds(20));
        Assert.Equal(longer.Tip, scene.Chain.Tip.Hash);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_node_is_behind_only_while_it_stores_the_blocks_of_a_chosen_peer(bool isChosen)
    {
        var (scene, longer, wasBehind) = (new SyncScene(Ours), Ours.ForkAt(10).Extend(300, nonce: 1), false);
        var (requests, never) = (0, new TaskCompletionSource());
        var peer = new ScriptedPeer("peer:ahead", longer) { BeforeBlocks = _ => ++requests == 1 ? Task.CompletedTask : never.Task };
        scene.Connect(peer, claims: 310, isChosen: isChosen);
        for (var second = 0; second < 12; second++)
        {
            scene.Pass(TimeSpan.FromSeconds(1));
            wasBehind |= scene.Coordinator.Status(scene.IsRunning).IsBehind;
        }

        Assert.InRange(scene.Chain.Tip.Height, 11, 309);
        Assert.Equal((isChosen, false), (wasBehind, scene.Coordinator.Status(scene.IsRunning).IsBehind));
    }

    [Theory]
    [InlineData(true, 10, 2, true), InlineData(true, 10, 1, false), InlineData(true, 10, 0, false), InlineData(false, 10, 2, false)]
    [InlineData(true, 0, 1, true), InlineData(true, 0, 0, true), InlineData(false, 0, 1, false), InlineData(false, 0, 0, false)]
    public void Blocks_are_missing_only_if_a_dialled_peer_has_delivered_some_or_the_node_has_none(
        bool isChosen, int height, int answers, bool areMissing)
    {
        var (scene, never) = (new SyncScene(Ours.ForkAt(height)), new TaskCompletionSource());
        var peer = new ScriptedPeer("peer:ahead", Ours.ForkAt(10).Extend(300, nonce: 1))
        {
            BeforeBlocks = _ => --answers > 0 ? Task.CompletedTask : never.Task,
        };
        var headers = answers > 0 ? Task.CompletedTask : never.Task;
        scene.Connect(peer, claims: 310, isChosen: isChosen).BeforeHeaders = () => headers;

        scene.Pass(TimeSpan.FromSeconds(3));

        Assert.Equal(areMissing ? 310 - scene.Chain.Tip.Height : 0, scene.Coordinator.Status(scene.IsRunning).MissingBlocks);
    }
}
