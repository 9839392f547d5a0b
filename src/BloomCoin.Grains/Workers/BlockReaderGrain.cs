using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using Orleans.Concurrency;

namespace BloomCoin.Grains.Workers;

/// <inheritdoc cref="IBlockReaderGrain"/>
/// <remarks>
/// A block never changes, so a cached one is returned without a query for its height and without a call to its segment, which may be on another silo.
/// The cache pays off because peers that download the chain request the same blocks one after the other.
/// Reentrant, so that a client's call that waits for a permit keeps no peer waiting.
/// </remarks>
[StatelessWorker, Reentrant]
internal sealed class BlockReaderGrain(IChainStore store, BlockGathering bodies, TimeProvider time)
    : Grain, IBlockReaderGrain, IIncomingGrainCallFilter
{
    /// <summary>
    /// How long a request for a few blocks waits for its segment before it goes to the store. Payments may wait for them.
    /// </summary>
    private static readonly TimeSpan SegmentTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>The most blocks of such a request. Longer ones are downloads, which a busy segment should slow down.</summary>
    private const int MaxUrgent = 8;

    public Task Invoke(IIncomingGrainCallContext context) => ReaderQueue.AsReader(context.Invoke);

    /// <summary>
    /// Returns the leading blocks that this silo has cached, or else those of the first one's segment. The caller repeats the request for the rest.
    /// </summary>
    public async Task<BlockAnswer> Read(BlockRequest request)
    {
        if (bodies.FromCache(request) is { Answered: > 0 } cached) return cached;

        var hashes = Enumerable.Range(0, request.Count).Select(index => request[index]).ToList();
        var heights = await store.Locate(hashes);
        var segment = SegmentOf(heights[0]);
        var run = heights.TakeWhile(height => SegmentOf(height) == segment).Count();
        var part = request with { Hashes = request.Hashes[..(run * Hash256.Length)] };
        if (segment is not { } key) return await bodies.Gather(part);

        var asked = GrainFactory.GetGrain<IChainSegmentGrain>(key).GetBlocks(part);
        asked.Ignore();   // it may fail after the wait has ended
        try
        {
            var answer = await asked.WaitAsync(request.Count <= MaxUrgent ? SegmentTimeout : Timeout.InfiniteTimeSpan, time);
            bodies.CacheAnswer(part, answer);
            return answer;
        }
        catch (TimeoutException)
        {
            return await bodies.Gather(part);
        }
    }

    /// <summary>
    /// Returns the key of the segment that holds a height; null for -1, the height of unknown blocks and of those off the best chain.
    /// </summary>
    private static int? SegmentOf(int height) => height < 0 ? null : height / IChainSegmentGrain.Heights;
}
