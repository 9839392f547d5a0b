using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Reading;

namespace BloomCoin.Wallet.Paying;

/// <summary>Signs and stores the transactions of an order, and submits new ones (spec/payments 4, rules 1, 2 and 5).</summary>
internal sealed class PaymentSigner(
    IWalletNode node, PrivateKey key, WalletOrder order, PaymentRecord record, SigningTurn turn, PaymentWatch watch, TimeProvider time,
    Action<string> note)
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

    /// <summary>How often new bytes are offered to nodes that lack an input before the coins are chosen again.</summary>
    private const int MaxOffers = 10;

    /// <summary>The most payees of an order that first tries a few coins. A longer order would check all its addresses twice.</summary>
    private const int FewPayees = 100;

    private const string NodeIsBehind = "the node lacks an earlier payment of the key";

    private const string TooManyPending = "too many unconfirmed payments in a row", JoinsPending = "small coins are being joined";

    private readonly Dictionary<Hash256, ulong> _fees = [];

    /// <summary>Whether the coins were seen to suffice for all payees. Who has too little for everybody pays nobody.</summary>
    private bool _isAffordable;

    private int _misses, _coinsToJoin;

    /// <summary>When a node first lacked an input since a transaction was accepted; null if none has.</summary>
    private long? _lackingSince;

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
        if (await turn.Run(coins => Choose(coins, payees, isJoining, cancellation), cancellation) is not { } chosen) return false;
        try
        {
            return await (chosen is [{ Step.Payees: > 0 } payment] ? Pay(payment, first, cancellation) : Join(chosen, cancellation));
        }
        finally
        {
            foreach (var one in chosen) turn.Own.EndReservation(one.Signed, one.IsSent);
        }
    }

    /// <summary>Stores a replacement for a version of a part whose fee is too low. Returns false if there can be none.</summary>
    public Task<bool> TryReplace(StoredPart part, Transaction refused, CancellationToken cancellation) => turn.Run(async coins =>
    {
        var funds = await Funds.Of(coins.Unspent(), node, key, order, cancellation);
        if (funds.RaiseFee(refused, [.. order.Payees.Skip(part.First).Take(part.Count)]) is not { } payment) return false;
        var signed = key.Sign(payment.Transaction);
        if (await ReadAncestors(funds.PendingParentsOf(signed), cancellation) is not { } parents) return true;   // look again
        if (!await record.TryAdd(new JournalItem.Replacement(part.First, signed), parents, cancellation)) return true;   // look again
        turn.Own.Remember(signed);
        _fees[signed.Id] = payment.Fee;
        note($"the fee of {refused.Id} is too low now: paying with the same coins and a fee of {Amount.Format(payment.Fee)}");
        return true;
    }, cancellation);

    /// <summary>Signs the next payment or its joins, and reserves the coins. Returns null if the caller must look again.</summary>
    private async Task<List<Reserved>?> Choose(CoinList coins, IReadOnlyList<Payee> payees, bool isJoining, CancellationToken cancellation)
    {
        if (TryFewCoins(coins) is { } quick) return quick;
        if (await turn.ReadAfterSubmissions(cancellation) is var newer && newer != coins && TryFewCoins(coins = newer) is { } later)
            return later;

        var (lacked, change) = turn.Own.FindLacked(coins);
        if (lacked.Count > 0 && MayBeAffordable(coins.MostAfter(await GiveLacked(lacked, cancellation), change)))
        {
            Obstacle = NodeIsBehind;
            return null;
        }

        var facts = coins.UnspentWith(change.Where(coin => lacked.Exists(one => one.Id == coin.Output.TxId)));
        var funds = await Funds.Of(facts, node, key, order, cancellation);
        FundsRefusal? refusal = null;
        if (!_isAffordable)
            _coinsToJoin = funds.Plan(record.Unpaid, out refusal).Sum(one => one.Payees == 0 ? one.Payment.Transaction.Inputs.Count : 0);
        if (refusal is not null || funds.Next(payees, isJoining, out refusal) is not [var step, ..] steps)
        {
            if (await record.Refresh(cancellation)) return null;   // the coins may be missing because another call has paid this id
            if (refusal!.IsTemporary) WaitForBlock(isJoining ? JoinsPending : TooManyPending);
            else if (coins.IsBehind) turn.Invalidate();
            else throw Refused(refusal.Reason);
            return null;
        }

        _isAffordable = true;
        if (step.Payees > 0) return Reserve(steps, funds);
        if (await record.Refresh(cancellation)) return null;
        if (Joins.NextNote(_coinsToJoin) is { } progress) note(progress);
        return Reserve(steps, funds);
    }

    private bool MayBeAffordable(UInt128 units) => _isAffordable || order.PaysAll || Funds.Sum(record.Unpaid) <= units;

    /// <summary>Submits the wallet's transactions that a list lacks. Returns those that a node has, and that have no rival.</summary>
    private async Task<List<Transaction>> GiveLacked(List<Transaction> lacked, CancellationToken cancellation)
    {
        turn.Invalidate();
        var accepted = new List<Transaction>();
        foreach (var transaction in lacked.Take(MaxParents))
        {
            if ((await watch.Ask(transaction, cancellation)).Kind <= FateKind.Pending) accepted.Add(transaction);
        }

        return accepted;
    }

    /// <summary>Pays a whole order with a few coins that no other call has taken. Returns null if they do not suffice.</summary>
    private List<Reserved>? TryFewCoins(CoinList coins)
    {
        if (order.PaysAll || order.Payees.Count > FewPayees || record.Covered > 0) return null;
        var funds = new Funds(coins.FewUnspent(), key, order, blockTime: null);
        return funds.Plan(order.Payees, out var refusal) is [{ Payees: > 0 }] steps && refusal is null ? Reserve(steps, funds) : null;
    }

    private List<Reserved> Reserve(List<FundsStep> steps, Funds funds)
    {
        // All are signed first, because a signer can fail midway.
        var all = steps.ConvertAll(step => new Reserved(step, key.Sign(step.Payment.Transaction), funds));
        foreach (var one in all) turn.Own.Reserve(one.Signed);
        return all;
    }

    private bool WaitForBlock(string obstacle)
    {
        note($"{obstacle}: waiting for the next block");
        Obstacle = obstacle;
        return false;
    }

    /// <summary>Stores a payment, and submits it. Returns whether a node has accepted it.</summary>
    private async Task<bool> Pay(Reserved payment, int first, CancellationToken cancellation)
    {
        var (step, signed, funds) = payment;
        if (await ReadAncestors(funds.PendingParentsOf(signed), cancellation) is not { } parents)
        {
            turn.Invalidate();
            return false;
        }

        if (!await record.TryAdd(new JournalItem.Signed(first, step.Payees, signed), parents, cancellation)) return false;
        (_fees[signed.Id], payment.IsSent) = (step.Payment.Fee, true);
        var refused = await Submit(signed, cancellation);
        for (var offers = 1; refused is { LacksInput: true } && offers < MaxOffers && await TryGiveParents(signed, cancellation); offers++)
        {
            await Task.Delay(Backoff.Lag.After(offers), time, cancellation);
            refused = await Submit(signed, cancellation);
        }

        if (refused is null) return Accepted();
        turn.Invalidate();

        // A node repeats lost calls within its cluster, so it may have accepted the bytes before a block brought the rival.
        if (refused.Rival is not null) return false;
        payment.IsSent = false;   // first, because a journal that fails may have stored the entry, and then nobody may submit the bytes
        if (await record.TryDiscard(first)) ThrowUnlessRace(refused);
        return false;
    }

    /// <summary>Submits joins together, so that the node verifies and stores them in one batch.</summary>
    private async Task<bool> Join(List<Reserved> joins, CancellationToken cancellation)
    {
        var submitted = joins.ConvertAll(join => Submit(join.Signed, cancellation));
        try
        {
            if (Array.Find(await Task.WhenAll(submitted), refusal => refusal is not null) is not { } refused) return Accepted();
            turn.Invalidate();
            ThrowUnlessRace(refused);
            return false;
        }
        finally
        {
            foreach (var (join, submission) in joins.Zip(submitted))
            {
                join.IsSent = !submission.IsCompletedSuccessfully || await submission is null;
                if (submission.IsCompletedSuccessfully && join.IsSent) Joins.Add(join.Step.Payment);
            }
        }
    }

    /// <summary>Returns the refusal; null if the node has the transaction now.</summary>
    /// <exception cref="NodeException">The node may have accepted the transaction.</exception>
    private async Task<NodeException?> Submit(Transaction signed, CancellationToken cancellation)
    {
        try
        {
            await node.Submit(signed, cancellation);
            return null;
        }
        catch (NodeException refused) when (refused.IsRefusal)
        {
            return refused;
        }
    }

    /// <summary>Submits the stored ancestors that the node lacks. Returns false if offering the child again cannot help.</summary>
    private async Task<bool> TryGiveParents(Transaction child, CancellationToken cancellation)
    {
        watch.NextRound();
        return await watch.AskParents(child, cancellation) is null or { Refusal.LacksInput: true };
    }

    private bool Accepted()
    {
        (Conflicts, _lackingSince) = (0, null);
        return true;
    }

    /// <summary>Returns if other coins, or the same ones a moment later, may be accepted.</summary>
    private void ThrowUnlessRace(NodeException refused)
    {
        var isRace = refused.LacksInput
            ? time.GetElapsedTime(_lackingSince ??= time.GetTimestamp()) < OwnPayments.LongestLag
            : (refused.Outcome is NodeException.Conflict or NodeException.NotRelayed || refused.Rival is not null)
                && ++Conflicts < MaxConflicts;
        if (!isRace) throw Refused(refused.Message, refused);
        if (refused.LacksInput) Obstacle = NodeIsBehind;
    }

    /// <summary>Reads the pending parents of a transaction and their ancestors that are not final, except those in the record.</summary>
    /// <returns>
    /// Null if the node has dropped one meanwhile. Stored without it, the transaction could neither be completed nor be proven lost.
    /// </returns>
    private async Task<List<Transaction>?> ReadAncestors(IEnumerable<Hash256> pendingParents, CancellationToken cancellation)
    {
        var ancestors = new List<Transaction>();
        var seen = pendingParents.ToHashSet();
        var open = new Queue<(Hash256 Txid, bool IsPending)>(seen.Select(txid => (txid, true)));
        while (ancestors.Count < MaxParents && open.TryDequeue(out var next))
        {
            var own = turn.Own.Find(next.Txid);
            if (record.Knows(next.Txid) || own is { IsFinal: true }) continue;
            if (!next.IsPending && (await node.Find(next.Txid, cancellation))?.Block is { } block && block.IsFinal())
            {
                if (own is var (final, _)) turn.Own.Update(new Fate(final, FateKind.Final, block));
                continue;
            }

            var ancestor = own?.Transaction ?? await node.Read(next.Txid, cancellation);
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

    /// <summary>A signed transaction whose coins no other call of the wallet takes.</summary>
    private sealed record Reserved(FundsStep Step, Transaction Signed, Funds Funds)
    {
        /// <summary>Whether some node may have it, or may be given it.</summary>
        public bool IsSent { get; set; }
    }
}
