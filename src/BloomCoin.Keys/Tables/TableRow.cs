using System.Buffers;
using System.Globalization;

namespace BloomCoin.Keys;

/// <summary>A cell of a table.</summary>
/// <param name="Text">The text, without the quotation marks and blanks around it.</param>
/// <param name="IsBare">Whether the file has nothing around the text, so that it may be a part of a number that was cut at a comma.</param>
/// <param name="IsQuoted">Whether the file has quotation marks around the text.</param>
internal readonly record struct TableCell(string Text, bool IsBare, bool IsQuoted = false);

/// <summary>A row of a table in CSV (RFC 4180). A quoted cell can contain separators, line breaks and doubled quotation marks.</summary>
/// <param name="Line">The number of its first line in the file.</param>
/// <param name="Cells">The cells, up to the last one that is not empty.</param>
/// <param name="Fault">Why the row cannot be read; null if it can. No row follows one with a fault.</param>
internal sealed record TableRow(int Line, IReadOnlyList<TableCell> Cells, string? Fault = null)
{
    /// <summary>The most cells of a row: the width of a spreadsheet.</summary>
    private const int MaxCells = 16_384;

    /// <summary>Characters without width, which come along when text is copied from pages and chats, or when files are joined.</summary>
    private static readonly char[] Invisible = ['\u200b', '\u200e', '\u200f', '\u202a', '\u202c', '\u2060', '\ufeff'];

    /// <summary>Returns the text of a cell; empty if the row is shorter, or if the column is negative.</summary>
    public string this[int column] => column >= 0 && column < Cells.Count ? Cells[column].Text : "";

    /// <summary>The cells that are not empty, with blanks between them.</summary>
    public string Text => string.Join(' ', Cells.Select(cell => cell.Text).Where(text => text.Length > 0));

    /// <summary>Returns the rows of a table that are not empty.</summary>
    public static IEnumerable<TableRow> Split(string text, char separator)
    {
        var (ends, cells) = (SearchValues.Create(separator, '\r', '\n'), new List<TableCell>());
        var (at, line, first) = (0, 1, 1);
        while (at <= text.Length)
        {
            var start = at;
            var cell = ReadCell(text, ends, ref at);
            if (cell is null || cells.Count == MaxCells)
            {
                yield return new TableRow(line, [], cell is null ? "a quotation mark is not closed" : $"it has more than {MaxCells} cells");
                yield break;
            }

            cells.Add(cell.Value);
            line += CountLineBreaks(text.AsSpan(start..at));
            var endsRow = at == text.Length || text[at] != separator;
            at += text.AsSpan(at).StartsWith("\r\n") ? 2 : 1;
            if (!endsRow) continue;

            var count = cells.FindLastIndex(one => one.Text.Length > 0) + 1;
            if (count > 0) yield return new TableRow(first, cells[..count]);
            cells.Clear();
            first = ++line;
        }
    }

    /// <summary>Returns a text of the table for a message: short, in one line, and without characters that a terminal would obey.</summary>
    public static string Excerpt(string text, int maxLength = 100)
    {
        var shown = text.Length <= maxLength ? text : text[..(char.IsLowSurrogate(text[maxLength]) ? maxLength - 1 : maxLength)] + "...";
        return string.Concat(shown.Select(letter => char.GetUnicodeCategory(letter) switch
        {
            UnicodeCategory.Control or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator => " ",
            UnicodeCategory.Format => $"<U+{(int)letter:X4}>",
            _ => $"{letter}",
        }));
    }

    /// <summary>Reads a cell, and moves to the character that ends it. Returns null if a quotation mark is not closed.</summary>
    private static TableCell? ReadCell(string text, SearchValues<char> ends, ref int at)
    {
        var start = at;
        at = FindEnd(text, ends, start);
        if (!Trim(text.AsSpan(start..at)).StartsWith('"')) return Literal(text.AsSpan(start..at));

        var opening = text.IndexOf('"', start);
        var closing = text.IndexOf('"', opening + 1);
        while (closing > 0 && text.AsSpan(closing).StartsWith("\"\"")) closing = text.IndexOf('"', closing + 2);
        if (closing < 0) return null;

        at = FindEnd(text, ends, closing + 1);
        var quoted = text.AsSpan((opening + 1)..closing);
        if (Trim(text.AsSpan((closing + 1)..at)).IsEmpty)
            return new TableCell(Trim(quoted).ToString().Replace("\"\"", "\"", StringComparison.Ordinal), IsBare: false, IsQuoted: true);

        // Text follows the second mark. In one line, the marks belong to the text, as in "Best" Ltd. In two, they have nothing in common.
        return quoted.ContainsAny('\r', '\n') ? null : Literal(text.AsSpan(start..at));
    }

    private static TableCell Literal(ReadOnlySpan<char> text) => new(Trim(text).ToString(), IsBare: Trim(text).Length == text.Length);

    private static int FindEnd(string text, SearchValues<char> ends, int from) =>
        text.AsSpan(from).IndexOfAny(ends) is >= 0 and var length ? from + length : text.Length;

    private static ReadOnlySpan<char> Trim(ReadOnlySpan<char> text) => text.Trim().Trim(Invisible).Trim();

    private static int CountLineBreaks(ReadOnlySpan<char> text) => text.Count('\n') + text.Count('\r') - text.Count("\r\n");
}
