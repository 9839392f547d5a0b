using BloomCoin.Chain;

namespace BloomCoin.Wallet.Paying;

/// <summary>Reads the ancestors of a wallet's new transactions that are not final (spec/payments 4, rule 3). Thread-safe.</summary>
/// <remarks>
/// Nodes can forget such an ancestor, also one in a block that only a sealer has that is cut off. Stored without it, a transaction could
/// neither be completed nor be proven lost.
/// </remarks>
internal sealed class Ancestors(IWalletNode node, OwnPayments own)
{
    /// <summary>The most ancestors that are stored with a transaction, as many as mempools allow.</summary>
    public const int MaxStored = 25;

    /// <summary>The most ancestors that are looked up for a transaction, and the most answers that are kept.</summary>
    private const int MaxLookups = 100, MaxAnswers = 10_000;

    private readonly Lock _lock = new();

    /// <summary>The look-ups in progress, and those that have found a final block. Many coins of a key can have one long parent.</summary>
    private readonly Dictionary<Hash256, Task<BlockPlaceFacts?>> _finalBlocks = [];

    /// <summary>Returns the ancestors that a record lacks, and whether no node has returned some other one.</summary>
    /// <param name="child">The transaction.</param>
    /// <param name="pendingParents">Those of its parents that are in no block.</param>
    /// <param name="record">The record.</param>
    /// <param name="attempts">How often to ask for an ancestor. Behind a balancer, only one node may have it.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<(List<Transaction> Found, bool IsAnyMissing)> Read(
        Transaction child, IEnumerable<Hash256> pendingParents, PaymentRecord record, int attempts, CancellationToken cancellation)
    {
        var (ancestors, pending, isAnyMissing) = (new List<Transaction>(), pendingParents.ToHashSet(), false);
        var open = new Queue<Hash256>(pending.Concat(ParentsOf(child).Except(pending).Take(MaxStored)));
        var seen = open.ToHashSet();
        while (ancestors.Count < MaxStored && open.TryDequeue(out var txid))
        {
            var mine = own.Find(txid);
            if (record.Knows(txid) || mine is { IsFinal: true }) continue;
            if (!pending.Contains(txid) && await FindFinalBlock(txid).WaitAsync(cancellation) is { } block)
            {
                if (mine is var (final, _)) own.Update(new Fate(final, FateKind.Final, block));
                continue;
            }

            var ancestor = mine?.Transaction;
            for (var attempt = 0; ancestor is null && attempt < attempts; attempt++) ancestor = await node.Read(txid, cancellation);
            isAnyMissing |= ancestor is null;
            if (ancestor is not { CreatesCoins: false }) continue;
            ancestors.Add(ancestor);
            foreach (var parent in ParentsOf(ancestor))
            {
                if (seen.Count < MaxLookups && seen.Add(parent)) open.Enqueue(parent);
            }
        }

        return (ancestors, isAnyMissing);
    }

    private static IEnumerable<Hash256> ParentsOf(Transaction child) => child.Inputs.Select(input => input.Spends.TxId);

    private Task<BlockPlaceFacts?> FindFinalBlock(Hash256 txid)
    {
        lock (_lock)
        {
            var known = _finalBlocks.GetValueOrDefault(txid);
            if (known is { IsCompleted: false } or { IsCompletedSuccessfully: true, Result: not null }) return known;
            if (_finalBlocks.Count == MaxAnswers) _finalBlocks.Clear();
            return _finalBlocks[txid] = LookUp(txid);
        }
    }

    /// <summary>Several calls share this task, so none of them may cancel it.</summary>
    private async Task<BlockPlaceFacts?> LookUp(Hash256 txid) =>
        (await node.Find(txid, CancellationToken.None))?.Block is { } block && block.IsFinal() ? block : null;
}
