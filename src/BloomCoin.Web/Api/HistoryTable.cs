using System.ComponentModel;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Reading;
using BloomCoin.Keys;

namespace BloomCoin.Web.Api;

/// <summary>
/// GET /addresses/{address}/statement.csv and history.csv: the history as a table, newest first. The statement has a row for each
/// payment and fee, the history one for each transaction. Each row has the balance after it, also in the table of a period.
/// </summary>
internal static partial class HistoryTable
{
    public const string Type = "text/csv";

    /// <summary>The last line on request, and the header that promises it. A proxy can end a table after any row.</summary>
    private const string EndLine = "end", EndHeader = "Bloom-End";

    private const int Page = 500;

    private static readonly Form History = new(
        "", ["time", "block", "state", "other side", "reference", "amount", "balance"], ListTransaction);

    private static readonly Form Statement = new(
        "-statement", ["time (UTC)", "block", "state", "kind", "other side", "reference", "txid", "amount", "balance"], ListPayments);

    public static void Map(IEndpointRouteBuilder api)
    {
        MapTable("/addresses/{address}/statement.csv", Statement).WithName("exportStatement")
            .WithSummary("Returns all payments and fees of an address as a table for spreadsheets");
        MapTable("/addresses/{address}/history.csv", History).WithName("exportHistory")
            .WithSummary("Returns all transactions of an address as a table for spreadsheets");

        IEndpointConventionBuilder MapTable(string path, Form form) => api.MapGet(path, (
                IBloomClient node, PendingTransactions mempool, HttpContext context,
                [Description("An Ed25519 public key, 64 hexadecimal digits.")] string address,
                [Description("Write decimal commas, and semicolons between the cells, as spreadsheets in many countries expect.")]
                bool? comma,
                [Description(StatementPeriod.FromText)] string? from,
                [Description(StatementPeriod.ToText)] string? to,
                [Description("Add the line \"end\" after the last row, which shows a program that the table is whole.")] bool? end) =>
                Get(form, node, mempool, context, address, comma == true, StatementPeriod.Parse(from, to), end == true))
            .WithDescription("In UTF-8, newest first, with times in UTC. Each row has the balance after it.")
            .WithTags("Addresses").Produces(StatusCodes.Status200OK, contentType: Type).DisableRequestTimeout();
    }

