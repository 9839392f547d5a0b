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

    /// <summary>Returns each address that has got another sum than the payees ask for it. References and rows do not count.</summary>
    public static List<(Hash256 Address, UInt128 Paid, UInt128 Asked)> Compare(IEnumerable<Payee> payees, IEnumerable<Payee> paid)
    {
        var (asked, got) = (payees.ToLookup(payee => payee.Address), paid.ToLookup(payee => payee.Address));
        return
        [
            .. asked.Concat(got).Select(rows => rows.Key).Distinct()
                .Select(address => (address, Paid: Funds.Sum(got[address]), Asked: Funds.Sum(asked[address])))
                .Where(one => one.Paid != one.Asked),
        ];
    }

    private static (Hash256, ulong, string?) KeyOf(Payee payee) => (payee.Address, payee.Amount, payee.Reference);
}
