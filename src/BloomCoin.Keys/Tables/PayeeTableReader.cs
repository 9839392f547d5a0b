using System.Text.RegularExpressions;
using BloomCoin.Chain;

namespace BloomCoin.Keys;

/// <summary>Turns the rows of a table into payees and faults, and notes what it leaves out (spec/payments 5).</summary>
internal sealed partial class PayeeTableReader
{
    /// <summary>More rows than a file of the greatest length has room for, if each has an address.</summary>
    private const int MaxRows = 260_000;

    /// <summary>
    /// After so many faults the rest is not read, and so many ignored parts are a fault: nobody reads more before they agree.
    /// </summary>
    private const int MaxFaults = 1000, MaxIgnored = 200;

    private static readonly char[] Separators = [',', ';', '\t'];

    private readonly PayeeColumns _columns;
    private readonly AmountColumn _amounts;
    private readonly char _separator;
    private readonly string _symbol;

    /// <summary>Whether no row begins with a letter or a digit, so that the sign in #1001 is the style of the column.</summary>
    private readonly bool _hasSignedNumbers;

    private PayeeTableReader(PayeeColumns columns, List<TableRow> rows, char separator, string symbol)
    {
        (_columns, _amounts, _separator, _symbol) = (columns, new(rows.Select(row => row[columns.Amount]), symbol), separator, symbol);
        _hasSignedNumbers = !rows.Exists(row => PlainStart().IsMatch(row[0]) && char.IsLetterOrDigit(row[0][0]) && HasAddress(row));
    }

    public static PayeeFile Read(string text, string symbol, ColumnChoice choice)
    {
        foreach (var separator in Separators)
        {
            if (Rows(separator).FirstOrDefault(row => PayeeColumns.AreNamedBy(row, choice)) is { } names)
                return Read(names, names.Line, separator);
        }

        // Without names, the table begins with an address or a link. Anything above it could be names that mean something else.
        // Comments are passed over only here: they become faults with their lines.
        foreach (var separator in Separators)
        {
            var first = Rows(separator).FirstOrDefault(row => OnlyPayee().IsMatch(row[0]) || PlainStart().IsMatch(row[0]));
            if (first is not null && OnlyPayee().IsMatch(first[0])) return Read(names: null, first.Line, separator);
        }

        return PayeeFile.Unusable("no row names the columns address and amount");

        IEnumerable<TableRow> Rows(char separator) => TableRow.Split(text, separator).Take(MaxRows + 1);

        PayeeFile Read(TableRow? names, int line, char separator)
        {
            var (columns, fault) = PayeeColumns.Read(names, symbol, choice);
            if (columns is null) return PayeeFile.Ambiguous($"line {line} {fault}");
            var rows = Rows(separator).ToList();
            if (rows.Count > MaxRows) return PayeeFile.Unusable($"it has more than {MaxRows} rows");
            if (rows is [var opening, .., var closing] && IsFence(opening) && IsFence(closing)) rows = rows[1..^1];
            rows.RemoveAll(row => row.Line == columns.Names?.Line && row.Fault is null && !HasAddress(row));
            return new PayeeTableReader(columns, rows, separator, symbol).Read(rows);
        }
    }

