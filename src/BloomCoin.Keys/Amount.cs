using System.ComponentModel;
using System.Globalization;
using BloomCoin.Chain;

namespace BloomCoin.Keys;

/// <summary>
/// Converts between units and amounts in BLOOM, which have up to 8 decimals. Computes with integers, because a double would lose units.
/// </summary>
public static class Amount
{
    /// <summary>The number of decimals: one BLOOM has 10^8 units.</summary>
    public const int Decimals = 8;

    /// <summary>A description of the accepted form, for error messages.</summary>
    public const string Form = "an amount in coins with up to 8 decimals, as in 1.5";

    /// <summary>
    /// Parses digits, optionally followed by a point and 1 to 8 more digits. Signs, exponents and separators are not accepted, nor amounts
    /// whose units do not fit in 64 bits.
    /// </summary>
    public static bool TryParse(ReadOnlySpan<char> text, out ulong units)
    {
        units = 0;
        var point = text.IndexOf('.');
        var whole = point < 0 ? text : text[..point];
        var fraction = point < 0 ? "0" : text[(point + 1)..];
        if (fraction.Length > Decimals || !TryParseDigits(whole, out var bloom) || !TryParseDigits(fraction, out var rest)) return false;

        for (var i = fraction.Length; i < Decimals; i++) rest *= 10;
        if (bloom > (ulong.MaxValue - rest) / Constants.UnitsPerBloom) return false;

        units = bloom * Constants.UnitsPerBloom + rest;
        return true;
    }

    /// <summary>Formats an amount with all 8 decimals, so that columns align: 150000000 units become "1.50000000".</summary>
    public static string Format(ulong units) => string.Create(
        CultureInfo.InvariantCulture, $"{units / Constants.UnitsPerBloom}.{units % Constants.UnitsPerBloom:D8}");

    /// <summary>Formats a sum of amounts, which can exceed 64 bits.</summary>
    public static string Format(UInt128 units) => string.Create(
        CultureInfo.InvariantCulture, $"{units / Constants.UnitsPerBloom}.{(ulong)(units % Constants.UnitsPerBloom):D8}");

    /// <summary>Formats an amount for a sentence, with at least two decimals, as in "1005.50 EUR".</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static string Describe(UInt128 units, string symbol)
    {
        var text = Format(units);
        return $"{text[..^(Decimals - 2)]}{text[^(Decimals - 2)..].TrimEnd('0')} {symbol}";
    }

    private static bool TryParseDigits(ReadOnlySpan<char> digits, out ulong value) =>
        ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out value);
}
