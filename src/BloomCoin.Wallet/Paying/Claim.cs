using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>The transaction that has a name.</summary>
/// <param name="Payer">The owner of its first input.</param>
/// <param name="Txid">Its id.</param>
/// <param name="Digest">The digest in its mark.</param>
/// <param name="Block">Its block; null if it is pending.</param>
internal sealed record Claim(Hash256 Payer, Hash256 Txid, UInt128 Digest, BlockPlaceFacts? Block)
{
    /// <summary>Its fee in units, if the node has said it.</summary>
    public ulong? Fee { get; init; }

    /// <summary>The transaction itself; null until it is read.</summary>
    public Transaction? Transaction { get; init; }

    /// <summary>Its receipt, if that has come with the end of a wait, or with the transaction.</summary>
    public Receipt? Receipt { get; init; }

    public bool IsFinal => Block?.IsFinal() == true;

    public bool IsCancellation => Digest == Marks.Cancelled;

    /// <summary>Returns the claim of a name in an answer about a payer; null if it has none.</summary>
    public static Claim? Of(Hash256 payer, IReadOnlyList<ClaimFacts>? claims, UInt128 name)
    {
        var text = Mark.ToText(name);
        if (claims is null) throw new NodeException("the node's answer lacks the claims");
        return claims.FirstOrDefault(claim => claim.Name == text) is not { } facts ? null
            : Mark.TryParseHalf(facts.Digest, out var digest) && Hash256.TryParse(facts.Txid, out var txid)
                ? new Claim(payer, txid, digest, facts.Block) { Fee = facts.Fee }
                : throw new NodeException($"the node returned an invalid claim: {facts.Txid}");
    }

    /// <summary>Returns every output with an amount as a payee, the change included.</summary>
    public static IEnumerable<Payee> ReadOutputs(Transaction transaction) => transaction.Outputs
        .Zip(PaymentReference.ReadAll(transaction.Outputs), (output, reference) => new Payee(output.Address, output.Amount, reference))
        .Where(payee => payee.Amount > 0);

    /// <summary>Returns whom the transaction pays. The last outputs are change if they pay the payer without a reference.</summary>
    public List<Payee> ReadPayees()
    {
        List<Payee> paid = IsCancellation ? [] : [.. ReadOutputs(Transaction!)];
        while (paid is [_, .., { Reference: null } last] && last.Address == Payer) paid.RemoveAt(paid.Count - 1);
        return paid;
    }

    /// <summary>Returns whether the transaction pays a part. The digest alone proves nothing, because no node checks it.</summary>
    public bool Pays(OrderPart part, bool paysAll) => Digest == part.Mark.Digest && (paysAll
        ? Transaction!.Outputs[1].Address == part.Payees[0].Address
        : part.Payees.SelectMany(payee => payee.ToOutputs()).ToList() is var due
            && Transaction!.Outputs.Skip(1).Take(due.Count).SequenceEqual(due));
}
