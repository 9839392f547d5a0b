using BloomCoin.Chain;

namespace BloomCoin.Peering.Transactions;

/// <summary>
/// The newest transactions that this node refused because a pending one spends the same output. Peers request them, and learn in this way
/// that the pending one can be lost.
/// </summary>
public sealed class RivalTransactions
{
    /// <summary>The largest number of transactions. They take at most 10 MB, because each has at most 100 000 bytes.</summary>
    // Memory: 10 MB of a gateway. Tests: ServingTests.
    public const int Limit = 100;

    private readonly Lock _lock = new();
    private readonly Queue<Transaction> _newest = new();

    public void Add(IEnumerable<ReadOnlyMemory<byte>> rivals)
    {
        lock (_lock)
        {
            foreach (var bytes in rivals)
            {
                if (!Transaction.TryParse(bytes.ToArray(), out var rival, out _)) continue;
                _newest.Enqueue(rival);
                if (_newest.Count > Limit) _newest.Dequeue();
            }
        }
    }

    /// <summary>Returns a transaction, or nothing if it is not among them.</summary>
    public ReadOnlyMemory<byte>? Find(Hash256 txid)
    {
        lock (_lock) return _newest.FirstOrDefault(rival => rival.Id == txid)?.Bytes;
    }
}
