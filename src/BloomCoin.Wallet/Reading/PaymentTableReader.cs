using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Reading;

/// <summary>Reads GET /payments.csv, and makes sure that the table is whole. A proxy can end a table after any row.</summary>
/// <param name="node">The node.</param>
/// <param name="after">The height before the first block; null to begin with block 0.</param>
/// <param name="through">The height of the last block; null for no such limit.</param>
/// <param name="from">The beginning of the period; null if it has none.</param>
/// <param name="to">The end of the period; null if it has none.</param>
internal sealed class PaymentTableReader(NodeReader node, int? after, int? through, string? from, string? to)
{
    /// <summary>The most bytes to read for one line. A row has less than 2 KB, and the reader reads ahead.</summary>
    private const int MaxRead = 4 * BufferLength, BufferLength = 16 * 1024;

    private static readonly int Cells = PaymentRow.Columns.Split(',').Length;

    /// <summary>Returns each row with its line. The last one has the kind <see cref="PaymentRow.End"/>, or else the read fails.</summary>
    public async IAsyncEnumerable<(PaymentRow Row, string Line)> Read([EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var body = await Open(cancellation);

        // The node refuses a range whose end it lacks. Without an end, the range reaches to the present.
        if (through is null && to is null && NodeLag.ReasonOf(body.Answer) is { } reason)
            throw new NodeException($"{reason}, so {node.Node} may lack the newest payments: ask another node, or name a last height");

        using var lines = new StreamReader(body, Encoding.UTF8, detectEncodingFromByteOrderMarks: false, BufferLength);
        if (await ReadLine() != PaymentRow.Columns) throw body.Incomplete();
        while (await ReadLine() is { } line && Parse(line) is { } row)
        {
            var isEnd = row.Kind == PaymentRow.End;
            var isInRange = isEnd
                ? row.Height >= (after ?? -1) && (to is null ? row.Height == (through ?? row.Height) : !(row.Height > through))
                : row.Height > (after ?? -1);
            if (!isInRange) throw new NodeException($"{node.Node} answers with other heights: a proxy or cache ignores the query");
            if (isEnd && await ReadLine() is not null) break;
            yield return (row, line);
            if (isEnd) yield break;
        }

        throw body.Incomplete();

        ValueTask<string?> ReadLine()
        {
            body.Remaining = MaxRead;
            return lines.ReadLineAsync(cancellation);
        }
    }

    /// <summary>Returns null if a line is no row.</summary>
    private static PaymentRow? Parse(string line)
    {
        if (line.Split(',', Cells) is not
            [var height, var item, var time, var kind, var txid, var output, var payer, var payee, _, var units, var reference, _])
        {
            return null;
        }

        try
        {
            return new(Number(height), DateTimeOffset.Parse(time, CultureInfo.InvariantCulture), kind)
            {
                Item = item == "" ? null : Number(item),
                Txid = Hash(txid),
                Output = output == "" ? null : Number(output),
                Payer = Hash(payer),
                Payee = Hash(payee),
                Amount = ulong.Parse(units, CultureInfo.InvariantCulture),
                Reference = reference == "" ? null : JsonElement.Parse($"\"{reference.Trim('"')}\"").GetString(),
            };
        }
        catch (Exception failure) when (failure is FormatException or OverflowException or JsonException or InvalidOperationException)
        {
            return null;
        }

        static int Number(string cell) => int.Parse(cell, CultureInfo.InvariantCulture);

        static Hash256? Hash(string cell) => cell == "" ? null : Hash256.Parse(cell);
    }

    private Task<AnswerBody> Open(CancellationToken cancellation)
    {
        (string Name, string? Value)[] range = [("after", Text(after)), ("through", Text(through)), ("from", from), ("to", to)];
        var query = range.Where(one => one.Value is not null).Select(one => $"{one.Name}={Uri.EscapeDataString(one.Value!)}");
        return node.Open(new($"payments.csv?{string.Join('&', query)}", AnswerType.Table), cancellation);

        static string? Text(int? height) => height?.ToString(CultureInfo.InvariantCulture);
    }
}
