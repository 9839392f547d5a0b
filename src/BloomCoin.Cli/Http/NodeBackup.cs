using BloomCoin.Wallet.Reading;

namespace BloomCoin.Cli.Http;

/// <summary>Waits for a backup to begin. The node is silent while it copies its database, which can take hours.</summary>
/// <remarks>
/// A second request tells that silence from a dead connection: the node refuses it while it makes a backup, and otherwise answers it.
/// </remarks>
internal static class NodeBackup
{
    /// <summary>How many of the further requests may fail before the node counts as lost.</summary>
    private const int MaxFailures = 3;

    private static readonly TimeSpan BackupTimeout = TimeSpan.FromHours(24);

    private static readonly NodeRequest Request = new("backup", AnswerType.Bytes) { IsCostly = true };

    public static async Task<Stream> Open(NodeReader node, CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var first = node.Open(Request with { Timeout = BackupTimeout }, end.Token);
        var second = AskAgain(node with { WaitsIfUnavailable = false }, end.Token);
        var ended = await Task.WhenAny(first, second);
        var other = ended == first ? second : first;
        await end.CancelAsync();
        await ((Task)other).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (other.IsCompletedSuccessfully) await (await other).DisposeAsync();
        return await ended;
    }

    private static async Task<AnswerBody> AskAgain(NodeReader node, CancellationToken end)
    {
        await Task.Delay(NodeReader.AnswerTimeout, node.LimitTime, end);
        node.OnNote?.Invoke($"the backup has not begun to arrive from {node.Node}; waiting for as long as the node works on it");
        for (var failures = 0; ;)
        {
            var next = Task.Delay(NodeReader.AnswerTimeout, node.LimitTime, end);
            try
            {
                return await node.Open(Request, end);
            }
            catch (NodeException failure)
            {
                if (!failure.IsBusy && ++failures == MaxFailures) throw;
            }

            await next;
        }
    }
}