    /// <summary>
    /// Returns a cell with a text of a stranger. An apostrophe before =, +, - and @ keeps spreadsheets from computing it, also where a
    /// spreadsheet that expects other separators begins a new cell.
    /// </summary>
    internal static string TextCell(string text) =>
        $"\"{FormulaStart().Replace(text, "'").Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private static async Task<IResult> Get(
        Form form, IBloomClient node, PendingTransactions mempool, HttpContext context, string address, bool hasComma,
        StatementPeriod? period, bool marksEnd)
    {
        var cancellation = context.RequestAborted;
        if (!AddressText.TryParse(address, out var owner, out var fault)) return Problem.Malformed($"{address} {fault}");
        if (period is null) return Problem.Malformed(StatementPeriod.Form);
        var tip = (await node.Chain.GetTip(cancellation)).Height;
        var final = await node.Chain.FindFinal(0, tip, cancellation);
        var end = await period.FindEnd(node.Chain, tip, cancellation);
        var waiting = end is null ? await mempool.Read(cancellation) : [];
        var (indexed, newest) = await node.Ledger.GetHistory(owner, end, Page, cancellation);
        if (indexed < tip || await FindBalance(node, owner, newest, cancellation) is not { } balance)
        {
            return TypedResults.Problem(
                "the node still completes the history of addresses; try again later", statusCode: StatusCodes.Status503ServiceUnavailable);
        }

        if (HeadRequest.Is(context)) return TypedResults.Bytes([], Type);

        var pending = await PendingHistory.Find(node, waiting, owner, newest, cancellation);
        if (marksEnd) context.Response.Headers[EndHeader] = EndLine;
        return TypedResults.Stream(Write, Type, $"bloom-{owner.ToString()[..8]}{form.Suffix}.csv");

        async Task Write(Stream body)
        {
            // With a byte order mark, without which Excel expects another encoding.
            await using var text = new StreamWriter(body, Encoding.UTF8) { NewLine = "\r\n" };
            var table = new Writer(text, form, hasComma, period)
            {
                Balance = pending.Aggregate((Int128)balance, (sum, row) => sum + ChangeOf(row)),
            };
            await table.WriteCells(form.Columns);
            foreach (var row in pending) await table.Write(row);
            if (!await WriteBlocks(node, owner, newest, final, table, cancellation) || !await WriteBalance(table))
                context.Abort();   // nothing else tells the client now
            else if (marksEnd)
                await table.WriteCells([EndLine]);
        }

        // A statement without payments has the balance at the end of its period, or at the tip if no block has come after the period.
        async Task<bool> WriteBalance(Writer table)
        {
            if (table.HasRows || form != Statement) return true;
            if ((end is null ? await StatementPeriod.FindTime(node.Chain, tip, cancellation) : period.Last) is not { } time) return false;
            var height = (end?.Height - 1) ?? tip;
            table.Balance = newest.TakeWhile(row => row.Place.Height > height)
                .Aggregate((Int128)balance, (sum, row) => sum - row.Received + row.Sent);
            var state = (end?.Height ?? tip) <= final ? "final" : "in a block";
            await table.WriteLine(UtcTime.Format(time), height < 0 ? null : height, state, new(["balance", "", TextCell(""), ""], 0));
            return true;
        }
    }

    /// <summary>Returns the balance after the first row of a page; null if the node cannot tell it yet.</summary>
    private static async Task<UInt128?> FindBalance(IBloomClient node, Hash256 owner, AddressPayment[] page, CancellationToken cancellation)
    {
        if (page is not [var first, ..]) return 0;
        if (first.Balance is { } stated) return stated;

        // The rows of an older version get their balances later. The present one holds only if no newer row exists.
        var present = (await node.Ledger.GetBalance(owner, cancellation)).Total;
        var newest = (await node.Ledger.GetHistory(owner, null, 1, cancellation)).Transactions;
        return newest.FirstOrDefault()?.Txid == first.Txid ? present : null;
    }

    /// <summary>
    /// Writes the transactions in blocks. Returns false if the chain was reorganised meanwhile, so that the table is wrong.
    /// </summary>
    private static async Task<bool> WriteBlocks(
        IBloomClient node, Hash256 owner, AddressPayment[] page, int final, Writer table, CancellationToken end)
    {
        while (page.Length > 0 && !table.Period.BeginsAfter(page[0]))
        {
            if (page[0].Balance is { } stated && (Int128)stated != table.Balance) return false;
            var written = await WriteRows();   // a method of its own, so that nothing refers to the rows while the client reads
            page = written < page.Length
                ? page[written..]
                : (await node.Ledger.GetHistory(owner, page[^1].Place, Page, end)).Transactions;
            if (page.Length > 0) await table.Flush(end);
        }

        return true;

        async Task<int> WriteRows()
        {
            var rows = await AddressHistory.Describe(node, owner, page, final, end);
            foreach (var row in rows) await table.Write(row);
            return rows.Count;
        }
    }

    private static List<Line> ListTransaction(HistoryFacts row) =>
        [new([SourceOf(row) ?? OtherOrAct(row), TextCell(string.Join(" / ", row.References ?? []))], ChangeOf(row))];

    private static List<Line> ListPayments(HistoryFacts row)
    {
        var lines = (row.Payments ?? []).Select(payment => row.Sent > 0
            ? Of("paid", payment.To, payment.Reference, -(Int128)payment.Amount)
            : Of("received", OtherOf(row), payment.Reference, payment.Amount)).ToList();
        lines.AddRange(ActsOf(row).Select(act => Of(act, "", null, 0)));
        if (row.Fee is { } fee && (fee > 0 || lines.Count == 0)) lines.Add(Of("fee", "", null, -(Int128)fee));

        // What is left has no payment: a reward, or the share of other addresses that paid the transaction too.
        var rest = lines.Aggregate(ChangeOf(row), (sum, line) => sum - line.Amount);
        if (rest != 0) lines.Add(Of(SourceOf(row) ?? "other payers", "", null, rest));
        return lines;

        Line Of(string kind, string other, string? reference, Int128 amount) =>
            new([kind, other, TextCell(reference ?? ""), row.Txid], amount);
    }

    private static string? SourceOf(HistoryFacts row) => row.Coinbase ? "reward" : row.Height == 0 ? "allocation" : null;

    /// <summary>Returns what a transaction of the address does besides moving coins.</summary>
    private static IEnumerable<string> ActsOf(HistoryFacts row)
    {
        if (row.Signers is not null) yield return PaymentRows.Signers;
        if (row.Cancels == true) yield return PaymentRows.Cancelled;
    }

    private static string OtherOrAct(HistoryFacts row) => string.Join(" / ", ActsOf(row).Prepend(OtherOf(row)).Where(part => part != ""));

    private static string OtherOf(HistoryFacts row) => row.AndOthers == true ? $"{row.Other} and others" : row.Other ?? "";

    private static Int128 ChangeOf(HistoryFacts row) => (Int128)row.Received - row.Sent;

    /// <summary>
    /// Matches the place before a character that begins a formula, at the start of a text and after a separator of cells.
    /// </summary>
    [GeneratedRegex(
        """(?=[=+\-@＝＋－＠])(?<=(^|[,;\t|])["'\s]*)""",
        RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex FormulaStart();

    /// <summary>A form of the table: the end of its file name, its columns, and the lines of a transaction.</summary>
    private sealed record Form(string Suffix, string[] Columns, Func<HistoryFacts, List<Line>> List);

    /// <summary>The cells of a line between its state and its amount, and the amount.</summary>
    private sealed record Line(string[] Cells, Int128 Amount);

    private sealed class Writer(StreamWriter text, Form form, bool hasComma, StatementPeriod period)
    {
        public StatementPeriod Period => period;

        /// <summary>The balance after the next line, which is older than those written so far.</summary>
        public Int128 Balance { get; set; }

        public bool HasRows { get; private set; }

        public async Task Write(HistoryFacts row)
        {
            var state = row switch
            {
                { Final: true } => "final",
                { Height: not null } => "in a block",
                { Contested: true } => "contested",
                _ => "pending",
            };
            var isInside = period.Contains(row);
            foreach (var line in form.List(row))
            {
                if (isInside) await WriteLine(row.Time, row.Height, state, line);
                Balance -= line.Amount;
            }
        }

        public Task WriteLine(string time, int? height, string state, Line line)
        {
            HasRows = true;
            var block = height?.ToString(CultureInfo.InvariantCulture) ?? "";
            return WriteCells([time.Replace('T', ' ').TrimEnd('Z'), block, state, .. line.Cells, Format(line.Amount), Format(Balance)]);
        }

        public Task WriteCells(string[] cells) => text.WriteLineAsync(string.Join(hasComma ? ';' : ',', cells));

        public Task Flush(CancellationToken cancellation) => text.FlushAsync(cancellation);

        private string Format(Int128 units) =>
            $"{(units < 0 ? "-" : "")}{Amount.Format((UInt128)Int128.Abs(units))}".Replace('.', hasComma ? ',' : '.');
    }
}
