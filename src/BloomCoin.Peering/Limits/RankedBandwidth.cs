namespace BloomCoin.Peering.Limits;

/// <summary>
/// A gateway's outbound bandwidth, of which each tier of ranks gets what the tiers before it leave. Thread-safe.
/// </summary>
/// <remarks>
/// Each tier has its own pacer. With a single one, a sealer's block would find the bucket emptied by strangers, and wait for the timer and
/// for their debt of up to a second: when all peers of a busy node fetch everything, payments then take four times as long.
/// Sent bytes are also charged to the later tiers. Each pacer allows a twentieth less than the next one, so no tier starves.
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

    public BandwidthPacer PacerOf(PeerRank rank) => _pacers[rank.Tier()];

    /// <summary>Charges the bytes that a rank has sent to the later ranks.</summary>
    public void ChargeLaterRanks(PeerRank rank, int bytes)
    {
        if (limit == 0) return;
        foreach (var pacer in _pacers.AsSpan(rank.Tier() + 1)) pacer.Owe(bytes);
    }

    /// <inheritdoc cref="BandwidthPacer.Waiting"/>
    public long Waiting(BandwidthRank rank) => _pacers.Sum(pacer => pacer.Waiting(rank));

    public void Dispose() => Array.ForEach(_pacers, pacer => pacer.Dispose());
}
