namespace BloomCoin.Grains;

/// <summary>Has one call under way, and makes the next one for all questions that come meanwhile. Thread-safe.</summary>
/// <remarks>
/// A call begins after its questions were asked, so its answers are as recent as their own would be. Its failure is the failure of each.
/// No caller can cancel it, because the others need it. The callers' own limits bound the questions that wait.
/// It runs in the context of no caller, so it has no trace, and is no reader unless <paramref name="ask"/> makes it one.
/// </remarks>
/// <param name="time">The clock.</param>
/// <param name="most">The most questions of one call.</param>
/// <param name="ask">Makes the call, and returns an answer for each question.</param>
internal sealed class Batcher<TQuestion, TAnswer>(TimeProvider time, int most, Func<IReadOnlyList<TQuestion>, Task<TAnswer[]>> ask)
{
    /// <summary>How long a call holds up the next one. It may have reached a silo or a connection that hangs.</summary>
    private readonly TimeSpan _longestHold = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Queue<Waiting> _waiting = [];
    private bool _isSending;

    public Task<TAnswer> Ask(TQuestion question, CancellationToken cancellation)
    {
        var waiting = new Waiting(question, cancellation);
        lock (_lock)
        {
            _waiting.Enqueue(waiting);
            if (!_isSending) ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.SendWaiting(), this, preferLocal: true);
            _isSending = true;
        }

        return waiting.Answer.Task.WaitAsync(cancellation);
    }

    private async Task SendWaiting()
    {
        while (DequeueBatch() is [_, ..] batch)
            await Send(batch).WaitAsync(_longestHold, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private List<Waiting> DequeueBatch()
    {
        var batch = new List<Waiting>();
        using var locked = _lock.EnterScope();
        while (batch.Count < most && _waiting.TryDequeue(out var next))
        {
            if (!next.Cancellation.IsCancellationRequested) batch.Add(next);
        }

        _isSending = batch.Count > 0;
        return batch;
    }

    private async Task Send(List<Waiting> batch)
    {
        try
        {
            var answers = await ask(batch.ConvertAll(one => one.Question));
            foreach (var (at, one) in batch.Index()) one.Answer.SetResult(answers[at]);
        }
        catch (Exception failure)
        {
            foreach (var one in batch.Where(one => !one.Cancellation.IsCancellationRequested)) one.Answer.TrySetException(failure);
        }
    }

    private sealed record Waiting(TQuestion Question, CancellationToken Cancellation)
    {
        public TaskCompletionSource<TAnswer> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
