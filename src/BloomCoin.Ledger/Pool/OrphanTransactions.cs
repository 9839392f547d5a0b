using BloomCoin.Chain;

namespace BloomCoin.Ledger.Pool;

/// <summary>Transactions whose parents have not arrived yet. They are judged again when a parent arrives.</summary>
/// <remarks>
/// Their inputs cannot be checked, so there are few of them, the oldest is evicted first, and a txid among them still counts as unknown. A new tip
/// removes all of them.
/// </remarks>
internal sealed class OrphanTransactions
{
    /// <summary>The largest number of orphans. They take at most 10 MB, because each has at most 100 000 bytes.</summary>
    // Memory: 11 MB, with the hashes of refused transactions. Tests: EnduranceTests, SubmitTests.
    public const int Limit = 100;

    private readonly List<CandidateTransaction> _orphans = [];

    public int Count => _orphans.Count;

    public void Add(CandidateTransaction orphan)
    {
        if (_orphans.Exists(one => one.Transaction!.Bytes.Span.SequenceEqual(orphan.Transaction!.Bytes.Span))) return;
        if (_orphans.Count == Limit) _orphans.RemoveAt(0);
        _orphans.Add(orphan);
    }

    /// <summary>Removes and returns the orphans that spend an output of one of the given transactions.</summary>
    public List<CandidateTransaction> TakeChildrenOf(IEnumerable<Hash256> txids)
    {
        if (_orphans.Count == 0) return [];
        var parents = txids.ToHashSet();
        var children = _orphans.FindAll(one => one.Transaction!.Inputs.Any(input => parents.Contains(input.Spends.TxId)));
        _orphans.RemoveAll(children.Contains);
        return children;
    }

    public void Clear() => _orphans.Clear();
}
