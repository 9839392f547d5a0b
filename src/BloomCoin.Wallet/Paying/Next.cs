namespace BloomCoin.Wallet.Paying;

/// <summary>What a call does next. A number is that of a part.</summary>
internal abstract record Next
{
    /// <summary>What to tell a person first; null for nothing.</summary>
    public string? Note { get; init; }

    public static EndRound WaitFor(string obstacle) => new(Outcome.Waiting, obstacle) { Note = $"{obstacle}: waiting for the next block" };

    public sealed record LookUp : Next;

    public sealed record ReadFunds(int Number) : Next;

    /// <summary>Sends something to the node for a part.</summary>
    public abstract record Submission(int Number) : Next;

    /// <summary>Signs and submits the transaction of a part, or the joins that must come before it.</summary>
    public sealed record Sign(int Number, CoinPlan Plan) : Submission(Number);

    public sealed record SubmitAgain(Sent Sent) : Submission(Sent.Number);

    /// <summary>Submits a range of a draft's transactions: that of a part, after the joins before it.</summary>
    public sealed record SubmitDraft(int Number, int First, int Last) : Submission(Number);

    /// <summary>Offers the mempool a transaction in place of a pending claim. Without an offer, the claim stays.</summary>
    public sealed record Outbid(int Number, Submission? Offer) : Submission(Number);

    /// <summary>Waits a moment for the block of a claim.</summary>
    /// <param name="Number">The part.</param>
    /// <param name="IsSent">Whether every payee has a transaction.</param>
    public sealed record Await(int Number, bool IsSent = false) : Next;

    /// <summary>Waits for the change of other calls, because they have taken the coins.</summary>
    public sealed record AwaitOthers : Next;

    /// <summary>Ends the round.</summary>
    /// <param name="Outcome">Its result.</param>
    /// <param name="Obstacle">What keeps a part from being sent.</param>
    /// <param name="Failure">Why the round has failed instead.</param>
    public sealed record EndRound(Outcome Outcome, string? Obstacle = null, NodeException? Failure = null) : Next
    {
        public Outcome End() => Failure is null ? Outcome : throw Failure;
    }

    /// <summary>Ends the call, because a final claim does not pay its part.</summary>
    public sealed record Yield(Claim Claim) : Next;

    public sealed record Refuse(PaymentException Refusal) : Next;
}
