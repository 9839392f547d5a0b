using System.ComponentModel;
using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

/// <summary>
/// Several blocks in one blob, each with its length as a little-endian u32 before it. A .blocks file has the same layout.
/// </summary>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("block.batch.v1"), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BlockBatch([property: Id(0)] byte[] Blob)
{
    /// <summary>Bytes of the length before each block.</summary>
    public const int PrefixLength = LengthPrefixed.PrefixLength;

    public static readonly BlockBatch Empty = new([]);

    /// <summary>Whether a miner of this node has just sealed the only block. It is then stored only if it still follows the tip.</summary>
    [Id(1)]
    public bool IsSealedHere { get; init; }

    /// <inheritdoc cref="LengthPrefixed.TryTake"/>
    public static bool TryTake(ref ReadOnlyMemory<byte> rest, out ReadOnlyMemory<byte> block) => LengthPrefixed.TryTake(ref rest, out block);

    /// <summary>Returns the blocks as views of the blob.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Split() => LengthPrefixed.Split(Blob);
}

/// <summary>Builds a <see cref="BlockBatch"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BlockBatchBuilder
{
    private readonly LengthPrefixedWriter _blob = new();

    public int Count => _blob.Count;

    /// <summary>Length of the blob so far.</summary>
    public int Length => _blob.Length;

    public void Add(ReadOnlySpan<byte> block) => _blob.Add(block);

    /// <summary>Returns the batch and resets the builder.</summary>
    public BlockBatch Build() => Count == 0 ? BlockBatch.Empty : new BlockBatch(_blob.Take());
}

/// <summary>Consecutive headers.</summary>
/// <param name="Start">The height of the first header.</param>
/// <param name="Blob">The headers, oldest first, 92 bytes each.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("header.range.v1")]
public sealed record HeaderRange([property: Id(0)] int Start, [property: Id(1)] ReadOnlyMemory<byte> Blob)
{
    public int Count => Blob.Length / BlockHeader.Length;

    /// <summary>The height after the last header.</summary>
    public int End => Start + Count;

    /// <summary>The 92 bytes of the header at <paramref name="index"/>.</summary>
    public ReadOnlySpan<byte> this[int index] => Blob.Span.Slice(index * BlockHeader.Length, BlockHeader.Length);
}
