using System.Net;
using System.Runtime.CompilerServices;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Reading;

/// <summary>Follows the table of all payments over HTTP, page by page. It hands a page on only when the page is whole.</summary>
internal sealed class HttpTableFeed(NodeReader node)
{
    /// <summary>The most rows of a page. Each row needs at least the 40 bytes of an output.</summary>
    // Memory: 200 MB, for a page that ends with the largest block. Tests: PaymentTableTests.
    private const int MaxRows = (TablePage.Bytes + Constants.MaxBlockLength) / 40;

    /// <summary>The least time between two requests that bring nothing.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Returns whether a failure may end without a change of the request. After 404, the node has yet to get a block.</summary>
    public static bool IsOutage(NodeException failure) =>
        failure.Status == HttpStatusCode.NotFound || failure.IsOverRate || !(failure.IsRefusal || failure.IsOtherNetwork);

    public async IAsyncEnumerable<PaymentRow> Read(TablePosition after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var missing = new MissingBlock(node.Time);
        for (string? told = null; ;)
        {
            var asked = node.Time.GetTimestamp();
            List<PaymentRow> page;
            try
            {
                page = await ReadPage(after, cancellation);
            }
            catch (NodeException failure) when (IsOutage(failure)
                || (failure.Status == HttpStatusCode.Conflict && missing.MayRepeat(failure.Cause == RefusalCause.PositionGone)))
            {
                if (failure.Message != told) node.OnNote?.Invoke($"{failure.Message}; trying again");
                node.Lag.Reason = told = failure.Message;
                var pause = failure.RetryAfter ?? Pause;
                await Task.Delay(pause < Backoff.LongestRetryAfter ? pause : Backoff.LongestRetryAfter, node.Time, cancellation);
                continue;
            }

            missing.Reset();
            if (told is not null) node.OnNote?.Invoke($"connected to {node.Node} again");
            told = null;
            if (page[^1].Position is { } end && end != after)
            {
                foreach (var row in page) yield return row;
                after = end;
            }
            else if (node.Time.GetElapsedTime(asked) < Pause)
            {
                await Task.Delay(Pause, node.Time, cancellation);   // the node has not waited
            }
        }
    }

    private async Task<List<PaymentRow>> ReadPage(TablePosition after, CancellationToken cancellation)
    {
        // A bare height gets its hash at once.
        var query = new TableQuery(after) { IsPage = true, Wait = after.Block is null ? null : TablePage.MaxWait };
        var rows = new List<PaymentRow>();
        await foreach (var (row, _) in new PaymentTableReader(node with { Repeats = false }, query) { NeedsLast = true }.Read(cancellation))
        {
            if (rows.Count == MaxRows || row.Height - after.Height > TablePage.MaxBlocks)
                throw new NodeException($"{node.Node} answers with more than a page: a proxy or cache ignores the query");
            if (row.Kind != PaymentRow.Milestone) rows.Add(row);
        }

        return rows;
    }
}
