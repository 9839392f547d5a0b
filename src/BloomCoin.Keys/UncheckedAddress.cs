using System.ComponentModel;
using BloomCoin.Chain;

namespace BloomCoin.Keys;

/// <summary>
/// An address that was written in one case. One of 16 typing mistakes in such a text gives another key, which nobody has (spec/payments 1).
/// Show it only as it was written: with check letters, the mistake would pass every later check.
/// </summary>
/// <param name="Address">The address.</param>
/// <param name="Text">The 64 digits as they were written.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UncheckedAddress(Hash256 Address, string Text)
{
    /// <summary>Why such an address is refused, as the end of a sentence that begins with the text.</summary>
    public const string Fault = $"lacks its check letters, so a typing mistake would go unnoticed: {AddressText.Advice}";

    /// <summary>The line of the table that has the text; null outside a table.</summary>
    public int? Line { get; init; }

    /// <summary>Returns the address in a text that <see cref="PaymentRequest.TryParse"/> accepts; null if it has its letters.</summary>
    public static UncheckedAddress? In(string text)
    {
        var digits = PaymentRequest.Split(text).Digits;
        var address = Hash256.Parse(digits);
        return digits == AddressText.Format(address) ? null : new(address, digits);
    }
}
