using System.Text.RegularExpressions;
using BloomCoin.Chain;

namespace BloomCoin.Keys;

/// <summary>Finds columns that are not paid from, but may change who is to be paid, how much, or in what (spec/payments 5).</summary>
/// <param name="columns">The columns that are read.</param>
/// <param name="amounts">The reader of the table's amounts.</param>
/// <param name="rows">The rows of the payees.</param>
/// <param name="symbol">The symbol of the network's coins.</param>
internal sealed partial class ColumnAmbiguity(PayeeColumns columns, AmountColumn amounts, List<TableRow> rows, string symbol)
{
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    /// <summary>Whether the name of the amounts' column has the symbol, so that other currencies are only for information.</summary>
    private readonly bool _namesCoins = columns.Names is { } names
        && WordsOf(names[columns.Amount]).Contains(symbol, StringComparer.OrdinalIgnoreCase);

    private AmountUnits Units => field ??= new(columns, amounts, rows, symbol, _namesCoins);

    /// <summary>Returns the words in the name of a column, also of one like tokenAddress or net_amount.</summary>
    public static IEnumerable<string> WordsOf(string name) => Word().Matches(TableRow.Excerpt(name)).Select(word => word.Value);

    /// <summary>Returns the cause and the remedy, with the first line that shows it; null if the column leaves no doubt.</summary>
    public string? Find(int column)
    {
        // Without a row of names, it is only an assumption that the third column has references.
        var isAssumed = columns.Names is null && column == columns.Reference;
        if (columns.Chosen.Contains(column) || (columns.IsRead(column) && !isAssumed)) return null;
        var filled = rows.FindAll(row => row[column].Length > 0);
        if (filled.Count == 0) return null;
        var name = columns.WordsOf(column);
        return SayExcluded(filled.Find(row => IsProof(row, column, name)), column) ?? FindAddresses(column, name, filled)
            ?? FindExclusion(column, name, filled) ?? FindAmounts(column, name, filled) ?? FindCurrency(column, name, filled)
            ?? FindUnit(column);
    }

    /// <summary>Returns the same for a line above the row of names.</summary>
    public string? Find(TableRow title) => columns.IgnoredLines.Contains(title.Line) || !Units.IsNamedBy(title) ? null
        : $"line {title.Line}: \"{TableRow.Excerpt(title.Text)}\" can mean that the amounts are not in {symbol}: "
            + $"write the amounts in {symbol}, and delete the line or ignore \"line {title.Line}\" like a column";

    private string? FindUnit(int column) => Say(
        Units.Find(column),
        row => $"\"{TableRow.Excerpt(row[column])}\" in {columns.Describe(column)} can change what the amount means: "
            + $"write the amounts in {symbol}, and delete or ignore the column");

    private string? FindAddresses(int column, string name, List<TableRow> filled) =>
        columns.Chosen.Contains(columns.Address) || NoPayeeName().IsMatch(name) ? null : Say(
            filled.Find(row => Address().IsMatch(row[column]) && !IsSame(row[column], row[columns.Address])),
            _ => $"{columns.Describe(columns.Address)} and {columns.Describe(column)} both have addresses: name the one to pay");

    /// <summary>Returns whether a cell has the txid or the signature of a payment that was made.</summary>
    /// <remarks>A txid looks like an address, and is refused as one until the payer has chosen the column of addresses.</remarks>
    private bool IsProof(TableRow row, int column, string name)
    {
        var (cell, isOfTransaction) = (row[column], TransactionName().IsMatch(name));
        if (columns.IsNamedForAddresses(column) || (!isOfTransaction && NoPayeeName().IsMatch(name))) return false;
        return Signature().IsMatch(cell) || (Txid().IsMatch(cell) && !IsSame(cell, row[columns.Address])
            && (isOfTransaction || (columns.Chosen.Contains(columns.Address) && !AddressText.TryParsePayee(cell, out _, out _))));
    }

    /// <remarks>Entries such as "yes" or a date mean nothing by themselves, so the name of their column decides.</remarks>
    private string? FindExclusion(int column, string name, List<TableRow> filled)
    {
        var hasStates = StatusName().IsMatch(name)
            || (columns.Names is not null && filled.TrueForAll(row => PaymentStates.IsAny(row[column])));
        var excluded = PaidName().IsMatch(name) ? filled.Find(row => !No().IsMatch(row[column]) && !PaymentStates.IsOpen(row[column]))
            : PayableName().IsMatch(name) ? rows.Find(row => !IsPayable(row[column]) && !IsSameAmount(row, column))
            : filled.Find(row => hasStates ? !IsPayable(row[column]) : PaymentStates.IsClosed(row[column]));
        return SayExcluded(excluded, column);

        static bool IsPayable(string cell) => Yes().IsMatch(cell) || PaymentStates.IsOpen(cell);
    }

    private string? SayExcluded(TableRow? excluded, int column) => Say(
        excluded,
        row => $"\"{TableRow.Excerpt(row[column])}\" in {columns.Describe(column)} can mean that the row is not to be paid: "
            + "delete such rows, or ignore the column to pay all rows");

    private string? FindAmounts(int column, string name, List<TableRow> filled)
    {
        if (columns.Chosen.Contains(columns.Amount) || PaidName().IsMatch(name)) return null;
        var words = name.Split(' ');
        var isRival = words.Any(word => Currencies.Contains(word) && !IsSame(word, symbol))
            ? !_namesCoins && !RateName().IsMatch(name)
            : AmountName().IsMatch(name) || IsSame(words[^1], symbol);

        // Of nameless numbers, only those with decimals are unlike the number of an invoice.
        var differing = filled.Find(row => (isRival || IsNamelessAmount(row[column]))
            && Number().IsMatch(row[column]) && !IsSameAmount(row, column));
        return Say(differing, _ => $"{columns.Describe(columns.Amount)} and {columns.Describe(column)} both have amounts: "
            + "name the one to pay");

        bool IsNamelessAmount(string cell) => columns.Names is null && cell.AsSpan().ContainsAny('.', ',') && amounts.IsAmount(cell);
    }

