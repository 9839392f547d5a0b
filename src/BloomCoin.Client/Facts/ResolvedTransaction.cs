using BloomCoin.Chain;

namespace BloomCoin.Client;

/// <summary>A transaction with the outputs that it spends.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Spent">The output of each input; null if the node does not have it. A coinbase has none.</param>
internal sealed record ResolvedTransaction(Transaction Transaction, TransactionOutput?[] Spent)
{
    public Hash256 Id => Transaction.Id;

    public bool IsComplete => Array.TrueForAll(Spent, output => output is not null);

    public IEnumerable<Hash256> Payees => Transaction.Outputs.Where(output => output.Amount > 0).Select(output => output.Address);

    public IEnumerable<Hash256> Payers => Spent.Where(output => output is not null).Select(output => output!.Value.Address);

    /// <summary>The address that pays; null if several do, or if an output is unknown.</summary>
    public Hash256? Payer =>
        Spent is [{ } first, ..] && Array.TrueForAll(Spent, one => one?.Address == first.Address) ? first.Address : null;

    /// <summary>Returns the payments among the outputs of a transaction, without a height and a payer.</summary>
    public static IEnumerable<PaymentNews> PaymentsAmong(
        Hash256 txid, IReadOnlyList<TransactionOutput> outputs, Hash256 payee, PaymentState state)
    {
        var references = PaymentReference.ReadAll(outputs);
        for (var i = 0; i < outputs.Count; i++)
        {
            if (outputs[i].Address == payee && outputs[i].Amount > 0)
                yield return new PaymentNews(state, new OutPoint(txid, (uint)i), outputs[i].Amount, references[i], null, default);
        }
    }

    /// <summary>Returns the payments to an address; none if the address spends money in it, because its outputs are change then.</summary>
    /// <param name="payee">The address.</param>
    /// <param name="height">The height of the block; null while the transaction is pending.</param>
    public IEnumerable<PaymentNews> PaymentsTo(Hash256 payee, int? height) =>
        Array.Exists(Spent, output => output is { Amount: > 0 } spent && spent.Address == payee)
            ? []
            : PaymentsAmong(Id, Transaction.Outputs, payee, height is null ? PaymentState.Pending : PaymentState.InBlock)
                .Select(payment => payment with { Height = height, Payer = Payer });
}
