using System.Collections.Concurrent;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Chain;

/// <summary>
/// Lost notifications of segments: the write still succeeds, the other recipients are notified, and the segment detects the change by itself.
/// </summary>
[Trait("Needs", "Time")]
public sealed class LostNewsTests : IAsyncLifetime
{
    private readonly ConcurrentQueue<string> _called = new();
    private ChainCluster _cluster = null!;
    private volatile bool _isCut;

    public async ValueTask InitializeAsync() => _cluster = await ChainCluster.Start(onCall: context =>
    {
        _called.Enqueue(context.MethodName);
        if (_isCut && context.MethodName == nameof(IChainSegmentGrain.Invalidate)) throw new TimeoutException("the silo does not answer");
    });

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_segment_that_cannot_be_notified_does_not_prevent_other_notifications()
    {
        var (old, heavier) = Reorganised();
        await _cluster.Chain.Append(old.Batch(1));
        await _cluster.AwaitTipNews(old.Tip);
        _called.Clear();

        var report = await AppendUntold(heavier.Batch(5));
        Assert.Equal((8, null, heavier.Tip), (report.Accepted, report.Refusal, report.Tip.Hash));
        await _cluster.AwaitTipNews(heavier.Tip);
        await Eventually.True("the mempool is notified", () => _called.Contains(nameof(IMempoolGrain.OnTip)));
    }

    [Fact]   // the headers it reads do not follow the cached ones
    public async Task A_segment_with_headers_of_the_old_branch_discards_them_when_it_reads_more()
    {
        var (old, heavier) = Reorganised();
        await _cluster.Chain.Append(old.Batch(1));
        await _cluster.Segment(0).GetHeaders(0, 2000);
        await AppendUntold(heavier.Batch(5));

        await _cluster.Chain.Append(heavier.Extend(1, nonce: 2).Batch(13));
        Assert.Equal(heavier.Headers(0, 14).Blob.ToArray(), (await _cluster.Segment(0).GetHeaders(0, 2000)).Blob.ToArray());
    }

    [Fact]   // spec/chain 7.5: faster blocks have more work after the retarget at 123, so the best chain can become shorter
    public async Task A_segment_with_more_headers_than_the_best_chain_discards_them_too()
    {
        var old = TestBranch.FromGenesis().Extend(260, nonce: 1);
        var heavier = old.ForkAt(10).Extend(190, nonce: 2, seconds: 1);
        await _cluster.Chain.Append(old.Batch(1));
        await _cluster.Segment(0).GetHeaders(0, 2000);
        Assert.Equal(heavier.Tip, (await AppendUntold(heavier.Batch(11))).Tip.Hash);

        _cluster.Time.Advance(ChainSegmentGrain.CacheLifetime);
        Assert.Equal(heavier.Headers(0, 201).Blob.ToArray(), (await _cluster.Segment(0).GetHeaders(0, 2000)).Blob.ToArray());
    }

    [Fact]   // it has no reason to read more headers, and no later block invalidates it
    public async Task A_full_segment_that_was_not_notified_returns_the_new_branch_within_seconds()
    {
        var old = TestBranch.FromGenesis().Extend(2050, nonce: 1);
        var heavier = old.ForkAt(1990).Extend(70, nonce: 2);
        await _cluster.Chain.Append(old.Batch(1));
        await _cluster.Segment(0).GetHeaders(0, 2000);
        await _cluster.Segment(1).GetHeaders(2000, 2000);
        await AppendUntold(heavier.Batch(1991));

        _cluster.Time.Advance(ChainSegmentGrain.CacheLifetime);
        Assert.Equal(heavier.Headers(1985, 10).Blob.ToArray(), (await _cluster.Segment(0).GetHeaders(1985, 10)).Blob.ToArray());
        Assert.Equal(heavier.Headers(2000, 61).Blob.ToArray(), (await _cluster.Segment(1).GetHeaders(2000, 2000)).Blob.ToArray());
    }

    private static (TestBranch Old, TestBranch Heavier) Reorganised()
    {
        var old = TestBranch.FromGenesis().Extend(10, nonce: 1);
        return (old, old.ForkAt(4).Extend(8, nonce: 2));
    }

    private async Task<AppendReport> AppendUntold(BlockBatch blocks)
    {
        _isCut = true;
        var report = await _cluster.Chain.Append(blocks);
        _isCut = false;
        return report;
    }
}
