using BloomCoin.Keys;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Paying;

/// <summary>Decides the next step of an order or of its cancellation (spec/payments 4). It makes no request and changes nothing.</summary>
/// <remarks>A second transaction for a part is harmless, so a call may sign anew after any refusal.</remarks>
/// <param name="goal">What the call must bring about.</param>
/// <param name="facts">What it knows.</param>
/// <param name="stock">The wallet's other calls.</param>
internal sealed class OrderStep(OrderGoal goal, OrderFacts facts, CoinStock stock)
{
    /// <summary>A cancellation outbids a pending fee by itself only up to this many units a byte. More is probably a mistake.</summary>
    private const ulong HighestOutbidRate = 1000;

    private static readonly Next.EndRound Pause = new(Outcome.Waiting), Done = new(Outcome.Done);

    private readonly OrderClaims _claims = facts.Claims;

    /// <summary>Whether no new order may have the id. One that has it already is finished.</summary>
    private bool IsReserved => ReservedIds.Forbids(_claims.Id, isPayment: !goal.Cancels && goal.Order.NewSigners is null);

    /// <summary>Until the id has a transaction, the request for the coins is usually its look-up.</summary>
    private bool NeedsOwnLookUp =>
        goal.Cancels || IsReserved || facts.IsLikelyRepeat || _claims[0] is not null || facts.Undecided is not null;

    public Next Decide() =>
        !facts.IsLookedUp && NeedsOwnLookUp ? new Next.LookUp()
        : goal.Cancels ? Cancel()
        : Pay();

    /// <summary>
    /// Decides whether a payment, an estimate or a draft may be refused. Returns how the round ends instead; null for a refusal.
    /// </summary>
    /// <param name="funds">The answer on which the refusal would rest.</param>
    /// <param name="lack">The reason; null for one that no block ends.</param>
    public static Next.EndRound? Doubt(FundsFacts funds, Shortfall? lack = null) => funds switch
    {
        { Claim: not null } => Pause,   // these coins may be what that claim has left
        _ when lack?.Obstacle is { } obstacle => Next.WaitFor(obstacle),
        { WhyBehind: { } reason } => Pause with { Failure = new(reason) },
        { IsBehind: true } => Pause,
        { IsOfAll: false } => new(Outcome.Doubtful),
        _ => null,
    };

    /// <summary>Returns the step for a part that the coins of this round cannot pay.</summary>
    public Next Lack(int number, Shortfall lack) => lack switch
    {
        _ when lack == Shortfall.Taken => new Next.AwaitOthers(),
        _ when Doubt(facts.Funds!, lack) is { } doubt => doubt,
        { LacksSigners: true } => new Next.Refuse(new(lack.Reason)
        {
            Failure = facts.Undecided is null ? PaymentFailure.Refused : PaymentFailure.Vanished,
            Undecided = facts.Undecided,
            LacksSigners = true,
        }),

        // A transaction of this call may still pay the part, so the answer to that one decides.
        _ when facts.FindOpen(number) is { } open => new Next.SubmitAgain(open),
        _ => new Next.Refuse(lack.ToRefusal()),
    };

    private Next Pay()
    {
        int? open = null;
        for (var number = 0; number < goal.Parts.Count; number++)
        {
            if (_claims[number] is not { } claim)
            {
                var next = Send(number, number == 0 ? goal.Parts : [goal.Parts[number]], open is { } at ? _claims[at] : null);
                return next is Next.EndRound { Outcome: Outcome.Waiting, Failure: null } wait && open is { } last
                    ? new Next.Await(last) { Note = wait.Note }
                    : next;
            }

            if (!goal.IsPaidBy(number, claim))
            {
                if (claim.IsFinal) return open is { } earlier ? new Next.Await(earlier) : new Next.Yield(claim);
                var note = $"{_claims.Id} has another transaction, {claim.Txid}: waiting until a block decides";
                return new Next.Await(open ?? number) { Note = note };
            }

            if (open is null && Outbid(number, goal.Parts[number], HigherFee(claim)) is { } outbid) return outbid;
            if (!claim.IsFinal) open = number;
        }

        return open is { } awaited ? new Next.Await(awaited, IsSent: true) : Done;
    }

    /// <remarks>Only the first undecided part is cancelled, because no later part can be paid without it.</remarks>
    private Next Cancel()
    {
        if (_claims.Undecided.Take(1).ToList() is not [var number]) return Done;
        var part = DraftContent.Cancellation(_claims.Id, number, goal.Key.Address);
        if (_claims[number] is not { } claim)
        {
            var next = Send(number, [part], follows: null);
            return next is Next.ReadFunds && goal.Draft is null && facts.Undecided is null && _claims.Status?.State == OrderState.Unknown
                ? next with { Note = $"the node has no payment with the id {_claims.Id}: cancelling the id, so that it can never be paid" }
                : next;
        }

        var mayOutbid = !claim.IsCancellation && claim.Fee <= HighestOutbidRate * (ulong)claim.Transaction!.Bytes.Length;
        return Outbid(number, part, HigherFee(claim) ?? (mayOutbid ? PaymentFee.Fixed(_claims.FeeToBeat + 1) : null))
            ?? new Next.Await(number)
            {
                Note = claim.IsCancellation ? null
                    : $"the node holds the payment {claim.Txid}, which will probably be made: waiting until a block decides",
            };
    }

    private PaymentFee? HigherFee(Claim claim) => goal.Order.Fee?.For(claim.Transaction!.Bytes.Length) > claim.Fee ? goal.Order.Fee : null;

