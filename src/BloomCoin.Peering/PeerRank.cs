namespace BloomCoin.Peering;

/// <summary>The order in which a gateway serves its peers when bandwidth or memory is short (spec/wire-protocol 6.4).</summary>
public enum PeerRank
{
    /// <summary>A sealer, or a peer that this node has dialled. Blocks, votes and payments travel over these connections.</summary>
    Backbone,

    /// <summary>An inbound member, or an inbound peer with a trusted address.</summary>
    Trusted,

    /// <summary>Any other inbound peer.</summary>
    Stranger,
}
