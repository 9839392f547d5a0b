using BloomCoin.Chain;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>The headers of the sealer's chain, from which peers and the bare server answer. Thread-safe.</summary>
/// <param name="genesis">The hash of the first block.</param>
internal sealed class SealedHeaders(Hash256 genesis)
{
    private volatile byte[] _all = [];

    public Hash256 Genesis => genesis;

    /// <summary>All headers, from the first block on.</summary>
    public byte[] All
    {
        get => _all;
        set => _all = value;
    }

    public uint Height => (uint)Math.Max(0, (_all.Length / BlockHeader.Length) - 1);

    /// <summary>A height that a gateway has announced. Peers show no later header, because they could not deliver its block.</summary>
    public uint Announced { get; set; }

    public ReadOnlySpan<byte> From(uint start, uint count)
    {
        var all = _all;
        var rest = all.AsSpan((int)Math.Min(all.Length, (long)start * BlockHeader.Length));
        return rest[..(int)Math.Min(rest.Length, (long)count * BlockHeader.Length)];
    }

    /// <summary>Returns the height of a block, which may be the one that follows these headers.</summary>
    public uint HeightOf(ReadOnlySpan<byte> header)
    {
        var all = _all;
        return (uint)((all.AsSpan().IndexOf(header) is >= 0 and var offset ? offset : all.Length) / BlockHeader.Length);
    }
}
