namespace BloomCoin.Peering.Transactions;

/// <summary>
/// Decides how long transactions wait for others: before the mempool validates them, and again before they are announced. After a pause
/// they do not wait, so batches cost a lone payment no time. Not thread-safe.
/// </summary>
public sealed class BatchInterval(TimeProvider time, bool hasFastBlocks = false)
{
    /// <summary>The shortest time between two batches.</summary>
    public static readonly TimeSpan Ordinary = TimeSpan.FromMilliseconds(100);

    /// <summary>The same with fast blocks. Each transaction of the last batch adds 0.8 ms, up to 50 ms at 500 a second.</summary>
    public static readonly TimeSpan Fast = TimeSpan.FromMilliseconds(30);

    private readonly long _created = time.GetTimestamp();

    /// <summary>The earliest time of the next batch, counted from the creation.</summary>
    private TimeSpan _next;

    /// <summary>Begins a batch, and returns how long to collect transactions for it.</summary>
    /// <param name="lastBatch">The transactions in the batch before it.</param>
    public TimeSpan Begin(int lastBatch = 0)
    {
        var interval = hasFastBlocks ? Fast + TimeSpan.FromMilliseconds(Math.Min(20, 0.8 * lastBatch)) : Ordinary;
        var now = time.GetElapsedTime(_created);
        var end = new TimeSpan(Math.Clamp(_next.Ticks, now.Ticks, (now + interval).Ticks));   // a full batch may have left early
        _next = end + interval;
        return end - now;
    }
}