    /// <summary>Returns the step that replaces a pending claim for a fee; null if there is none. A draft's fees are signed.</summary>
    private Next? Outbid(int number, OrderPart part, PaymentFee? fee)
    {
        if (fee is null || facts.HasOutbid || goal.Draft is not null || _claims[number] is not { Block: null } pending) return null;
        if (facts.FindCurrent(number) is { } earlier && earlier.Signed.Inputs[0].Spends == pending.Transaction!.Inputs[0].Spends)
            return new Next.Outbid(number, new Next.SubmitAgain(earlier));
        if (FundsFor(part) is not { } funds) return new Next.ReadFunds(number);
        var wish = new CoinWish(goal.Order with { Fee = fee }, [part], goal.Key, goal.Version) { Replaces = pending };
        var plan = CoinPlan.Of(funds.List, wish, stock);
        return new Next.Outbid(number, plan.Shortfall is null ? new Next.Sign(number, plan) : null);
    }

    private FundsFacts? FundsFor(OrderPart part) => facts.Funds?.Name == part.Mark.Name ? facts.Funds : null;

    /// <summary>Returns the step towards a transaction for the first of some parts, which has no claim.</summary>
    /// <param name="number">The number of that part.</param>
    /// <param name="parts">The parts for which the money must suffice.</param>
    /// <param name="follows">The claim of the part before if it is not final. The part must then spend its change.</param>
    private Next Send(int number, IReadOnlyList<OrderPart> parts, Claim? follows)
    {
        if (number == 0 && IsReserved) return new Next.Refuse(new(ReservedIds.Refusal));
        if (facts.FindCurrent(number) is { } earlier
            && (follows is null || earlier.Signed.Inputs.Any(input => input.Spends.TxId == follows.Txid)))
            return new Next.SubmitAgain(earlier);
        if (facts.Joins == PendingJoins.TooMany) return Next.WaitFor(Shortfall.Joining.Reason);
        if (FundsFor(parts[0]) is not { } funds) return new Next.ReadFunds(number);
        if (funds.Claim is not null) return Pause;   // the nodes disagree, and these coins may be what that claim has left
        if (goal.Draft is { } draft) return TakeFromDraft(draft, number, funds, follows);
        if (funds is { IsBehind: true, IsOfAll: false } && facts.Sent.Count > 0) return Pause with { Obstacle = Shortfall.Taken.Reason };

        var wish = new CoinWish(goal.Order, parts, goal.Key, goal.Version)
        {
            Follows = (follows ?? (goal.Cancels ? null : _claims[number - 1]))?.Txid,
            MustFollow = follows is not null,
            HasPendingJoins = facts.Joins == PendingJoins.Some,
            BlockTime = funds.BlockTime,
        };
        var plan = CoinPlan.Of(funds.List, wish, stock);
        if (plan.Shortfall is { } lack)
        {
            // A later part is paid if the money suffices for it alone, but the missing amount is that of the whole rest.
            var rest = lack.Missing is null || number == 0 || goal.Cancels ? plan
                : CoinPlan.Of(funds.List, wish with { Parts = [.. goal.Parts.Skip(number)] }, stock);
            return Lack(number, lack with { Missing = rest.Shortfall?.Missing ?? lack.Missing });
        }

        // A cancellation and a change of signers are urgent, and an order that has begun must end.
        var yields = stock.MustYield && !goal.Cancels && goal.Order.NewSigners is null && number == 0 && facts.Sent.Count == 0;
        return yields ? Lack(number, Shortfall.Preceded) : new Next.Sign(number, plan);
    }

    private Next TakeFromDraft(OrderDraft draft, int number, FundsFacts funds, Claim? follows)
    {
        var steps = draft.Content.Steps;
        var last = steps.FindIndex(step => step.Part == number);
        if (last < 0 && number < draft.Content.Parts.Count)
            return Pause with { Failure = NodeException.Lag($"the node lacks the parts of {draft.Id} that were paid before this draft") };

        // The parts before come first, and another node may know more.
        if (FindFault(draft, funds.List, hasPart: last >= 0) is { } refusal)
            return follows is not null ? Pause : Doubt(funds) ?? (Next)new Next.Refuse(refusal);
        if (funds.List.Facts.PendingSigners is not null) return Next.WaitFor(Keyring.SignersChange);
        var first = last == 0 ? 0 : steps.FindLastIndex(last - 1, step => step.Part is not null) + 1;
        var isLinked = follows is null || (first > 0 && follows.Txid == steps[first - 1].Transaction.Id);
        return isLinked ? new Next.SubmitDraft(number, first, last) : Pause;
    }

    private PaymentException? FindFault(OrderDraft draft, CoinList list, bool hasPart)
    {
        var stale = !hasPart ? "a further part of the order has been paid meanwhile"
            : !list.Signers.Equals(draft.Signers) ? $"the signers of {draft.Payer} have changed"
            : draft.Content.Steps.Exists(step => _claims[step.Part ?? -1] is { IsFinal: true } claim && claim.Txid != step.Transaction.Id)
                ? "another transaction has paid a part of this order"
            : facts.Sent.Exists(sent => sent.IsLost) ? "a coin of this draft has been spent otherwise"
            : null;
        var advice = draft.NewSigners is null ? " with the same id, which pays nobody twice"
            : $", and cancel the id {draft.Id} unless the new draft has it too, because its signatures stay valid";
        return stale is not null
            ? new($"{stale}: write the draft anew into a new file{advice}") { NeedsNewDraft = true, Undecided = facts.Undecided }
            : draft.Missing is { } missing
                ? new($"the draft must be signed by {missing}: pass it on for bloom sign") { LacksSigners = true }
            : draft.NewSigners is not null && list.Facts.CanSetSigners != true ? new(Keyring.LacksRule)
            : null;
    }
}
