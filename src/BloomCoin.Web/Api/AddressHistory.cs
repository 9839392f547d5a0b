using System.ComponentModel;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;

namespace BloomCoin.Web.Api;

/// <summary>The transactions of an address, from its point of view.</summary>
internal static class AddressHistory
{
    /// <summary>Returns the pending transactions of an address that are not among its newest ones in blocks: a block may have included some in the meantime.</summary>
    public static IEnumerable<HistoryFacts> Pending(IReadOnlyList<PendingTransaction> waiting, Hash256 owner, AddressPayment[] newest)
    {
        var confirmed = newest.Select(payment => payment.Txid).ToHashSet();
        return waiting.Where(transaction => !confirmed.Contains(transaction.Txid)).Select(transaction => transaction.For(owner.ToString())).OfType<HistoryFacts>();
    }

    /// <summary>Describes transactions in blocks, with what they are for.</summary>
    public static async Task<IEnumerable<HistoryFacts>> Describe(IBloomClient node, Hash256 owner, AddressPayment[] payments, CancellationToken cancellation)
    {
        var outputs = await PaidOutputs.Read(node, [.. payments.Where(payment => payment.Place.Position > 0).Select(payment => payment.Txid)], SpentOutputs.MaxInAll, cancellation);
        return payments.Select(payment => new HistoryFacts(
            payment.Txid.ToString(), payment.Place.Height, UtcTime.Format(payment.Timestamp), payment.Received, payment.Sent, payment.Place is { Position: 0, Height: > 0 })
        {
            References = PaidOutputs.FindReferences(outputs[payment.Txid], payment.Sent > 0 ? null : owner),
            Other = payment.Other?.ToString(),
            AndOthers = payment.HasOthers ? true : null,
        });
    }
}

/// <summary>GET /addresses/{address}/history.csv: the whole history as a table, newest first. The amounts of all rows add up to the balance in the first one.</summary>
internal static partial class HistoryTable
{
    private const string Type = "text/csv";

    private const int Page = 500;

    private static readonly string[] Columns = ["time", "block", "state", "other side", "reference", "amount", "balance"];

    public static void Map(IEndpointRouteBuilder api)
    {
        var tables = new OpenStreams(BlockTransfer.MaxExports, BlockTransfer.MaxPerAddress);
        api.MapGet("/addresses/{address}/history.csv", (
                IBloomClient node, PendingTransactions mempool, HttpContext context,
                [Description("An Ed25519 public key, 64 hexadecimal digits.")] string address,
                [Description("Write decimal commas, and semicolons between the cells, as spreadsheets in many countries expect.")] bool? comma,
                CancellationToken cancellation) => Get(tables, node, mempool, context, address, comma == true, cancellation))
            .WithName("exportHistory").WithSummary("Returns all transactions of an address as a table for spreadsheets").WithTags("Addresses")
            .WithDescription("In UTF-8, newest first. The amounts of all rows add up to the balance in the first one.")
            .Produces(StatusCodes.Status200OK, contentType: Type).DisableRequestTimeout();
    }

    /// <summary>
    /// Returns a cell with a text of a stranger. An apostrophe before =, +, - and @ keeps spreadsheets from computing it, also where a spreadsheet that expects
    /// other separators begins a new cell.
    /// </summary>
    internal static string TextCell(string text) => $"\"{FormulaStart().Replace(text, "'").Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private static async Task<IResult> Get(
        OpenStreams tables, IBloomClient node, PendingTransactions mempool, HttpContext context, string address, bool hasComma, CancellationToken cancellation)
    {
        if (!AddressText.TryParse(address, out var owner, out var fault)) return Problem.Malformed($"{address} {fault}");
        var tip = (await node.Chain.GetTip(cancellation)).Height;
        var waiting = await mempool.Read(cancellation);
        var newest = await node.Ledger.GetHistory(owner, null, Page, cancellation);
        if (newest.IndexedHeight < tip)
            return TypedResults.Problem("the node still completes the history of addresses; try again later", statusCode: StatusCodes.Status503ServiceUnavailable);
        var balance = newest.Transactions is [{ Balance: { } known }, ..] ? known : (await node.Ledger.GetBalance(owner, cancellation)).Total;
        if (HeadRequest.Is(context)) return TypedResults.Bytes([], Type);
        if (tables.Enter(context) is { } refusal) return refusal;

        var pending = AddressHistory.Pending(waiting, owner, newest.Transactions).ToList();
        return TypedResults.Stream(body => Write(node, owner, pending, newest.Transactions, (Int128)balance, hasComma, context, body), Type, $"bloom-{owner.ToString()[..8]}.csv");
    }

    private static async Task Write(
        IBloomClient node, Hash256 owner, List<HistoryFacts> pending, AddressPayment[] page, Int128 balance, bool hasComma, HttpContext context, Stream body)
    {
        var end = context.RequestAborted;
        await using var writer = new StreamWriter(body, Encoding.UTF8) { NewLine = "\r\n" };   // with a byte order mark, without which Excel expects another encoding
        var final = await node.Chain.FindFinal(0, (await node.Chain.GetTip(end)).Height, end);
        await WriteRow(Columns);
        balance += pending.Aggregate((Int128)0, (sum, payment) => sum + ChangeOf(payment));
        foreach (var payment in pending) await WritePayment(payment);
        for (; page.Length > 0; page = (await node.Ledger.GetHistory(owner, page[^1].Place, Page, end)).Transactions)
        {
            if (page[0].Balance is { } stated && (Int128)stated != balance)
            {
                context.Abort();   // the chain was reorganised below the last page; only a closed connection can tell the client now that the table is wrong
                return;
            }

            foreach (var payment in await AddressHistory.Describe(node, owner, page, end)) await WritePayment(payment);
        }

        Task WritePayment(HistoryFacts payment)
        {
            var state = payment.Height is { } height ? height <= final ? "final" : "in a block" : payment.Contested == true ? "contested" : "pending";
            var other = payment.Coinbase ? "reward" : payment.Height == 0 ? "allocation" : payment.AndOthers == true ? $"{payment.Other} and others" : payment.Other ?? "";
            var (change, after) = (ChangeOf(payment), balance);
            balance -= change;
            return WriteRow(
                payment.Time.Replace('T', ' ').TrimEnd('Z'), payment.Height?.ToString(CultureInfo.InvariantCulture) ?? "", state, other, TextCell(string.Join(" / ", payment.References ?? [])), Number(change), Number(after));
        }

        string Number(Int128 units) => $"{(units < 0 ? "-" : "")}{Amount.Format((UInt128)Int128.Abs(units))}".Replace('.', hasComma ? ',' : '.');

        Task WriteRow(params string[] cells) => writer.WriteLineAsync(string.Join(hasComma ? ';' : ',', cells));
    }

    private static Int128 ChangeOf(HistoryFacts payment) => (Int128)payment.Received - payment.Sent;

    /// <summary>Matches the place before a character that begins a formula, at the start of a text and after whatever can separate cells.</summary>
    [GeneratedRegex("""(?<=(^|[,;\t|])["'\s]*)(?=[=+\-@＝＋－＠])""", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant, 1000)]
    private static partial Regex FormulaStart();
}
