namespace BloomCoin.Client.Connection;

/// <summary>Lets all callers that ask the same at the same time share one call, which none of them can cancel. Thread-safe.</summary>
internal sealed class SharedCalls<TKey, TAnswer>
    where TKey : notnull
{
    /// <summary>The calls in flight. Also their lock.</summary>
    private readonly Dictionary<TKey, Task<TAnswer>> _inFlight = [];

    public Task<TAnswer> Call(TKey key, Func<Task<TAnswer>> call, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        lock (_inFlight)
        {
            foreach (var (done, _) in _inFlight.Where(one => one.Value.IsCompleted).ToList()) _inFlight.Remove(done);
            if (!_inFlight.TryGetValue(key, out var answer))
            {
                answer = call();
                answer.Ignore();   // its callers may have left when it fails
                _inFlight[key] = answer;
            }

            return answer.WaitAsync(cancellation);
        }
    }
}
