using System.Globalization;
using System.Text.RegularExpressions;

namespace BloomCoin.Keys;

/// <summary>Reads the amounts of a table as spreadsheets write them: with a decimal point or comma, and with groups of three digits.</summary>
/// <remarks>1.234 can be a number with decimals or with thousands. It is accepted only if the other amounts show which of the two it is.</remarks>
internal sealed partial class AmountColumn
{
    private const int MaxLength = 64;

    /// <summary>The decimal mark of the column; null if its amounts show none, or both.</summary>
    private readonly char? _mark;

    private readonly string _symbol;

    /// <param name="cells">All amounts of the table.</param>
    /// <param name="symbol">The symbol of the network's coins, which may stand before or after an amount.</param>
    public AmountColumn(IEnumerable<string> cells, string symbol)
    {
        _symbol = symbol;
        var marks = cells.Select(cell => Number().Match(Clean(cell))).Where(number => number.Success && !IsAmbiguous(number)).Select(MarkOf).Where(mark => mark is not null).Distinct().ToList();
        _mark = marks.Count == 1 ? marks[0] : null;
    }

    /// <summary>Reads an amount in units.</summary>
    /// <returns>What is wrong with it, or null.</returns>
    public string? Read(string cell, out ulong units)
    {
        units = 0;
        var text = Clean(cell);
        cell = TableRow.Excerpt(cell);
        if (Scientific().IsMatch(text)) return $"{cell} may have been rounded: let the spreadsheet show the amount with 8 decimals";
        var number = Number().Match(text);
        if (!number.Success && WithCurrency().IsMatch(text)) return $"{cell} is not an amount in {_symbol}";
        if (!number.Success) return $"{cell} is not {Amount.Form}";

        var (whole, fraction) = (string.Concat(number.Groups["whole"].Value.Where(char.IsAsciiDigit)), number.Groups["fraction"].Value);
        if (IsAmbiguous(number))
        {
            if (_mark is null) return $"{cell} can be {whole}{fraction} or {whole}.{fraction}: write {whole}{fraction} or {whole}.{fraction}0";
            if (_mark != MarkOf(number)) (whole, fraction) = (whole + fraction, "");
        }

        return Amount.TryParse(fraction.Length == 0 ? whole : $"{whole}.{fraction}", out units) ? null : $"{cell} is not {Amount.Form}";
    }

    /// <summary>Returns whether a text is an amount, be it an ambiguous one.</summary>
    public bool IsAmount(string cell) => Number().IsMatch(Clean(cell));

    /// <summary>Returns whether two texts are the same amount.</summary>
    public bool AreEqual(string one, string other) =>
        Read(one, out var first) is null && Read(other, out var second) is null && first == second;

    /// <summary>Returns the value of a factor such as 1.0000, x1000, 1e-8 or 50%; null for another text.</summary>
    /// <remarks>1.000 is one and 1,000 a thousand, unless the amounts have a decimal comma.</remarks>
    public double? ReadFactor(string cell)
    {
        var text = cell.Trim('x', 'X', '×', '%', ' ');
        if (Number().Match(text) is { Success: true } number)
        {
            var point = IsAmbiguous(number) && MarkOf(number) != (_mark ?? '.') ? "" : ".";
            text = string.Concat(number.Groups["whole"].Value.Where(char.IsAsciiDigit)) + point + number.Groups["fraction"].Value;
        }

        return double.TryParse(text, CultureInfo.InvariantCulture, out var value) && double.IsFinite(value)
            ? value / (cell.EndsWith('%') ? 100 : 1)
            : null;
    }

    /// <summary>Returns whether a text is an amount whose decimal mark does not contradict the other amounts.</summary>
    public bool Fits(string cell) => Number().Match(Clean(cell)) is { Success: true } number
        && (_mark is null || IsAmbiguous(number) || MarkOf(number) == _mark);

    /// <summary>Returns the decimal mark that a number has, or that it must have because the other one separates its thousands.</summary>
    private static char? MarkOf(Match number) => number.Groups["mark"] is { Success: true } mark ? mark.ValueSpan[0]
        : number.Groups["group"] is { Success: true, Value: "." } ? ','
        : number.Groups["group"] is { Success: true, Value: "," } ? '.'
        : null;

    private static bool IsAmbiguous(Match number) =>
        !number.Groups["group"].Success && number.Groups["fraction"].Length == 3 && number.Groups["whole"].Value is [not '0'] or [not '0', _] or [not '0', _, _];

    /// <summary>Removes the symbol of the coins. Returns nothing of a text that is too long for an amount.</summary>
    private string Clean(string cell) => cell.Length > MaxLength ? ""
        : cell.EndsWith(_symbol, StringComparison.OrdinalIgnoreCase) && !Scientific().IsMatch(cell) ? cell[..^_symbol.Length].Trim()
        : cell.StartsWith(_symbol, StringComparison.OrdinalIgnoreCase) ? cell[_symbol.Length..].Trim()
        : cell;

    /// <summary>Digits, or groups of three with one separator, and decimals after another one. A point or comma separates groups only if it occurs twice or before decimals.</summary>
    [GeneratedRegex(
        @"^((?<whole>[0-9]{1,3}(?<group>[ '’\u00a0\u2009\u202f])[0-9]{3}(\k<group>[0-9]{3})*)((?<mark>[.,])(?<fraction>[0-9]+))?"
        + @"|(?<whole>[0-9]{1,3}(?<group>[.,])[0-9]{3}(\k<group>[0-9]{3})+)"
        + @"|(?<whole>[0-9]{1,3}(?<group>[.,])[0-9]{3}(\k<group>[0-9]{3})*)(?!\k<group>)(?<mark>[.,])(?<fraction>[0-9]+)"
        + @"|(?<whole>[0-9]+)((?<mark>[.,])(?<fraction>[0-9]+))?)$",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Number();

    [GeneratedRegex(@"^[0-9]+([.,][0-9]+)?[eE][+-]?[0-9]+$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Scientific();

    [GeneratedRegex(
        @"^([\p{L}\p{Sc}]+\s*[0-9][0-9.,'\s]*|[0-9][0-9.,'\s]*[\p{L}\p{Sc}]+)$",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex WithCurrency();
}
