namespace BloomCoin.Peering;

/// <summary>The reason why a connection was closed. If there are several, the first one counts.</summary>
public enum DisconnectReason
{
    /// <summary>The peer closed the connection, or the network reset it.</summary>
    RemoteClosed,

    /// <summary>This node is stopping.</summary>
    ShuttingDown,

    /// <summary>A grain or an operator requested it.</summary>
    Requested,

    /// <summary>The handshake took longer than 10 s (spec/wire-protocol 3.3). No penalty.</summary>
    HandshakeTimeout,

    /// <summary>The node connected to itself (spec/wire-protocol 3.4). No penalty.</summary>
    SelfConnection,

    /// <summary>The peer's protocol version is below 1 (spec/wire-protocol 3.4).</summary>
    VersionTooOld,

    /// <summary>The peer belongs to another network (spec/networks 1.3). No penalty.</summary>
    OtherNetwork,

    /// <summary>
    /// The peer sent an invalid magic, checksum, length or payload, or a message at the wrong time (spec/wire-protocol 7.1,
    /// protocol_violation).
    /// </summary>
    ProtocolViolation,

    /// <summary>The peer sent a header that breaks a consensus rule (spec/wire-protocol 7.1, invalid_header).</summary>
    InvalidHeader,

    /// <summary>The peer sent a block that breaks a consensus rule (spec/wire-protocol 7.1, invalid_block).</summary>
    InvalidBlock,

    /// <summary>
    /// An expected answer made no progress for 30 s, or a message arrived too slowly (spec/wire-protocol 6.2, message_timeout).
    /// </summary>
    MessageTimeout,

    /// <summary>The peer sent no message within 90 s after a PING (spec/wire-protocol 6.2).</summary>
    KeepaliveTimeout,

    /// <summary>The send queue is full, because the peer reads too slowly (spec/wire-protocol 6.4).</summary>
    SlowReader,

    /// <summary>The peer's address is banned (spec/wire-protocol 7.2).</summary>
    Banned,

    /// <summary>All places were taken, and the connection was evicted for a new one (spec/wire-protocol 6.1). No penalty.</summary>
    Evicted,

    /// <summary>The peer's network has more than a quarter of the cluster's connections (spec/wire-protocol 6.5). No penalty.</summary>
    OverNetworkShare,

    /// <summary>The connection only tested whether a node answers at the address, and one did. No penalty.</summary>
    Feeler,

    /// <summary>The connection was opened to ask for addresses, or for a sync, and is not needed any more. No penalty.</summary>
    ExchangeOver,

    /// <summary>
    /// The node tried one more peer because its tip was stale, and this peer's last block announcement was the oldest. Or a
    /// peer of another network has taken the place of this spare one. Or the node has enough other links to this sealer. No penalty.
    /// </summary>
    ExtraOutbound,

    /// <summary>A bug in this node. The log has the exception.</summary>
    InternalError,

    /// <summary>The TLS handshake failed (spec/members 2). No penalty.</summary>
    TlsFailed,

    /// <summary>The network is private, and the peer has proved none of its keys (spec/members 4). No penalty.</summary>
    NotAdmitted,

    /// <summary>
    /// A new connection is to replace this one: with TLS, or because a key or its role has changed (spec/members 2). No penalty.
    /// </summary>
    Reconnecting,

    /// <summary>Another gateway of this node has far fewer peers, and may get the peer's next connection. No penalty.</summary>
    Rebalanced,
}
