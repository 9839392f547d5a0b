using BloomCoin.Chain;

namespace BloomCoin.Peering;

/// <summary>
/// Who a peer is, in the order in which a gateway serves its peers (spec/wire-protocol 6.4). Fixed by the handshake.
/// </summary>
public enum PeerRank
{
    /// <summary>The peer has proved the key of a sealer.</summary>
    Sealer,

    /// <summary>The operator trusts the peer's address.</summary>
    Trusted,

    /// <summary>The peer has proved the key of a member.</summary>
    Member,

    /// <summary>Any other peer that this node has dialled.</summary>
    Outbound,

    /// <summary>Any other inbound peer. Strangers can connect in any number.</summary>
    Stranger,
}

/// <summary>Decides the rank of a peer, and all that follows from the rank.</summary>
public static class PeerRanks
{
    public static PeerRank Of(KeyRole role, bool hasTrustedAddress, bool isOutbound) =>
        role == KeyRole.Sealer ? PeerRank.Sealer
        : hasTrustedAddress ? PeerRank.Trusted
        : role != KeyRole.Stranger ? PeerRank.Member
        : isOutbound ? PeerRank.Outbound
        : PeerRank.Stranger;

    /// <summary>Returns whether miners follow the peer's phases (spec/networks 4.2).</summary>
    public static bool MergesPhases(this PeerRank rank) => rank <= PeerRank.Trusted;

    /// <summary>Returns whether the peer has the privileges of spec/networks 4.1.</summary>
    public static bool IsTrusted(this PeerRank rank) => rank <= PeerRank.Member;

    /// <summary>Returns whether the peer is no stranger. What such peers agree on can show that this node is wrong.</summary>
    public static bool IsChosen(this PeerRank rank) => rank <= PeerRank.Outbound;

    /// <summary>
    /// Returns the index of the peer's share of a resource: 0 for sealers, 2 for strangers, and 1 for the ranks between them. These share
    /// one tier, because a member that syncs must not starve the outbound connection over which the node gets its blocks.
    /// </summary>
    public static int Tier(this PeerRank rank) => rank switch { PeerRank.Sealer => 0, PeerRank.Stranger => 2, _ => 1 };
}
