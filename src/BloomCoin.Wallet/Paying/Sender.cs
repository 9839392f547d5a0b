using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>Chooses coins for the parts of one call that have no claim, and signs and submits their transactions.</summary>
/// <remarks>A second transaction for a part is harmless, so the sender may sign anew after any refusal (spec/payments 4).</remarks>
internal sealed class Sender(Payer payer, WalletOrder order, Rounds rounds, CancellationToken cancellation)
{
    /// <summary>How many lists must lack the money before the order is refused. Behind a balancer, they come from several nodes.</summary>
    public const int Lists = 8;

    /// <summary>The most payees of a part that first tries a few coins.</summary>
    private const int FewPayees = 100;

    private const string NodeIsBehind = "the node lacks an earlier payment of the key", JoinsPending = "small coins are being joined";

    /// <summary>How long a node that is not cut off may lack what another one has.</summary>
    private static readonly TimeSpan UsualLag = TimeSpan.FromSeconds(5);

    private readonly uint _version = (uint)payer.Random.NextInt64(1L << 32);
    private readonly Dictionary<Hash256, Sent> _sent = [];

    /// <summary>The transaction that each part submits again until a node refuses it.</summary>
    private readonly Dictionary<UInt128, Sent> _current = [];

    private int _lacks, _coinsToJoin;

    public SentJoins Joins { get; } = new(payer.Node);

    /// <summary>Why a part has last had to wait for its transaction.</summary>
    public string Obstacle { get; private set; } = "other payments of the key keep taking its coins";

    /// <summary>Whether the last list lacked the money. The next round then only compares another list.</summary>
    public bool IsComparing => _lacks is > 0 and < Lists;

    /// <summary>A transaction of this call that may still become final; null if there is none.</summary>
    public Hash256? Undecided => _sent.Values.LastOrDefault(sent => sent.IsOpen)?.Signed.Id;

    /// <summary>Returns a transaction that this call has signed, and its fee; null for any other.</summary>
    public (Transaction Signed, ulong Fee)? Find(Hash256 txid) => _sent.TryGetValue(txid, out var sent) ? (sent.Signed, sent.Fee) : null;

    /// <summary>Submits a transaction for the first of some parts. Returns its claim, or else how the round ends.</summary>
    /// <param name="parts">The parts for which the money must suffice. Who has too little for everybody pays nobody.</param>
    /// <param name="keys">The value of <see cref="Claims.Keys"/> with which the part was looked up.</param>
    /// <exception cref="PaymentException">The part cannot be paid.</exception>
    public async Task<(Claim? Claim, Outcome Otherwise)> Send(IReadOnlyList<OrderPart> parts, int keys)
    {
        var name = parts[0].Mark.Name;
        if (_current.TryGetValue(name, out var earlier)) return (await Submit(earlier), default);
        if (await Joins.IsBacklogFull(cancellation)) return (null, Wait(JoinsPending));
        var isJoining = await Joins.IsAnyPending(cancellation);
        var choice = await payer.Coins.Take(name, list => Choose(list, parts, keys, isJoining), cancellation);
        if (choice is not Choice.Lack) _lacks = 0;
        return choice switch
        {
            Choice.Spend spend => (await Spend(name, spend), Outcome.Advanced),
            Choice.Claimed(var claim) => (claim, default),
            Choice.Lack(_, { WhyBehind: { } reason }) => throw new NodeException(reason),
            Choice.Lack(_, { IsBehind: true }) => (null, Outcome.Waiting),
            Choice.Lack(var reason, _) => ++_lacks < Lists ? (null, Outcome.Advanced) : (await Refuse(name, reason), default),
            _ => (null, Wait(((Choice.Wait)choice).Reason)),
        };
    }

    /// <summary>Takes note of a claim. A final one closes the part's transactions, and frees the coins of those that have lost.</summary>
    public void Note(UInt128 name, Claim claim)
    {
        _lacks = 0;
        foreach (var sent in _sent.Values.Where(sent => claim.IsFinal && sent.Mark.Name == name))
        {
            sent.IsOpen = false;
            if (sent.Signed.Id != claim.Txid) payer.Coins.Release(sent.Signed);
        }
    }

