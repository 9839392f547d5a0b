using System.Buffers.Binary;
using BloomCoin.Chain;

namespace BloomCoin.Peering.Gossip;

/// <summary>The newest hashes of blocks or transactions that somebody has. Thread-safe.</summary>
/// <remarks>
/// Stores the first 8 bytes of each hash. To hide a block or transaction from a peer, an attacker would have to find another one with the same 64 bits.
/// Nothing is allocated before the first hash, and the array grows as it fills, so idle connections stay small.
/// </remarks>
/// <param name="limit">The number of hashes. A further one replaces the oldest.</param>
public sealed class KnownHashes(int limit)
{
    private const int First = 16;

    private readonly Lock _lock = new();
    private ulong[] _prefixes = [];
    private int _count, _next;

    public bool Contains(Hash256 hash) => Volatile.Read(ref _count) > 0 && Contains(PrefixOf(hash));

    public bool Contains(ReadOnlySpan<byte> hash) => Contains(BinaryPrimitives.ReadUInt64LittleEndian(hash));

    /// <summary>Adds a hash. Returns false if it was known.</summary>
    public bool Add(Hash256 hash) => Add(PrefixOf(hash));

    /// <summary>Adds a hash of 32 bytes. Returns false if it was known.</summary>
    public bool Add(ReadOnlySpan<byte> hash) => Add(BinaryPrimitives.ReadUInt64LittleEndian(hash));

    private static ulong PrefixOf(Hash256 hash)
    {
        Span<byte> bytes = stackalloc byte[Hash256.Length];
        hash.CopyTo(bytes);
        return BinaryPrimitives.ReadUInt64LittleEndian(bytes);
    }

    private bool Contains(ulong prefix)
    {
        lock (_lock) return _prefixes.AsSpan(0, _count).Contains(prefix);
    }

    private bool Add(ulong prefix)
    {
        lock (_lock)
        {
            if (_prefixes.AsSpan(0, _count).Contains(prefix)) return false;
            if (_next == _prefixes.Length && _next < limit) Array.Resize(ref _prefixes, Math.Clamp(_next * 2, First, limit));
            if (_next == limit) _next = 0;
            _prefixes[_next++] = prefix;
            _count = Math.Max(_count, _next);
            return true;
        }
    }
}
