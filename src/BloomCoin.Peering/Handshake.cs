using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering;

/// <summary>
/// The state machine of a connection's handshake (spec/wire-protocol 3). Received messages go in; the messages to send come out.
/// </summary>
/// <remarks>
/// 1. The connecting side sends VERSION at once. The accepting side answers with its VERSION, then VERACK.
/// 2. Each side sends VERACK when it accepts the other's VERSION.
/// 3. A side that has received both VERSION and VERACK is established.
/// 4. Refused: a version below 1, a nonce of this node, another network, a second VERSION or VERACK, a VERACK for a VERSION that was not
///    sent, and any other message before the handshake is complete.
/// When the node has connected to itself or to another network, the accepting side still sends its VERSION, so that the connecting side learns it
/// too. The connection enforces the deadline of 10 s.
/// </remarks>
/// <param name="outbound">True on the connecting side.</param>
/// <param name="network">The network of this node.</param>
/// <param name="isOurs">Returns whether a gateway of this cluster uses the nonce in its VERSION.</param>
public sealed class Handshake(bool outbound, NetworkIdentity network, Func<ulong, bool> isOurs)
{
    /// <summary>The oldest supported protocol version.</summary>
    public const uint MinimumVersion = 1;

    /// <summary>The time limit for connecting and the handshake (handshake_timeout).</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private bool _versionSent, _versionReceived, _verackReceived;

    public bool IsEstablished => _versionReceived && _verackReceived;

    /// <summary>Returns what to send when the connection opens.</summary>
    public HandshakeReply Open()
    {
        _versionSent = outbound;
        return outbound ? HandshakeReply.Version : HandshakeReply.Nothing;
    }

    /// <summary>Handles the peer's VERSION.</summary>
    /// <param name="version">Its protocol version.</param>
    /// <param name="nonce">Its nonce.</param>
    /// <param name="genesisHash">The genesis hash of its network. A peer that names none is taken for a member of this network.</param>
    public HandshakeReply OnVersion(uint version, ulong nonce, ReadOnlySpan<byte> genesisHash = default)
    {
        if (_versionReceived)
        {
            return HandshakeReply.Refuse(DisconnectReason.ProtocolViolation, "a second VERSION");
        }

        if (isOurs(nonce)) return Part(DisconnectReason.SelfConnection, "the VERSION carries a nonce of ours");

        if (version < MinimumVersion)
        {
            return HandshakeReply.Refuse(DisconnectReason.VersionTooOld, $"protocol version {version} is below {MinimumVersion}");
        }

        if (!genesisHash.IsEmpty && !genesisHash.SequenceEqual(network.GenesisHash.Span))
        {
            var (ours, theirs) = (Convert.ToHexStringLower(network.GenesisHash.Span), Convert.ToHexStringLower(genesisHash));
            return Part(DisconnectReason.OtherNetwork, $"this node is on {network.Name} with the genesis hash {ours}, the peer on a network with {theirs}");
        }

        _versionReceived = true;
        var reply = _versionSent ? HandshakeReply.Verack : HandshakeReply.VersionAndVerack;
        _versionSent = true;
        return reply;
    }

    /// <summary>Handles the peer's VERACK.</summary>
    public HandshakeReply OnVerack()
    {
        if (_verackReceived || !_versionSent)
        {
            return HandshakeReply.Refuse(
                DisconnectReason.ProtocolViolation, _verackReceived ? "a second VERACK" : "a VERACK for a VERSION that was not sent");
        }

        _verackReceived = true;
        return HandshakeReply.Nothing;
    }

    /// <summary>
    /// Returns whether the peer may send a message of this type now. Until the handshake is complete, only VERSION and VERACK are allowed.
    /// </summary>
    public bool Admits(MessageType type) => IsEstablished || type is MessageType.Version or MessageType.Verack;

    /// <summary>Refuses a peer that must see this node's VERSION to know why.</summary>
    private HandshakeReply Part(DisconnectReason reason, string detail)
    {
        var refusal = HandshakeReply.Refuse(reason, detail) with { SendVersion = !_versionSent };
        _versionSent = true;
        return refusal;
    }
}

/// <summary>The network of a node, as its VERSION and its log name it.</summary>
/// <param name="Name">The name that is shown to people.</param>
/// <param name="GenesisHash">The 32 bytes of the first block's hash.</param>
public sealed record NetworkIdentity(string Name, ReadOnlyMemory<byte> GenesisHash);

/// <summary>
/// What the connection must do after a step of the <see cref="Handshake"/>: send VERSION, send VERACK, and close if there is a refusal, in
/// this order.
/// </summary>
public readonly record struct HandshakeReply(bool SendVersion, bool SendVerack, DisconnectReason? Refusal, string? Detail)
{
    public static readonly HandshakeReply Nothing;
    public static readonly HandshakeReply Version = new(SendVersion: true, SendVerack: false, null, null);
    public static readonly HandshakeReply Verack = new(SendVersion: false, SendVerack: true, null, null);
    public static readonly HandshakeReply VersionAndVerack = new(SendVersion: true, SendVerack: true, null, null);

    public static HandshakeReply Refuse(DisconnectReason reason, string detail) => new(false, false, reason, detail);
}
