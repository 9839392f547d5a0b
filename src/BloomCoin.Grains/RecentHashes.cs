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
/// A txid does not cover the signatures, so they are compared too. They are valid on every branch that has the inputs: an input names its output by txid, and that
/// txid covers the owner's address.
/// </remarks>
internal sealed class VerifiedTransactions
{
    /// <summary>The largest number of transactions: more than a full block has.</summary>
    public const int Limit = 50_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<Hash256, (Hash256, Hash256)> _signatures = [];
    private readonly Queue<Hash256> _oldest = new();

    public void Add(Transaction transaction)
    {
        var signatures = SignaturesOf(transaction);
        using var locked = _lock.EnterScope();
        if (!_signatures.TryAdd(transaction.Id, signatures)) return;
        _oldest.Enqueue(transaction.Id);
        if (_oldest.Count > Limit) _signatures.Remove(_oldest.Dequeue());
    }

    public bool Contains(Transaction transaction)
    {
        (Hash256, Hash256) known;
        lock (_lock)
        {
            if (!_signatures.TryGetValue(transaction.Id, out known)) return false;
        }

        return known == SignaturesOf(transaction);
    }

    /// <summary>Returns the halves of the only signature, or else the hash of all bytes. The txid tells which, because it covers the number of inputs.</summary>
    private static (Hash256, Hash256) SignaturesOf(Transaction transaction) => transaction.Inputs is [{ Signature: var only }]
        ? (new Hash256(only.Span), new Hash256(only.Span[Hash256.Length..]))
        : (DoubleSha256.Of(transaction.Bytes.Span), default);
}
