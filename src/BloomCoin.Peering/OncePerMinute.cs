namespace BloomCoin.Peering;

/// <summary>Limits a log message to one a minute, for events that remote input can cause at any rate.</summary>
public sealed class OncePerMinute(TimeProvider time)
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private long? _last;

    /// <summary>Returns true at most once a minute.</summary>
    public bool TryTake()
    {
        lock (_lock)
        {
            if (_last is { } last && time.GetElapsedTime(last) < Minute) return false;
            _last = time.GetTimestamp();
            return true;
        }
    }
}
