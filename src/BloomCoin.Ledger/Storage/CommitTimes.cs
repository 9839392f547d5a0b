namespace BloomCoin.Ledger.Storage;

/// <summary>The durations of a store's small commits: its probes and its votes. Thread-safe.</summary>
/// <remarks>Only the quickest one counts, because any other may have waited for a lock, or shared its flush with a large write.</remarks>
public sealed class CommitTimes(TimeProvider time)
{
    private readonly Lock _lock = new();
    private TimeSpan? _quickest;

    /// <summary>Returns the quickest commit since the last call; null if there was none.</summary>
    public TimeSpan? TakeQuickest()
    {
        using var locked = _lock.EnterScope();
        (var quickest, _quickest) = (_quickest, null);
        return quickest;
    }

    /// <summary>Times a commit until the result is disposed of. A commit that its caller gives up on has taken that long too.</summary>
    internal Timing Begin() => new(this, time.GetTimestamp());

    private void End(long start)
    {
        var took = time.GetElapsedTime(start);
        lock (_lock) _quickest = _quickest < took ? _quickest : took;
    }

    internal readonly struct Timing(CommitTimes times, long start) : IDisposable
    {
        public void Dispose() => times.End(start);
    }
}