    private PayeeFile Read(List<TableRow> rows)
    {
        var titles = rows.TakeWhile(IsTitle).ToList();
        rows.RemoveRange(0, titles.Count);
        var (payees, faults, repeated) = (new List<Payee>(), new List<string>(), new List<string>());
        var (lines, read) = (new Dictionary<Payee, int>(), new List<TableRow>());
        foreach (var row in rows)
        {
            if (faults.Count == MaxFaults)
            {
                faults.Add($"line {row.Line} and those after it were not read");
                break;
            }

            Payee? payee = null;
            if ((FindFault(row) ?? Read(row, out payee)) is { } fault)
            {
                faults.Add($"line {row.Line}: {fault}");
                continue;
            }

            payees.Add(payee!);
            read.Add(row);
            if (!lines.TryAdd(payee!, row.Line)) repeated.Add($"line {row.Line} repeats line {lines[payee!]}");
        }

        var filled = rows.SelectMany(row => Enumerable.Range(0, row.Cells.Count).Where(column => row[column].Length > 0)).ToHashSet();
        var ignored = titles.Select(Describe).Concat(filled.Where(column => !_columns.IsRead(column)).Order().Select(_columns.Describe))
            .Take(MaxIgnored + 1).ToList();
        if (ignored.Count > MaxIgnored) faults.Add($"it has more than {MaxIgnored} columns and lines that would be ignored: delete them");
        if (payees.Count + faults.Count == 0) faults.Add("it names nobody to pay");
        var ambiguity = new ColumnAmbiguity(_columns, _amounts, read, _symbol);
        List<string> ambiguities = ignored.Count > MaxIgnored ? []
            : [.. titles.Select(ambiguity.Find).Concat(filled.Order().Select(ambiguity.Find)).OfType<string>()];
        var columns = $"addresses from {_columns.Describe(_columns.Address)}"
            + $", amounts in {_symbol} from {_columns.Describe(_columns.Amount)}"
            + (filled.Contains(_columns.Reference) ? $", references from {_columns.Describe(_columns.Reference)}" : "");
        return new PayeeFile(payees, [.. faults, .. ambiguities], repeated)
        {
            Columns = columns,
            Ignored = ignored,
            Notes = read.ConvertAll(NoteOf),
            Unchecked = [.. read.Select(FindUnchecked).OfType<UncheckedAddress>()],
            Ambiguities = ambiguities,
        };
    }

    /// <summary>Returns whether a row stands above the names and pays nobody. Sorting moves payees there too.</summary>
    private bool IsTitle(TableRow row) => row.Line < _columns.Names?.Line && !HasAddress(row) && !_amounts.IsAmount(row[_columns.Amount]);

    private static bool HasAddress(TableRow row) => row.Cells.Any(cell => LikeAddress().IsMatch(cell.Text));

    /// <summary>Returns whether a row is a line of backticks, as chats and Markdown put around a whole table.</summary>
    private static bool IsFence(TableRow row) => row.Cells is [var only] && Fence().IsMatch(only.Text);

    private UncheckedAddress? FindUnchecked(TableRow row) =>
        UncheckedAddress.In(row[_columns.Address]) is { } plain ? plain with { Line = row.Line } : null;

    private string? NoteOf(TableRow row)
    {
        var cells = Enumerable.Range(0, row.Cells.Count).Where(column => !_columns.IsRead(column) && row[column].Length > 0);
        return string.Join(", ", cells.Select(column => row[column])) is { Length: > 0 } note ? TableRow.Excerpt(note) : null;
    }

    private static string Describe(TableRow title) => $"line {title.Line}: {TableRow.Excerpt(title.Text)}";

    /// <summary>Returns why the cells of a row may not be what their columns say; null if they are.</summary>
    private string? FindFault(TableRow row)
    {
        if (row.Fault is not null) return row.Fault;
        if (row.Cells.Any(cell => HidesRow(cell.Text))) return "a quotation mark makes one cell of this line and of payees below it";
        if (row.Cells.Where((_, column) => _columns.IsRead(column)).Any(cell => cell.Text.Contains(TextFile.LostLetter)))
            return "its letters are not in UTF-8: save the table as \"CSV UTF-8\"";
        if (MayBeComment(row.Cells[0]))
        {
            return $"{TableRow.Excerpt(row[0])} begins like a comment: delete the line, "
                + "or put quotation marks around the cell if the sign is a part of its text";
        }

        if (row.Cells.Count > _columns.Count)
        {
            return _columns.Names is null
                ? $"it has {row.Cells.Count} cells: add a first row that names the columns"
                : $"it has {row.Cells.Count} cells, and the row with the names {_columns.Count}";
        }

        if (MayBeCutAtComma(row))
        {
            var (amount, next) = (row[_columns.Amount], row[_columns.Amount + 1]);
            return $"{amount},{next} can be one amount or two cells: put quotation marks around the amount";
        }

        if (_columns.Names is null && (LikeCurrency().IsMatch(row[_columns.Reference]) || IsSymbol(row[_columns.Reference])))
            return $"{row[_columns.Reference]} can be a currency or a reference: add a first row that names the columns";
        var currency = row[_columns.Currency];
        if (currency.Length == 0 || IsSymbol(currency)) return null;
        return $"its currency is {TableRow.Excerpt(currency)}, but the coins are {_symbol}";
    }

