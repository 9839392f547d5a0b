using BloomCoin.Chain;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Pool;

/// <summary>
/// Transactions that were valid once and lost an output to another transaction in a block, and those that depended on them. A payer may pay again only with the
/// proof that the first payment can never be in a block, and the chain alone has none for a transaction whose parent has vanished.
/// </summary>
/// <remarks>
/// It keeps one input of each. The inputs lead from a transaction over its lost ancestors to an output on the chain. If that output is spent, the ancestor that
/// wanted to spend it is not on the chain, or its own outputs would be. So an entry proves nothing by itself, and stays useful after a reorganisation.
/// </remarks>
internal sealed class LostTransactions
{
    /// <summary>The largest number of transactions. The oldest are forgotten first.</summary>
    // Memory: 1 MB. Tests: LostTransactionsTests.
    public const int Limit = 10_000;

    /// <summary>The largest number of ancestors to follow. Only undone blocks can return longer chains.</summary>
    private const int MaxFollowed = 2 * MempoolLimits.MaxAncestors;

    private readonly RecentMap<Hash256, OutPoint> _inputs = new(Limit);

    public void Add(Hash256 txid, OutPoint lostInput) => _inputs.Set(txid, lostInput);

    /// <summary>Adds a transaction that was removed from the pool because a block spends one of its outputs, and its descendants. Returns them.</summary>
    public IReadOnlyCollection<PooledTransaction> Add(IReadOnlyCollection<PooledTransaction> removed, OutPoint spent)
    {
        var ids = removed.Select(one => one.Id).ToHashSet();
        foreach (var one in removed)
        {
            var inputs = one.Transaction.Inputs.Select(input => input.Spends).ToList();
            Add(one.Id, inputs.Contains(spent) ? spent : inputs.Find(input => ids.Contains(input.TxId)));
        }

        return removed;
    }

    /// <summary>Returns an input, and then that of each lost ancestor.</summary>
    public IReadOnlyList<OutPoint> Follow(OutPoint input)
    {
        List<OutPoint> path = [input];
        while (path.Count < MaxFollowed && _inputs.TryGetValue(path[^1].TxId, out var next)) path.Add(next);
        return path;
    }
}
