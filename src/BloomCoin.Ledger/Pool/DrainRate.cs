namespace BloomCoin.Ledger.Pool;

/// <summary>Measures how fast blocks take the payments of this node's clients, and so how many of them should be pending.</summary>
/// <remarks>
/// If no more bytes are pending than blocks have taken within a period, a new payment waits at most that period. While the chain is faster,
/// the allowance grows with each block. The payments of peers do not count, so a flood of cheap ones cannot hold the clients back.
/// </remarks>
/// <param name="blockTime">The time between two blocks while payments wait.</param>
/// <param name="time">The clock.</param>
internal sealed class DrainRate(TimeSpan blockTime, TimeProvider time)
{
    /// <summary>The bytes that may always be pending, for each second of the period: about 250 payments.</summary>
    public const int LeastPerSecond = 50_000;

    /// <summary>The periods without a final payment of a client after which the chain counts as standing.</summary>
    public const int StandsAfter = 3;

    private readonly Queue<(long Time, int Height, long Bytes)> _blocks = new();

    /// <summary>Two blocks, and time for the work on them.</summary>
    public TimeSpan Period { get; } = (2 * blockTime) + TimeSpan.FromSeconds(1);

    /// <summary>Notes a new tip, and the bytes of clients' payments that its blocks have taken.</summary>
    public void NoteTip(int height, long bytes)
    {
        RemoveOld();
        if (bytes > 0) _blocks.Enqueue((time.GetTimestamp(), height, bytes));
    }

    /// <summary>Returns the bytes that should be pending at most; null while the chain stands, when waiting would not help.</summary>
    /// <param name="finalHeight">The height of the last final block; null if every block counts as progress.</param>
    public long? GetAllowance(int? finalHeight)
    {
        RemoveOld();
        if (!_blocks.Any(block => block.Height <= (finalHeight ?? int.MaxValue))) return null;
        var taken = _blocks.Where(block => time.GetElapsedTime(block.Time) < Period).Sum(block => block.Bytes);
        return Math.Max(taken, (long)(LeastPerSecond * Period.TotalSeconds));
    }

    private void RemoveOld()
    {
        while (_blocks.TryPeek(out var oldest) && time.GetElapsedTime(oldest.Time) >= StandsAfter * Period) _blocks.Dequeue();
    }
}
