using System.Collections.Frozen;
using System.Text.RegularExpressions;

namespace BloomCoin.Keys;

/// <summary>What an amount can be counted in. A text with several of these has the last one: "thousand EUR" is a scale.</summary>
internal enum UnitKind
{
    None,

    /// <summary>The network's coins.</summary>
    Coins,

    /// <summary>No money, such as hours.</summary>
    Measure,

    Currency,

    /// <summary>A part or a multiple of a coin, such as units or thousands.</summary>
    Scale,
}

/// <summary>How certain it is that a text is meant as a unit.</summary>
internal enum UnitCertainty
{
    /// <summary>It is also a name or a code, as are RON, K and 1000.</summary>
    Possible,

    /// <summary>It is a unit where one is expected, as are Satoshi and kg.</summary>
    Likely,

    Certain,
}

/// <summary>A text of a table, read as the unit of amounts (spec/payments 5).</summary>
internal readonly partial record struct UnitName(UnitKind Kind, UnitCertainty Certainty)
{
    private const int MaxLength = 40;

    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    private static readonly FrozenSet<string> Fillers = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase, "in", "of", "the", "per", "us", "whole", "net", "gross", "x", "=", "a", "an");

    /// <summary>A word of <see cref="Currencies"/> that is not here is likely to be a currency.</summary>
    private static readonly FrozenDictionary<string, UnitName> Words = new (UnitKind Kind, UnitCertainty Certainty, string Words)[]
    {
        (UnitKind.Coins, UnitCertainty.Likely, "coin coins"),
        (UnitKind.Coins, UnitCertainty.Possible, "native token tokens"),
        (UnitKind.Scale, UnitCertainty.Certain, "units subunit subunits baseunits satoshis sats cents centimes centavos pennies gwei "
            + "lamports einheiten unités unites unidades unità hundreds thousand thousands million millions billions hundredths "
            + "thousandths millionths lakhs crores tausend millionen milliers teur keur meur kusd musd mbtc"),
        (UnitKind.Scale, UnitCertainty.Likely, "satoshi sat cent penny pence wei lamport einheit tsd mio lakh crore hundred billion "
            + "smallest % percent pct bps"),
        (UnitKind.Scale, UnitCertainty.Possible, "unit base minor atomic raw sub milli micro nano kilo mega bits u k m mm mn bn ct"),
        (UnitKind.Currency, UnitCertainty.Certain, "eur usd gbp jpy cny chf usdt usdc btc euros dollars"),
        (UnitKind.Currency, UnitCertainty.Possible, "ron sol dai yen cad php try rub cop sar ars aud eth ltc pln trx inr idr euro "
            + "mad pen gel mop sos amd bam dop crc gtq etb mur tnd dzd uzs ada dot ton"),
        (UnitKind.Measure, UnitCertainty.Likely, "hours hrs days weeks months minutes kg km miles litres liters kwh pcs pieces "
            + "items points shares stunden stück"),
    }.SelectMany(group => group.Words.Split(' ').Select(word => KeyValuePair.Create(word, new UnitName(group.Kind, group.Certainty))))
        .ToFrozenDictionary(StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether an amount with this unit is money, but not so many coins.</summary>
    public bool IsOtherMoney => Kind is UnitKind.Currency or UnitKind.Scale;

    /// <summary>Reads a text, which is a unit only if all of its words are, as in "EUR", "base units" or "in thousands of SHOP".</summary>
    public static UnitName Of(string text, string symbol)
    {
        if (text.Length > MaxLength || NumberedUnit().IsMatch(text)) return default;
        var whole = default(UnitName);
        foreach (var word in Split(text))
        {
            var unit = OfWord(word, symbol);
            if (unit.Kind == UnitKind.None && !Fillers.Contains(word)) return default;
            if (unit.Kind > whole.Kind) whole = whole with { Kind = unit.Kind };
            if (unit.Certainty > whole.Certainty) whole = whole with { Certainty = unit.Certainty };
        }

        return whole;
    }

    /// <summary>Returns whether a word in the name of a column makes it count parts or multiples of coins, as in "Total (000s)".</summary>
    public static bool HasScale(string name, string symbol) => Split(TableRow.Excerpt(name)).Any(word =>
        OfWord(word, symbol) is { Kind: UnitKind.Scale } unit && word != "%"
        && (unit.Certainty != UnitCertainty.Possible || word == "000" || (word is "k" or "K" && !name.Any(char.IsAsciiDigit))));

    private static IEnumerable<string> Split(string text) => Word().Matches(text).Select(word => word.Value);

    private static UnitName OfWord(string word, string symbol)
    {
        // A department can be called Shop, and a payee Wei.
        var isName = word.Length > 1 && char.IsUpper(word[0]) && char.IsLower(word[1]);
        var stem = word.IndexOf(symbol, StringComparison.OrdinalIgnoreCase);
        if (stem == 0 && word.Length == symbol.Length) return new(UnitKind.Coins, isName ? UnitCertainty.Possible : UnitCertainty.Likely);
        if (Words.TryGetValue(word, out var known))
            return word is "satoshi" or "sat" or "wei" or "cent" ? known with { Certainty = UnitCertainty.Certain } : known;
        if (Currencies.Contains(word)) return new(UnitKind.Currency, word.Length == 1 ? UnitCertainty.Certain : UnitCertainty.Likely);
        if (stem >= 0 && CoinEnding().IsMatch(word.AsSpan(stem + symbol.Length)))
        {
            if (stem == 0) return new(UnitKind.Coins, UnitCertainty.Possible);
            if (Prefix().IsMatch(word.AsSpan(0, stem))) return new(UnitKind.Scale, UnitCertainty.Certain);
        }

        return Factor().IsMatch(word) ? new(UnitKind.Scale, UnitCertainty.Likely)
            : Thousands().IsMatch(word) ? new(UnitKind.Scale, UnitCertainty.Possible)
            : default;
    }

    /// <summary>Matches between blanks and punctuation, but keeps numbers such as 1e-8 and 0.001 whole.</summary>
    [GeneratedRegex(@"([^\s_/()\[\]:;.,!?'’*×-]|[.,-](?=[0-9]))+", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Word();

    /// <summary>Matches a flat or a team, such as Unit K.</summary>
    [GeneratedRegex(@"^units? ([0-9]+|\p{L})$", Options, Timeout.Infinite)]
    private static partial Regex NumberedUnit();

    [GeneratedRegex("^(m|u|µ|μ|n|k|c|milli|micro|nano|centi|kilo|mega)$", Options, Timeout.Infinite)]
    private static partial Regex Prefix();

    [GeneratedRegex("^(coin)?s?$", Options, Timeout.Infinite)]
    private static partial Regex CoinEnding();

    [GeneratedRegex(@"^(x1([.,]?0){2,}|1?000s|(1e|e(?=-)|10\^)[+-]?[0-9]{1,2}|0[.,]0+1)$", Options, Timeout.Infinite)]
    private static partial Regex Factor();

    [GeneratedRegex("^(1([.,]?000)+|100000000|000)$", Options, Timeout.Infinite)]
    private static partial Regex Thousands();
}
