using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>Chooses coins for the transactions of an order, and signs and stores them (spec/payments 4, rules 1 and 4).</summary>
internal sealed class PaymentSigner(
    IWalletNode node, PrivateKey key, WalletOrder order, PaymentRecord record, SigningTurn turn, PaymentWatch watch, TimeProvider time,
    Action<string> note)
{
    /// <summary>
    /// How often in a row the coins are chosen again because an ancestor is missing. A node that lacks it every time cannot show any.
    /// </summary>
    private const int MaxMisses = 5;

    /// <summary>How often an ancestor is asked for at first. Each miss adds an attempt, so that no rotation repeats itself.</summary>
    private const int ReadAttempts = 4;

    /// <summary>The most payees of an order that first tries a few coins. A longer order would check all its addresses twice.</summary>
    private const int FewPayees = 100;

    private const string NodeIsBehind = "the node lacks an earlier payment of the key";

    private const string TooManyPending = "too many unconfirmed payments in a row", JoinsPending = "small coins are being joined";

    private readonly Dictionary<Hash256, ulong> _fees = [];

    /// <summary>Whether the coins were seen to suffice for all payees. Who has too little for everybody pays nobody.</summary>
    private bool _isAffordable;

    private int _misses, _coinsToJoin;

    /// <summary>When a node first refused a join since one was accepted; null if none has.</summary>
    private long? _refusedSince;

    public SentJoins Joins { get; } = new(node);

    /// <summary>The fees of the transactions that this call has signed, in units.</summary>
    public IReadOnlyDictionary<Hash256, ulong> Fees => _fees;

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
            await ThrowIfNodesRefuse(chosen[0], cancellation);
            return await (chosen is [{ Step.Payees: > 0 } payment] ? Pay(payment, first, cancellation) : Join(chosen, cancellation));
        }
        catch (PaymentException refusal) when (refusal.Failure == PaymentFailure.Refused)
        {
            if (await record.Refresh(cancellation)) return false;   // another call may have paid this id meanwhile
            throw;
        }
        finally
        {
            foreach (var one in chosen) turn.Own.EndReservation(one.Signed);
        }
    }

    /// <summary>Stores a replacement for a version of a part whose fee is too low. Returns false if there can be none.</summary>
    public Task<bool> TryReplace(StoredPart part, Transaction refused, CancellationToken cancellation) => turn.Run(async coins =>
    {
        var funds = await Funds.Of(coins.Unspent(), node, key, order, cancellation);
        if (funds.RaiseFee(refused, [.. order.Payees.Skip(part.First).Take(part.Count)]) is not { } payment) return false;
        var signed = key.Sign(payment.Transaction);
        if (await ReadAncestors(signed, funds, cancellation) is not { } parents) return true;   // look again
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

        var funds = await Funds.Of(coins.Unspent(), node, key, order, cancellation);
        var (lacked, change) = turn.Own.FindLacked(coins);
        var steps = Plan(funds, payees, isJoining, out var refusal);

        // While other orders flow, a node may always lack one of them. So only an order that needs their change waits for it.
        if (lacked.Count > 0 && (order.PaysAll || steps is not [{ Payees: > 0 }]))
        {
            if (MayBeAffordable(coins.MostAfter(await GiveLacked(lacked, cancellation), change)))
            {
                Obstacle = NodeIsBehind;
                return null;
            }

            var facts = coins.UnspentWith(change.Where(coin => lacked.Exists(one => one.Id == coin.Output.TxId)));
            steps = Plan(funds = await Funds.Of(facts, node, key, order, cancellation), payees, isJoining, out refusal);
        }

        if (refusal is not null)
        {
            if (await record.Refresh(cancellation)) return null;   // the coins may be missing because another call has paid this id
            if (refusal.IsTemporary) WaitForBlock(isJoining ? JoinsPending : TooManyPending);
            else if (await turn.ReadSeveral(cancellation) is { } best) return await Choose(best, payees, isJoining, cancellation);
            else if (turn.IsBehind(coins)) turn.Invalidate();
            else throw Refused(refusal.Reason);
            return null;
        }

        _isAffordable = true;
        if (steps[0].Payees > 0) return Reserve(steps, funds);
        if (await record.Refresh(cancellation)) return null;
        if (Joins.NextNote(_coinsToJoin) is { } progress) note(progress);
        return Reserve(steps, funds);
    }

    /// <summary>Returns the next payment or its joins; none if there is a refusal.</summary>
    private List<FundsStep> Plan(Funds funds, IReadOnlyList<Payee> payees, bool isJoining, out FundsRefusal? refusal)
    {
        if (!_isAffordable)
        {
            var all = funds.Plan(record.Unpaid, out refusal);
            _coinsToJoin = all.Sum(one => one.Payees == 0 ? one.Payment.Transaction.Inputs.Count : 0);
            if (refusal is not null) return [];
        }

        return funds.Next(payees, isJoining, out refusal);
    }

    private bool MayBeAffordable(UInt128 units) => _isAffordable || order.PaysAll || Funds.Sum(record.Unpaid) <= units;

    /// <summary>Submits the wallet's transactions that a list lacks. Returns those that a node has, and that have no rival.</summary>
    private async Task<List<Transaction>> GiveLacked(List<Transaction> lacked, CancellationToken cancellation)
    {
        turn.Invalidate();
        var accepted = new List<Transaction>();
        foreach (var transaction in lacked.Take(Ancestors.MaxStored))
        {
            if ((await watch.Ask(transaction, cancellation)).Kind <= FateKind.Held) accepted.Add(transaction);
        }

        return accepted;
    }

    /// <summary>Pays a whole order with a few coins that no other call has taken. Returns null if they do not suffice.</summary>
    private List<Reserved>? TryFewCoins(CoinList coins)
    {
        if (order.PaysAll || order.Payees.Count > FewPayees || record.Covered > 0) return null;
        if (TryPay(coins.FewUnspent()) is not var (step, funds)) return null;
        if (coins.DrawInPlaceOf(step.Payment) is { } drawn && TryPay(drawn) is { } other && other.Step.Payment.Fee <= step.Payment.Fee)
            (step, funds) = other;
        return Reserve([step], funds);

        (FundsStep Step, Funds Funds)? TryPay(AvailableFacts few)
        {
            var purse = new Funds(few, key, order, blockTime: null);
            return purse.Plan(order.Payees, out var refusal) is [{ Payees: > 0 } only] && refusal is null ? (only, purse) : null;
        }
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

    /// <summary>Makes the refusals that can be known beforehand. After the bytes have left, these would not free the id.</summary>
    private async Task ThrowIfNodesRefuse(Reserved next, CancellationToken cancellation)
    {
        if (await next.Funds.CheckFee(next.Step, node, cancellation) is { } cheap) throw Refused(cheap);
        try
        {
            await node.CheckRightToPay(cancellation);
        }
        catch (NodeException refusal) when (refusal.IsForbidden)
        {
            throw Refused(refusal.Message, refusal);
        }
    }

    /// <summary>Stores a payment, and submits it. Returns false if the caller must look again.</summary>
    private async Task<bool> Pay(Reserved payment, int first, CancellationToken cancellation)
    {
        var (step, signed, funds) = payment;
        if (await ReadAncestors(signed, funds, cancellation) is not { } parents) return true;   // choose again

        if (!await record.TryAdd(new JournalItem.Signed(first, step.Payees, signed), parents, cancellation)) return false;
        _fees[signed.Id] = step.Payment.Fee;
        turn.Own.Remember(signed);
        if ((await watch.Send(signed, cancellation)).IsAccepted) return true;
        turn.Invalidate();
        return false;
    }

    /// <summary>Submits joins together, so that the node verifies and stores them in one batch.</summary>
    private async Task<bool> Join(List<Reserved> joins, CancellationToken cancellation)
    {
        var submitted = joins.ConvertAll(join => Submit(join.Signed, cancellation));
        try
        {
            var refused = Array.Find(await Task.WhenAll(submitted), refusal => refusal is not null);
            _refusedSince = refused is null ? null : _refusedSince ?? time.GetTimestamp();
            if (refused is null) return true;
            turn.Invalidate();

            // Other coins, or the same ones a moment later, may be accepted.
            var isRace = refused.Outcome is NodeException.Conflict or NodeException.NotRelayed or NodeException.Invalid;
            if (isRace && time.GetElapsedTime(_refusedSince!.Value) < OwnPayments.LongestLag) return false;
            throw Refused(refused.Message, refused);
        }
        finally
        {
            foreach (var (join, submission) in joins.Zip(submitted))
            {
                if (submission.IsCompletedSuccessfully && await submission is not null) continue;
                turn.Own.Remember(join.Signed);
                if (submission.IsCompletedSuccessfully) Joins.Add(join.Step.Payment);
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

    /// <summary>Returns the ancestors to store with a transaction; null if one is gone, so that the coins must be chosen again.</summary>
    private async Task<List<Transaction>?> ReadAncestors(Transaction signed, Funds funds, CancellationToken cancellation)
    {
        var (found, isAnyMissing) =
            await turn.Ancestors.Read(signed, funds.PendingParentsOf(signed), record, ReadAttempts + _misses, cancellation);
        _misses = isAnyMissing && _misses < MaxMisses ? _misses + 1 : 0;
        if (_misses == 0) return found;
        turn.Invalidate();
        return null;
    }

    private PaymentException Refused(string reason, NodeException? cause = null) => new(reason, cause!) { Payees = record.Covered };

    /// <summary>A signed transaction whose coins no other call of the wallet takes.</summary>
    private sealed record Reserved(FundsStep Step, Transaction Signed, Funds Funds);
}
