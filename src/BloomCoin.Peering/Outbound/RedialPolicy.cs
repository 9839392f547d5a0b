namespace BloomCoin.Peering.Outbound;

/// <summary>Decides when a configured peer is dialled again, and from when on it counts as absent.</summary>
/// <remarks>One loop reports the attempts. Any thread may read <see cref="WasTried"/>.</remarks>
public sealed class RedialPolicy(Random random, TimeProvider time)
{
    /// <summary>The time limit of one attempt.</summary>
    public static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(10);

    private readonly long _started = time.GetTimestamp();
    private ReconnectBackoff? _backoff;
    private volatile bool _wasReached;
    private int _attempts;

    /// <summary>
    /// Whether the peer has been connected, or several attempts have failed over the time of one dial. A sealer with an empty store must
    /// not take one lost packet, or a peer that starts a moment later, for a new network (spec/finality 4).
    /// </summary>
    public bool WasTried => _wasReached || (Volatile.Read(ref _attempts) > 1 && time.GetElapsedTime(_started) >= DialTimeout);

    public void NoteReached() => _wasReached = true;

    /// <summary>Counts an attempt that has ended, and returns the pause before the next one.</summary>
    /// <param name="connected">How long the connection was established; zero if it never was.</param>
    public TimeSpan EndAttempt(TimeSpan connected)
    {
        Interlocked.Increment(ref _attempts);
        return (_backoff ??= new ReconnectBackoff(random, ReconnectBackoff.LongestForConfigured)).Next(connected);
    }

    /// <summary>Counts an attempt that has found nobody listening, and returns a pause of at most a second.</summary>
    /// <remarks>
    /// For networks with votes. A sealer that starts waits only for seconds, and this node may have the later votes of its key
    /// (spec/finality 4). Such an attempt costs the peer nothing.
    /// </remarks>
    public TimeSpan EndUnansweredAttempt()
    {
        _backoff = null;
        return EndAttempt(TimeSpan.Zero);
    }

    /// <summary>Returns to short pauses. A new definition ends connections whose role it changes, and may admit either side.</summary>
    public void OnRedefined() => _backoff = null;
}
