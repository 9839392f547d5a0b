using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Admission;

/// <summary>What a peer may do, by its key (spec/members 4).</summary>
public enum PeerAccess
{
    /// <summary>The network is open, or the key is one of the network.</summary>
    Full,

    /// <summary>A retired sealer may be the only one with the block from which its successors start. It gets only requests.</summary>
    DeliverOnly,

    /// <summary>The peer is shut out.</summary>
    None,
}

/// <summary>Decides whom a private network admits, and which messages pass.</summary>
public static class AccessRules
{
    public static PeerAccess Judge(NetworkKeys keys, Hash256? key) =>
        !keys.IsPrivate || keys.RoleOf(key) != KeyRole.Stranger ? PeerAccess.Full
        : keys.MayHaveParent(key) ? PeerAccess.DeliverOnly
        : PeerAccess.None;

    /// <summary>Returns whether a message may leave. The next block can come before a removed key's connection is closed.</summary>
    /// <param name="type">The message.</param>
    /// <param name="admitted">The peer's access at its handshake.</param>
    /// <param name="present">Its access now.</param>
    public static bool MaySend(MessageType type, PeerAccess admitted, PeerAccess present) => type switch
    {
        MessageType.Version or MessageType.Verack or MessageType.Ping or MessageType.Pong => true,
        MessageType.GetHeaders or MessageType.GetBlocks or MessageType.GetAmendment => present != PeerAccess.None,
        MessageType.GetNodeId => present != PeerAccess.None,
        MessageType.Amendment => admitted == PeerAccess.Full,   // the proof tells the peer why it must leave
        _ => admitted == PeerAccess.Full && present == PeerAccess.Full,
    };

    /// <summary>Returns whether a message of a peer is read. Others are skipped without a penalty.</summary>
    public static bool MayReceive(MessageType type, PeerAccess admitted) => admitted == PeerAccess.Full || type
        is MessageType.Version or MessageType.Verack or MessageType.Ping or MessageType.Pong
        or MessageType.Headers or MessageType.Block or MessageType.NotFound or MessageType.Amendment or MessageType.NodeId;
}
