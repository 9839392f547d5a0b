using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Paying;

/// <summary>Chooses coins for the parts of one call that have no claim, and signs and submits their transactions.</summary>
/// <remarks>A second transaction for a part is harmless, so the sender may sign anew after any refusal (spec/payments 4).</remarks>
internal sealed class Sender(Payer payer, WalletOrder order, Rounds rounds, CancellationToken cancellation) : ISender
{
    /// <summary>The most payees of a part that first tries a few coins.</summary>
    private const int FewPayees = 100;

    private const string NodeIsBehind = "the node lacks an earlier payment of the key", JoinsPending = "small coins are being joined";

    /// <summary>How long a node that is not cut off may lack what another one has.</summary>
    private static readonly TimeSpan UsualLag = TimeSpan.FromSeconds(5);

    private readonly uint _version = (uint)payer.Random.NextInt64(1L << 32);
    private readonly Dictionary<Hash256, Sent> _sent = [];

    /// <summary>The transaction that each part submits again until a node refuses it.</summary>
    private readonly Dictionary<UInt128, Sent> _current = [];

    private int _coinsToJoin;

    public SentJoins Joins { get; } = new(payer.Node);

    public UInt128 JoinFee => Joins.Fee;

    public string Obstacle { get; private set; } = "other payments of the key keep taking its coins";

    public Hash256? Undecided => _sent.Values.LastOrDefault(sent => sent.IsOpen)?.Signed.Id;

    public ulong? FindFee(Hash256 txid) => _sent.GetValueOrDefault(txid)?.Fee;

    public async Task<(Claim? Claim, Outcome Otherwise)> Send(IReadOnlyList<OrderPart> parts, Hash256? follows)
    {
        var name = parts[0].Mark.Name;
        if (_current.TryGetValue(name, out var earlier)
            && (follows is null || earlier.Signed.Inputs.Any(input => input.Spends.TxId == follows)))
            return (await Submit(earlier), Outcome.Waiting);
        if (await rounds.AskAny(() => Joins.IsBacklogFull(cancellation))) return (null, Wait(JoinsPending));
        var isJoining = await rounds.AskAny(() => Joins.IsAnyPending(cancellation));
        switch (await payer.Coins.Take(name, list => Choose(list, parts, follows, isJoining), rounds, cancellation))
        {
            case Choice.Spend spend:
                return (await Spend(name, spend), Outcome.Advanced);
            case Choice.Claimed(var claim):
                return (claim, Outcome.Waiting);
            case Choice.Wait(var reason):
                return (null, Wait(reason));
            case Choice.Lack(_, { WhyBehind: { } reason }):
                throw new NodeException(reason);
            case Choice.Lack(_, { IsBehind: true }):
                return (null, Outcome.Waiting);
            case Choice.Lack(var reason, var list) when rounds.AsksAll && payer.Key.FindFault(list.Facts.Signers) is not null:
                throw new PaymentException(reason)
                {
                    Failure = Undecided is null ? PaymentFailure.Refused : PaymentFailure.Vanished,
                    Undecided = Undecided,
                    LacksSigners = true,
                };
            case Choice.Lack(var reason, _) when rounds.AsksAll:
                return (await Refuse(name, reason), Outcome.Waiting);
            default:
                rounds.AskAll();   // another node may have the money
                return (null, Outcome.Advanced);
        }
    }

