using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using Microsoft.Extensions.Caching.Memory;

namespace BloomCoin.Ledger.Blocks;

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
    /// <summary>The size of the cache in bytes: room for about 70 000 blocks of the usual size.</summary>
    public const long MaxBytes = 64L * 1024 * 1024;

    /// <summary>How long an unused block stays. New blocks are read only in their first seconds, and would fill the cache.</summary>
    public static readonly TimeSpan Unused = TimeSpan.FromSeconds(30);

    /// <summary>The bytes that an entry takes beside its block.</summary>
    private const int EntryBytes = 250;

    /// <summary>A process with a small heap gives at most an eighth of it to the cache.</summary>
    private readonly MemoryCache _bodies = new(new MemoryCacheOptions
    {
        SizeLimit = Math.Min(MaxBytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8),
        ExpirationScanFrequency = Unused / 3,
    });

    public byte[]? Find(Hash256 hash) => _bodies.Get<byte[]>(hash);

    public void Add(Hash256 hash, byte[] body) =>
        _bodies.Set(hash, body, new MemoryCacheEntryOptions { Size = body.Length + EntryBytes, SlidingExpiration = Unused });

    public void Dispose() => _bodies.Dispose();
}
