using BloomCoin.Chain;
using BloomCoin.Wallet.Journals;

namespace BloomCoin.Wallet.Paying;

/// <summary>Brings an order, or its cancellation, to a final end, by carrying out what <see cref="OrderStep"/> decides.</summary>
internal sealed class OrderRun
{
    private const string Overtaken = "other payments of the key keep taking its coins";

    private readonly Payer _payer;
    private readonly NodeView _view;
    private readonly JournaledOrder? _journaled;
    private readonly OrderFacts _facts;
    private readonly Submitter _submitter;
    private OrderGoal _goal;

    /// <summary>How long to wait for finality once every payee has a transaction.</summary>
    private TimeSpan _wait = TimeSpan.MaxValue;

    /// <summary>Since when every payee has had a transaction, by this round and by the one before; null if one lacks it.</summary>
    private (TimeSpan? Now, TimeSpan? Before) _sentSince;

    private UInt128? _amount;

    /// <summary>Why a part has last had to wait for its transaction.</summary>
    private string? _obstacle;

    /// <param name="payer">The wallet.</param>
    /// <param name="view">The call's view of the node.</param>
    /// <param name="id">The normalised id.</param>
    /// <param name="order">The order. For a cancellation, it pays the key itself.</param>
    /// <param name="journaled">What a journal has of the id.</param>
    /// <param name="draft">The source of the transactions; null to sign new ones.</param>
    public OrderRun(Payer payer, NodeView view, string id, WalletOrder order, JournaledOrder? journaled = null, OrderDraft? draft = null)
    {
        (_payer, _view, _journaled, _facts) = (payer, view, journaled, new(new(id, journaled)));
        (_goal, _submitter) = (new(order, payer.Key, payer.DrawVersion()) { Draft = draft }, new(payer, view, _facts));
    }

    public OrderClaims Claims => _facts.Claims;

    /// <summary>The number of payees that are or may be paid.</summary>
    private int Payees => (_journaled?.Parts.Sum(part => part.Count) ?? 0)
        + _goal.Parts.Where((_, number) => _goal.IsPaidBy(number, Claims[number])).Sum(part => part.Payees.Count);

    private UInt128 Amount => _amount ??= _goal.Order.PaysAll ? UInt128.MaxValue : Funds.Sum(_goal.Order.Payees);

    /// <summary>A transaction for the id that may still become final; null if none is known.</summary>
    private Hash256? Undecided => Claims.Open.FirstOrDefault()?.Txid ?? _facts.Undecided ?? _journaled?.Undecided;

    public Task<PayoutEstimate> Estimate() =>
        Describing(() => Estimates.Make(_goal = _goal with { Parts = Split() }, Claims, _payer, _view));

    /// <summary>Pays the order.</summary>
    /// <param name="wait">How long to wait for finality once every payee has a transaction.</param>
    public Task<Payout> Pay(TimeSpan wait) => Describing(async () =>
    {
        _wait = wait;
        await SettleJournal();
        _goal = _goal with { Parts = Split() };
        if (_goal.Order.FindFault(_goal.Parts.SelectMany(part => part.Payees)) is { } fault) throw new PaymentException(fault);
        _facts.IsLikelyRepeat = _view.Node.Repeats.AreLikely;
        try
        {
            if (_goal.Parts.Count > 0) await Run(Round);
        }
        finally
        {
            _view.Node.Repeats.Note(isRepeat: _facts.Sent.Count == 0 && Claims[0] is { IsFinal: true });
        }

        return await Payouts.Describe(_goal, _facts, _journaled?.Parts ?? [], _view) with { JoinFee = _submitter.Joins.Fee };
    });

    /// <summary>Returns when no part of the id can be paid any more.</summary>
    public Task<OrderStatus> Cancel() => Describing(async () =>
    {
        try
        {
            _goal = _goal with { Cancels = true };
            await SettleJournal();
            await Run(Round);
            return Claims.Status!;
        }
        catch (PaymentException poor) when (poor.MissingAmount is { } missing)
        {
            var why = $"the key must pay itself 1 unit and a fee for that: {poor.Message}";
            throw new PaymentException($"{Claims.Id} is not cancelled, because {why}; anybody can send it coins", poor)
            {
                MissingAmount = missing,
            };
        }
    });

    /// <summary>Carries out steps until one ends the round.</summary>
    private async Task<Outcome> Round()
    {
        (_facts.IsLookedUp, _facts.HasOutbid, _facts.Funds, _facts.Joins) = (false, false, null, PendingJoins.None);
        var (reservations, change) = (_payer.Reservations, Task.CompletedTask);
        while (true)
        {
            _submitter.CloseDecided();
            var next = await Decide();
            if (next is Next.Submission submission && (next = await _submitter.Submit(submission, _goal)) is null) continue;
            if (next.Note is { } note) _view.Rounds.Note(note);
            switch (next)
            {
                case Next.LookUp:
                    await _view.LookUp(Claims);
                    (_facts.IsLookedUp, _facts.IsLikelyRepeat) = (true, false);
                    break;
                case Next.ReadFunds(var number):
                    change = reservations.NextChange;
                    await ReadFunds(number);
                    break;
                case Next.Await(var number, var isSent):
                    _payer.Precedence.Leave(_facts);
                    return (isSent ? FindEndOfWait() : null) ?? await _view.Await(Claims, number, FindLeft);
                case Next.AwaitOthers:
                    _obstacle = Shortfall.Taken.Reason;
                    if (_payer.Precedence.Enter(_facts, Amount)) return _view.Rounds.End(Next.WaitFor(Overtaken));
                    if (!reservations.IsSubmitting && !change.IsCompleted) return Outcome.Waiting;
                    await change.WaitAsync(_view.Rounds.Cancellation);
                    return Outcome.Advanced;
                case Next.EndRound end:
                    _obstacle = end.Obstacle ?? _obstacle;
                    return end.End();
                case Next.Yield(var other):
                    throw await OrderSeries.Taken(_view, Claims, other);
                case Next.Refuse(var refusal):
                    throw refusal;
            }
        }
    }

