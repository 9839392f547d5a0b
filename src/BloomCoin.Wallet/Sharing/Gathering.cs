namespace BloomCoin.Wallet.Sharing;

/// <summary>The limits that all shared requests of a wallet have in common.</summary>
internal static class Gathering
{
    /// <summary>How many calls make a request of their own. A small load never waits for the requests of other calls.</summary>
    public const int MostAlone = 4;

    /// <summary>How long a shared request holds up the next one. It may have reached a node that hangs.</summary>
    public static readonly TimeSpan LongestHold = TimeSpan.FromSeconds(1);
}

/// <summary>Gathers the requests of many concurrent calls into a few. Thread-safe.</summary>
/// <remarks>
/// A shared request begins after all its calls have asked, so its answer is as recent as their own would be. Its failure is the failure of
/// each. No call can cancel it, because the others need it; the time limit of every request ends it.
/// </remarks>
/// <param name="time">The clock.</param>
/// <param name="mostAlone">How many calls make a request of their own.</param>
/// <param name="most">The most items of one request.</param>
/// <param name="ask">Makes the request, and returns an answer for each item.</param>
internal sealed class Gathering<TItem, TAnswer>(
    TimeProvider time, int mostAlone, int most, Func<TItem[], CancellationToken, Task<TAnswer[]>> ask)
{
    private readonly Lock _lock = new();
    private readonly List<Call> _waiting = [];
    private int _alone;
    private bool _isSending;

    public async Task<TAnswer> Ask(TItem item, CancellationToken cancellation)
    {
        var (call, starts) = ((Call?)null, false);
        lock (_lock)
        {
            if (_isSending || _alone >= mostAlone)
            {
                _waiting.Add(call = new(item, cancellation));
                (starts, _isSending) = (!_isSending, true);
            }
            else
            {
                _alone++;
            }
        }

        if (starts) _ = SendWaiting();
        if (call is not null) return await call.Answer.Task.WaitAsync(cancellation);
        try
        {
            return (await ask([item], cancellation))[0];
        }
        finally
        {
            lock (_lock) _alone--;
        }
    }

    /// <summary>Sends the calls that wait, and then those that have come meanwhile.</summary>
    private async Task SendWaiting()
    {
        while (true)
        {
            Call[] calls;
            lock (_lock)
            {
                calls = [.. _waiting.Where(call => !call.Cancellation.IsCancellationRequested)];
                _waiting.Clear();
                if (!(_isSending = calls.Length > 0)) return;
            }

            await Task.WhenAll(calls.Chunk(most).Select(Send)).WaitAsync(Gathering.LongestHold, time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private async Task Send(Call[] calls)
    {
        try
        {
            var answers = await ask(Array.ConvertAll(calls, call => call.Item), CancellationToken.None);
            foreach (var (at, call) in calls.Index()) call.Answer.SetResult(answers[at]);
        }
        catch (Exception failure)
        {
            foreach (var call in calls.Where(call => !call.Cancellation.IsCancellationRequested)) call.Answer.TrySetException(failure);
        }
    }

    private sealed record Call(TItem Item, CancellationToken Cancellation)
    {
        public TaskCompletionSource<TAnswer> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