    private string? FindCurrency(int column, string name, List<TableRow> filled)
    {
        var isCurrency = CurrencyName().IsMatch(name) || columns.Names is null
            || filled.TrueForAll(row => Currencies.Contains(row[column]) || IsSame(row[column], symbol));
        return _namesCoins || !isCurrency ? null : Say(
            filled.Find(row => IsForeign(row[column])),
            row => $"{TableRow.Excerpt(row[column])} in {columns.Describe(column)} can be the currency, but the coins are {symbol}: "
                + $"write the amounts in {symbol}, and delete or ignore the column");

        // Wallets with tokens call a network's own coin "native".
        bool IsForeign(string cell) =>
            !IsSame(cell, symbol) && !IsSame(cell, "native") && (columns.Names is not null || Currencies.Contains(cell));
    }

    private bool IsSameAmount(TableRow row, int column) => amounts.AreEqual(row[column], row[columns.Amount]);

    private static bool IsSame(string one, string other) => one.Equals(other, StringComparison.OrdinalIgnoreCase);

    private static string? Say(TableRow? row, Func<TableRow, string> cause) => row is null ? null : $"line {row.Line}: {cause(row)}";

    [GeneratedRegex(
        @"\p{Lu}+[0-9]*(?!\p{Ll})|\p{L}\p{Ll}*[0-9]*|\p{Sc}|(?<![\p{L}\ufffd])\ufffd(?![\p{L}\ufffd])",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Word();

    /// <summary>Matches a number, with or without a currency.</summary>
    [GeneratedRegex(
        @"^-?([A-Z]{0,8}[\p{Sc}\ufffd]?[\s\ufffd]?)-?[0-9][0-9.,'’\s\ufffd]*[\p{L}\p{Sc}]{0,8}$",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Number();

    /// <summary>Matches an address or a link, mistyped or not.</summary>
    [GeneratedRegex("^(0x)?[0-9a-f]{60,68}$|bloom:[0-9a-f]{30}", Options | RegexOptions.NonBacktracking)]
    private static partial Regex Address();

    [GeneratedRegex("^(0x)?[0-9a-f]{64}$", Options, Timeout.Infinite)]
    private static partial Regex Txid();

    /// <summary>Matches 64 or 65 bytes in hexadecimal digits, base58 or base64.</summary>
    [GeneratedRegex("^((0x)?[0-9a-f]{128,130}|[0-9a-z]{86,88}|[0-9a-z+/]{86}==)$", Options, Timeout.Infinite)]
    private static partial Regex Signature();

    [GeneratedRegex(@"\b(tx|transaction)|\b(payment|payout|transfer) hash\b", Options, Timeout.Infinite)]
    private static partial Regex TransactionName();

    /// <summary>Matches the names of columns whose digits are the payer's address, a token or the hash of a document.</summary>
    [GeneratedRegex(@"\b(from|sender|source|payer|token|hash|sha[0-9]+|checksum|(order|invoice) id)\b|^id$", Options, Timeout.Infinite)]
    private static partial Regex NoPayeeName();

    [GeneratedRegex(
        @"\b(amounts?|amt)\b|^((net|gross|total|grand|final) )?(value|total|subtotal|sum|net|gross|payout|payment|due|owed)( pay)?$",
        Options, Timeout.Infinite)]
    private static partial Regex AmountName();

    [GeneratedRegex(@"\b(rate|price|fee)\b", Options, Timeout.Infinite)]
    private static partial Regex RateName();

    [GeneratedRegex(
        @"\b(currency|ccy|token|ticker|denom|contract address)\b|\b(coin|asset)( (type|name|code|symbol|id))?$",
        Options, Timeout.Infinite)]
    private static partial Regex CurrencyName();

    /// <summary>Matches the names of columns in which an entry excludes a row.</summary>
    [GeneratedRegex(
        @"^((is|was|already|date|amount|payment) )?(paid|sent|settled|done|processed|completed?|cancell?ed|void(ed)?|blocked|skip(ped)?"
        + @"|(on )?hold|excluded?|ignored?|do not pay|not payable)( (at|on|out|date|amount|already|y n|yes no))?$"
        + @"|^(payment |payout )?(tx ?(id|hash)|transaction hash)$",
        Options, Timeout.Infinite)]
    private static partial Regex PaidName();

    /// <summary>Matches the names of columns in which a row needs an entry.</summary>
    [GeneratedRegex(
        @"^((is|to|should) )?(payable|pay|unpaid|approved|included?|eligible|enabled|active)( (now|y n|yes no))?$",
        Options, Timeout.Infinite)]
    private static partial Regex PayableName();

    [GeneratedRegex(
        "^((payment|payout|pay|paid|invoice|approval|tx|transaction) )?status$|^(payment|payout) state$",
        Options, Timeout.Infinite)]
    private static partial Regex StatusName();

    [GeneratedRegex("^(1|y|yes|true|x|ok|ja|oui|wahr|✓|✔)$", Options, Timeout.Infinite)]
    private static partial Regex Yes();

    [GeneratedRegex("^(0+([.,]0+)?|n|no|false|-|n/a|none|null|nein|non|falsch)$", Options, Timeout.Infinite)]
    private static partial Regex No();
}