    /// <summary>Returns the next step. Whether a fee is too low can take a request, which <see cref="OrderStep"/> cannot make.</summary>
    private async Task<Next> Decide()
    {
        var stock = _facts.Funds is not { } funds ? CoinStock.Idle
            : _payer.Reservations.Describe(funds.List, funds.Name) with { MustYield = _payer.Precedence.MustYield(Amount) };
        var step = new OrderStep(_goal, _facts, stock);
        var next = step.Decide();
        if (((next as Next.Outbid)?.Offer ?? next) is not Next.Sign(var number, var plan)
            || await _view.FindFeeFault(_facts.Funds!.List, plan.Cheapest) is not { } cheap) return next;
        return next is Next.Outbid ? new Next.Outbid(number, Offer: null) : step.Lack(number, new(cheap));
    }

    private async Task ReadFunds(int number)
    {
        _facts.Joins = await _view.AskAny(() => _submitter.Joins.FindPending(_view.Rounds.Cancellation));
        if (_facts.Joins == PendingJoins.TooMany && Claims[number] is null) return;

        // Only the first attempt takes a list that other calls have used.
        var mayBeRecent = _payer.IsBusy && Claims.Count == 0 && !_goal.Order.PaysAll;
        var (funds, known) = (await _view.ReadFunds(Claims.NameOf(number), _goal.Order, mayBeRecent), Claims.Count);
        await _view.Note(Claims, number, funds.Claim);

        // A claim may have revealed further parts.
        (_facts.Funds, _facts.IsLookedUp) = (funds, Claims.Count <= Math.Max(known, 1));
    }

    /// <summary>Notes that every payee has a transaction. Returns how the round ends if no time is left to wait at the node.</summary>
    private Outcome? FindEndOfWait()
    {
        _sentSince.Now = _sentSince.Before ?? _view.Rounds.Elapsed;
        var left = FindLeft();
        return left <= TimeSpan.Zero ? Outcome.Done : left < Rounds.LongestPause ? Outcome.Waiting : null;
    }

    /// <summary>Returns the time that is left for the wait for finality.</summary>
    private TimeSpan FindLeft() => _wait - (_view.Rounds.Elapsed - _sentSince.Now) ?? TimeSpan.MaxValue;

    /// <summary>Decides the transactions that a journal has stored, so that the loop gets only the payees without one.</summary>
    private Task SettleJournal() => _journaled is not { } journaled ? Task.CompletedTask : Run(async () =>
    {
        var outcome = await journaled.Finish(_payer, _view);
        if (outcome == Outcome.Done || _goal.Cancels || journaled is not { IsSent: true, Undecided: { } stored }) return outcome;
        if (FindEndOfWait() is { } end) return end;
        await _view.AwaitFinal(stored, FindLeft());
        return Outcome.Waiting;
    });

    private List<OrderPart> Split() =>
        Marks.Split(Claims.Id, _goal.Order, _journaled?.Unpaid ?? Enumerable.Range(0, _goal.Order.Payees.Count));

    /// <summary>Repeats a round, and turns the end of the loop into what it means for the order.</summary>
    private async Task Run(Func<Task<Outcome>> round)
    {
        try
        {
            if (await _view.Rounds.Repeat(Begin, IsPatient) || _sentSince.Now is not null) return;
        }
        catch (NodeException failure) when (Undecided is not null || Payees > 0)
        {
            throw Payouts.Unanswered(failure, Undecided);
        }

        var within = $"within {_view.Rounds.Limit.TotalSeconds:0} s";
        var message = Undecided is { } txid
            ? $"no block has decided about transaction {txid} {within}"
            : $"nothing was sent {(Payees > 0 ? "to the other payees " : "")}{within}: "
                + (_obstacle ?? Overtaken);
        throw new PaymentException(message) { Failure = PaymentFailure.TimedOut, Undecided = Undecided };

        Task<Outcome> Begin()
        {
            _sentSince = (null, _sentSince.Now);
            return round();
        }

        bool IsPatient() => _facts.Sent.Count > 0 || _obstacle is not null || Claims[0] is not null || _journaled?.Parts.Any() == true;
    }

    /// <summary>Adds to a failure what the call knows of the whole order.</summary>
    private async Task<T> Describing<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (PaymentException failure)
        {
            (failure.JoinFee, failure.Payees, failure.Order) = (_submitter.Joins.Fee, Payees, failure.Order ?? Claims.Status);
            throw;
        }
        finally
        {
            _payer.Precedence.Leave(_facts);
        }
    }
}
