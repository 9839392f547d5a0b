using BloomCoin.Chain;

namespace BloomCoin.Peering.Relay;

/// <summary>How far both ends of one connection have come in proving their node IDs.</summary>
internal sealed class PeerIds
{
    public Lock Lock { get; } = new();

    /// <summary>What the peer must sign; null before it was asked.</summary>
    public Hash256? Challenge { get; set; }

    /// <summary>The timestamp at which the peer was last asked.</summary>
    public long? AskedAt { get; set; }

    /// <summary>The peer's last answer; null before the first.</summary>
    public ProvedId? Proved { get; set; }

    /// <summary>What this node must sign; null before it was asked.</summary>
    public Hash256? Question { get; set; }

    /// <summary>This node's last answer to that question; null before the first.</summary>
    public ProvedId? Shown { get; set; }
}

/// <summary>A node ID, with the height of the node's final block when it signed.</summary>
internal sealed record ProvedId(Hash256 Id, uint FinalHeight);
