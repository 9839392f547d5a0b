using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>Compares payees with those whom an id has paid, whatever their sequence (spec/payments 4).</summary>
/// <param name="Unpaid">The payees that the id has not paid.</param>
/// <param name="Strangers">The payees that the id has paid, and that are not among the compared ones.</param>
internal sealed record Rest(IReadOnlyList<Payee> Unpaid, IReadOnlyList<Payee> Strangers)
{
    /// <summary>Matches payees by address, amount and reference. Each payment counts for one payee.</summary>
    public static Rest Of(IEnumerable<Payee> payees, IReadOnlyList<Payee> paid)
    {
        var left = paid.CountBy(KeyOf).ToDictionary();
        List<Payee> unpaid = [.. payees.Where(payee => !TryMatch(payee))];
        return new(unpaid, [.. paid.Where(TryMatch)]);

        bool TryMatch(Payee payee) => left.GetValueOrDefault(KeyOf(payee)) > 0 && left[KeyOf(payee)]-- > 0;
    }

    /// <summary>
    /// Returns the order for the payees whom an id that has ended has not paid, and its id. The order is null if all are paid.
    /// </summary>
    /// <remarks>The payees are sorted, so that a table in any sequence gives the same order. A rest can have a rest of its own.</remarks>
    /// <exception cref="PaymentException">The id has not ended, has paid nobody, or has paid somebody who is not in the order.</exception>
    public static async Task<(string Id, WalletOrder? Order)> Find(
        BloomWallet wallet, string id, WalletOrder order, CancellationToken cancellation)
    {
        var (name, unpaid) = (id, order.Payees);
        for (var number = 1; unpaid.Count > 0; number++)
        {
            var status = await wallet.FindOrder(name, cancellation);
            if (number > 1 && status.State is OrderState.Unknown or OrderState.Open)
                return (name, new WalletOrder(Marks.Sort(unpaid)) { Fee = order.Fee });

            var rest = Of(unpaid, status.Paid);
            var fault = status.State == OrderState.Open ? $"{name} has not ended: {status.Summarise()}"
                : number == 1 && status.Paid.Count == 0 ? $"{name} has paid nobody, so it has no rest"
                : rest.Strangers is [var first, ..]
                    ? $"{name} has paid {Amount.Format(first.Amount)} to {first.Address}, and the table has no such row"
                : null;
            if (fault is not null) throw new PaymentException(fault) { Failure = PaymentFailure.OtherOrder, Order = status };
            (name, unpaid) = (FormattableString.Invariant($"{id}#rest{number}"), rest.Unpaid);
        }

        return (id, null);
    }

    private static (Hash256, ulong, string?) KeyOf(Payee payee) => (payee.Address, payee.Amount, payee.Reference);
}
