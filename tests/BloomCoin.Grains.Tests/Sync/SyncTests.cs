using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Sync;

/// <summary>spec/wire-protocol 5: headers first, then blocks; a claimed height is only a hint.</summary>
public sealed class SyncTests : IAsyncLifetime
{
    private ChainCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await ChainCluster.Start();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact, Trait("Needs", "Time")]
    public async Task A_chain_that_needs_several_requests_is_synced_completely()
    {
        var branch = TestBranch.FromGenesis().Extend(4_100, nonce: 1);
        var peer = new ScriptedPeer("peer:a", branch);
        await _cluster.Connect(peer, claims: 4_100);
        await _cluster.AwaitTip(branch.Tip);
        Assert.All(peer.HeadersAsked, asked => Assert.InRange(asked.Count, 1, 2000));
    }

    [Fact]
    public async Task A_fork_with_more_work_is_followed_from_the_common_ancestor()
    {
        var ours = TestBranch.FromGenesis().Extend(200, nonce: 1);
        var theirs = ours.ForkAt(50).Extend(180, nonce: 2);
        await _cluster.Chain.Append(ours.Batch(1));
        var peer = new ScriptedPeer("peer:fork", theirs);
        await _cluster.Connect(peer, claims: 230);
        await _cluster.AwaitTip(theirs.Tip);
        Assert.Equal(180, peer.Delivered);
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_fork_with_less_work_is_not_followed()
    {
        // More blocks, but slower ones, which have less work after the retarget.
        var ours = TestBranch.FromGenesis().Extend(123, nonce: 1, seconds: 1).Extend(60, nonce: 1, seconds: 1);
        var theirs = TestBranch.FromGenesis().Extend(123, nonce: 2, seconds: 20).Extend(62, nonce: 2, seconds: 20);
        await _cluster.Chain.Append(ours.Batch(1));
        var peer = new ScriptedPeer("peer:light", theirs);
        await _cluster.Connect(peer, claims: 185);
        await _cluster.AwaitIdle();
        Assert.Equal((ours.Tip, 0), ((await _cluster.Chain.GetTip()).Hash, peer.Delivered));
        Assert.False(peer.Ended.Task.IsCompleted);
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_claimed_height_without_headers_does_not_block_the_sync_and_has_no_penalty()   // internals/scenarios 17
    {
        var liar = new ScriptedPeer("peer:liar", TestBranch.FromGenesis());
        await _cluster.Connect(liar, claims: uint.MaxValue);
        await _cluster.AwaitIdle();
        Assert.Single(liar.HeadersAsked);

        var honest = new ScriptedPeer("peer:honest", TestBranch.FromGenesis().Extend(30, nonce: 1));
        _cluster.Peers.Add(honest);
        await _cluster.Connect(honest, claims: 30);
        await _cluster.Announce((liar, uint.MaxValue), (honest, 30));
        await _cluster.AwaitTip(TestBranch.FromGenesis().Extend(30, nonce: 1).Tip);
    }

    [Fact]
    public async Task A_header_that_breaks_a_rule_ends_the_connection_before_any_block_is_requested()
    {
        var branch = TestBranch.FromGenesis().Extend(20, nonce: 1);
        var peer = new ScriptedPeer("peer:bad-header", branch)
        {
            ChangeHeaders = answer => answer.Count < 15 ? answer : answer with { Blob = Flip(answer.Blob.ToArray(), (14 * BlockHeader.Length) + 72) },
        };
        await _cluster.Connect(peer, claims: 20);
        var (fault, detail) = await peer.Ended.Task.WaitAsync(Eventually.Limit);
        Assert.Equal(PeerFault.InvalidHeader, fault);
        Assert.Contains("rule 5", detail, StringComparison.Ordinal);
        await _cluster.AwaitIdle();
        Assert.Equal((0, 0), ((await _cluster.Chain.GetTip()).Height, peer.Delivered));
    }

    [Fact, Trait("Needs", "Time")]
    public async Task Headers_of_another_network_end_the_connection()
    {
        var peer = new ScriptedPeer("peer:other", TestBranch.FromGenesis().Extend(3, nonce: 1))
        {
            ChangeHeaders = answer => answer.Count == 0 ? answer : answer with { Blob = Flip(answer.Blob.ToArray(), 4) },
        };
        await _cluster.Connect(peer, claims: 3);
        Assert.Equal(PeerFault.InvalidHeader, (await peer.Ended.Task.WaitAsync(Eventually.Limit)).Fault);
    }

    [Fact]
    public async Task A_block_that_breaks_a_rule_ends_the_connection_and_another_peer_delivers_it()   // internals/scenarios 21
    {
        var branch = TestBranch.FromGenesis().Extend(20, nonce: 1);
        var bad = new ScriptedPeer("peer:bad-block", branch)
        {
            // The block's hash does not cover the certificate, so only the block itself shows the fault.
            ChangeBlock = block => block.Hash == branch.Blocks[11].Hash ? Flip(block.Bytes.ToArray(), BlockHeader.Length + 4) : block.Bytes.ToArray(),
        };
        await _cluster.Connect(bad, claims: 20);
        Assert.Equal(PeerFault.InvalidBlock, (await bad.Ended.Task.WaitAsync(Eventually.Limit)).Fault);
        Assert.Equal(10, (await _cluster.Chain.GetTip()).Height);

        var good = new ScriptedPeer("peer:good", branch);
        await _cluster.Connect(good, claims: 20);
        await _cluster.AwaitTip(branch.Tip);
    }

    [Fact]
    public async Task Blocks_that_a_peer_leaves_out_are_requested_again()
    {
        var branch = TestBranch.FromGenesis().Extend(30, nonce: 1);
        var left = new HashSet<Hash256> { branch.Blocks[7].Hash, branch.Blocks[19].Hash };
        var peer = new ScriptedPeer("peer:gaps", branch) { ChangeBlock = block => left.Remove(block.Hash) ? null : block.Bytes.ToArray() };
        await _cluster.Connect(peer, claims: 30);
        await _cluster.AwaitTip(branch.Tip);
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_peer_that_delivers_nothing_does_not_block_another()
    {
        var branch = TestBranch.FromGenesis().Extend(30, nonce: 1);
        var empty = new ScriptedPeer("peer:empty", branch) { ChangeBlock = _ => null };
        await _cluster.Connect(empty, claims: 31);
        await _cluster.AwaitIdle();

        var good = new ScriptedPeer("peer:full", branch);
        await _cluster.Connect(good, claims: 30);
        await _cluster.AwaitTip(branch.Tip);
    }

    [Fact, Trait("Needs", "Time")]
    public async Task The_status_shows_the_tip_even_if_the_blocks_did_not_arrive_through_the_sync()
    {
        var branch = TestBranch.FromGenesis().Extend(10, nonce: 1);
        await _cluster.Announce();
        await _cluster.Chain.Append(branch.Batch(1));
        var status = await _cluster.Sync.GetStatus();
        Assert.Equal((10, 10), (status.Height, status.HeaderHeight));
    }

    [Fact, Trait("Needs", "Time")]
    public async Task After_a_lost_connection_the_stored_blocks_remain_and_the_next_peer_continues()
    {
        var branch = TestBranch.FromGenesis().Extend(1_200, nonce: 1);
        var answers = 0;
        var leaving = new ScriptedPeer("peer:leaving", branch)
        {
            BeforeBlocks = _ => ++answers > 1 ? Task.FromException(new PeerUnavailableException("gone")) : Task.CompletedTask,
        };
        await _cluster.Connect(leaving, claims: 1_200);
        await _cluster.AwaitIdle();
        Assert.Equal(8, (await _cluster.Chain.GetTip()).Height);

        var staying = new ScriptedPeer("peer:staying", branch);
        await _cluster.Connect(staying, claims: 1_200);
        await _cluster.AwaitTip(branch.Tip);
        Assert.Equal(1_192, staying.Delivered);
    }

    private static byte[] Flip(byte[] bytes, int offset)
    {
        var copy = bytes.ToArray();
        copy[offset] ^= 1;
        return copy;
    }
}
