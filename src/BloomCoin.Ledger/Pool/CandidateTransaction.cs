using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Storage;
using Faults = BloomCoin.Chain.Rules.Fault;

namespace BloomCoin.Ledger.Pool;

/// <summary>A transaction that is being judged for the pool, and its verdict.</summary>
internal sealed class CandidateTransaction
{
    private CandidateTransaction(Transaction? transaction, DateTimeOffset received, bool isLocal, bool isNew) =>
        (Transaction, Received, IsLocal, IsNew) = (transaction, received, isLocal, isNew);

    /// <summary>The transaction; null if the bytes could not be parsed.</summary>
    public Transaction? Transaction { get; }

    public DateTimeOffset Received { get; }

    public bool IsLocal { get; }

    /// <summary>False for a transaction that was accepted before. The limits on new transactions do not apply to it.</summary>
    public bool IsNew { get; }

    /// <summary>
    /// True if this process has verified the signatures before. That says nothing about those with a label, whose keys may have changed.
    /// </summary>
    public bool IsVerified { get; set; }

    /// <summary>True if it was contested while it was in the pool before.</summary>
    public bool IsContested { get; set; }

    /// <summary>True if it was refused because a pending transaction spends the same output, and this was not known of that transaction.</summary>
    public bool IsNewRival { get; private set; }

    /// <summary>The fee in units; known once rule 6 was checked.</summary>
    public ulong Fee { get; set; }

    /// <summary>The claim of its mark; known once its inputs were found valid.</summary>
    public PayerClaim? Claim { get; set; }

    /// <summary>The signatures to verify.</summary>
    public List<InputSignature> Signatures { get; } = new(capacity: 1);

    /// <inheritdoc cref="SignerRules.LabelledKeys"/>
    public Hash256[] LabelledKeys => SignerRules.LabelledKeys(Signatures);

    /// <summary>
    /// True for an orphan that conflicts with a pending transaction, but lacks the signatures that would prove a double spend.
    /// </summary>
    public bool IsUnproved { get; set; }

    /// <summary>The verdict; null while the candidate is open.</summary>
    public SubmitVerdict? Verdict { get; private set; }

    /// <summary>The violation of a rule; null if there is none.</summary>
    public Fault? Fault { get; private set; }

    public bool IsOpen => Verdict is null;

    public bool IsAccepted => Verdict?.Outcome == SubmitOutcome.Accepted;

    /// <summary>True if it spends an unknown output, which may still arrive.</summary>
    public bool IsOrphan => Fault == Faults.MissingOutput;

    /// <summary>
    /// Reads a transaction from a peer or a client and checks the rules that need no outputs. Copies the bytes, because a view would keep their batch
    /// in memory.
    /// </summary>
    public static CandidateTransaction ReadNew(ReadOnlyMemory<byte> bytes, DateTimeOffset received, bool isLocal)
    {
        if (bytes.Length <= MempoolLimits.MaxTransactionLength) return Read(bytes.ToArray(), received, isLocal, isNew: true);
        var tooLong = Read(bytes, received, isLocal, isNew: true);
        if (tooLong.IsOpen)
        {
            tooLong.Refuse(PoolRefusal.Of(SubmitOutcome.NotRelayed,
                $"it has {bytes.Length} bytes; a TX message carries at most {MempoolLimits.MaxTransactionLength}"));
        }

        return tooLong;
    }

    /// <summary>Reads a transaction from the store.</summary>
    public static CandidateTransaction ReadStored(ReadOnlyMemory<byte> bytes, DateTimeOffset received, bool isLocal) =>
        Read(bytes, received, isLocal, isNew: false);

    /// <summary>Reads a transaction of an undone block, whose signatures the chain has verified. Copies the bytes.</summary>
    public static CandidateTransaction ReadUndone(Transaction transaction, DateTimeOffset received) =>
        Read(transaction.Bytes.ToArray(), received, isLocal: false, isNew: false, isVerified: true);

    /// <summary>Returns the row that stores it.</summary>
    public KeptTransaction ToKept() => new(0, Transaction!.Id, Received, IsLocal, Transaction.Bytes);

    /// <summary>Returns a copy without a verdict, to be judged again.</summary>
    public CandidateTransaction Reopen() => Read(Transaction!.Bytes, Received, IsLocal, IsNew, IsVerified);

    public void Accept() => Close(SubmitOutcome.Accepted, 0, "");

    public void Refuse(PoolRefusal refusal) => Close(refusal.Outcome, 0, refusal.Reason);

    public void Refuse(RuleViolation violation)
    {
        Fault = violation.Fault;
        Close(SubmitOutcome.Invalid, (int)violation.Rule, violation.Detail);
    }

    /// <summary>Adds to the refusal which block has spent one of its outputs, or one that an ancestor needs.</summary>
    public void Lose(int height) => Verdict = Verdict! with { RivalHeight = height };

    /// <summary>Marks the transactions of the pool with which this refused one conflicts. Its signatures for their outputs must have been verified.</summary>
    /// <remarks>
    /// A peer relays only what it has accepted, so another node holds it. A client that was refused pays with other outputs, and if it sends this
    /// transaction to another node all the same, a peer relays it.
    /// </remarks>
    public void Contest(TransactionPool pool) =>
        IsNewRival = !IsLocal && !IsUnproved && pool.Contest(Transaction!, IsOrphan ? null : Claim);

    /// <summary>
    /// Closes the candidate as a transaction of the best chain. Replaces the earlier verdict that its inputs are spent, because it has spent them itself.
    /// </summary>
    public void Confirm(int height)
    {
        Fault = null;
        Verdict = new SubmitVerdict(Transaction!.Id, SubmitOutcome.Confirmed, 0, "", Height: height);
    }

    private static CandidateTransaction Read(
        ReadOnlyMemory<byte> bytes, DateTimeOffset received, bool isLocal, bool isNew, bool isVerified = false)
    {
        if (Transaction.TryParse(bytes, out var transaction, out var violation))
            violation = TransactionRules.Check(transaction) ?? CheckSpends(transaction);
        var candidate = new CandidateTransaction(transaction, received, isLocal, isNew) { IsVerified = isVerified };
        if (violation is not null) candidate.Refuse(violation);
        return candidate;
    }

    private static RuleViolation? CheckSpends(Transaction transaction) => transaction.IsCoinbase
        ? new RuleViolation(Faults.ExtraCoinbase, $"{transaction.Id} is a coinbase, which is valid only as the first transaction of a block")
        : null;

    private void Close(SubmitOutcome outcome, int rule, string reason) =>
        Verdict = new SubmitVerdict(Transaction?.Id, outcome, rule, reason, HasBadSignature: Fault == Faults.BadSignature)
        {
            IsOrphan = IsOrphan,
            HasWrongSigners = Fault == Faults.WrongSigners,
        };
}
