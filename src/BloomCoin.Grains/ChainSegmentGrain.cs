using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Dashboard;
using BloomCoin.Grains.Hosting;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains;

/// <inheritdoc cref="IChainSegmentGrain"/>
/// <remarks>
/// An invalidation can be lost, for example when the silo of its sender dies. So each read from the store includes the last cached header: headers
/// name their parents by hash, so while the last one is on the best chain, all before it are too.
/// </remarks>
[OnCompute]
internal sealed class ChainSegmentGrain(
    IChainStore store, BlockGathering bodies, ActiveSegments active, LocalChain local, TimeProvider time)
    : Grain, IChainSegmentGrain, IChainSegmentView
{
    /// <summary>How long cached headers are used without a check.</summary>
    public static readonly TimeSpan CacheLifetime = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The headers from the segment's first height on, in wire format. The array is never modified, because answers are slices of it.
    /// </summary>
    private byte[] _headers = [];

    private long _readAt;

    private int First => (int)this.GetPrimaryKeyLong() * IChainSegmentGrain.Heights;

    private int Cached => _headers.Length / BlockHeader.Length;

    /// <summary>Whether the store may have further headers. The segment is not told of new blocks, so that none waits for it.</summary>
    private bool MayHaveGrown => local.Writer.Value is not { } writer || writer.Tip.Height >= First + Cached;

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        active.Remove(GrainContext);
        _headers = [];   // caches of Orleans can refer to the activation for longer
        return Task.CompletedTask;
    }

    public async Task<HeaderRange> GetHeaders(int start, int count)
    {
        var from = start - First;
        if (from is < 0 or >= IChainSegmentGrain.Heights || count < 1) return new HeaderRange(start, default);

        active.Use(GrainContext);
        var to = (int)Math.Min(IChainSegmentGrain.Heights, from + (long)count);
        if ((to > Cached && MayHaveGrown) || time.GetElapsedTime(_readAt) >= CacheLifetime) await ReaderQueue.AsReader(ReadMore);

        to = Math.Min(to, Cached);
        if (from >= to) return new HeaderRange(start, default);
        return new HeaderRange(start, _headers.AsMemory((from * BlockHeader.Length)..(to * BlockHeader.Length)));
    }

    public Task<BlockAnswer> GetBlocks(BlockRequest request)
    {
        active.Use(GrainContext);
        return ReaderQueue.AsReader(() => bodies.Gather(request));
    }

    async Task<SegmentSummary> IChainSegmentView.GetState() => SegmentSummary.Of(await GetHeaders(First, IChainSegmentGrain.Heights));

    public Task Invalidate(int fromHeight)
    {
        active.Use(GrainContext);
        var keep = Math.Clamp(fromHeight - First, 0, IChainSegmentGrain.Heights);
        if (keep < Cached) _headers = _headers[..(keep * BlockHeader.Length)];
        return Task.CompletedTask;
    }

    /// <summary>Reads the headers after the cached ones, or all of them if the last cached one is no longer on the best chain.</summary>
    private async Task ReadMore()
    {
        var before = Math.Max(0, Cached - 1);
        var last = _headers.AsMemory(before * BlockHeader.Length);
        var more = await store.ReadHeaders(First + before, IChainSegmentGrain.Heights - before);
        if (!more.AsSpan().StartsWith(last.Span)) _headers = await store.ReadHeaders(First, IChainSegmentGrain.Heights);
        else if (more.Length > last.Length) _headers = [.. _headers, .. more.AsSpan(last.Length)];
        _readAt = time.GetTimestamp();
    }
}
