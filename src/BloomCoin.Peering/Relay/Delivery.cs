using BloomCoin.Chain;

namespace BloomCoin.Peering.Relay;

/// <summary>When a peer gets its copy of a block, of votes or of a payment (spec/fast-blocks 4).</summary>
public enum Delivery
{
    Now,

    /// <summary>After a wait of <see cref="DirectLinks"/>, unless the peer has committed that height by then.</summary>
    IfLate,

    Never,
}

/// <summary>What a node passes on.</summary>
public enum RelayItem
{
    Block,
    Votes,
    Payment,
}

/// <summary>A peer as <see cref="DirectLinks.Choose"/> sees it.</summary>
public interface ILinkedPeer
{
    /// <summary>The key that the peer has proved; null if it has proved none.</summary>
    Hash256? Key { get; }

    /// <summary>The keys in the peer's last LINKS; null before the first.</summary>
    IReadOnlySet<Hash256>? Links { get; }
}
