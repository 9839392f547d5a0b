using System.ComponentModel;
using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

/// <summary>
/// A read-through cache for 2000 heights of the best chain. Key: height / 2000. Placed on a compute silo and collected when idle.
/// </summary>
/// <remarks>
/// Caches all headers of the segment. Bodies share a cache of limited size, from which the least recently used ones are evicted. Called
/// once per request of a peer.
/// </remarks>
[Alias("chain.segment.v1")]
public interface IChainSegmentGrain : IGrainWithIntegerKey
{
    /// <summary>The number of heights in a segment, which is also the most headers in one message.</summary>
    const int Heights = 2000;

    /// <summary>Returns up to <paramref name="count"/> headers from a height on, but none beyond the end of the segment.</summary>
    [Alias("headers"), Needs(Right.Read)]
    Task<HeaderRange> GetHeaders(int start, int count);

    /// <summary>Returns blocks of this segment by hash, in the order given.</summary>
    [Alias("blocks"), Needs(Right.Read), EditorBrowsable(EditorBrowsableState.Never)]
    Task<BlockAnswer> GetBlocks(BlockRequest request);

    /// <summary>Drops cached blocks from a height on, because the best chain has changed there.</summary>
    [Alias("invalidate"), Needs(Right.Operate), EditorBrowsable(EditorBrowsableState.Never)]
    Task Invalidate(int fromHeight);
}

/// <summary>
/// Finds blocks of any branch by hash. A stateless worker on the caller's silo. It reads blocks of the best chain from
/// <see cref="IChainSegmentGrain"/>.
/// </summary>
[Alias("block.reader.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public interface IBlockReaderGrain : IGrainWithIntegerKey
{
    /// <summary>
    /// Returns the blocks for the first hashes, up to the requested number of bytes, but at least one. The caller repeats the request for
    /// the rest.
    /// </summary>
    [Alias("read"), Needs(Right.Read)]
    Task<BlockAnswer> Read(BlockRequest request);
}

/// <summary>A request for blocks.</summary>
/// <param name="Hashes">1 to 500 hashes of 32 bytes.</param>
/// <param name="MaxBytes">The answer ends with the block that reaches this number of bytes.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("block.request.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BlockRequest([property: Id(0)] byte[] Hashes, [property: Id(1)] int MaxBytes)
{
    public int Count => Hashes.Length / Hash256.Length;

    public Hash256 this[int index] => new(Hashes.AsSpan(index * Hash256.Length));

    public static BlockRequest For(IReadOnlyList<Hash256> hashes, int maxBytes) => new(Hash256.Join([.. hashes]), maxBytes);
}

/// <summary>The answer to a <see cref="BlockRequest"/>.</summary>
/// <param name="Found">The blocks, in the order of the request.</param>
/// <param name="Answered">The number of hashes, from the start of the request, that this answer covers.</param>
/// <param name="Missing">The covered hashes that are unknown, 32 bytes each.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("block.answer.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BlockAnswer([property: Id(0)] BlockBatch Found, [property: Id(1)] int Answered, [property: Id(2)] byte[] Missing);
