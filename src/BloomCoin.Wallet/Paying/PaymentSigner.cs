using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>Signs and stores the transactions of an order, and submits new ones (spec/payments 4, rules 1, 2 and 5).</summary>
internal sealed class PaymentSigner(IWalletNode node, PrivateKey key, WalletOrder order, PaymentRecord record, Action<string> note)
{
    /// <summary>
    /// The most ancestors that are stored with a transaction, as many as mempools allow, and the most that are looked up for it.
    /// </summary>
    private const int MaxParents = 25, MaxLookups = 100;

    /// <summary>
    /// How often in a row other payments of the key may be faster. Thirty programs that pay at once need about ten attempts.
    /// </summary>
    private const int MaxConflicts = 100;

    /// <summary>
    /// How often in a row the coins are chosen again because an ancestor is missing. A node that lacks it every time cannot show any.
    /// </summary>
    private const int MaxMisses = 5;

    private const string TooManyPending = "too many unconfirmed payments in a row", JoinsPending = "small coins are being joined";

    private readonly Dictionary<Hash256, ulong> _fees = [];

    /// <summary>Whether the coins were seen to suffice for all payees. Who has too little for everybody pays nobody.</summary>
    private bool _isAffordable;

    private int _misses, _coinsToJoin;

    public SentJoins Joins { get; } = new(node);

    /// <summary>The fees of the transactions that this call has signed, in units.</summary>
    public IReadOnlyDictionary<Hash256, ulong> Fees => _fees;

    /// <summary>The number of transactions in a row that were refused because another payment of the key was faster.</summary>
    public int Conflicts { get; private set; }

    /// <summary>Why payees have had to wait for their transaction.</summary>
    public string Obstacle { get; private set; } = "other payments of the key keep taking its coins";

    /// <summary>
    /// Makes the next transaction for payees that have none. Returns false if the caller must look again before it goes on.
    /// </summary>
    /// <exception cref="PaymentException">The payees cannot be paid.</exception>
    /// <exception cref="NodeException">The node does not answer.</exception>
    public async Task<bool> SendNext(CancellationToken cancellation)
    {
        var (first, payees) = record.Gaps.First();
        if (await Joins.IsBacklogFull(cancellation)) return WaitForBlock(JoinsPending);
        var isJoining = await Joins.IsAnyPending(cancellation);
        var funds = await Funds.Read(node, key, order, cancellation);
        FundsRefusal? refusal = null;
        if (!_isAffordable)
            _coinsToJoin = funds.Plan(record.Unpaid, out refusal).Sum(one => one.Payees == 0 ? one.Payment.Transaction.Inputs.Count : 0);
        if (refusal is not null || funds.Next(payees, isJoining, out refusal) is not [var step, ..] steps)
        {
            if (await record.Refresh(cancellation)) return false;   // the coins may be missing because another call has paid this id
            return refusal!.IsTemporary ? WaitForBlock(isJoining ? JoinsPending : TooManyPending) : throw Refused(refusal.Reason);
        }

        _isAffordable = true;
        if (step.Payees == 0) return !await record.Refresh(cancellation) && await Join(steps, cancellation);

        var signed = key.Sign(step.Payment.Transaction);
        if (await ReadAncestors(funds, signed, cancellation) is not { } parents) return false;
        if (!await record.TryAdd(new JournalItem.Signed(first, step.Payees, signed), parents, cancellation)) return false;
        _fees[signed.Id] = step.Payment.Fee;
        return await IsAccepted(Submit(signed, cancellation), first);
    }

