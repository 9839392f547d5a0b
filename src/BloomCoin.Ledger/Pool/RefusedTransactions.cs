using System.Security.Cryptography;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Pool;

/// <summary>Recently refused transactions. They are neither requested from each peer that announces them nor judged again.</summary>
/// <remarks>
/// <para>
/// A txid is remembered only if every transaction with this txid would be refused. An invalid signature is no such reason, because a txid does not
/// cover signatures: anybody could block an honest transaction with a forged copy. Neither is a missing output, because the parent may still arrive.
/// Wrong signers are not remembered at all: the next block can make them right.
/// </para>
/// <para>
/// A transaction with an invalid signature is remembered by the hash of all its bytes, because verifying 100 KB of them takes a tenth of a second.
/// </para>
/// </remarks>
internal sealed class RefusedTransactions
{
    /// <summary>The largest number of txids, and of forged transactions. Either takes about 1 MB.</summary>
    public const int Limit = 10_000;

    private readonly RecentSet<Hash256> _ids = new(Limit), _forged = new(Limit);

    public bool Contains(Hash256 id) => _ids.Contains(id);

    /// <summary>Remembers a candidate if it was refused for a reason that will not change before the next tip.</summary>
    /// <remarks>
    /// A client's transaction that conflicts with a pending one is not remembered: if a peer announces it too, another node has accepted it, and the pending
    /// one is contested.
    /// </remarks>
    public void Remember(CandidateTransaction candidate)
    {
        if (candidate is { IsLocal: true, Verdict.Outcome: SubmitOutcome.Conflict }) return;
        if (candidate.Verdict is not { Txid: { } id, Outcome: not (SubmitOutcome.Accepted or SubmitOutcome.AlreadyHeld) }) return;
        if (candidate.Fault == Fault.BadSignature) _forged.Add(HashOf(candidate));
        else if (candidate.Fault is not (Fault.MissingOutput or Fault.WrongSigners)) _ids.Add(id);
    }

    /// <summary>Refuses a candidate whose exact bytes are known to contain an invalid signature.</summary>
    public void RefuseForged(CandidateTransaction candidate)
    {
        if (_forged.Count == 0 || !candidate.IsOpen || !_forged.Contains(HashOf(candidate))) return;
        candidate.Refuse(new RuleViolation(Fault.BadSignature, $"a signature of {candidate.Transaction!.Id} does not verify, as before"));
    }

    /// <summary>
    /// Forgets the txids, because a new tip can make them valid (lock time, maturity, space in the pool). Invalid signatures stay invalid.
    /// </summary>
    public void Clear() => _ids.Clear();

    private static Hash256 HashOf(CandidateTransaction candidate) => new(SHA256.HashData(candidate.Transaction!.Bytes.Span));
}
