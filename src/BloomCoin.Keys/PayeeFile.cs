using System.Globalization;
using System.Text;

namespace BloomCoin.Keys;

/// <summary>
/// A table of payees as spreadsheets save it: separated by commas, semicolons or tabs, in UTF-8 or UTF-16. The columns address, amount and reference have any
/// order, further columns are ignored, and so are empty rows and a title above the names of the columns.
/// </summary>
/// <param name="Payees">The payees, in the order of the file.</param>
/// <param name="Faults">What is wrong, one line of the file each. Nobody should be paid while there is any.</param>
/// <param name="Repeated">Lines that pay the same amount to the same address for the same reference as an earlier one.</param>
public sealed record PayeeFile(IReadOnlyList<Payee> Payees, IReadOnlyList<string> Faults, IReadOnlyList<string> Repeated)
{
    /// <summary>The longest file, in bytes: about 100 000 payees.</summary>
    public const int MaxLength = 16 * 1024 * 1024;

    private const string AddressName = "address", AmountName = "amount", ReferenceName = "reference";

    private static readonly char[] Separators = [',', ';', '\t'];

    /// <summary>Reads a file.</summary>
    public static PayeeFile Read(ReadOnlySpan<byte> content)
    {
        if (content.StartsWith("PK"u8)) return Unusable("it is a workbook: save the table as CSV");
        string text;
        try
        {
            text = Decode(content);
        }
        catch (DecoderFallbackException)
        {
            return Unusable("its letters are not in UTF-8: save it as \"CSV UTF-8\"");
        }

        foreach (var separator in Separators)
        {
            var rows = Split(text, separator, out var isOpen);
            var header = rows.FindIndex(row => row.Find(AddressName) >= 0 && row.Find(AmountName) >= 0);
            if (header < 0) continue;
            return isOpen ? Unusable("a quotation mark is not closed") : Read(rows[header], rows[(header + 1)..]);
        }

        return Unusable($"no row names the columns {AddressName} and {AmountName}");
    }

    private static PayeeFile Unusable(string fault) => new([], [fault], []);

    private static PayeeFile Read(Row header, List<Row> rows)
    {
        string[] used = [AddressName, AmountName, ReferenceName];
        if (Array.Find(used, name => header.Cells.Count(cell => cell.Equals(name, StringComparison.OrdinalIgnoreCase)) > 1) is { } twice)
            return Unusable($"line {header.Line} names the column {twice} twice");

        rows.RemoveAll(row => row.Cells.TrueForAll(cell => cell.Length == 0));
        var (payees, faults, repeated) = (new List<Payee>(), new List<string>(), new List<string>());
        var (address, amount, reference) = (header.Find(AddressName), header.Find(AmountName), header.Find(ReferenceName));
        var column = new AmountColumn(rows.Select(row => row[amount]));
        var known = new Dictionary<Payee, int>();
        foreach (var row in rows)
        {
            // Without quotation marks, a decimal comma makes two cells of an amount.
            var fault = row.Cells.Count > header.Cells.Count
                ? string.Create(CultureInfo.InvariantCulture, $"it has {row.Cells.Count} cells, and the row with the names {header.Cells.Count}")
                : Read(row[address], row[amount], row[reference], column, out var payee) ?? Add(payee!);
            if (fault is not null) faults.Add(string.Create(CultureInfo.InvariantCulture, $"line {row.Line}: {fault}"));

            string? Add(Payee one)
            {
                payees.Add(one);
                if (!known.TryAdd(one, row.Line)) repeated.Add(string.Create(CultureInfo.InvariantCulture, $"line {row.Line} repeats line {known[one]}"));
                return null;
            }
        }

        if (payees.Count + faults.Count == 0) faults.Add("it names nobody to pay");
        return new PayeeFile(payees, faults, repeated);
    }

    private static string? Read(string address, string amount, string reference, AmountColumn column, out Payee? payee)
    {
        payee = null;
        ulong units = 0;
        if (address.Length == 0) return "the address is missing";
        if (!PaymentRequest.TryParse(address, out var request, out var fault)) return $"{address} {fault}";
        if (amount.Length > 0 && column.Read(amount, out units) is { } unreadable) return unreadable;
        return request.TryComplete(amount.Length > 0 ? units : null, reference.Length > 0 ? reference : null, out payee, out fault) ? Payment.CheckAmount(payee.Amount)?.Reason : fault;
    }

    private static string Decode(ReadOnlySpan<byte> content)
    {
        Encoding encoding = content switch
        {
            [0xff, 0xfe, ..] or [not 0, 0, ..] => new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
            [0xfe, 0xff, ..] or [0, not 0, ..] => new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
            _ => new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true),
        };
        return encoding.GetString(content).TrimStart('\ufeff');
    }

    /// <summary>Splits a table into rows (RFC 4180). A quoted cell can contain separators, line breaks and doubled quotation marks.</summary>
    private static List<Row> Split(string text, char separator, out bool isOpen)
    {
        var (rows, cells, cell) = (new List<Row>(), new List<string>(), new StringBuilder());
        var (line, start) = (1, 1);
        isOpen = false;
        for (var i = 0; i <= text.Length; i++)
        {
            var letter = i < text.Length ? text[i] : '\n';
            var isLineEnd = letter == '\n' || (letter == '\r' && (i + 1 >= text.Length || text[i + 1] != '\n'));
            if (isOpen)
            {
                if (i == text.Length) break;
                if (letter != '"') cell.Append(letter);
                else if (i + 1 < text.Length && text[i + 1] == '"') cell.Append(text[++i]);
                else isOpen = false;
            }
            else if (letter == '"' && string.IsNullOrWhiteSpace(cell.ToString()))
            {
                isOpen = true;
                cell.Clear();
            }
            else if (letter == separator || isLineEnd)
            {
                cells.Add(cell.ToString().Trim());
                cell.Clear();
                if (isLineEnd)
                {
                    rows.Add(new Row(start, cells));
                    (cells, start) = ([], line + 1);
                }
            }
            else
            {
                cell.Append(letter);
            }

            if (isLineEnd) line++;
        }

        return rows;
    }

    /// <summary>A row of the table.</summary>
    /// <param name="Line">The number of its first line in the file.</param>
    /// <param name="Cells">The cells without blanks around them.</param>
    private sealed record Row(int Line, List<string> Cells)
    {
        /// <summary>Returns a cell; empty if the row is shorter, or if there is no such column.</summary>
        public string this[int column] => column >= 0 && column < Cells.Count ? Cells[column] : "";

        public int Find(string name) => Cells.FindIndex(cell => cell.Equals(name, StringComparison.OrdinalIgnoreCase));
    }
}
