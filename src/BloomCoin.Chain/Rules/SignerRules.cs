namespace BloomCoin.Chain.Rules;

/// <summary>The part of rule 6 that says which key must have made each signature, and how many keys must sign (spec/chain 4.6).</summary>
internal static class SignerRules
{
    /// <summary>Checks that the signatures name enough signers of each owner. Returns null if they do.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="owners">The owner of each input; null leaves an input out.</param>
    /// <param name="findSigners">Returns the signers of an address before the transaction's block; null if it has set none.</param>
    /// <param name="toVerify">Receives the signatures to verify, without duplicates.</param>
    public static RuleViolation? Check(
        Transaction transaction, ReadOnlySpan<Hash256?> owners, Func<Hash256, SignerChange?> findSigners,
        ICollection<InputSignature> toVerify)
    {
        var seen = owners.Length > 1 ? new HashSet<Signature>() : null;
        Dictionary<Hash256, HashSet<Hash256>>? keysByOwner = null;   // only of owners that need several
        for (var i = 0; i < owners.Length; i++)
        {
            var signature = transaction.Inputs[i].Signature.Span;
            if (owners[i] is not { } owner || seen?.Add(new Signature(owner, signature)) == false) continue;
            var change = findSigners(owner);
            var named = change is null ? (SignatureLabel.Read(signature) is null ? owner : null) : change.Signers.FindKey(owner, signature);
            if (named is not { } key) return Unnamed(transaction, i, owner, change);
            toVerify.Add(new InputSignature(transaction, i, key));
            if (change is not { Signers.Threshold: > 1 }) continue;
            (keysByOwner ??= []).TryAdd(owner, []);
            keysByOwner[owner].Add(key);
        }

        return keysByOwner is null ? null : CheckThresholds(transaction, keysByOwner, findSigners);
    }

    /// <summary>Returns the violation of a transaction with a malformed record; null for any other.</summary>
    public static RuleViolation? CheckRecord(Transaction transaction) =>
        SignerRecord.IsIn(transaction) && SignerRecord.Read(transaction) is null
            ? new(Fault.MalformedSigners, $"{transaction.Id} has a malformed record of signers")
            : null;

    /// <summary>
    /// Returns the keys of the signatures that have a label. The bytes of a transaction determine all its other keys, so whoever remembers
    /// that signatures were valid must remember these keys too.
    /// </summary>
    public static Hash256[] LabelledKeys(List<InputSignature> toVerify, int start = 0)
    {
        List<Hash256>? keys = null;
        for (var i = start; i < toVerify.Count; i++)
        {
            if (toVerify[i].IsLabelled) (keys ??= []).Add(toVerify[i].Address);
        }

        return keys is null ? [] : [.. keys];
    }

    private static RuleViolation? CheckThresholds(
        Transaction transaction, Dictionary<Hash256, HashSet<Hash256>> keysByOwner, Func<Hash256, SignerChange?> findSigners)
    {
        foreach (var (owner, keys) in keysByOwner)
        {
            if (findSigners(owner) is { } change && keys.Count < change.Signers.Threshold)
            {
                return RuleViolation.Of(Fault.WrongSigners,
                    $"{owner} needs the signatures of {change.Signers} since block {change.Height}, and {transaction.Id} has {keys.Count}");
            }
        }

        return null;
    }

    private static RuleViolation Unnamed(Transaction transaction, int input, Hash256 owner, SignerChange? change) => change is null
        ? RuleViolation.Of(Fault.WrongSigners, $"input {input} of {transaction.Id} names a signer of {owner}, which has set none")
        : RuleViolation.Of(Fault.WrongSigners,
            $"no signer has signed input {input} of {transaction.Id}: {owner} has had {change.Signers} since block {change.Height}");

    /// <summary>
    /// A signature and the owner of its input. A key's signature is the same for all inputs, because Ed25519 is deterministic and signs the
    /// whole transaction. It is verified only once.
    /// </summary>
    private readonly record struct Signature(Hash256 Owner, Hash256 FirstHalf, Hash256 SecondHalf)
    {
        public Signature(Hash256 owner, ReadOnlySpan<byte> bytes)
            : this(owner, new Hash256(bytes), new Hash256(bytes[Hash256.Length..]))
        {
        }
    }
}
