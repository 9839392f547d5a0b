using BloomCoin.Chain;
using BloomCoin.Peering;

namespace BloomCoin.Ledger;

/// <summary>
/// The transactions whose signatures the mempool has verified on this silo, so that the chain does not verify them again in a block. Thread-safe.
/// </summary>
/// <remarks>
/// A txid does not cover the signatures, so the hash of all bytes counts. These determine the owner of each input, because an input names
/// its output by txid. The signers of an owner differ between branches and heights, so the keys of signers count too.
/// </remarks>
internal sealed class VerifiedTransactions
{
    /// <summary>The largest number of transactions: more than a full block has.</summary>
    // Memory: 5 MB. Tests: JudgementCostTests.
    public const int Limit = 50_000;

    private readonly Lock _lock = new();
    private readonly RecentSet<Hash256> _hashes = new(Limit);

    /// <param name="transaction">The transaction.</param>
    /// <param name="keys">Its <see cref="Chain.Rules.SignerRules.LabelledKeys"/>.</param>
    public void Add(Transaction transaction, params ReadOnlySpan<Hash256> keys)
    {
        var hash = HashOf(transaction, keys);
        lock (_lock) _hashes.Add(hash);
    }

    /// <inheritdoc cref="Add" path="/param"/>
    public bool Contains(Transaction transaction, params ReadOnlySpan<Hash256> keys)
    {
        if (_hashes.Count == 0) return false;   // as during a sync
        var hash = HashOf(transaction, keys);
        lock (_lock) return _hashes.Contains(hash);
    }

    /// <remarks>A transaction ends where its counts say, so no other one has these bytes.</remarks>
    private static Hash256 HashOf(Transaction transaction, ReadOnlySpan<Hash256> keys) =>
        DoubleSha256.Of(keys.IsEmpty ? transaction.Bytes.Span : [.. transaction.Bytes.Span, .. Hash256.Join(keys)]);
}
