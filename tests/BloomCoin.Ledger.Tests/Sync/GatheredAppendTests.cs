using BloomCoin.Ledger.Sync;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Sync;

/// <summary>Far below the tip of a long chain, the blocks of several answers share an append.</summary>
public sealed class GatheredAppendTests
{
    private const int Held = 30_000, Height = 38_000, Answer = 500;

    private static readonly TestBranch Branch = TestBranch.FromGenesis().Extend(Height, nonce: 1);

    private readonly SyncScene _scene = new(Branch.ForkAt(Held));

    /// <summary>The height of the tip before each append.</summary>
    private readonly List<int> _starts = [];

    public GatheredAppendTests() => _scene.Chain.BeforeAppend = () =>
    {
        _starts.Add(_scene.Chain.Tip.Height);
        return Task.CompletedTask;
    };

    [Fact]
    public void An_append_is_a_sixteenth_of_the_chain_except_near_the_tip()
    {
        var peers = (ScenePeer[])[Connect(new("peer:1", Branch)), Connect(new("peer:2", Branch))];
        _scene.UntilTip(Branch.Tip, withinSeconds: 20);

        Assert.Equal(Branch.Blocks.Skip(Held + 1).Select(block => block.Hash), _scene.Chain.Appended);
        var appends = _starts.Zip(_starts.Skip(1).Append(Height), (start, end) => (Start: start, Blocks: end - start)).ToList();
        Assert.Contains(appends, append => append.Blocks >= 3 * Answer);
        Assert.All(appends, append => Assert.InRange(append.Blocks, 1, append.Start > Height - AppendSize.NearTip ? Answer : Height / 16));
        Assert.All(peers, peer => Assert.Equal(peer.Script.Delivered, peer.CountOf(PeerEvent.ValidBlock)));
    }

    [Fact]
    public void Only_the_peer_that_has_delivered_the_invalid_block_of_an_append_is_disconnected()
    {
        var changed = Branch.Blocks.Skip(Held + 3_000).Where((_, i) => i % Answer == Answer / 2).Select(block => block.Hash).ToHashSet();
        var liar = Connect(new("peer:liar", Branch)
        {
            ChangeBlock = block => changed.Contains(block.Hash) ? [.. block.Bytes.Span, 0] : block.Bytes.ToArray(),
        });
        var honest = Connect(new("peer:honest", Branch));
        _scene.Chain.Judge = block => block.Length > Branch.Blocks[^1].Bytes.Length ? RefusalKind.Invalid : null;
        _scene.UntilTip(Branch.Tip, withinSeconds: 60);

        Assert.Equal((PeerFault.InvalidBlock, null), (liar.Verdict?.Fault, honest.Verdict?.Fault));
        Assert.Equal(Branch.Blocks.Skip(Held + 1).Select(block => block.Hash), _scene.Chain.Appended);
    }

    [Fact]
    public void Blocks_that_wait_for_more_are_stored_when_their_peer_falls_silent()
    {
        var answers = 0;
        var peer = Connect(new("peer:1", Branch)
        {
            BeforeBlocks = _ => Task.Delay(++answers > 4 ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(answers), _scene.Time),
        });
        _scene.Until(() => peer.Script.Delivered > 2 * Answer, TimeSpan.FromSeconds(20));
        Assert.NotEqual(Held + peer.Script.Delivered, _scene.Chain.Tip.Height);

        _scene.Pass(AppendSize.LongestWait + TimeSpan.FromSeconds(1));
        Assert.Equal(Held + peer.Script.Delivered, _scene.Chain.Tip.Height);
    }

    [Fact]
    public void The_size_follows_the_heap_and_the_speed_of_the_machine()
    {
        var (small, large) = (new AppendSize(heap: 128 << 20), new AppendSize(heap: 8L << 30));
        for (var i = 0; i < 5; i++)
        {
            foreach (var size in (AppendSize[])[small, large]) size.Record(size.Bytes, TimeSpan.FromSeconds(1));
        }

        Assert.InRange(small.Bytes, 1 << 20, 3 << 20);
        Assert.Equal(AppendSize.MaxBytes, large.Bytes);
        large.Record(large.Bytes, TimeSpan.FromSeconds(80));
        Assert.Equal(AppendSize.MaxBytes / 4, large.Bytes);
    }

    [Theory, InlineData(0.1), InlineData(0.5), InlineData(2), InlineData(50)]
    public void No_append_on_a_slow_disk_reaches_the_limit_of_the_store_twice(double mibPerSecond)
    {
        var (size, limit, failures) = (new AppendSize(heap: 8L << 30), TimeSpan.FromSeconds(30), 0);
        for (var (i, bytes) = (0, size.Bytes); i < 20; i++, bytes = size.Bytes)
        {
            var inStore = TimeSpan.FromSeconds(bytes / (mibPerSecond * (1 << 20)));
            if (inStore < limit) size.Record(bytes, 2 * inStore);
            else size.RecordFailure(bytes);
            if (inStore >= limit) failures++;
        }

        Assert.InRange(failures, 0, 1);
        Assert.InRange(size.Bytes / (mibPerSecond * (1 << 20)), 0.9, 10.1);
    }

    private ScenePeer Connect(ScriptedPeer script) => _scene.Connect(script, Height);
}
