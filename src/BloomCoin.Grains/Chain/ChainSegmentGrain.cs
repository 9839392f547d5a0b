using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Storage;
using Microsoft.Extensions.Caching.Memory;
using Orleans.Concurrency;

namespace BloomCoin.Grains.Chain;

/// <inheritdoc cref="IChainSegmentGrain"/>
/// <remarks>
/// An invalidation can be lost, for example when the silo of its sender dies. So each read from the store includes the last cached header: headers
/// name their parents by hash, so while the last one is on the best chain, all before it are too.
/// </remarks>
[OnCompute]
internal sealed class ChainSegmentGrain(IChainStore store, BlockGathering bodies, TimeProvider time) : Grain, IChainSegmentGrain
{
    /// <summary>
    /// How long cached headers are used without a check. The segment queries the store at most once in this time, unless the chain changes.
    /// </summary>
    public static readonly TimeSpan CacheLifetime = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The headers from the segment's first height on, in wire format. The array is never modified, because answers are slices of it.
    /// </summary>
    private byte[] _headers = [];

    /// <summary>True if the store had no further headers of this segment when it was last read.</summary>
    private bool _isComplete;

    private long _readAt;

    private int First => (int)this.GetPrimaryKeyLong() * IChainSegmentGrain.Heights;

    private int Cached => _headers.Length / BlockHeader.Length;

    public async Task<HeaderRange> GetHeaders(int start, int count)
    {
        var from = start - First;
        if (from is < 0 or >= IChainSegmentGrain.Heights || count < 1) return new HeaderRange(start, default);

        var to = (int)Math.Min(IChainSegmentGrain.Heights, from + (long)count);
        if ((to > Cached && !_isComplete) || time.GetElapsedTime(_readAt) >= CacheLifetime) await ReadMore();

        to = Math.Min(to, Cached);
        if (from >= to) return new HeaderRange(start, default);
        return new HeaderRange(start, _headers.AsMemory((from * BlockHeader.Length)..(to * BlockHeader.Length)));
    }

    public Task<BlockAnswer> GetBlocks(BlockRequest request) => bodies.Gather(request);

    public Task Invalidate(int fromHeight)
    {
        var keep = Math.Clamp(fromHeight - First, 0, IChainSegmentGrain.Heights);
        if (keep < Cached) _headers = _headers[..(keep * BlockHeader.Length)];
        _isComplete = false;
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
        (_isComplete, _readAt) = (true, time.GetTimestamp());
    }
}

/// <inheritdoc cref="IBlockReaderGrain"/>
/// <remarks>
/// A block never changes, so a cached one is returned without a query for its height and without a call to its segment, which may be on another silo.
/// The cache pays off because peers that download the chain request the same blocks one after the other.
/// </remarks>
[StatelessWorker]
internal sealed class BlockReaderGrain(IChainStore store, BlockGathering bodies) : Grain, IBlockReaderGrain
{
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

        var answer = await GrainFactory.GetGrain<IChainSegmentGrain>(key).GetBlocks(part);
        bodies.CacheAnswer(part, answer);
        return answer;
    }

    /// <summary>
    /// Returns the key of the segment that holds a height; null for -1, the height of unknown blocks and of those off the best chain.
    /// </summary>
    private static int? SegmentOf(int height) => height < 0 ? null : height / IChainSegmentGrain.Heights;
}

/// <summary>Reads requested blocks from the cache of this silo, else from the store.</summary>
internal sealed class BlockGathering(IChainStore store, BodyCache cache)
{
    /// <summary>The number of blocks that one query reads: a cache miss also loads the blocks requested after it.</summary>
    private const int ReadAhead = 100;

    /// <summary>
    /// The size at which an answer from the cache ends. Small, because arrays over 85 KB go to the large object heap, which only a full garbage
    /// collection frees.
    /// </summary>
    private const int CachedBytes = 48 * 1024;

    /// <summary>Returns the leading blocks of a request that are cached, up to <see cref="CachedBytes"/>; none if the first is not cached.</summary>
    public BlockAnswer FromCache(BlockRequest request)
    {
        var blocks = new BlockBatchBuilder();
        var (answered, most) = (0, Math.Min(CachedBytes, request.MaxBytes));
        while (answered < request.Count && (answered == 0 || blocks.Length < most) && cache.Find(request[answered]) is { } body)
        {
            blocks.Add(body);
            answered++;
        }

        return new BlockAnswer(blocks.Build(), answered, []);
    }

    /// <summary>Caches the blocks of an answer that came from another silo.</summary>
    public void CacheAnswer(BlockRequest request, BlockAnswer answer)
    {
        var found = answer.Found.Split();
        var missing = answer.Missing.AsSpan();
        for (var (index, next) = (0, 0); index < answer.Answered; index++)
        {
            if (missing.StartsWith(request.Hashes.AsSpan(index * Hash256.Length, Hash256.Length)))
            {
                missing = missing[Hash256.Length..];
                continue;
            }

            var body = found[next++];
            if (cache.Find(request[index]) is null) cache.Add(request[index], body.ToArray());
        }
    }

    /// <summary>Returns blocks from the cache or the store, in the order of the request, until the answer has the requested size.</summary>
    public async Task<BlockAnswer> Gather(BlockRequest request)
    {
        var blocks = new BlockBatchBuilder();
        var missing = new List<byte>();
        var answered = 0;
        while (answered < request.Count && (answered == 0 || blocks.Length < request.MaxBytes))
        {
            var hash = request[answered];
            if ((cache.Find(hash) ?? await Read(request, answered, request.MaxBytes - blocks.Length)) is { } body) blocks.Add(body);
            else missing.AddRange(hash.ToArray());
            answered++;
        }

        return new BlockAnswer(blocks.Build(), answered, [.. missing]);
    }

    /// <summary>
    /// Reads the block at <paramref name="index"/> of the request and the next ones into the cache, and returns the first; null if it is not stored.
    /// </summary>
    private async Task<byte[]?> Read(BlockRequest request, int index, long maxBytes)
    {
        var hashes = new List<Hash256>(ReadAhead);
        for (var i = index; i < request.Count && hashes.Count < ReadAhead; i++) hashes.Add(request[i]);

        var bodies = await store.ReadBlocks(hashes, Math.Max(1, maxBytes));
        for (var i = 0; i < bodies.Count; i++)
        {
            if (bodies[i] is { } body) cache.Add(hashes[i], body);
        }

        return bodies.Count == 0 ? null : bodies[0];
    }
}

/// <summary>The blocks that were last requested on this silo, by hash. When the cache is full, the least recently used ones are evicted.</summary>
internal sealed class BodyCache : IDisposable
{
    /// <summary>The size of the cache in bytes: room for about 90 000 blocks of the usual size.</summary>
    public const long MaxBytes = 64L * 1024 * 1024;

    private readonly MemoryCache _bodies = new(new MemoryCacheOptions { SizeLimit = MaxBytes });

    public byte[]? Find(Hash256 hash) => _bodies.Get<byte[]>(hash);

    public void Add(Hash256 hash, byte[] body) => _bodies.Set(hash, body, new MemoryCacheEntryOptions { Size = body.Length });

    public void Dispose() => _bodies.Dispose();
}
