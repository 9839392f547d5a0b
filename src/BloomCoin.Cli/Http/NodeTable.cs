using System.Globalization;
using System.Text;
using BloomCoin.Wallet.Reading;

namespace BloomCoin.Cli.Http;

/// <summary>Reads a statement or a history, and makes sure that it is whole. A proxy can end a table after any row.</summary>
/// <param name="node">The node.</param>
/// <param name="path">The route of the table.</param>
/// <param name="from">The beginning of the period; null if it has none.</param>
/// <param name="to">Its end; null if it has none.</param>
internal sealed class NodeTable(NodeReader node, string path, string? from, string? to)
{
    /// <summary>The line with which a node ends a table on request, and the header that promises this line.</summary>
    private const string EndLine = "end", EndHeader = "Bloom-End";

    /// <summary>The most bytes of a table, which is about five million rows. No text of .NET is much longer.</summary>
    private const int MaxLength = 1_000_000_000;

    private const string Day = "yyyy-MM-dd";

    /// <summary>Returns the table as the node writes it, with the byte order mark that spreadsheets need.</summary>
    public async Task<StringBuilder> Read(CancellationToken cancellation)
    {
        await using var body = await Open(from, to, cancellation);
        using var lines = ReadLines(body);
        var table = new StringBuilder(await ReadNames(body, lines, cancellation)).Append("\r\n");
        string? first = null, last = null;
        while (await lines.ReadLineAsync(cancellation) is { } row)
        {
            if (row == EndLine) return table;
            (first, last) = (first ?? row, row);
            table.Append(row).Append("\r\n");
        }

        return !body.Answer.Headers.Contains(EndHeader) && await AddsUp(first, last, cancellation) ? table : throw body.Incomplete();
    }

    private static StreamReader ReadLines(AnswerBody body) => new(body, new UTF8Encoding(), detectEncodingFromByteOrderMarks: false);

    private static async Task<string> ReadNames(AnswerBody body, StreamReader lines, CancellationToken cancellation)
    {
        body.Remaining = MaxLength;
        var names = await lines.ReadLineAsync(cancellation) ?? throw body.Incomplete();
        if (!names.TrimStart('\ufeff').StartsWith("time", StringComparison.Ordinal)) throw body.Foreign();
        return names.Contains(",balance", StringComparison.Ordinal) ? names : throw body.Incomplete();
    }

    /// <summary>Returns the balances before and after a row; null if its end is missing.</summary>
    private static (decimal Before, decimal After)? BalancesOf(string row)
    {
        return row.Split(',') is [.., var one, var other] && (Parse(one), Parse(other)) is ({ } amount, { } balance)
            ? (balance - amount, balance)
            : null;

        static decimal? Parse(string cell) =>
            decimal.TryParse(cell, CultureInfo.InvariantCulture, out var coins) && coins.Scale == 8 ? coins : null;
    }

    private static DateOnly? DayOf(string? text) =>
        DateOnly.TryParseExact(text, Day, CultureInfo.InvariantCulture, DateTimeStyles.None, out var day) ? day : null;

    private Task<AnswerBody> Open(string? first, string? last, CancellationToken cancellation)
    {
        return node.Open(new($"{path}?end=true{Parameter("from", first)}{Parameter("to", last)}", AnswerType.Table), cancellation);

        static string Parameter(string name, string? value) => value is null ? "" : $"&{name}={Uri.EscapeDataString(value)}";
    }

    /// <summary>
    /// Checks the table of a node before version 0.9.0, which marks no end: its oldest row must continue the balance before the period.
    /// </summary>
    private async Task<bool> AddsUp(string? first, string? last, CancellationToken cancellation)
    {
        if (last is not null && BalancesOf(last) is null) return false;
        if ((from is not null && DayOf(from) is null) || (to is not null && DayOf(to) is null)
            || DayOf(first?.Split(' ')[0]) > DayOf(to) || DayOf(last?.Split(' ')[0]) < DayOf(from))
            throw new NodeException($"the node at {node.Node} ignores --from and --to: upgrade it, or leave them out");

        var found = last is null ? await ReadBalance(to, cancellation) : BalancesOf(last)?.Before;
        var expected = DayOf(from) is { DayNumber: > 0 } day
            ? await ReadBalance(day.AddDays(-1).ToString(Day, CultureInfo.InvariantCulture), cancellation)
            : 0;
        return found == expected;
    }

    /// <summary>Returns the balance at the end of a day, or else the present one.</summary>
    private async Task<decimal> ReadBalance(string? day, CancellationToken cancellation)
    {
        await using var body = await Open(first: null, day, cancellation);
        using var lines = ReadLines(body);
        await ReadNames(body, lines, cancellation);
        return await lines.ReadLineAsync(cancellation) is { } row and not EndLine ? BalancesOf(row)?.After ?? throw body.Incomplete() : 0;
    }
}
