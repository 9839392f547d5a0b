using System.Text.RegularExpressions;
using BloomCoin.Chain;

namespace BloomCoin.Keys;

/// <summary>Finds a unit or a factor which says that the amounts of a table are not so many coins (spec/payments 5).</summary>
/// <remarks>The specification has the whole rule in one paragraph, and the same lists. Tests: AmountUnitTests.</remarks>
/// <param name="columns">The columns that are read.</param>
/// <param name="amounts">The reader of the table's amounts.</param>
/// <param name="rows">The rows of the payees.</param>
/// <param name="symbol">The symbol of the network's coins.</param>
/// <param name="namesCoins">Whether the name of the amounts' column has the symbol, so that currencies are only for information.</param>
internal sealed partial class AmountUnits(PayeeColumns columns, AmountColumn amounts, List<TableRow> rows, string symbol, bool namesCoins)
{
    public static readonly string[] UnitColumns = ["unit", "units", "uom", "amount unit", "denomination"];

    public static readonly string[] FactorColumns = ["multiplier", "factor", "divisor"];

    public static readonly string[] Scales = ["units", "cent", "cents", "sats", "satoshis", "gwei", "thousands", "millions"];

    public static readonly string[] OtherMoney = ["EUR", "USD", "GBP", "CHF", "JPY", "CNY", "BTC", "USDT", "USDC", "€", "$", "£"];

    private bool? _hasQuantity;

    /// <summary>Whether the table has other numbers, such as hours, to which a factor or the word "units" can belong.</summary>
    private bool HasQuantity => _hasQuantity ??= columns.Names is not null && rows.Exists(row => row.Cells.Index().Any(cell =>
        !columns.IsRead(cell.Index) && amounts.IsAmount(cell.Item.Text) && IsQuantity(columns.WordsOf(cell.Index))));

    /// <summary>Returns whether a text is a listed part or multiple of a coin.</summary>
    public static bool IsScale(string text, string symbol) => IsIn(text, Scales) && !IsIn(text, symbol);

    /// <summary>Returns the first row with another unit or factor in a column; null if there is none.</summary>
    public TableRow? Find(int column)
    {
        var name = columns.WordsOf(column);
        var hasFactors = IsIn(name, FactorColumns);
        if (!hasFactors && !IsIn(name, UnitColumns) && columns.Names is not null) return null;
        return rows.Find(row => IsUnit(row[column], namesCoins)
            ? !(IsIn(row[column], "units") && HasQuantity)
            : hasFactors && amounts.ReadFactor(row[column]) is not (null or 1) && !HasQuantity);
    }

    /// <summary>Returns whether a line above the row of names gives another unit, as "Payroll (EUR)" does.</summary>
    public bool IsNamedBy(TableRow title)
    {
        var hasSymbol = namesCoins || title.Text.Contains(symbol, StringComparison.Ordinal);
        return title.Cells.Select(cell => cell.Text).Append(title.Text).SelectMany(text => TitleUnit().Matches(text))
            .Any(match => IsUnit(match.Groups["unit"].Value, hasSymbol));
    }

    /// <remarks>A lone lost letter may be the € or £ of an older encoding.</remarks>
    private bool IsUnit(string text, bool hasSymbol) =>
        IsScale(text, symbol) || (!hasSymbol && (IsIn(text, OtherMoney) || text is [TextFile.LostLetter]) && !IsIn(text, symbol));

    private static bool IsQuantity(string name) =>
        !IsIn(name, FactorColumns) && !IsIn(name.Split(' ')[^1], "", "id", "no", "number", "invoice");

    private static bool IsIn(string text, params string[] list) => list.Contains(text, StringComparer.OrdinalIgnoreCase);

    [GeneratedRegex(
        @"(\bamounts (are )?in |^(unit|currency):? )(?<unit>[\p{L}\p{Sc}\ufffd]+)|(\bin |\()(?<unit>[\p{L}\p{Sc}\ufffd]+)([.,;)]|$)",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex TitleUnit();
}
