using System.Runtime.CompilerServices;
using BloomCoin.Wallet.Reading;

namespace BloomCoin.Cli.Http;

/// <summary>Reads the table of all payments, and continues an answer that is cut.</summary>
/// <remarks>
/// The first answer announces its last block. A later answer that announces the same block is of the same chain, so it has the same rows.
/// </remarks>
internal sealed class TableDownload(NodeReader node, TableQuery query)
{
    /// <summary>How long the download may bring no row. A database or a gateway restarts in less time.</summary>
    public static readonly TimeSpan LongestOutage = TimeSpan.FromMinutes(5);

    /// <inheritdoc cref="PaymentTableReader.Read"/>
    public async IAsyncEnumerable<(PaymentRow Row, string Line)> Read([EnumeratorCancellation] CancellationToken cancellation)
    {
        var first = new PaymentTableReader(node, query);
        var (height, count) = (0, 0);   // the block of the last row, and how many of its rows have been returned
        var (worked, attempts, told) = (node.Time.GetTimestamp(), 0, (string?)null);
        for (var answer = first; ;)
        {
            await using var rows = answer.Read(cancellation).GetAsyncEnumerator(cancellation);
            for (var repeated = count; ;)
            {
                try
                {
                    if (!await rows.MoveNextAsync()) yield break;
                }
                catch (NodeException cut) when (first.Last is { Block: not null } && HttpTableFeed.IsOutage(cut)
                    && node.Time.GetElapsedTime(worked) < LongestOutage)
                {
                    if (cut.Message != told) node.OnNote?.Invoke($"{cut.Message}; continuing the table");
                    told = cut.Message;
                    break;
                }

                if (answer.Last != first.Last)
                    throw new NodeException($"the chain of {node.Node} has changed during the download: it has no block {first.Last}");
                if (repeated-- > 0) continue;
                (height, count) = (rows.Current.Row.Height, rows.Current.Row.Height == height ? count + 1 : 1);
                (worked, attempts, repeated) = (node.Time.GetTimestamp(), 0, 0);
                yield return rows.Current;
            }

            await Task.Delay(Backoff.Overload.After(++attempts), node.Time, cancellation);
            var rest = query with { After = count == 0 ? query.After : new(height - 1, null), Through = first.Last!.Value.Height };

            // A slow database is as silent at the same block again, so the limit grows with the time that has brought no row.
            answer = new(node, rest) { NeedsLast = true, ExtraTime = node.Time.GetElapsedTime(worked) };
        }
    }
}