    /// <remarks>It spends the same coins, so it is valid wherever the other one is, and needs no free coin unless the fee does.</remarks>
    public async Task<Claim?> Replace(OrderPart part, Claim pending, PaymentFee fee)
    {
        var (name, inputs) = (part.Mark.Name, pending.Transaction!.Inputs);
        try
        {
            if (_current.TryGetValue(name, out var earlier) && earlier.Signed.Inputs[0].Spends == inputs[0].Spends)
                return await Submit(earlier);
            return await payer.Coins.Take(name, ChooseBeside, rounds, cancellation) is Choice.Spend spend ? await Spend(name, spend) : null;
        }
        catch (NodeException refusal) when (refusal.Outcome is not null)
        {
            return null;
        }

        Task<Choice> ChooseBeside(CoinList list)
        {
            // Only the sum of the coins is known, and only the sum matters.
            var sum = ulong.CreateSaturating(pending.Transaction.Outputs.Aggregate((UInt128)pending.Fee!, (all, one) => all + one.Amount));
            var confirmed = list.Without(coin => coin.IsPending || payer.Coins.IsTaken(coin.Output, name));
            var funds = new Funds(confirmed, payer.Key, order with { Fee = fee }, payer.Symbol, blockTime: null)
            {
                Required = [.. inputs.Select((input, at) => new SpendableCoin(input.Spends, at == 0 ? sum : 0))],
            };
            return Task.FromResult<Choice>(list.HasRule && list.Claims[name] is { Block: null } && payer.Key.FindFault(list.Facts.Signers) is null
                && funds.Next(part, hasPendingJoins: false, out _) is [{ Part: not null } step]
                ? Versioned([step], funds)
                : new Choice.Claimed(pending));
        }
    }

    /// <remarks>Frees the coins of the transactions that have lost.</remarks>
    public void Close(UInt128 name, Claim claim)
    {
        foreach (var sent in _sent.Values.Where(sent => sent.IsOpen && sent.Mark.Name == name))
        {
            sent.IsOpen = false;
            if (sent.Signed.Id != claim.Txid) payer.Coins.Release(sent.Signed);
        }
    }