    private async Task<Choice> Choose(CoinList list, IReadOnlyList<OrderPart> parts, int keys, bool isJoining)
    {
        var name = parts[0].Mark.Name;
        if (list.Name == name && list.Claim is { } claim) return new Choice.Claimed(claim);
        if (payer.Claims.Keys != keys) throw NodeException.Lag("another call has just found an earlier key");
        rounds.Doubt(list.WhyBehind);
        if (list.IsBehind && _sent.Count > 0 && TriesAnotherNode()) throw NodeException.Lag("the node is behind another one");
        if (list.HasRule && !order.PaysAll && parts is [{ Payees.Count: <= FewPayees }] && TryFewCoins(list, parts, IsTaken) is { } few)
            return few;

        var free = list.Without(IsTaken);
        var funds = await Funds.Of(free, payer, order, cancellation);
        FundsRefusal? refusal = null;
        var plan = isJoining ? [] : funds.Plan(parts, out refusal);
        var steps = refusal is null ? funds.Next(parts[0], isJoining, out refusal) : [];
        if (free.Outputs.Count < list.Facts.Outputs.Count && (order.PaysAll || refusal is not null))
        {
            // The node lists coins that other calls have spent, so it lacks their change.
            (await Funds.Of(list.Facts, payer, order, cancellation)).Plan(parts, out refusal);
            if (refusal is not { IsTemporary: false }) return new Choice.Wait(NodeIsBehind);
        }

        if (refusal is { IsTemporary: false }) return new Choice.Lack(refusal.Reason, list);
        if (refusal is not null) return new Choice.Wait(isJoining ? JoinsPending : "too many unconfirmed payments in a row");
        if (list.Facts.MustWait == true || (funds.Oldest is { } oldest && IsTaken(oldest.Output)))
            return new Choice.Wait("until the network adopts claims, a key pays one order for each final block");

        if (_coinsToJoin == 0) _coinsToJoin = plan.Sum(step => step.Part is null ? step.Payment.Transaction.Inputs.Count : 0);
        return Versioned(steps, funds);

        bool IsTaken(OutPoint coin) => payer.Coins.IsTaken(coin, name);
    }

    /// <summary>Pays a part with a few coins that no other call has taken. Returns null if they do not suffice.</summary>
    private Choice.Spend? TryFewCoins(CoinList list, IReadOnlyList<OrderPart> parts, Func<OutPoint, bool> isTaken)
    {
        if (TryPay(list.FewWithout(isTaken)) is not var (step, funds)) return null;
        if (list.DrawInPlaceOf(step.Payment, isTaken, payer.Random) is { } drawn && TryPay(drawn) is { } other
            && other.Step.Payment.Fee <= step.Payment.Fee)
            (step, funds) = other;
        return Versioned([step], funds);

        (FundsStep Step, Funds Funds)? TryPay(AvailableFacts few)
        {
            var purse = new Funds(few, payer.Key, order, blockTime: null);
            return purse.Next(parts[0], hasPendingJoins: false, out _) is [{ Part: not null } only] ? (only, purse) : null;
        }
    }

    private Choice.Spend Versioned(List<FundsStep> steps, Funds funds) => new(
        steps.ConvertAll(step => step with
        {
            Payment = step.Payment with { Transaction = Payer.WithVersion(step.Payment.Transaction, _version) },
        }),
        funds);

    /// <summary>Signs and submits a choice. Returns the claim of a payment, and null for joins.</summary>
    private async Task<Claim?> Spend(UInt128 name, Choice.Spend choice)
    {
        var isSubmitted = false;
        try
        {
            if (await choice.Funds.CheckFee(choice.Steps[0], payer.Node, cancellation) is { } cheap) return await Refuse(name, cheap);
            if (await FindMissingRight() is { } forbidden) return await Refuse(name, forbidden.Message, forbidden);
            var signed = choice.Steps.ConvertAll(step => payer.Key.Sign(step.Payment.Transaction));
            isSubmitted = true;
            if (choice.Steps is [{ Part: { } part } payment])
            {
                _sent.TryAdd(signed[0].Id, new Sent(signed[0], part.Mark, payment.Payment.Fee));
                return await Submit(_current[name] = _sent[signed[0].Id]);
            }

            // Joins are submitted together, so that the node verifies and stores them in one batch.
            if (Joins.NextNote(_coinsToJoin) is { } progress) rounds.Note(progress);
            await Task.WhenAll(choice.Steps.Zip(signed, (step, join) => Join(step.Payment, join)));
            return null;
        }
        finally
        {
            if (!isSubmitted) choice.Steps.ForEach(step => payer.Coins.Release(step.Payment.Transaction));
            payer.Coins.EndSubmission(choice);
        }
    }

