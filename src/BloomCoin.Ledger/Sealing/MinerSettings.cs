using BloomCoin.Keys;
using BloomCoin.Phases.Kuramoto;

namespace BloomCoin.Ledger.Sealing;

/// <summary>The settings of all miners of the cluster.</summary>
/// <param name="Key">The key that seals the blocks and receives the rewards; null on a silo that does not mine.</param>
/// <param name="Profile">The parameters of the oscillators.</param>
/// <param name="RoundsPerSecond">Rounds per second of wall time; 0 for as many as the processor can compute.</param>
/// <param name="GossipInterval">The time between merges with the phases of peers (spec/wire-protocol 4.5, phase_gossip_interval).</param>
public sealed record MinerSettings(PrivateKey? Key, KuramotoProfile Profile, double RoundsPerSecond, TimeSpan GossipInterval)
{
    /// <summary>The number of miners that this silo starts in the cluster; 0 on a silo that does not mine.</summary>
    public int Miners { get; init; }

    /// <summary>
    /// Returns whether a founder may begin the chain on an empty store, and uses that permission up. Null if it needs none.
    /// </summary>
    public Func<bool>? ConsumeFirstStart { get; init; }

    /// <summary>Whether this process has made the key, so that the sealer need not wait for nodes that have votes of it.</summary>
    public bool IsKeyUnused { get; init; }
}