    private async Task<Choice> Choose(CoinList list, IReadOnlyList<OrderPart> parts, Hash256? follows, bool isJoining)
    {
        var name = parts[0].Mark.Name;
        if (list.Claims[name] is { } claim) return new Choice.Claimed(claim);
        if (list.IsBehind && _sent.Count > 0 && !rounds.AsksAll) return new Choice.Wait(NodeIsBehind);
        if (!list.HasRule) return new Choice.Lack(Marks.LacksRule, list);
        if (list.Facts.PendingSigners is not null) return new Choice.Wait(Keyring.SignersChange);
        if (payer.Key.FindFault(list.Facts.Signers) is { } fault) return new Choice.Lack(fault, list);
        var link = follows is { } txid ? list.FindChange(txid, IsTaken) : null;
        if (follows is not null && link is null) return new Choice.Wait("a part of the order needs the one before it to be final");
        if (link is null && !order.PaysAll && parts is [{ Payees.Count: <= FewPayees }]
            && TryFewCoins(list, parts, IsTaken) is { } few)
            return few;

        var free = list.Without(coin => IsTaken(coin.Output));
        var funds = await rounds.AskAny(() => Funds.Of(free, payer, order, cancellation));
        if (link is { } change) funds.Required = [change];
        FundsRefusal? refusal = null;
        var plan = isJoining ? [] : funds.Plan(parts, out refusal);
        var steps = refusal is null ? funds.Next(parts[0], isJoining, out refusal) : [];
        if (free.Outputs.Count < list.Facts.Outputs.Count && (order.PaysAll || refusal is not null))
        {
            // The node lists coins that other calls have spent, so it lacks their change.
            (await rounds.AskAny(() => Funds.Of(list.Facts, payer, order, cancellation))).Plan(parts, out refusal);
            if (refusal is not { IsTemporary: false }) return new Choice.Wait(NodeIsBehind);
        }

        if (refusal is { IsTemporary: false }) return new Choice.Lack(refusal.Reason, list);
        if (refusal is not null) return new Choice.Wait(isJoining ? JoinsPending : "too many unconfirmed payments in a row");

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

        // A fixed fee does not cover more bytes. Each new coin must be worth several such payments.
        var added = order.Fee?.For(0) > 0 || order.NewSigners is not null
            ? 0
            : payer.Coins.Stock.FindChange(list.Places, list.Facts.Signers?.Threshold ?? 1, isTaken);
        var (spent, worth) = (step.Payment.Transaction.Inputs.Count, step.Payment.Change / (4 * (step.Amount + step.Payment.Fee)));
        var kept = added > 0 ? (int)UInt128.Min((uint)(spent + added), worth) : 0;
        if ((added < 0 || kept > spent) && list.InputsWith(step.Payment, Math.Max(-added, 0), isTaken) is var all
            && TryPay(all, kept, [.. all.Outputs.Select(Funds.Convert)]) is { } stocking)
            (step, funds) = stocking;
        payer.Coins.Stock.Note(step.Payment);
        return Versioned([step], funds);

        (FundsStep Step, Funds Funds)? TryPay(AvailableFacts few, int keptCoins = 0, List<SpendableCoin>? required = null)
        {
            var purse = new Funds(few, payer.Key, order, payer.Symbol, blockTime: null)
            {
                KeptCoins = keptCoins,
                Required = required ?? [],
            };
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
            if (await rounds.AskAny(() => choice.Funds.CheckFee(choice.Steps[0], payer.Node, cancellation)) is { } cheap)
                return await Refuse(name, cheap);
            if (await FindMissingRight() is { } forbidden) return await Refuse(name, forbidden.Message, forbidden);
            var signed = choice.Steps.ConvertAll(step => choice.Funds.Sign(step.Payment));
            isSubmitted = true;
            if (choice.Steps is [{ Part: { } part } payment])
            {
                // After a change of the signers, the same txid has other signatures.
                var sent = _sent.GetValueOrDefault(signed[0].Id) ?? new Sent(signed[0], part.Mark, payment.Payment.Fee);
                return await Submit(_current[name] = _sent[signed[0].Id] = sent with { Signed = signed[0] });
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
            await rounds.AskAny(() => payer.Node.Submit(signed, cancellation));
            Joins.Add(join);
            rounds.NoteProgress();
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
        (sent.IsOpen, rounds.IsPatient, var isNew) = (true, true, !sent.MayBeHeld);
        payer.Coins.Take(sent.Signed, sent.Mark.Name);
        var answers = await rounds.AskEach(() => Offer(sent), refusal => refusal?.IsForGood == true);
        if (answers.FindLast(answer => answer.Value is not null).Value is { } refusal)
        {
            // A proxy may have repeated the request at another node, so most refusals leave the transaction open.
            if (!KeepsAfter(refusal, sent)) _current.Remove(sent.Mark.Name);
            sent.IsOpen = !refusal.IsForGood;
            if (!sent.IsOpen || !(sent.MayBeHeld || _current.ContainsValue(sent))) payer.Coins.Release(sent.Signed);
            if (refusal.Rival is { } rival) payer.Coins.IsBehind(rival.Height);
            if (refusal.IsInvalidEverywhere && FindOpen(sent.Mark.Name) is null) throw new PaymentException(refusal.Message, refusal);
            if (answers.TrueForAll(answer => answer.Value is not null)) throw refusal;
        }

        if (isNew) rounds.NoteProgress();
        return new Claim(payer.Key.Address, sent.Signed.Id, sent.Mark.Digest, Block: null) { Fee = sent.Fee, Transaction = sent.Signed };
    }

    /// <summary>Submits a transaction to one node, and returns its refusal; null if the node has it.</summary>
    private async Task<NodeAnswer<NodeException?>> Offer(Sent sent)
    {
        try
        {
            var answer = await payer.Submissions.Submit(sent.Signed, cancellation);
            sent.MayBeHeld = true;
            return new(null, answer.WhyBehind);
        }
        catch (NodeException refusal) when (refusal.Outcome is not null)
        {
            return new(refusal, refusal.WhyBehind);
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
        && ((sent.MayBeHeld && rounds.Elapsed - (sent.RefusedAt ??= rounds.Elapsed) < UsualLag) || !rounds.AsksAll);

    /// <summary>Refuses a part, unless a transaction of this call may still pay it. That one is submitted again, and decides.</summary>
    private async Task<Claim> Refuse(UInt128 name, string reason, NodeException? cause = null) =>
        FindOpen(name) is { } open ? await Submit(open) : throw new PaymentException(reason, cause!);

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
