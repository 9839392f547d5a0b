namespace BloomCoin.Peering.Transactions;

/// <summary>The peers that a round of announcements serves. Each value includes those before it.</summary>
public enum Audience
{
    Sealers,

    /// <summary>All ranks but strangers.</summary>
    Chosen,

    All,
}

/// <summary>Decides whom each round of announcements serves on a network with fast blocks. Not thread-safe.</summary>
/// <remarks>
/// Sealers never wait. Each inventory for another peer causes a request and a call of the mempool, so their rounds are spaced by their
/// number: the few peers of a shop's node hear at once, and a sealer's hundred members do not cost it a hundred calls for each payment.
/// </remarks>
public sealed class FastRounds(TimeProvider time)
{
    /// <summary>The time between two rounds for each chosen peer that is no sealer, and the longest such time.</summary>
    public static readonly TimeSpan PerPeer = TimeSpan.FromMilliseconds(2), Longest = TimeSpan.FromMilliseconds(50);

    private readonly long _created = time.GetTimestamp();

    /// <summary>When the audiences may be served next, counted from the creation.</summary>
    private TimeSpan _chosen, _all = BatchInterval.Ordinary;

    /// <summary>Begins a round. Returns its audience, and the time after which those that it leaves out need another one.</summary>
    /// <param name="chosenPeers">The peers that are neither sealers nor strangers.</param>
    public (Audience Audience, TimeSpan? Next) Begin(int chosenPeers)
    {
        var now = time.GetElapsedTime(_created);
        if (now < _chosen) return (Audience.Sealers, TimerDelay.RoundUp(_chosen - now));
        _chosen = now + new TimeSpan(Math.Min(Longest.Ticks, PerPeer.Ticks * chosenPeers));
        if (now < _all) return (Audience.Chosen, TimerDelay.RoundUp(_all - now));
        _all = now + BatchInterval.Ordinary;
        return (Audience.All, null);
    }
}
