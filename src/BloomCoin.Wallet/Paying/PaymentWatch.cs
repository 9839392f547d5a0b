using BloomCoin.Chain;

namespace BloomCoin.Wallet.Paying;

/// <summary>Finds out what has become of stored transactions, and submits those again that the node does not have.</summary>
/// <remarks>
/// Two nodes can accept transactions that spend the same coins. Only a block decides between them, and only a final block can be relied on.
/// A transaction is lost when such a block spends its coins, or those of an ancestor, in another transaction.
/// </remarks>
internal sealed class PaymentWatch(IWalletNode node, PaymentRecord record, OwnPayments own)
{
    private readonly Dictionary<Hash256, Fate> _fates = [];

    /// <summary>Forgets everything that can change, so that the next questions reach the node.</summary>
    public void NextRound()
    {
        foreach (var (txid, _) in _fates.Where(known => known.Value.Kind != FateKind.Final).ToList()) _fates.Remove(txid);
    }

    /// <summary>Returns the fate of the version of a part that has the best one. A part is lost only if all its versions are.</summary>
    /// <exception cref="NodeException">The node does not answer, or does not let the caller pay.</exception>
    public async Task<Fate> Ask(StoredPart part, CancellationToken cancellation)
    {
        Fate? best = null;
        foreach (var version in part.Versions.Reverse())
        {
            var fate = await Ask(version, cancellation);
            if (fate.IsAccepted)
            {
                own.Remember(version);   // another program, or this one before a restart, may have signed it
                own.Update(fate);
                return fate;
            }

            if (best is null || fate.Kind < best.Kind) best = fate;
        }

        return best!;
    }

    /// <summary>Returns the fate of a transaction that some node may have.</summary>
    public async Task<Fate> Ask(Transaction transaction, CancellationToken cancellation)
    {
        if (_fates.TryGetValue(transaction.Id, out var known)) return known;
        var fate = _fates[transaction.Id] = await node.Find(transaction.Id, cancellation) switch
        {
            { Block: { } block } found => new Fate(transaction, block.IsFinal() ? FateKind.Final : FateKind.InBlock, block, found.Fee),
            { } found => new Fate(transaction, found.IsContested ? FateKind.Contested : FateKind.Pending, Fee: found.Fee),
            null => await AskParents(transaction, cancellation) ?? await Submit(transaction, cancellation),
        };
        own.Update(fate);
        return fate;
    }

    /// <summary>
    /// Submits the parents that the node lacks, and returns null if it has all of them then. It may have forgotten a lost one, and then
    /// cannot name the rival of its child.
    /// </summary>
    public async Task<Fate?> AskParents(Transaction child, CancellationToken cancellation)
    {
        var parents = record.ParentsOf(child).ToList();
        if (parents.Exists(parent => record.IsDiscarded(parent.Id))) return new Fate(child, FateKind.Lost);
        Fate? worst = null;
        foreach (var parent in parents)
        {
            var fate = await Ask(parent, cancellation);
            if (fate.Kind == FateKind.Lost) return new Fate(child, FateKind.Lost);
            if (!fate.IsAccepted) worst = fate with { Transaction = child };
        }

        return worst;
    }

    private async Task<Fate> Submit(Transaction transaction, CancellationToken cancellation)
    {
        if (!await record.TryResume(cancellation)) return new Fate(transaction, FateKind.Outdated);
        var first = await SubmitOnce(transaction, cancellation);
        if (first.Kind != FateKind.Lost) return first;

        // Nodes before version 0.3.0 read the rival's block after they have judged the transaction, and a reorganisation can come between.
        // The second answer is judged with that block in place.
        var second = await SubmitOnce(transaction, cancellation);
        return second.Kind != FateKind.Lost || second.Block!.Hash == first.Block!.Hash ? second : new Fate(transaction, FateKind.Displaced);
    }

    private async Task<Fate> SubmitOnce(Transaction transaction, CancellationToken cancellation)
    {
        try
        {
            await node.Submit(transaction, cancellation);
            return new Fate(transaction, FateKind.Pending);
        }
        catch (NodeException refused) when (refused.Rival is not null || refused.Outcome is not null)
        {
            return refused.Rival?.IsFinal() == true ? new Fate(transaction, FateKind.Lost, refused.Rival)
                : refused.Rival is not null || refused.Outcome == NodeException.Conflict ? new Fate(transaction, FateKind.Displaced)
                : new Fate(transaction, FateKind.Refused) { Refusal = refused };
        }
    }
}

/// <summary>What has become of a transaction.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Kind">The state.</param>
/// <param name="Block">Its block; for a lost transaction, the block of its rival, or null if it is lost with an ancestor.</param>
/// <param name="Fee">Its fee in units, if the node has said it.</param>
internal sealed record Fate(Transaction Transaction, FateKind Kind, BlockPlaceFacts? Block = null, ulong? Fee = null)
{
    /// <summary>Why the node refuses it, or an ancestor of it; null for other kinds than <see cref="FateKind.Refused"/>.</summary>
    public NodeException? Refusal { get; init; }

    /// <summary>Whether the node has it, pending or in a block.</summary>
    public bool IsAccepted => Kind <= FateKind.Contested;
}

/// <summary>The states of a transaction, from the best to the worst.</summary>
internal enum FateKind
{
    Final,

    /// <summary>It is in a block that is not final.</summary>
    InBlock,

    /// <summary>It waits for a block.</summary>
    Pending,

    /// <summary>It waits for a block, and so does a rival at another node.</summary>
    Contested,

    /// <summary>Unknown: it was not submitted, because another call has changed the record meanwhile.</summary>
    Outdated,

    /// <summary>The node has a rival in its place, pending or in a block that is not final.</summary>
    Displaced,

    /// <summary>The node neither has nor accepts it, and names no rival. Another node may have it.</summary>
    Refused,

    /// <summary>It can never be in a block.</summary>
    Lost,
}
