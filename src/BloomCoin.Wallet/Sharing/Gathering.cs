namespace BloomCoin.Wallet.Sharing;

/// <summary>The limit that all shared requests of a wallet have in common.</summary>
internal static class Gathering
{
    /// <summary>How many calls make a request of their own. A small load never waits for the requests of other calls.</summary>
    public const int MostAlone = 4;
}

/// <summary>Gathers the requests of many concurrent calls into a few. Thread-safe.</summary>
/// <remarks>
/// A shared request begins after all its calls have asked, so its answer is as recent as their own would be. Its failure is the failure of
/// each. No call can cancel it, because the others need it; the time limit of every request ends it.
/// </remarks>
/// <param name="most">The most items of one request.</param>
/// <param name="askOne">Makes the request for one item.</param>
/// <param name="askAll">Makes the request for several items. An item whose answer is null then gets a request of its own.</param>
internal sealed class Gathering<TItem, TValue>(
    int most, Func<TItem, CancellationToken, Task<NodeAnswer<TValue>>> askOne, Func<TItem[], Task<NodeAnswer<TValue>?[]>> askAll)
{
    private readonly Lock _lock = new();
    private readonly List<Call> _waiting = [];
    private int _alone;
    private bool _isSending;

    public async Task<NodeAnswer<TValue>> Ask(TItem item, CancellationToken cancellation)
    {
        var (call, starts) = ((Call?)null, false);
        lock (_lock)
        {
            if (_isSending || _alone >= Gathering.MostAlone)
            {
                _waiting.Add(call = new(item, cancellation));
                (starts, _isSending) = (!_isSending, true);
            }
        }

        if (starts) _ = SendWaiting();
        if (call is not null && await call.Answer.Task.WaitAsync(cancellation) is { } shared) return shared;
        Interlocked.Increment(ref _alone);
        try
        {
            return await askOne(item, cancellation);
        }
        finally
        {
            Interlocked.Decrement(ref _alone);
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

            await Task.WhenAll(calls.Chunk(most).Select(Send));
        }
    }

    private async Task Send(Call[] calls)
    {
        try
        {
            var answers = await askAll(Array.ConvertAll(calls, call => call.Item));
            foreach (var (at, call) in calls.Index()) call.Answer.SetResult(answers[at]);
        }
        catch (Exception failure)
        {
            foreach (var call in calls.Where(call => !call.Cancellation.IsCancellationRequested)) call.Answer.TrySetException(failure);
        }
    }

    private sealed record Call(TItem Item, CancellationToken Cancellation)
    {
        public TaskCompletionSource<NodeAnswer<TValue>?> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
