namespace BloomCoin.Peering.Limits;

/// <summary>A token bucket that starts full and refills evenly. Not thread-safe.</summary>
/// <remarks>
/// In any period, <see cref="TryTake(int)"/> grants at most the tokens of that period plus one full bucket; there are no fixed windows
/// between which a burst could double the rate.
/// </remarks>
/// <param name="size">The most tokens that it saves up.</param>
/// <param name="refill">The time in which an empty bucket becomes full.</param>
/// <param name="time">The clock.</param>
public sealed class TokenBucket(int size, TimeSpan refill, TimeProvider time)
{
    private double _tokens = size;
    private long _filled = time.GetTimestamp();

    /// <summary>Creates a bucket for a limit per minute, which holds the tokens of one minute (spec/wire-protocol 6.3).</summary>
    public TokenBucket(int perMinute, TimeProvider time)
        : this(perMinute, TimeSpan.FromMinutes(1), time)
    {
    }

    /// <summary>The most tokens that can be taken at once.</summary>
    public int Size => size;

    /// <summary>The time in which an empty bucket becomes full.</summary>
    public TimeSpan Refill => refill;

    /// <summary>The number of available tokens, rounded down.</summary>
    public int Whole
    {
        get
        {
            Fill(time.GetTimestamp());
            return (int)Math.Max(_tokens, 0);
        }
    }

    /// <summary>Whether a token is available, so that <see cref="Reserve"/> would return zero.</summary>
    public bool HasToken => Whole > 0;

    /// <summary>Takes tokens if as many are available. A receiver uses this to enforce a limit.</summary>
    public bool TryTake(int count = 1) => TryTake(count, time.GetTimestamp());

    /// <summary>
    /// Takes tokens if as many are available. <paramref name="now"/> is the current timestamp, for callers that have read the clock.
    /// </summary>
    public bool TryTake(int count, long now)
    {
        Fill(now);
        if (_tokens < count) return false;
        _tokens -= count;
        return true;
    }

    /// <summary>
    /// Takes tokens, even if they are not available yet, and returns how long to wait for them. A sender uses this to obey a limit.
    /// </summary>
    public TimeSpan Reserve(int count = 1)
    {
        Spend(count);
        return Until(0);
    }

    /// <summary>Takes tokens that were used without asking, even if they are not available. The debt is refilled first.</summary>
    /// <param name="count">The number of tokens.</param>
    /// <param name="mostOwed">The largest debt. Tokens beyond it are forgotten.</param>
    public void Spend(int count, long mostOwed = long.MaxValue)
    {
        Fill(time.GetTimestamp());
        _tokens = Math.Max(_tokens - count, -mostOwed);
    }

    /// <summary>Returns tokens that were taken but not used.</summary>
    public void Return(int count) => _tokens = Math.Min(size, _tokens + count);

    /// <summary>Returns the time until as many tokens are available.</summary>
    public TimeSpan Until(int count)
    {
        Fill(time.GetTimestamp());
        return _tokens >= count ? TimeSpan.Zero : refill * ((count - _tokens) / size);
    }

    private void Fill(long now)
    {
        _tokens = Math.Min(size, _tokens + (size * (time.GetElapsedTime(_filled, now) / refill)));
        _filled = now;
    }
}