    /// <summary>Stores a replacement for a version of a part whose fee is too low. Returns false if there can be none.</summary>
    public async Task<bool> TryReplace(StoredPart part, Transaction refused, CancellationToken cancellation)
    {
        var funds = await Funds.Read(node, key, order, cancellation);
        if (funds.RaiseFee(refused, [.. order.Payees.Skip(part.First).Take(part.Count)]) is not { } payment) return false;
        var signed = key.Sign(payment.Transaction);
        if (await ReadAncestors(funds, signed, cancellation) is not { } parents) return true;   // look again
        if (!await record.TryAdd(new JournalItem.Replacement(part.First, signed), parents, cancellation)) return true;   // look again
        _fees[signed.Id] = payment.Fee;
        note($"the fee of {refused.Id} is too low now: paying with the same coins and a fee of {Amount.Format(payment.Fee)}");
        return true;
    }

    private bool WaitForBlock(string obstacle)
    {
        note($"{obstacle}: waiting for the next block");
        Obstacle = obstacle;
        return false;
    }

    /// <summary>Submits joins together, so that the node verifies and stores them in one batch.</summary>
    private async Task<bool> Join(List<FundsStep> joins, CancellationToken cancellation)
    {
        if (Joins.NextNote(_coinsToJoin) is { } progress) note(progress);
        var signed = joins.ConvertAll(join => key.Sign(join.Payment.Transaction));   // all first, because a signer can fail midway
        var submitted = signed.ConvertAll(join => Submit(join, cancellation));
        try
        {
            return await IsAccepted(Task.WhenAll(submitted), first: null);
        }
        finally
        {
            foreach (var (join, _) in joins.Zip(submitted).Where(one => one.Second.IsCompletedSuccessfully)) Joins.Add(join.Payment);
        }
    }

    /// <summary>Submits a transaction. The task has the refusal, also if the node's method throws it at once.</summary>
    private async Task Submit(Transaction signed, CancellationToken cancellation) => await node.Submit(signed, cancellation);

    /// <param name="submission">The first submission of a transaction.</param>
    /// <param name="first">The position of the transaction's first payee; null if it pays nobody.</param>
    private async Task<bool> IsAccepted(Task submission, int? first)
    {
        try
        {
            await submission;
            Conflicts = 0;
            return true;
        }
        catch (NodeException refused) when (refused.IsRefusal)
        {
            // A node repeats lost calls within its cluster, so it may have accepted the bytes before a block brought the rival.
            if (first is not null && (refused.Rival is not null || !await record.TryDiscard(first.Value))) return false;
            var isRace = refused.Outcome is NodeException.Conflict or NodeException.NotRelayed || refused.Rival is not null;
            if (isRace && ++Conflicts < MaxConflicts) return false;
            throw Refused(refused.Message, refused);
        }
    }

    /// <summary>Reads the pending parents of a transaction and their ancestors that are not final, except those in the record.</summary>
    /// <returns>
    /// Null if the node has dropped one meanwhile. Stored without it, the transaction could neither be completed nor be proven lost.
    /// </returns>
    private async Task<List<Transaction>?> ReadAncestors(Funds funds, Transaction child, CancellationToken cancellation)
    {
        var ancestors = new List<Transaction>();
        var seen = funds.PendingParentsOf(child).ToHashSet();
        var open = new Queue<(Hash256 Txid, bool IsPending)>(seen.Select(txid => (txid, true)));
        while (ancestors.Count < MaxParents && open.TryDequeue(out var next))
        {
            if (record.Knows(next.Txid)) continue;
            if (!next.IsPending && (await node.Find(next.Txid, cancellation))?.Block?.IsFinal() == true) continue;
            var ancestor = await node.Read(next.Txid, cancellation);
            if (ancestor is null && ++_misses <= MaxMisses) return null;
            if (ancestor is not { CreatesCoins: false }) continue;
            ancestors.Add(ancestor);
            foreach (var txid in ancestor.Inputs.Select(input => input.Spends.TxId))
            {
                if (seen.Count < MaxLookups && seen.Add(txid)) open.Enqueue((txid, false));
            }
        }

        _misses = 0;
        return ancestors;
    }

    private PaymentException Refused(string reason, NodeException? cause = null) => new(reason, cause!) { Payees = record.Covered };
}
