using System.Globalization;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Signing;

/// <summary>The ids that begin with <see cref="Marks.ReservedPrefix"/>, among them those of changes of signers (spec/payments 8).</summary>
internal static class ReservedIds
{
    public const string Refusal = $"nothing was sent: an id must not begin with {Marks.ReservedPrefix}";

    private const string ChangePrefix = $"{Marks.ReservedPrefix} signers ";

    public static string OfChange(int number) => ChangePrefix + number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns the number in the id of a change; null for any other id.</summary>
    public static int? NumberOf(string id) =>
        id.StartsWith(ChangePrefix, StringComparison.Ordinal)
        && int.TryParse(id.AsSpan(ChangePrefix.Length), CultureInfo.InvariantCulture, out var number)
        && number > 0 && id == OfChange(number) ? number : null;

    /// <summary>Returns whether no new order may have an id.</summary>
    /// <param name="id">The normalised id.</param>
    /// <param name="isPayment">False for a change of signers and for a cancellation.</param>
    public static bool Forbids(string id, bool isPayment) =>
        id.StartsWith(Marks.ReservedPrefix, StringComparison.Ordinal) && (isPayment || NumberOf(id) is null);
}
