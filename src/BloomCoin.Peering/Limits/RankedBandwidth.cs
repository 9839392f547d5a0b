namespace BloomCoin.Peering.Limits;

/// <summary>
/// A gateway's outbound bandwidth, of which each <see cref="PeerRank"/> gets what the ranks before it leave. Thread-safe.
/// </summary>
/// <remarks>
/// Each rank has its own pacer, so a sealer never waits behind a stranger. Sent bytes are also charged to the pacers of the later ranks.
/// Each pacer allows a twentieth less than the next one, so no rank starves.
/// </remarks>
/// <param name="limit">The bytes a second; 0 means unlimited.</param>
/// <param name="time">The clock.</param>
public sealed class RankedBandwidth(long limit, TimeProvider time) : IDisposable
{
    private readonly BandwidthPacer[] _pacers = [new(limit - (limit / 10), time), new(limit - (limit / 20), time), new(limit, time)];

    /// <summary>The bytes a second; 0 means unlimited.</summary>
    public long Limit => limit;

    /// <summary>The bytes that all waiting connections have requested.</summary>
    public long AllWaiting => Enum.GetValues<BandwidthRank>().Sum(Waiting);

    public BandwidthPacer PacerOf(PeerRank rank) => _pacers[(int)rank];

    /// <summary>Charges the bytes that a rank has sent to the later ranks.</summary>
    public void ChargeLaterRanks(PeerRank rank, int bytes)
    {
        if (limit == 0) return;
        foreach (var pacer in _pacers.AsSpan((int)rank + 1)) pacer.Owe(bytes);
    }

    /// <inheritdoc cref="BandwidthPacer.Waiting"/>
    public long Waiting(BandwidthRank rank) => _pacers.Sum(pacer => pacer.Waiting(rank));

    public void Dispose() => Array.ForEach(_pacers, pacer => pacer.Dispose());
}