    private async Task Join(Payment join, Transaction signed)
    {
        try
        {
            await payer.Node.Submit(signed, cancellation);
            Joins.Add(join);
        }
        catch (NodeException failure)
        {
            payer.Coins.Release(signed);   // a join pays nobody, so it may conflict with the next one
            if (failure.IsInvalidEverywhere && Undecided is null) throw new PaymentException(failure.Message, failure);
            throw;
        }
    }

    private async Task<Claim> Submit(Sent sent)
    {
        (sent.IsOpen, rounds.IsPatient) = (true, true);
        payer.Coins.Take(sent.Signed, sent.Mark.Name);
        try
        {
            var answer = await payer.Node.Submit(sent.Signed, cancellation);
            sent.MayBeHeld = true;
            rounds.Doubt(answer.WhyBehind);
            return new Claim(sent.Signed.Id, sent.Mark.Digest, Block: null);
        }
        catch (NodeException refusal) when (refusal.Outcome is not null)
        {
            // A proxy may have repeated the request at another node, so most refusals leave the transaction open.
            if (!KeepsAfter(refusal, sent)) _current.Remove(sent.Mark.Name);
            sent.IsOpen = !refusal.IsForGood;
            if (!sent.IsOpen || !(sent.MayBeHeld || _current.ContainsValue(sent))) payer.Coins.Release(sent.Signed);
            if (refusal.Rival is { } rival) payer.Coins.IsBehind(rival.Height);
            if (refusal.IsInvalidEverywhere && FindOpen(sent.Mark.Name) is null) throw new PaymentException(refusal.Message, refusal);
            throw;
        }
        catch (NodeException failure) when (!failure.IsOverRate && !failure.IsBusy)
        {
            sent.MayBeHeld = true;
            throw;
        }
    }

    /// <summary>Returns whether to submit the same bytes again, because the node may only lack their parent.</summary>
    /// <remarks>A second transaction is safe, but the payments that spend the change of the loser are lost with it.</remarks>
    private bool KeepsAfter(NodeException refusal, Sent sent) =>
        refusal is { Outcome: NodeException.Invalid or NodeException.NotRelayed, Rival: null, IsForGood: false }
        && ((sent.MayBeHeld && rounds.Elapsed - (sent.RefusedAt ??= rounds.Elapsed) < UsualLag) || TriesAnotherNode());

    /// <summary>Refuses a part, unless a transaction of this call may still pay it. That one is submitted again, and decides.</summary>
    private async Task<Claim> Refuse(UInt128 name, string reason, NodeException? cause = null) =>
        FindOpen(name) is { } open ? await Submit(open) : throw new PaymentException(reason, cause!);

    /// <summary>Returns true three times of four. Behind a balancer, the coins and the submission must both meet a current node.</summary>
    private bool TriesAnotherNode() => payer.Random.Next(4) > 0;

    private Sent? FindOpen(UInt128 name) => _sent.Values.LastOrDefault(sent => sent.IsOpen && sent.Mark.Name == name);

    private async Task<NodeException?> FindMissingRight()
    {
        try
        {
            await payer.Node.CheckRightToPay(cancellation);
            return null;
        }
        catch (NodeException refusal) when (refusal.IsForbidden)
        {
            return refusal;
        }
    }

    private Outcome Wait(string obstacle)
    {
        if (obstacle != NodeIsBehind) rounds.Note($"{obstacle}: waiting for the next block");
        (Obstacle, rounds.IsPatient) = (obstacle, true);
        return Outcome.Waiting;
    }

    private sealed record Sent(Transaction Signed, Mark Mark, ulong Fee)
    {
        /// <summary>Whether it may still become final.</summary>
        public bool IsOpen { get; set; }

        /// <summary>Whether a node has accepted it, or has not answered.</summary>
        public bool MayBeHeld { get; set; }

        /// <summary>When a node first refused it after that.</summary>
        public TimeSpan? RefusedAt { get; set; }
    }
}