    /// <summary>Returns whether a row may be switched off. A column of names or references would accept the sign as text.</summary>
    private bool MayBeComment(TableCell first) => first is { IsQuoted: false, Text: not "" } && !PlainStart().IsMatch(first.Text)
        && !(_hasSignedNumbers && SignedNumber().IsMatch(first.Text)) && (_columns.IsRead(0) || !Emphasis().IsMatch(first.Text));

    private bool IsSymbol(string text) => text.Equals(_symbol, StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Returns whether a cell has an address in a later line. Two stray quotation marks make such a cell of all rows between them.
    /// </summary>
    private static bool HidesRow(string cell) =>
        cell.AsSpan().IndexOfAny('\r', '\n') is >= 0 and var end && LikeAddress().IsMatch(cell, end);

    /// <summary>
    /// Returns whether the amount and the next cell read as one number. An address to their right would show that, by being misplaced.
    /// </summary>
    private bool MayBeCutAtComma(TableRow row)
    {
        var (amount, next) = (_columns.Amount, _columns.Amount + 1);
        return _separator == ',' && _columns.Address < amount && next < row.Cells.Count
            && row.Cells[amount].IsBare && row.Cells[next].IsBare
            && row[next].TakeWhile(char.IsAsciiDigit).Count() <= Amount.Decimals && _amounts.Fits($"{row[amount]},{row[next]}");
    }

    private string? Read(TableRow row, out Payee? payee)
    {
        payee = null;
        var (address, amount, reference, units) = (row[_columns.Address], row[_columns.Amount], row[_columns.Reference], 0ul);
        if (!HasAddress(row) && row.Cells.Any(cell => Total().IsMatch(cell.Text)))
            return "it looks like a total: delete the line, and compare the total with the sum that is shown before anybody is paid";
        if (address.Length == 0) return "the address is missing";
        if (!PaymentRequest.TryParse(address, out var request, out var fault))
            return $"{TableRow.Excerpt(address)} {TableRow.Excerpt(fault, maxLength: 300)}";
        if (amount.Length > 0 && _amounts.Read(amount, out units) is { } unreadable) return unreadable;
        return request.TryComplete(amount.Length > 0 ? units : null, reference.Length > 0 ? reference : null, out payee, out fault)
            ? Payment.CheckAmount(payee.Amount)?.Reason
            : fault;
    }

    /// <summary>Matches how names, numbers and notes begin. Any other sign may begin a comment, and so may REM or a lost sign.</summary>
    [GeneratedRegex(
        @"^(?!@?(REM|rem)(\s|$)|\ufffd\s)([^\p{P}\p{Sm}\p{Sk}]|[\p{Ps}\p{Pi}@+=._?¿¡]|""\w|\p{Pd}([0-9]|$))",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex PlainStart();

    /// <summary>Matches bold, italic or underlined words of HTML or Markdown. They end within the cell, and are not struck out.</summary>
    [GeneratedRegex(
        @"^(<(?<tag>b|i|u|em|strong)>[\p{L}\p{N}][^<~]*</\k<tag>>|(?<mark>\*{1,3}|`)[\p{L}\p{N}][^*`<~]*\k<mark>)",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex Emphasis();

    [GeneratedRegex("^`{3,}[a-zA-Z]{0,12}$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Fence();

    /// <summary>Matches #1001 and #INV-7, and '007, with which a spreadsheet keeps the zeros.</summary>
    [GeneratedRegex("^[#'][A-Z-]*[0-9]", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex SignedNumber();

    /// <summary>Matches most of an address, so that a mistyped one counts too.</summary>
    [GeneratedRegex("[0-9a-fA-F]{30}", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex LikeAddress();

    /// <summary>Matches an address or a link, mistyped or not, without a separator after it.</summary>
    [GeneratedRegex("^[^,;\t]*[0-9a-fA-F]{30}[^,;\t]*$", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex OnlyPayee();

    [GeneratedRegex("(?i)^((grand )?total|sum):?$", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex Total();

    [GeneratedRegex(@"^([A-Z]{3,5}|\p{Sc})$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex LikeCurrency();
}
