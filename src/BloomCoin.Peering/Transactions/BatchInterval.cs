namespace BloomCoin.Peering.Transactions;

/// <summary>
/// Decides how long transactions wait for others before they are announced on a network without fast blocks. After a pause they do not
/// wait, so batches cost a lone payment no time. Not thread-safe.
/// </summary>
public sealed class BatchInterval(TimeProvider time)
{
    /// <summary>The shortest time between two batches.</summary>
    public static readonly TimeSpan Ordinary = TimeSpan.FromMilliseconds(100);

    private readonly long _created = time.GetTimestamp();

    /// <summary>The earliest time of the next batch, counted from the creation.</summary>
    private TimeSpan _next;

    /// <summary>Begins a batch, and returns how long to collect transactions for it.</summary>
    public TimeSpan Begin()
    {
        var now = time.GetElapsedTime(_created);
        var end = new TimeSpan(Math.Clamp(_next.Ticks, now.Ticks, (now + Ordinary).Ticks));   // a full batch may have left early
        _next = end + Ordinary;
        return end - now;
    }
}
