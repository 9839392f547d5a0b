namespace BloomCoin.Peering;

/// <summary>Lets callers with the same key share one call while it is in flight, and its result for a time. Thread-safe.</summary>
/// <param name="limit">The most calls that are remembered. The oldest is forgotten first.</param>
/// <param name="lifetime">How long a result is shared, from the start of its call. A failure is not remembered.</param>
/// <param name="time">The clock.</param>
public sealed class SingleFlight<TKey, TResult>(int limit, TimeSpan lifetime, TimeProvider time)
    where TKey : IEquatable<TKey>
{
    private readonly Lock _lock = new();
    private readonly List<(TKey Key, long Begun, Task<TResult> Call)> _calls = [];

    /// <summary>Returns the shared call; null if there is none.</summary>
    public Task<TResult>? Find(TKey key)
    {
        lock (_lock)
        {
            _calls.RemoveAll(one => one.Call.IsCompleted
                && (!one.Call.IsCompletedSuccessfully || time.GetElapsedTime(one.Begun) >= lifetime));
            return _calls.Find(one => one.Key.Equals(key)).Call;
        }
    }

    /// <summary>Returns the shared call, or starts it under the lock.</summary>
    public Task<TResult> Run(TKey key, Func<Task<TResult>> call)
    {
        lock (_lock)
        {
            if (Find(key) is { } shared) return shared;
            if (_calls.Count == limit) _calls.RemoveAt(0);
            _calls.Add((key, time.GetTimestamp(), call()));
            return _calls[^1].Call;
        }
    }
}
