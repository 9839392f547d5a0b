using System.Buffers.Binary;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Peering.Protocol;

/// <summary>GET_NODE_ID (0x1d): asks the peer to prove its node ID (spec/finality 4.3).</summary>
/// <remarks>spec/wire-protocol 2. 0 challenge (32).</remarks>
public readonly ref struct GetNodeIdMessage(Hash256 challenge) : IMessage<GetNodeIdMessage>
{
    /// <summary>The exact length of the payload, in bytes.</summary>
    public const int MaxLength = Hash256.Length;

    /// <inheritdoc/>
    public static MessageType Type => MessageType.GetNodeId;

    /// <summary>Random bytes, so that no earlier answer fits.</summary>
    public Hash256 Challenge { get; } = challenge;

    /// <inheritdoc/>
    public int Length => MaxLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out GetNodeIdMessage message, out ProtocolViolation violation)
    {
        violation = payload.Exactly(MaxLength);
        message = violation == ProtocolViolation.None ? new GetNodeIdMessage(new Hash256(payload)) : default;
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => Challenge.CopyTo(payload);
}

/// <summary>NODE_ID (0x1c): the sender's node ID, with the signature of a <see cref="NodeIdProof"/>.</summary>
/// <remarks>spec/wire-protocol 2. 0 u32 final height; 4 ID (32); 36 signature (64).</remarks>
public readonly ref struct NodeIdMessage(uint finalHeight, Hash256 id, ReadOnlySpan<byte> signature) : IMessage<NodeIdMessage>
{
    /// <summary>The exact length of the payload, in bytes.</summary>
    public const int MaxLength = SignatureOffset + 64;

    private const int SignatureOffset = sizeof(uint) + Hash256.Length;

    /// <inheritdoc/>
    public static MessageType Type => MessageType.NodeId;

    public uint FinalHeight { get; } = finalHeight;

    public Hash256 Id { get; } = id;

    public ReadOnlySpan<byte> Signature { get; } = signature;

    /// <inheritdoc/>
    public int Length => MaxLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out NodeIdMessage message, out ProtocolViolation violation)
    {
        violation = payload.Exactly(MaxLength);
        message = violation != ProtocolViolation.None ? default : new NodeIdMessage(
            BinaryPrimitives.ReadUInt32BigEndian(payload), new Hash256(payload[sizeof(uint)..SignatureOffset]), payload[SignatureOffset..]);
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload)
    {
        BinaryPrimitives.WriteUInt32BigEndian(payload, FinalHeight);
        Id.CopyTo(payload[sizeof(uint)..]);
        Signature.CopyTo(payload[SignatureOffset..]);
    }
}
