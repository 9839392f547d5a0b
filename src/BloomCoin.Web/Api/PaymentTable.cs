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
using BloomCoin.Keys;
using BloomCoin.Wallet;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Web.Api;

/// <summary>GET /payments.csv: all final payments as one table, oldest first (docs/books.md).</summary>
internal static class PaymentTable
{
    /// <summary>The most bytes of a row. Each byte of a reference takes at most six in JSON, and four in the cell for people.</summary>
    private const int MaxRow = 512 + (10 * PaymentReference.MaxLength);

    /// <summary>
    /// Millions of blocks in a row can have no payment and no reward, and clients and proxies end a silent answer. So after this time the
    /// next row's height gets a leading zero, which changes nothing for a reader of the table.
    /// </summary>
    private static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(5);

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapGet("/payments.csv", Get).WithName("exportPayments").WithTags("Transactions")
            .WithSummary("Returns all final payments as a table for databases and spreadsheets")
            .WithDescription("In UTF-8, oldest first. The last row has the kind `end`, and the last height that the table covers. A table "
                + "without that row is cut. The answer is 404 if the end of the range is not final at this node.")
            .Produces(StatusCodes.Status200OK, contentType: HistoryTable.Type).ProducesProblem(StatusCodes.Status404NotFound)
            .DisableRequestTimeout();

    private static async Task<IResult> Get(
        IBloomClient node, [FromServices] IStoredChain chain, [FromServices] ChainParameters network, HttpContext context,
        [Description("The height before the first block, such as the one in the last row of an earlier table."), Range(-1, int.MaxValue)]
        int? after,
        [Description("The height of the last block."), Range(0, int.MaxValue)] int? through,
        [Description(StatementPeriod.FromText)] string? from,
        [Description(StatementPeriod.ToText)] string? to,
        CancellationToken cancellation)
    {
        if (StatementPeriod.Parse(from, to) is not { } period) return Problem.Malformed(StatementPeriod.Form);
        var final = await AddressHistory.FindFinal(node, cancellation);

        // Only a later block that is final proves that the period gets no further block.
        var end = await period.FindEnd(node.Chain, final, cancellation);
        if (after > final || through > final || (to is not null && end is null))
        {
            return Problem.Missing(FormattableString.Invariant(
                $"the range is not complete at this node, whose final blocks end at height {final}: ask again later, or another node"));
        }

        var last = Math.Min(through ?? final, (end?.Height - 1) ?? final);
        if (after > last) return Problem.Malformed("the range ends before it begins");
        var first = Math.Max((after ?? -1) + 1, await period.FindStart(node.Chain, last, cancellation));
        var time = await StatementPeriod.FindTime(node.Chain, Math.Max(0, last), cancellation);
        if (HeadRequest.Is(context)) return TypedResults.Bytes([], HistoryTable.Type);
        var (rows, endRow) = (new PaymentRows(chain, network, first, last), new PaymentRow(last, time.GetValueOrDefault(), PaymentRow.End));
        return TypedResults.Stream(body => Write(rows, endRow, context, body), HistoryTable.Type, "payments.csv");
    }

    private static async Task Write(PaymentRows rows, PaymentRow end, HttpContext context, Stream body)
    {
        var stopping = context.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        var text = context.Response.BodyWriter;   // collects a part, which a flush of the body sends
        var clock = context.RequestServices.GetRequiredService<TimeProvider>();
        var written = clock.GetTimestamp();
        try
        {
            // With a byte order mark, without which Excel expects another encoding.
            Encoding.UTF8.GetBytes($"\ufeff{PaymentRow.Columns}\r\n", text);
            while (!rows.IsAtEnd)
            {
                await WritePart();   // a method of its own, so that nothing refers to the rows while the client reads
                await body.FlushAsync(limit.Token);
            }

            Write(end, text);
        }
        catch (Exception failure)
            when (failure is ChainReorganisedException || (failure is OperationCanceledException && limit.IsCancellationRequested))
        {
            context.Abort();
        }

        async Task WritePart()
        {
            var part = await rows.ReadNext(limit.Token);
            if (part.Count == 0 && clock.GetElapsedTime(written) < LongestSilence) return;
            if (part.Count == 0) text.Write("0"u8);
            foreach (var row in part) Write(row, text);
            written = clock.GetTimestamp();
        }
    }

    private static void Write(PaymentRow row, PipeWriter text)
    {
        var (json, shown) = row.Reference is { } reference ? (JsonCell(reference), HistoryTable.TextCell($"'{reference}")) : ("", "");
        var fits = Utf8.TryWrite(
            text.GetSpan(MaxRow), CultureInfo.InvariantCulture,
            $"{row.Height},{row.Item},{row.Time.UtcDateTime:s}Z,{row.Kind},{row.Txid},{row.Output},{row.Payer},{row.Payee},"
                + $"{Amount.Format(row.Amount)},{row.Amount},{json},{shown}\r\n",
            out var length);
        text.Advance(fits ? length : throw new UnreachableException($"a row has more than {MaxRow} bytes"));
    }

    /// <summary>Returns a cell with a JSON string. It has no separator of cells, so no spreadsheet finds a formula in it.</summary>
    private static string JsonCell(string text) => new StringBuilder($"\"\"\"{JsonEncodedText.Encode(text)}\"\"\"")
        .Replace(",", @"\u002C").Replace(";", @"\u003B").Replace("|", @"\u007C").ToString();
}
