using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet;

/// <summary>Whom a wallet is to pay.</summary>
[DataContract]
public sealed record WalletOrder
{
    /// <summary>Creates an order for one or more payees. Those that do not fit in one transaction are paid by several.</summary>
    /// <exception cref="ArgumentException">There is no payee, or readers would not show a reference.</exception>
    public WalletOrder(params IEnumerable<Payee> payees) => Payees = [.. payees];

    /// <summary>Restores an order from its properties.</summary>
    /// <exception cref="ArgumentException">Also if several payees are to get everything.</exception>
    [JsonConstructor]
    public WalletOrder(IReadOnlyList<Payee> payees, bool paysAll)
        : this(payees ?? []) =>
        PaysAll = paysAll && Payees.Count > 1 ? throw new ArgumentException("only one payee can get everything", nameof(payees)) : paysAll;

    /// <summary>For Json.NET, which cannot choose among public constructors. It sets the data members.</summary>
    private WalletOrder()
    {
    }

    [DataMember(IsRequired = true)]
    public IReadOnlyList<Payee> Payees { get; private init => field = Validate(value); } = null!;

    /// <summary>Whether the only payee gets everything that the key can spend, less the fee. Its own amount is then ignored.</summary>
    [DataMember]
    public bool PaysAll { get; private init; }

    /// <summary>The fee of each transaction; null for the network's fee rate. An id may be repeated with another fee.</summary>
    /// <remarks>A stored transaction is replaced only if it pays less, and the node refuses it for that.</remarks>
    [DataMember]
    public PaymentFee? Fee { get; init; }

    /// <summary>The signers that the order gives its payer; null for a payment. The only payee has no reference then.</summary>
    internal SignerSet? NewSigners { get; init; }

    /// <summary>Whether the reader of a table has checked that each address can have a key. That takes 3 s for 100 000 payees.</summary>
    internal bool HasCheckedAddresses { get; init; }

    /// <summary>Creates an order that pays everything that the key can spend, less the fee, in place of the payee's amount.</summary>
    public static WalletOrder All(Payee payee) => new([payee], paysAll: true);

    public bool Equals(WalletOrder? other) =>
        other is not null && (PaysAll, Fee) == (other.PaysAll, other.Fee) && Payees.SequenceEqual(other.Payees);

    public override int GetHashCode() => HashCode.Combine(Payees[0], Payees.Count, PaysAll, Fee);

    /// <summary>Returns the outputs that follow the payee's, and set the new signers.</summary>
    internal TransactionOutput[] ToRecord() => NewSigners is null ? [] : SignerRecord.Write(NewSigners);

    /// <summary>Returns why one of some payees of this order cannot be paid, whatever the balance; null if all can.</summary>
    internal string? FindFault(IEnumerable<Payee> payees)
    {
        foreach (var payee in payees)
        {
            if (!HasCheckedAddresses && !PaymentRequest.TryParse($"{payee.Address}", out _, out var fault))
                return $"{payee.Address} {fault}";
            if (!PaysAll && Payment.CheckAmount(payee.Amount) is { } wrong) return wrong.Reason;
        }

        return null;
    }

    private static IReadOnlyList<Payee> Validate(IReadOnlyList<Payee> payees)
    {
        if (payees.Count == 0) throw new ArgumentException("an order needs a payee", nameof(payees));
        foreach (var reference in payees.Select(payee => payee.Reference).OfType<string>())
        {
            if (!PaymentReference.TryWrite(reference, out _, out var fault))
                throw new ArgumentException($"the reference {fault}", nameof(payees));
        }

        return payees;
    }
}
