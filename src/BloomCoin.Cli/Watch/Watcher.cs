using System.Globalization;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Watch;

/// <summary>Polls a node and reports its state at every interval, whether or not the node has answered.</summary>
/// <param name="node">The node.</param>
/// <param name="time">The clock.</param>
/// <param name="interval">The time between two reports.</param>
public sealed class Watcher(NodeApi node, TimeProvider time, TimeSpan interval)
{
    /// <summary>Watches until the limit or until cancelled. A failed query is repeated at the next interval.</summary>
    /// <returns>The last reported state.</returns>
    public async Task<WatchState> Run(Action<WatchState> show, TimeSpan? limit, CancellationToken cancellation)
    {
        // Cancels a pending query at the end.
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (model, start) = (new WatchModel(), time.GetTimestamp());
        var polled = node.With(onNote: model.Fail);   // a line on standard error would break the picture
        Task<NodeSnapshot>? answer = null;
        try
        {
            var tick = NextTick();
            while (true)
            {
                answer ??= NodeSnapshot.Read(polled, end.Token);
                await Task.WhenAny(answer, tick);
                cancellation.ThrowIfCancellationRequested();
                if (answer.IsCompleted)
                {
                    await Take(answer, model, time.GetElapsedTime(start));
                    answer = null;
                }

                var isLate = tick.IsCompleted;
                if (isLate) tick = NextTick();

                // Showing can block. The result must not be a late state from before that pause.
                var elapsed = time.GetElapsedTime(start);
                var state = model.Show(elapsed, time.GetUtcNow());
                show(state);
                if (!isLate)
                {
                    await tick;
                    (tick, elapsed) = (NextTick(), time.GetElapsedTime(start));
                }

                if (elapsed >= limit) return state;
            }
        }
        finally
        {
            await end.CancelAsync();
            if (answer is not null) await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Task NextTick() => Task.Delay(Shortest(interval, limit - time.GetElapsedTime(start)), time, end.Token);
    }

    private static async Task Take(Task<NodeSnapshot> answer, WatchModel model, TimeSpan at)
    {
        try
        {
            model.Take(await answer, at);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            model.Fail(failure);
        }
    }

    private static TimeSpan Shortest(TimeSpan interval, TimeSpan? left) =>
        left < interval ? left > TimeSpan.Zero ? left.Value : TimeSpan.Zero : interval;
}

/// <summary>A node's state at one poll.</summary>
/// <param name="Status">The tip, the sync and the miners.</param>
/// <param name="Phases">The phases for the next block; null if there are none.</param>
public sealed record NodeSnapshot(StatusFacts Status, PhasesFacts? Phases)
{
    /// <summary>The timestamp of the tip.</summary>
    public DateTimeOffset TipTime => DateTimeOffset.Parse(Status.Time, CultureInfo.InvariantCulture);

    public static async Task<NodeSnapshot> Read(NodeApi node, CancellationToken cancellation)
    {
        var (status, phases) = (node.Get("status", ApiJson.Default.StatusFacts, cancellation), node.Find("phases", ApiJson.Default.PhasesFacts, cancellation));
        await Task.WhenAll(status, phases);
        return new(await status, await phases);
    }
}
