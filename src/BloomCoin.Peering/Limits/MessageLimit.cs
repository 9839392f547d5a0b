namespace BloomCoin.Peering.Limits;

/// <summary>
/// Enforces the limit of one message type for one peer (spec/wire-protocol 6.3). Messages over the limit are dropped; more than three times
/// the limit in a minute is a violation.
/// </summary>
/// <remarks>
/// Dropped messages count too. A minute begins with the first message after the end of the previous minute, so a flood is detected within
/// the minute in which it begins. Do not count messages that this node requested. Not thread-safe.
/// </remarks>
/// <param name="perMinute">The limit; 0 means unlimited.</param>
/// <param name="time">The clock.</param>
public sealed class MessageLimit(int perMinute, TimeProvider time)
{
    /// <summary>A peer that sends more than this many times the limit in a minute is disconnected.</summary>
    public const int Tolerated = 3;

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly TokenBucket _bucket = new(perMinute, time);
    private long _minute = time.GetTimestamp();
    private long? _noted;
    private int _count;

    public int PerMinute => perMinute;

    /// <summary>Returns whether a message is within the limit, without counting it towards a penalty.</summary>
    public bool TryTake() => perMinute == 0 || _bucket.TryTake();

    /// <summary>Counts a message and returns what to do with it.</summary>
    public LimitVerdict Judge()
    {
        if (perMinute == 0) return LimitVerdict.Accept;
        var now = time.GetTimestamp();
        if (time.GetElapsedTime(_minute, now) >= Minute) (_minute, _count) = (now, 0);
        _count++;
        var isWithin = _bucket.TryTake(1, now);
        if (_count > (long)Tolerated * perMinute) return LimitVerdict.Violation;
        if (isWithin) return LimitVerdict.Accept;
        if (_noted is { } noted && time.GetElapsedTime(noted, now) < Minute) return LimitVerdict.Ignore;
        _noted = now;
        return LimitVerdict.IgnoreAndNote;
    }
}

/// <summary>The verdict of a message limit.</summary>
public enum LimitVerdict
{
    /// <summary>The message is within the limit.</summary>
    Accept,

    /// <summary>Drop the message.</summary>
    Ignore,

    /// <summary>
    /// Drop the message and apply the penalty rate_limited, which happens at most once a minute (spec/wire-protocol 7.1).
    /// </summary>
    IgnoreAndNote,

    /// <summary>The peer has exceeded three times the limit: disconnect it with protocol_violation.</summary>
    Violation,
}
