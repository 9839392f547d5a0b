using System.Text.RegularExpressions;

namespace BloomCoin.Keys;

/// <summary>Finds the columns, cells and titles of a table which may say that an amount is not so many coins (spec/payments 5).</summary>
/// <remarks>
/// A column qualifies the amounts by its name, as "denomination" does, or by its cells: "unit" can also name departments. Each cell of such
/// a column must then be understood as "coins", so an unknown unit is refused too.
/// </remarks>
/// <param name="columns">The columns that are read.</param>
/// <param name="amounts">The reader of the table's amounts.</param>
/// <param name="rows">The rows of the payees.</param>
/// <param name="symbol">The symbol of the network's coins.</param>
/// <param name="namesCoins">Whether the name of the amounts' column has the symbol, so that currencies are only for information.</param>
internal sealed partial class AmountQualifiers(
    PayeeColumns columns, AmountColumn amounts, List<TableRow> rows, string symbol, bool namesCoins)
{
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    /// <summary>How much of a title or a note is searched, in characters.</summary>
    private const int MaxSentence = 300;

    /// <summary>How many rows show whether a column has numbers.</summary>
    private const int Sample = 100;

    private const string Phrase = @"(?<unit>[^\s.,;:()]+( [^\s.,;:()]+){0,3})";

    /// <summary>The columns with numbers to which a unit or a factor can belong instead of the amounts, by their names.</summary>
    private Dictionary<int, string> Quantities => field ??= Enumerable.Range(0, columns.Count)
        .Where(column => !columns.IsRead(column) && rows.Take(Sample).Any(row => amounts.IsAmount(row[column])))
        .Select(column => (Column: column, Name: columns.WordsOf(column)))
        .Where(one => !CodeName().IsMatch(one.Name) && !FactorName().IsMatch(one.Name))
        .ToDictionary(one => one.Column, one => one.Name);

    /// <summary>Returns the first row in which a column may qualify the amount, and is not understood; null if there is none.</summary>
    /// <param name="column">A column that is not read.</param>
    /// <param name="filled">The rows with an entry in it.</param>
    public TableRow? Find(int column, List<TableRow> filled)
    {
        var name = columns.WordsOf(column);
        filled = filled.FindAll(row => !NoUnit().IsMatch(row[column]));
        return FindFactor(column, name, filled) ?? FindDirection(column, name, filled) ?? FindUnit(column, name, filled)
            ?? filled.Find(row => (StatesUnit(row[column]) && !GivesValue().IsMatch(row[column])) || RepeatsAmount(row, column));
    }

    /// <summary>Returns whether a cell above the row of names gives the amounts another unit, as "Payroll (EUR)" does.</summary>
    public bool IsQualifiedBy(TableRow title) => title.Cells.Select(cell => cell.Text).Append(title.Text).Any(text =>
    {
        text = TableRow.Excerpt(text, MaxSentence);
        if (StatesUnit(text) || IsCertainlyForeign(text)) return true;

        // "Invoices in EUR, paid in SHOP" says what the amounts are.
        var hasCoins = ColumnAmbiguity.WordsOf(text).Contains(symbol, StringComparer.Ordinal);
        return TitleUnit().Matches(text).Select(match => match.Groups["unit"].Value).Any(phrase =>
            Read(phrase) is var unit && IsForeign(unit) && !(hasCoins && unit.Kind == UnitKind.Currency)
            && (unit.Certainty != UnitCertainty.Possible || Ticker().IsMatch(phrase) || phrase.Split('\'', '’') is [.., "000"]));
    });

    private TableRow? FindUnit(int column, string name, List<TableRow> filled)
    {
        var isDeclared = AmountUnitName().IsMatch(name) && !filled.Exists(row => Creed().IsMatch(row[column]));
        if (!isDeclared && OtherSubject().IsMatch(name)) return null;
        var different = filled.DistinctBy(row => row[column], StringComparer.Ordinal).ToList();
        var isExpected = columns.Names is not null && UnitColumnName().IsMatch(name);
        List<string> cells = isExpected ? different.ConvertAll(row => row[column]) : [];
        if (isExpected && !isDeclared && MeasuresQuantity(column, name, cells)) return null;

        var hasUnits = isExpected && (cells.TrueForAll(cell => Read(cell).Kind != UnitKind.None)
            || cells.Exists(cell => Read(cell).Certainty != UnitCertainty.Possible));
        var followsAmounts = column == columns.Amount + 1 && columns.Names is not null && !NoteName().IsMatch(name);
        if (isDeclared || hasUnits || (followsAmounts && different.Exists(row => row[column] == symbol)))
            return filled.Find(row => !MeansCoins(row, column));

        // Elsewhere, each cell stands for itself. Under "in units", it is a yes or a no.
        var isFlag = FlagName().Match(name) is { Success: true } flag && IsForeign(Read(flag.Groups["unit"].Value));
        return different.Find(row => IsCertainlyForeign(row[column]) || (isFlag && ColumnAmbiguity.Yes().IsMatch(row[column])));
    }

    /// <summary>Returns whether a column of units belongs to another number of the row, as in "3, hours" or "3, units".</summary>
    private bool MeasuresQuantity(int column, string name, List<string> cells)
    {
        if (Quantities.Values.Any(quantity => IsSame(name, $"{quantity} unit"))) return true;
        if (cells.Exists(cell => Read(cell) is { Kind: UnitKind.Coins, Certainty: not UnitCertainty.Possible })) return false;
        var money = cells.FindAll(cell => Read(cell).IsOtherMoney && !Metres().IsMatch(cell));
        return money.Count == 0
            ? Quantities.Keys.Any(other => other != column)
            : money.TrueForAll(Pieces().IsMatch) && Quantities.Values.Any(QuantityName().IsMatch);
    }

    private bool MeansCoins(TableRow row, int column) =>
        Read(row[column]).Kind == UnitKind.Coins || One().IsMatch(row[column]) || amounts.AreEqual(row[column], row[columns.Amount])
        || (namesCoins && Read(row[column]).Kind == UnitKind.Currency);

    private TableRow? FindFactor(int column, string name, List<TableRow> filled)
    {
        // Amounts with a fraction cannot be counted in the smallest part.
        if (DecimalsName().IsMatch(name))
        {
            return rows.Exists(row => amounts.HasFraction(row[columns.Amount])) ? null
                : filled.Find(row => row[column].AsSpan().ContainsAnyInRange('1', '9'));
        }

        if (!FactorName().IsMatch(name)) return null;

        // A factor of 1.5 beside hours and a rate is in the amount already, and a scale of 3 or E5 is a pay grade.
        var mayBeOrdinary = IsSame(name, "scale") ? !filled.TrueForAll(row => row[column] == "8")
            : Quantities.Count > 0 || (IsSame(name, "factor") && !filled.Exists(row => row[column].Any(char.IsAsciiDigit)));
        return filled.Find(row => !MeansCoins(row, column) && (!mayBeOrdinary || PowerOfTen().IsMatch(row[column])
            || (Read(row[column]) is { Kind: UnitKind.Scale } && !Ticker().IsMatch(row[column]))));
    }

    /// <summary>Finds a minus sign, or amounts in both directions, as in a statement of an account.</summary>
    private static TableRow? FindDirection(int column, string name, List<TableRow> filled)
    {
        if (!DirectionName().IsMatch(name)) return null;
        var incoming = filled.Find(row => Credit().IsMatch(row[column]));
        return filled.Find(row => Minus().IsMatch(row[column])) is { } negative && IsSame(name, "sign") ? negative
            : filled.Exists(row => Debit().IsMatch(row[column])) ? incoming
            : null;
    }

    /// <summary>Returns whether a text speaks of the amounts' unit, as in "amounts are in cents" or "Currency: XYZ".</summary>
    private bool StatesUnit(string text) => Statement().Matches(text.Length > MaxSentence ? text[..MaxSentence] : text).Any(statement =>
    {
        // The unit is the longest run of words that is one: "in SHOP units unless noted".
        var words = statement.Groups["unit"].Value.Split(' ');
        var unit = Enumerable.Range(0, words.Length).Select(left => Read(string.Join(' ', words[..^left])))
            .FirstOrDefault(one => one.Kind != UnitKind.None);
        return unit.Kind == UnitKind.None ? !namesCoins && Ticker().IsMatch(words[0]) : IsForeign(unit);
    });

    /// <summary>Returns whether a cell repeats the amount with another unit, as "500 units" does beside 500.</summary>
    private bool RepeatsAmount(TableRow row, int column) =>
        row[column].Length <= MaxSentence && NumberWithUnit().Match(row[column]) is { Success: true } match
        && IsCertainlyForeign(match.Groups["unit"].Value) && amounts.AreEqual(match.Groups["number"].Value, row[columns.Amount]);

    private UnitName Read(string text) => UnitName.Of(text, symbol);

    private bool IsForeign(UnitName unit) => unit.Kind == UnitKind.Scale || (unit.Kind == UnitKind.Currency && !namesCoins);

    private bool IsCertainlyForeign(string text) => Read(text) is { Certainty: UnitCertainty.Certain } unit && IsForeign(unit);

    private static bool IsSame(string one, string other) => one.Equals(other, StringComparison.OrdinalIgnoreCase);

    /// <summary>Matches the names of columns that can only give the unit of the amounts.</summary>
    [GeneratedRegex(
        "^((amounts?|amt|payment|payout|money|monetary|coin) (units?|uom|denomination|in)|units? of (the )?(amount|account|payment)"
        + "|denomination|denominated( in)?|expressed in|cur|curr|currencies|währung|waehrung|devise|monnaie"
        + "|moneda|divisa|moeda|valuta|waluta|валюта)$",
        Options, Timeout.Infinite)]
    private static partial Regex AmountUnitName();

    /// <summary>Matches the names of columns that have units or something else, such as departments, and the lack of a name.</summary>
    [GeneratedRegex(
        @"\b(units?|uom|measure|einheit|unité|unite|unidad|unidade|unità|eenheid|enhet|jednostka|единица)\b|^(in)?$",
        Options, Timeout.Infinite)]
    private static partial Regex UnitColumnName();

    /// <summary>Matches the names of columns that are understood to describe the payee, the purchase, or another number.</summary>
    [GeneratedRegex(
        @"\b((first|last|full|given|family|sur|nick|user|display) ?name|payee|recipient|employee|vendor|supplier|customer|contact|company"
        + "|business|org|organi[sz]ation(al)?|department|dept|division|team|group|region|market|country|city|location|site|office|branch"
        + "|project|product|item|article|category|topic|channel|store|role|title|day|weekday|shift|size|grade|tier|rating|fee|price"
        + @"|rate|cost|tax|vat|discount|weight|quantity|qty|time|stock|rental|housing|storage)\b|^name$",
        Options, Timeout.Infinite)]
    private static partial Regex OtherSubject();

    [GeneratedRegex(
        @"\b(notes?|memo|comments?|remarks?|description|purpose|label|tags?|source|account|network)\b",
        Options, Timeout.Infinite)]
    private static partial Regex NoteName();

    [GeneratedRegex("^(amounts? )?(is in|is|in|as) (?<unit>.+)$", Options, Timeout.Infinite)]
    private static partial Regex FlagName();

    [GeneratedRegex(
        @"\b(quantity|qty|count|volume|menge|anzahl|quantité|cantidad|sold|ordered|delivered|usage|consumption)\b",
        Options, Timeout.Infinite)]
    private static partial Regex QuantityName();

    [GeneratedRegex(@"\b(id|no|nr|number|code|invoice|order|row|line|zip|phone|year|month|date|account)\b|^$", Options, Timeout.Infinite)]
    private static partial Regex CodeName();

    [GeneratedRegex(
        "^((amount|unit|scale|scaling) )?(multiplier|mult|multiply by|factor|faktor|divisor|divide by|scale|scaling)$",
        Options, Timeout.Infinite)]
    private static partial Regex FactorName();

    [GeneratedRegex("^((amount|implied) )?(decimals|decimal places|precision|exponent)$", Options, Timeout.Infinite)]
    private static partial Regex DecimalsName();

    [GeneratedRegex(
        "^((transaction|entry|tx) )?(type|kind|direction|side|flow|sign|dr cr|cr dr|debit credit|credit debit|in out)$",
        Options, Timeout.Infinite)]
    private static partial Regex DirectionName();

    [GeneratedRegex(@"^(credit|cr|in|incoming|inbound|received?|haben|\+)$", Options, Timeout.Infinite)]
    private static partial Regex Credit();

    [GeneratedRegex("^(debit|dr|out|outgoing|outbound|send|soll)$", Options, Timeout.Infinite)]
    private static partial Regex Debit();

    [GeneratedRegex("^([-−]1?|minus|neg(ative)?)$", Options, Timeout.Infinite)]
    private static partial Regex Minus();

    /// <summary>Matches cells without an entry, and dates: in German, "Valuta" is no currency.</summary>
    [GeneratedRegex("^(n/a|na|none|null|[0-9]{1,4}[./-][0-9]{1,2}[./-][0-9]{2,4})$", Options, Timeout.Infinite)]
    private static partial Regex NoUnit();

    /// <summary>Matches a note with another figure, as in "amount in EUR: 45".</summary>
    [GeneratedRegex(@" in \p{L}{1,12}( was| is| ?[:=])? [0-9]", Options | RegexOptions.NonBacktracking)]
    private static partial Regex GivesValue();

    [GeneratedRegex("^(x?1([.,]0{1,2})?x?|100 ?%|[-–—])$", Options, Timeout.Infinite)]
    private static partial Regex One();

    [GeneratedRegex("^(-[0-9]+|1([.,]?0){2,}|0[.,]0*1)$", Options, Timeout.Infinite)]
    private static partial Regex PowerOfTen();

    [GeneratedRegex("^(units?|einheiten?|unités?|unidades?)$", Options, Timeout.Infinite)]
    private static partial Regex Pieces();

    [GeneratedRegex("^(m|mm|ct|ton|kilo)$", Options, Timeout.Infinite)]
    private static partial Regex Metres();

    [GeneratedRegex("^[A-Z]{3,5}$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Ticker();

    /// <summary>Matches the other meaning of "denomination".</summary>
    [GeneratedRegex(
        "catholic|protestant|baptist|methodist|lutheran|anglican|orthodox|presbyterian|evangelical|pentecostal|episcopal|reform",
        Options | RegexOptions.NonBacktracking)]
    private static partial Regex Creed();

    [GeneratedRegex(
        @"\b((amounts?|values|figures|sums|beträge|montants)( (are|is|below|given|shown|stated|expressed|denominated)){0,3} (in|en) "
        + "|^(currency|denomination|währung) ?[:=]? )" + Phrase,
        Options, Timeout.Infinite)]
    private static partial Regex Statement();

    [GeneratedRegex(
        @"(\bin |\(|^units? ?[:=]? (?=[^:=]{4}|EUR|USD)|^scale ?[:=]? )" + Phrase + "([.,;)]| [(-]|$)",
        Options, Timeout.Infinite)]
    private static partial Regex TitleUnit();

    [GeneratedRegex(
        @"^((?<number>[0-9][0-9.,']{0,30}) ?(?<unit>[\p{L}\p{Sc}]{1,12})|(?<unit>[\p{L}\p{Sc}]{1,3}) ?(?<number>[0-9][0-9.,']{0,30}))$",
        Options, Timeout.Infinite)]
    private static partial Regex NumberWithUnit();
}
