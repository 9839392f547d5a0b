using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>Signs and submits the transactions of one call, and notes in its facts what the answers prove.</summary>
internal sealed class Submitter(Payer payer, NodeView view, OrderFacts facts)
{
    /// <summary>How long a node that is not cut off may lack what another one has.</summary>
    private static readonly TimeSpan UsualLag = TimeSpan.FromSeconds(5);

    private readonly Rounds _rounds = view.Rounds;
    private readonly CancellationToken _cancellation = view.Rounds.Cancellation;
    private int _coinsToJoin;

    public SentJoins Joins { get; } = new(payer.Node);

    /// <summary>Carries out a submission. Returns how the round ends; null if it goes on.</summary>
    public async Task<Next?> Submit(Next.Submission step, OrderGoal goal)
    {
        var offer = step is Next.Outbid outbid ? outbid.Offer : step;

        // If another call was faster, the round chooses again from the same list.
        var taken = offer is Next.Sign(_, var plan) ? payer.Reservations.TryTake(plan.First, facts.Funds!.Name, step is Next.Outbid) : [];
        if (taken is null) return null;
        payer.Precedence.Leave(facts);
        (var list, facts.Funds) = (facts.Funds?.List, null);
        if (step is Next.SubmitDraft range) return await SubmitDraft(goal.Draft!, range);
        if (step is not Next.Outbid)
        {
            if (await Send() is not { } claim) return new Next.EndRound(Outcome.Advanced);
            facts.Claims.Set(step.Number, claim);
            return null;
        }

        facts.HasOutbid = true;
        try
        {
            if (offer is not null && await Send() is { } winner)
            {
                facts.Claims.Replace(step.Number, winner);
                return null;
            }
        }
        catch (NodeException refusal) when (refusal.Outcome is not null)
        {
            // The mempool keeps the other transaction.
        }

        var fee = facts.Claims.FeeToBeat;
        if (!goal.Cancels) _rounds.Note($"the node holds a cheaper payment, which it replaces after a minute for a fee above {fee} units");
        return null;

        async Task<Claim?> Send() =>
            offer is Next.Sign sign ? await Sign(sign.Number, sign.Plan, list!, taken) : await SubmitAgain(((Next.SubmitAgain)offer!).Sent);
    }

    /// <summary>Closes the transactions of the parts that have a final claim, and frees the coins of those that have lost.</summary>
    public void CloseDecided()
    {
        foreach (var sent in facts.Sent)
        {
            if (!sent.IsOpen || facts.Claims[sent.Number] is not { IsFinal: true } claim) continue;
            sent.IsOpen = false;
            if (sent.Signed.Id != claim.Txid) payer.Reservations.Release(sent.Reservation);
        }
    }

    /// <summary>Signs and submits the first steps of a plan, whose coins the call has taken. Returns no claim for joins.</summary>
    private async Task<Claim?> Sign(int number, CoinPlan plan, CoinList list, List<Reservation> taken)
    {
        var (steps, isSubmitted) = (plan.First, false);
        try
        {
            if (await FindMissingRight() is { } forbidden) return await Refuse(number, forbidden);
            var signed = steps.ConvertAll(step => payer.Key.Sign(step.Payment.Transaction, list.Signers));
            isSubmitted = true;
            if (steps is [{ Part: not null, Payment.Fee: var fee }])
            {
                facts.FindCurrent(number)?.IsCurrent = false;
                var sent = Remember(number, signed[0], fee);
                payer.Reservations.Release(sent.Reservation);   // the same coins give the same transaction again
                (sent.IsCurrent, sent.Reservation) = (true, taken[0]);
                return await Submit(sent);
            }

            // Joins are submitted together, so that the node verifies and stores them in one batch.
            if (_coinsToJoin == 0) _coinsToJoin = plan.Steps.Sum(step => step.Part is null ? step.Payment.Transaction.Inputs.Count : 0);
            if (Joins.NextNote(_coinsToJoin) is { } progress) _rounds.Note(progress);
            await Task.WhenAll(steps.Select((step, at) => Join(step.Payment, signed[at], taken[at])));
            return null;
        }
        finally
        {
            if (!isSubmitted) taken.ForEach(payer.Reservations.Release);
            payer.Reservations.EndSubmission();
        }
    }

    private Task<Claim> SubmitAgain(Sent sent)
    {
        if (sent.Reservation is { } coins) payer.Reservations.Renew(coins);
        return Submit(sent);
    }

