using System.Buffers;
using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Diagnostics;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Reading;
using BloomCoin.Keys;
using BloomCoin.Wallet;
using BloomCoin.Wallet.Reading;
using Microsoft.AspNetCore.Mvc;

namespace BloomCoin.Web.Api;

/// <summary>GET /payments.csv: all final payments as one table, oldest first (docs/books.md).</summary>
internal static class PaymentTable
{
    /// <summary>The name of the route.</summary>
    public const string Name = "exportPayments";

    /// <summary>The header with the position that the last row will have. With it, a reader can continue a table that is cut.</summary>
    private const string LastHeader = "Bloom-Last-Block";

    /// <summary>The most bytes of a row. Each byte of a reference takes at most six in JSON, and four in the cell for people.</summary>
    private const int MaxRow = 512 + (10 * PaymentReference.MaxLength);

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapGet("/payments.csv", Get).WithName(Name).WithTags("Transactions")
            .WithSummary("Returns all final payments as a table for databases and spreadsheets")
            .WithDescription("In UTF-8, oldest first. The last row has the kind `end`, and the height and the hash of the table's last "
                + $"block, which the header `{LastHeader}` announces. A table without that row is cut. The answer is 404 if the end of "
                + "the range is not final at this node, and 409 if a current node lacks the block that `after` names. Repeat "
                + $"the request unless the `cause` is `{RefusalCause.PositionGone}`.")
            .Produces(StatusCodes.Status200OK, contentType: HistoryTable.Type).ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status409Conflict).DisableRequestTimeout();

    /// <remarks><see cref="TableWait"/> has done the waiting, and has refused a position whose block the node will not get.</remarks>
    private static async Task<IResult> Get(
        IBloomClient node, [FromServices] IStoredChain chain, [FromServices] ChainParameters network, HttpContext context,
        [Description("The block before the first one: HEIGHT:HASH from the last row of an earlier table, or a height.")] string? after,
        [Description("The height of the last block."), Range(0, int.MaxValue)] int? through,
        [Description(StatementPeriod.FromText)] string? from,
        [Description(StatementPeriod.ToText)] string? to,
        [Description("Write decimal commas, and semicolons between the cells, as spreadsheets in many countries expect.")] bool? comma,
        [Description("End the table after 500 blocks, or with the block at which its blocks reach 1 MiB.")] bool? page,
        [Description("The most seconds to wait for a final block after `after`."), Range(0, TablePage.MaxWait)] int? wait,
        CancellationToken cancellation)
    {
        if (!TablePosition.TryParse(after ?? "-1", out var start)) return Problem.Malformed($"after={after} is not {TablePosition.Form}");
        if (StatementPeriod.Parse(from, to) is not { } period) return Problem.Malformed(StatementPeriod.Form);
        var hasStart = await node.Chain.HasFinal(start, cancellation);
        var tip = (await node.Chain.GetTip(cancellation)).Height;
        var final = await node.Chain.FindFinal(hasStart ? Math.Max(0, start.Height) : 0, tip, cancellation);

        // Only a later block that is final proves that the period gets no further block.
        var next = await period.FindEnd(node.Chain, final, cancellation);
        if (!hasStart || through > final || (to is not null && next is null)) return Incomplete(final);

        var last = Math.Min(through ?? final, (next?.Height - 1) ?? final);
        if (start.Height > last) return Problem.Malformed("the range ends before it begins");
        if (await period.FindStart(node.Chain, last, cancellation) - 1 is var before && before > start.Height) start = new(before, null);
        var end = await (page == true ? node.Chain.FindPageEnd(start, last, cancellation) : node.Chain.FindEnd(last, cancellation));
        if (end is null) return Incomplete(final);

        context.Response.Headers[LastHeader] = end.Position.ToString();
        if (HeadRequest.Is(context)) return TypedResults.Bytes([], HistoryTable.Type);
        var rows = new PaymentRows(new StoredSource(chain, network), start, end);
        return TypedResults.Stream(body => Write(rows, comma == true, context, body), HistoryTable.Type, "payments.csv");
    }

    private static ProblemHttpResult Incomplete(int final) => Problem.Missing(FormattableString.Invariant(
        $"the range is not complete at this node, whose final blocks end at height {final}: ask again later, or another node"));

    private static async Task Write(PaymentRows rows, bool hasComma, HttpContext context, Stream body)
    {
        var text = context.Response.BodyWriter;   // collects a part, which a flush of the body sends

        // With a byte order mark, without which Excel expects another encoding.
        Encoding.UTF8.GetBytes($"\ufeff{(hasComma ? PaymentRow.Columns.Replace(',', ';') : PaymentRow.Columns)}\r\n", text);
        while (true)
        {
            await WritePart();   // a method of its own, so that nothing refers to the rows while the client reads
            if (rows.IsAtEnd) return;
            await body.FlushAsync(context.RequestAborted);
        }

        async Task WritePart()
        {
            foreach (var row in await rows.ReadNext(context.RequestAborted)) Write(row, hasComma, text);
        }
    }

    private static void Write(PaymentRow row, bool hasComma, PipeWriter text)
    {
        var (json, shown) = row.Reference is { } reference ? (JsonCell(reference), HistoryTable.TextCell($"'{reference}")) : ("", "");
        var (s, amount) = hasComma ? (";", Amount.Format(row.Amount).Replace('.', ',')) : (",", Amount.Format(row.Amount));
        var fits = Utf8.TryWrite(
            text.GetSpan(MaxRow), CultureInfo.InvariantCulture,
            $"{row.Height}{s}{row.Item}{s}{row.Time.UtcDateTime:s}Z{s}{row.Kind}{s}{row.Txid}{s}{row.Output}{s}{row.Payer}{s}{row.Payee}{s}"
                + $"{amount}{s}{row.Amount}{s}{json}{s}{shown}\r\n",
            out var length);
        text.Advance(fits ? length : throw new UnreachableException($"a row has more than {MaxRow} bytes"));
    }

    /// <summary>Returns a cell with a JSON string. It has no separator of cells, so no spreadsheet finds a formula in it.</summary>
    private static string JsonCell(string text) => new StringBuilder($"\"\"\"{JsonEncodedText.Encode(text)}\"\"\"")
        .Replace(",", @"\u002C").Replace(";", @"\u003B").Replace("|", @"\u007C").ToString();

    /// <summary>Reads through the silo's own connection to the store.</summary>
    private sealed class StoredSource(IStoredChain chain, ChainParameters network) : IPaymentSource
    {
        public Task<IReadOnlyList<Block>> ReadBlocks(int start, int count, int maxBytes, CancellationToken cancellation) =>
            chain.ReadBlocks(start, count, maxBytes, cancellation);

        public Task<TransactionOutput?[]> ReadOutputs(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation) =>
            chain.ReadOutputs(outputs, cancellation);

        public Task<IReadOnlyList<Transaction>> ReadFirstTransactions(Block genesis, CancellationToken cancellation) =>
            Task.FromResult<IReadOnlyList<Transaction>>(network.GenesisTransaction is { } coins ? [coins] : genesis.Transactions);

        public Task<bool> HasSigners(int height, CancellationToken cancellation) => Task.FromResult(network.Rules.HasSigners(height));
    }
}
