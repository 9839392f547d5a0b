using BloomCoin.Chain;
using BloomCoin.Chain.Rules;

namespace BloomCoin.Ledger.Pool;

/// <summary>
/// For whom a pending transaction is signed, and by which keys. It shows without a verification whether other signers accept it.
/// </summary>
/// <param name="Owners">The owner of each input; only one if all are the same.</param>
/// <param name="Keys">The <see cref="SignerRules.LabelledKeys"/> by which its signatures are valid.</param>
internal readonly record struct VerifiedSigners(Hash256[] Owners, Hash256[] Keys)
{
    /// <summary>Keeps only one of the owners of the inputs if all are the same.</summary>
    public static VerifiedSigners Of(Hash256[] owners, Hash256[] keys) =>
        new(owners.Length > 1 && !owners.AsSpan().ContainsAnyExcept(owners[0]) ? [owners[0]] : owners, keys);

    /// <summary>
    /// Returns whether the transaction is still signed under some signers, which must include those of <see cref="Owners"/>.
    /// </summary>
    public bool Hold(Transaction transaction, IReadOnlyDictionary<Hash256, SignerChange> signers)
    {
        if (Keys.Length == 0 && !Owners.Any(signers.ContainsKey)) return true;
        var (owners, signatures) = (new Hash256?[transaction.Inputs.Count], new List<InputSignature>());
        for (var i = 0; i < owners.Length; i++) owners[i] = Owners[Math.Min(i, Owners.Length - 1)];
        return SignerRules.Check(transaction, owners, signers.GetValueOrDefault, signatures) is null
            && SignerRules.LabelledKeys(signatures).AsSpan().SequenceEqual(Keys);
    }
}
