using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Keys;
using Spectre.Console;

namespace BloomCoin.Cli.Terminal;

/// <summary>
/// A table of facts. A wide terminal shows it with borders. Otherwise each row is a line with at least two spaces between columns, for tools such as
/// awk -F '  +'. Cells are never empty and never contain two consecutive spaces, so text from a peer cannot imitate a column.
/// </summary>
public sealed class FactTable(params string[] columns)
{
    /// <summary>The maximum length of a cell, except in the last column. An IPv6 address with port has at most 47 characters.</summary>
    private const int Widest = 48;

    /// <summary>The minimum width of the last column if its text must wrap.</summary>
    private const int LeastLast = 24;

    /// <summary>The width that a column needs in addition to its text: a space on both sides, and the border.</summary>
    private const int Frame = 3;

    private const string Cut = "...", Gap = "  ", Nothing = "-";

    private readonly List<string[]> _rows = [];

    /// <summary>The name of a column that is never cut, because its cells are addresses; null if there is none.</summary>
    public string? WholeColumn { get; init; }

    public bool IsEmpty => _rows.Count == 0;

    private IEnumerable<string[]> Lines => _rows.Prepend(columns);

    /// <param name="cells">One value per column; null if it is unknown.</param>
    public void Add(params string?[] cells)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(cells.Length, columns.Length, nameof(cells));
        _rows.Add([.. cells.Select((cell, column) => Clean(cell, column == columns.Length - 1 || columns[column] == WholeColumn))]);
    }

    /// <summary>Writes the table as plain text.</summary>
    internal void WriteTo(TextWriter output)
    {
        var widths = Widths();
        foreach (var line in Lines) output.WriteLine(string.Join(Gap, line.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd());
    }

    /// <summary>Returns the table for a terminal; null if the terminal is too narrow even with the last column wrapped.</summary>
    internal Table? ForScreen(int width)
    {
        var widths = Widths();
        if (widths[..^1].Sum() + Math.Min(widths[^1], LeastLast) + Frame * (columns.Length + 1) > width) return null;

        var table = new Table { Border = TableBorder.Simple };
        foreach (var column in columns) table.AddColumn(new TableColumn(new Text(column)) { NoWrap = table.Columns.Count < columns.Length - 1 });
        foreach (var row in _rows) table.AddRow(row.Select(cell => new Text(cell)));
        return table;
    }

    /// <summary>Returns the facts of each row below each other, for a terminal that is too narrow for the table.</summary>
    internal Grid Stacked()
    {
        var grid = new Grid().AddColumn().AddColumn();
        foreach (var row in _rows)
        {
            grid.AddEmptyRow();
            for (var column = 0; column < columns.Length; column++) grid.AddRow(new Text(columns[column]), new Text(row[column]));
        }

        return grid;
    }

    private int[] Widths() => [.. columns.Select((_, column) => Lines.Max(line => line[column].Length))];

    private static string Clean(string? cell, bool isWhole)
    {
        var words = new string([.. (cell ?? "").Select(c => char.IsControl(c) ? ' ' : c)]).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var text = words.Length == 0 ? Nothing : string.Join(' ', words);
        return isWhole || text.Length <= Widest ? text : text[..(Widest - Cut.Length)] + Cut;
    }
}

/// <summary>
/// Writes facts as text for people and for tools such as awk: one fact per line, with a name without spaces and the value in a second column. Names
/// are stable. Lists are written as tables.
/// </summary>
/// <param name="output">The output.</param>
/// <param name="screen">The terminal, for tables with borders; null if the output is redirected.</param>
public sealed class FactSheet(TextWriter output, IAnsiConsole? screen = null)
{
    /// <summary>The column at which values begin. The longest name, order_parameter, has 15 characters.</summary>
    private const int Column = 17;

    /// <summary>The symbol of the network's coins.</summary>
    public string Symbol { get; init; } = NetworkDefinition.DefaultSymbol;

    /// <summary>The addresses that the user has given without check letters, with their text.</summary>
    public IReadOnlyDictionary<Hash256, string>? Typed { get; init; }

    /// <summary>Whether the output is a terminal. Redirected output keeps the lines that programs read.</summary>
    public bool IsForPeople => screen is not null;

    /// <summary>Formats an amount with the symbol.</summary>
    public string Coins(UInt128 units) => $"{Amount.Format(units)} {Symbol}";

    public void Add(string name, string value) => output.WriteLine(name.PadRight(Column) + value);

    /// <summary>Writes a value, formatted with the invariant culture.</summary>
    public void Add(string name, FormattableString value) => Add(name, value.ToString(CultureInfo.InvariantCulture));

    /// <summary>Formats an address: with check letters for people, and in lower case if the output is redirected.</summary>
    public string Address(Hash256 address) => screen is null && Typed?.ContainsKey(address) != true ? $"{address}" : HandOut(address);

    /// <summary>
    /// Formats an address that somebody will pay: with check letters, also into a pipe. One that the user has given without them stays so,
    /// because letters would make a typing mistake pass every later check.
    /// </summary>
    public string HandOut(Hash256 address) => Typed?.GetValueOrDefault(address) ?? AddressText.Format(address);

    /// <summary>Formats an address from an answer of the node.</summary>
    [return: NotNullIfNotNull(nameof(address))]
    public string? Address(string? address) => Hash256.TryParse(address, out var known) ? Address(known) : address;

    /// <summary>Writes a table, or nothing if it has no rows.</summary>
    public void Add(FactTable table)
    {
        if (table.IsEmpty) return;
        if (screen is not null && table.ForScreen(screen.Profile.Width) is { } drawn) screen.Write(drawn);
        else table.WriteTo(output);
    }

    /// <summary>Writes a line of text below a table.</summary>
    public void AddLine(FormattableString sentence) => output.WriteLine(sentence.ToString(CultureInfo.InvariantCulture));
}
