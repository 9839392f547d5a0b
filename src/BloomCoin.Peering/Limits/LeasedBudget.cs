namespace BloomCoin.Peering.Limits;

/// <summary>
/// A gateway's part of the budget that an address has in the whole cluster for one message type (spec/wire-protocol 6.3). The reputation
/// grain of the address holds the budget and leases parts of it to gateways. Not thread-safe.
/// </summary>
/// <param name="perMinute">The limit per minute over all gateways, at least 1.</param>
/// <param name="time">The clock.</param>
public sealed class LeasedBudget(int perMinute, TimeProvider time)
{
    /// <summary>The lifetime of a lease that is not renewed.</summary>
    public static readonly TimeSpan Length = TimeSpan.FromMinutes(2);

    /// <summary>
    /// A gateway gets one in this many of the free tokens, so that some are left for other gateways, even while a dead gateway still holds
    /// a lease. While the grain cannot be reached, each gateway uses this share of the whole limit.
    /// </summary>
    public const int Share = 4;

    /// <summary>This gateway's share of the limit; null before the first time that the grain could not be reached.</summary>
    private TokenBucket? _share;

    private int _count, _left, _spent, _reported;
    private bool _usesShare;
    private long _leased = time.GetTimestamp();

    public int PerMinute => perMinute;

    /// <summary>The number of accepted messages since the start.</summary>
    public long Taken { get; private set; }

    /// <summary>Whether the lease is used up.</summary>
    public bool IsEmpty => _left == 0 && !_usesShare;

    /// <summary>Returns whether only a reserve is left. At most half of a lease counts as its reserve.</summary>
    public bool IsDownTo(int reserve) => _left <= Math.Min(reserve, _count / 2) && !_usesShare;

    /// <summary>Accepts one message if it is within the lease.</summary>
    public bool TryTake()
    {
        if (_usesShare ? !_share!.TryTake() : _left == 0 || time.GetElapsedTime(_leased) >= Length) return false;
        if (!_usesShare) _left--;
        _spent++;
        Taken++;
        return true;
    }

    /// <summary>Returns the number of messages accepted since the last report, to be sent to the grain.</summary>
    public int Report()
    {
        _reported = _spent;
        _spent = 0;
        return _reported;
    }

    /// <summary>Starts a new lease of <paramref name="count"/> messages, less those accepted since the last report.</summary>
    public void Renew(int count)
    {
        (_count, _reported, _usesShare) = (count, 0, false);
        _left = Math.Max(count - _spent, 0);
        _leased = time.GetTimestamp();
    }

    /// <summary>Switches to this gateway's share of the limit until the grain answers.</summary>
    public void GoOnAlone()
    {
        _share ??= new TokenBucket(Math.Max(perMinute / Share, 1), time);
        _usesShare = true;
    }

    /// <summary>Adds the last report to the next one, because the grain did not receive it.</summary>
    public void ReportLost()
    {
        _spent += _reported;
        _reported = 0;
    }
}