    /// <summary>Submits transactions of a draft. It signs nothing, so any number of programs may submit one draft.</summary>
    private async Task<Next.EndRound?> SubmitDraft(OrderDraft draft, Next.SubmitDraft range)
    {
        await payer.Node.CheckRightToPay(_cancellation);
        var sent = Remember(range.Number, draft.Attach(range.Last), fee: null);
        sent.IsOpen = true;
        try
        {
            foreach (var signed in Enumerable.Range(range.First, range.Last - range.First + 1).Select(draft.Attach))
                await view.AskEach(() => payer.Node.Submit(signed, _cancellation), _ => false);
            _rounds.NoteProgress();
            facts.Claims.Set(range.Number, ClaimOf(sent));
            return null;
        }
        catch (NodeException refusal) when (refusal.IsForGood)
        {
            // The next look-up tells whether the rival is this very order.
            (sent.IsOpen, sent.IsLost) = (false, true);
            return new(Outcome.Advanced);
        }
        catch (NodeException refusal)
            when (refusal is { Outcome: NodeException.Conflict or NodeException.NotRelayed } or { Rival: not null })
        {
            return Next.WaitFor(refusal.Outcome == NodeException.NotRelayed ? "too many payments are pending" : "a rival spends its coins");
        }
    }

    private Sent Remember(int number, Transaction signed, ulong? fee)
    {
        if (facts.Sent.Find(sent => sent.Signed.Id == signed.Id) is not { } sent) facts.Sent.Add(sent = new(number, signed, fee));
        sent.Signed = signed;
        return sent;
    }

    private Claim ClaimOf(Sent sent) => new(payer.Key.Address, sent.Signed.Id, Mark.Of(sent.Signed)!.Value.Digest, Block: null)
    {
        Fee = sent.Fee,
        Transaction = sent.Signed,
    };

    private async Task Join(Payment join, Transaction signed, Reservation coins)
    {
        try
        {
            await view.AskAny(() => payer.Node.Submit(signed, _cancellation));
            Joins.Add(join);
            _rounds.NoteProgress();
        }
        catch (NodeException failure)
        {
            payer.Reservations.Release(coins);   // a join pays nobody, so it may conflict with the next one
            if (failure.IsInvalidEverywhere && facts.Undecided is null) throw new PaymentException(failure.Message, failure);
            throw;
        }
    }

    private async Task<Claim> Submit(Sent sent)
    {
        (sent.IsOpen, var isNew) = (true, !sent.MayBeHeld);
        var answers = await view.AskEach(() => Offer(sent), refusal => refusal?.IsForGood == true);
        if (answers.FindLast(answer => answer.Value is not null).Value is { } refusal)
        {
            // A proxy may have repeated the request at another node, so most refusals leave the transaction open.
            if (!KeepsAfter(refusal, sent)) facts.FindCurrent(sent.Number)?.IsCurrent = false;
            (sent.IsOpen, sent.IsLost) = (!refusal.IsForGood, refusal.IsForGood);
            if (sent.IsLost || !(sent.MayBeHeld || sent.IsCurrent)) payer.Reservations.Release(sent.Reservation);
            if (refusal.Rival is { } rival) payer.Reads.IsBehind(rival.Height);
            if (refusal.IsInvalidEverywhere && facts.FindOpen(sent.Number) is null) throw new PaymentException(refusal.Message, refusal);
            if (answers.TrueForAll(answer => answer.Value is not null)) throw refusal;
        }

        if (isNew) _rounds.NoteProgress();
        return ClaimOf(sent);
    }

    /// <summary>Submits a transaction to one node, and returns its refusal; null if the node has it.</summary>
    private async Task<NodeAnswer<NodeException?>> Offer(Sent sent)
    {
        try
        {
            var answer = await payer.Submissions.Submit(sent.Signed, _cancellation);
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
        && ((sent.MayBeHeld && _rounds.Elapsed - (sent.RefusedAt ??= _rounds.Elapsed) < UsualLag) || !_rounds.AsksAll);

    /// <summary>Refuses a part, unless a transaction of this call may still pay it. That one is submitted again, and decides.</summary>
    private async Task<Claim> Refuse(int number, NodeException cause) =>
        facts.FindOpen(number) is { } open ? await SubmitAgain(open) : throw new PaymentException(cause.Message, cause);

    private async Task<NodeException?> FindMissingRight()
    {
        try
        {
            await payer.Node.CheckRightToPay(_cancellation);
            return null;
        }
        catch (NodeException refusal) when (refusal.IsForbidden)
        {
            return refusal;
        }
    }
}
