using BloomCoin.Chain;

namespace BloomCoin.Grains;

/// <summary>A bounded set of the hashes of recently judged items, which need not be judged again.</summary>
/// <remarks>The oldest hashes are evicted, and nothing survives a restart. A forgotten item only costs another judgement.</remarks>
internal sealed class RecentHashes(int limit = RecentHashes.MaxRemembered)
{
    /// <summary>The usual largest number of hashes; they take about 1 MB.</summary>
    public const int MaxRemembered = 10_000;

    private readonly HashSet<Hash256> _hashes = [];
    private readonly Queue<Hash256> _oldest = new();

    public int Count => _hashes.Count;

    public bool Contains(Hash256 hash) => _hashes.Contains(hash);

    public void Add(Hash256 hash)
    {
        if (!_hashes.Add(hash)) return;
        _oldest.Enqueue(hash);
        if (_oldest.Count > limit) _hashes.Remove(_oldest.Dequeue());
    }

    public void Clear()
    {
        _hashes.Clear();
        _oldest.Clear();
    }
}

/// <summary>
/// The transactions whose signatures the mempool has verified on this silo, so that the chain does not verify them again in a block. Thread-safe.
/// </summary>
/// <remarks>
/// A txid does not cover the signatures, so the hash of all bytes counts. The signatures are valid on every branch that has the inputs: an input names its
/// output by txid, and that txid covers the owner's address.
/// </remarks>
internal sealed class VerifiedTransactions
{
    /// <summary>The largest number of transactions: more than a full block has.</summary>
    public const int Limit = 50_000;

    private readonly Lock _lock = new();
    private readonly RecentHashes _hashes = new(Limit);

    public void Add(Transaction transaction)
    {
        var hash = DoubleSha256.Of(transaction.Bytes.Span);
        lock (_lock) _hashes.Add(hash);
    }

    public bool Contains(Transaction transaction)
    {
        var hash = DoubleSha256.Of(transaction.Bytes.Span);
        lock (_lock) return _hashes.Contains(hash);
    }
}
