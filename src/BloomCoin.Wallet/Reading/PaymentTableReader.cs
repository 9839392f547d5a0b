using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Reading;

/// <summary>The parameters of GET /payments.csv. Each given limit narrows the range.</summary>
/// <param name="After">The position before the first block.</param>
/// <param name="Through">The height of the last block.</param>
/// <param name="From">The beginning of the period.</param>
/// <param name="To">The end of the period.</param>
internal sealed record TableQuery(TablePosition? After, int? Through = null, string? From = null, string? To = null)
{
    /// <summary>Whether the table has decimal commas, and semicolons between its cells.</summary>
    public bool HasComma { get; init; }

    /// <summary>Whether the node ends the table after a bounded number of blocks and bytes.</summary>
    public bool IsPage { get; init; }

    /// <summary>How many seconds the node may wait for a further final block.</summary>
    public int? Wait { get; init; }

    public char Separator => HasComma ? ';' : ',';

    /// <summary>The first line of the table.</summary>
    public string Columns => PaymentRow.Columns.Replace(',', Separator);

    public string ToPath()
    {
        (string Name, string? Value)[] parameters =
        [
            ("after", After?.ToString()), ("through", Text(Through)), ("from", From), ("to", To), ("comma", HasComma ? "true" : null),
            ("page", IsPage ? "true" : null), ("wait", Text(Wait)),
        ];
        var given = parameters.Where(one => one.Value is not null).Select(one => $"{one.Name}={Uri.EscapeDataString(one.Value!)}");
        return $"payments.csv?{string.Join('&', given)}";

        static string? Text(int? number) => number?.ToString(CultureInfo.InvariantCulture);
    }
}

/// <summary>Reads one answer of GET /payments.csv, and makes sure that the table is whole. A proxy can end a table at any byte.</summary>
internal sealed class PaymentTableReader(NodeReader node, TableQuery query)
{
    /// <summary>The header with the position that the row <c>end</c> will have.</summary>
    private const string LastHeader = "Bloom-Last-Block";

    /// <summary>The most bytes to read for one line. A row has less than 2 KB, and the reader reads ahead.</summary>
    private const int MaxRead = 4 * BufferLength, BufferLength = 16 * 1024;

    private static readonly int Cells = PaymentRow.Columns.Split(',').Length;

    /// <summary>Whether an answer that does not announce its last block is a failure. A proxy may drop the header.</summary>
    public bool NeedsLast { get; init; }

    /// <summary>How much longer than usual the answer may take to begin, and may be silent.</summary>
    public TimeSpan ExtraTime { get; init; }

    /// <summary>The last block that the answer has announced; null before the answer, and if it has announced none.</summary>
    public TablePosition? Last { get; private set; }

    /// <summary>Returns each row with its line. The last one has the kind <see cref="PaymentRow.End"/>, or else the read fails.</summary>
    public async IAsyncEnumerable<(PaymentRow Row, string Line)> Read([EnumeratorCancellation] CancellationToken cancellation)
    {
        var request = new NodeRequest(query.ToPath(), AnswerType.Table) { Timeout = NodeReader.AnswerTimeout + ExtraTime };
        await using var body = await node.Open(request, cancellation);
        body.SilenceTimeout += ExtraTime;

        // The node refuses a range whose end it lacks. Without an end, the range reaches to the present.
        if (query is { Through: null, To: null, IsPage: false } && NodeLag.ReasonOf(body.Answer) is { } reason)
            throw new NodeException($"{reason}, so {node.Node} may lack the newest payments: ask another node, or name a last height");
        if (body.Answer.Headers.TryGetValues(LastHeader, out var named) && TablePosition.TryParse(named.First(), out var last)) Last = last;
        else if (NeedsLast) throw new NodeException($"{node.Node} sends no {LastHeader}: let the proxy pass that header");

        using var lines = new StreamReader(body, Encoding.UTF8, detectEncodingFromByteOrderMarks: false, BufferLength);
        if (await ReadLine() != query.Columns) throw body.Incomplete();
        for (var line = await ReadLine(); line is not null && Parse(line) is { } row;)
        {
            if (!IsInRange(row)) throw new NodeException($"{node.Node} answers with other heights: a proxy or cache ignores the query");

            // Only the next line shows that the last cell of this one is whole.
            var (next, isEnd) = (await ReadLine(), row.Kind == PaymentRow.End);
            if (isEnd ? next is not null : next is null) break;
            yield return (row, line);
            if (isEnd) yield break;
            line = next;
        }

        throw body.Incomplete();

        ValueTask<string?> ReadLine()
        {
            body.Remaining = MaxRead;
            return lines.ReadLineAsync(cancellation);
        }
    }

    private bool IsInRange(PaymentRow row)
    {
        var after = query.After ?? TablePosition.Start;
        if (row.Position is not { } end) return row.Height > after.Height;
        var follows = end.Height > after.Height || (end.Height == after.Height && end.Block == (after.Block ?? end.Block));
        var endsAsAsked = query.To is null ? end.Height == (query.Through ?? end.Height) : !(end.Height > query.Through);
        return follows && endsAsAsked && end == (Last ?? end);
    }

    /// <summary>Returns null if a line is no row.</summary>
    private PaymentRow? Parse(string line)
    {
        if (line.Split(query.Separator, Cells) is not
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
}
