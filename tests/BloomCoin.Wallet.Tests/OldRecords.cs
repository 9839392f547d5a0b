using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Tests;

/// <summary>Unsigned transactions that no wallet writes, but that a chain can have.</summary>
internal static class OldRecords
{
    /// <summary>Returns the record by which the owner of a coin succeeds a key.</summary>
    public static Transaction Record(OutPoint coin, int number, Hash256 earlier) =>
        Marked(coin, $"bloom: predecessor {number}", new WalletOrder(new Payee(earlier, 1)));

    /// <summary>
    /// Returns the first part of an order, or without an order a cancellation. Other outputs can replace those of the order.
    /// </summary>
    public static Transaction Marked(OutPoint coin, string id, WalletOrder? order, params TransactionOutput[] outputs) =>
        Marked(coin, id, 0, order, outputs);

    public static Transaction Marked(OutPoint coin, string id, int number, WalletOrder? order, params TransactionOutput[] outputs)
    {
        var part = order is null ? null : Marks.Split(id, order, Enumerable.Range(0, order.Payees.Count))[number];
        var mark = part?.Mark ?? new Mark(Marks.NameOf(id, number), Marks.Cancelled);
        return Transaction.Create(
            [new(coin, default)], [mark.ToOutput(), .. outputs.Length > 0 ? outputs : part!.Payees.SelectMany(payee => payee.ToOutputs())]);
    }
}
