using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>Remembers where the transactions of stored bodies begin, by the hash of the block. Thread-safe.</summary>
/// <remarks>A stored body never changes, so an entry is true at every tip. The oldest entries are dropped first.</remarks>
internal sealed class TransactionRanges
{
    /// <summary>The most transactions. Each takes 4 bytes.</summary>
    // Memory: 8 MB of a gateway.
    private const int MaxTransactions = 2_000_000;

    /// <summary>What the entry of a block takes beside its offsets, counted as transactions.</summary>
    private const int Overhead = 40;

    private readonly Lock _lock = new();
    private readonly Dictionary<Hash256, int[]> _offsets = [];
    private readonly Queue<Hash256> _oldest = [];
    private int _count;

    public void Add(Hash256 block, ReadOnlySpan<byte> body)
    {
        var offsets = BlockBody.ListOffsets(body);
        using var locked = _lock.EnterScope();
        if (!_offsets.TryAdd(block, offsets)) return;
        _oldest.Enqueue(block);
        _count += offsets.Length + Overhead;
        while (_count > MaxTransactions && _offsets.Remove(_oldest.Dequeue(), out var dropped)) _count -= dropped.Length + Overhead;
    }

    /// <summary>Returns the range of a body that has the transaction at a position; null if it is unknown.</summary>
    public (int Start, int Length)? Find(Hash256 block, int? position)
    {
        using var locked = _lock.EnterScope();
        if (position is not { } at || !_offsets.TryGetValue(block, out var offsets) || at + 1 >= offsets.Length) return null;
        var start = offsets[at] + sizeof(uint);
        return (start, offsets[at + 1] - start);
    }
}
