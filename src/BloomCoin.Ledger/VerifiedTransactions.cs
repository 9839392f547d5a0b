using BloomCoin.Chain;
using BloomCoin.Peering;

namespace BloomCoin.Ledger;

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
    // Memory: 5 MB. Tests: JudgementCostTests.
    public const int Limit = 50_000;

    private readonly Lock _lock = new();
    private readonly RecentSet<Hash256> _hashes = new(Limit);

    public void Add(Transaction transaction)
    {
        var hash = DoubleSha256.Of(transaction.Bytes.Span);
        lock (_lock) _hashes.Add(hash);
    }

    public bool Contains(Transaction transaction)
    {
        if (_hashes.Count == 0) return false;   // as during a sync
        var hash = DoubleSha256.Of(transaction.Bytes.Span);
        lock (_lock) return _hashes.Contains(hash);
    }
}
