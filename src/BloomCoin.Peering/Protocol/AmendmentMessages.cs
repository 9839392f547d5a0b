using System.Buffers.Binary;
using BloomCoin.Chain.Amendments;

namespace BloomCoin.Peering.Protocol;

/// <summary>APPROVALS (0x17): an amendment with signatures of sealers that approve it.</summary>
/// <remarks>
/// spec/wire-protocol 2. Only the length is checked here. <see cref="Proposal.Read(ReadOnlySpan{byte})"/> reads the values, once the
/// message is within the peer's limit.
/// </remarks>
public readonly ref struct ApprovalsMessage(ReadOnlySpan<byte> payload) : IMessage<ApprovalsMessage>
{
    /// <summary>The longest payload, in bytes.</summary>
    public const int MaxLength = Proposal.MaxLength;

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Approvals;

    /// <summary>The bytes of a <see cref="Proposal"/>.</summary>
    public ReadOnlySpan<byte> Payload { get; } = payload;

    /// <inheritdoc/>
    public int Length => Payload.Length;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out ApprovalsMessage message, out ProtocolViolation violation)
    {
        violation = payload.Between(1, MaxLength);
        message = violation == ProtocolViolation.None ? new ApprovalsMessage(payload) : default;
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => Payload.CopyTo(payload);
}

/// <summary>AMENDMENT (0x18): the proof that the network has adopted an amendment.</summary>
/// <remarks>
/// spec/wire-protocol 2. Only the length is checked here. <see cref="AmendmentProof.Read"/> reads the values, once the message is within
/// the peer's limit.
/// </remarks>
public readonly ref struct AmendmentMessage(ReadOnlySpan<byte> payload) : IMessage<AmendmentMessage>
{
    /// <summary>The longest payload, in bytes.</summary>
    public const int MaxLength = AmendmentProof.MaxLength;

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Amendment;

    /// <summary>The bytes of an <see cref="AmendmentProof"/>.</summary>
    public ReadOnlySpan<byte> Payload { get; } = payload;

    /// <inheritdoc/>
    public int Length => Payload.Length;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out AmendmentMessage message, out ProtocolViolation violation)
    {
        violation = payload.Between(1, MaxLength);
        message = violation == ProtocolViolation.None ? new AmendmentMessage(payload) : default;
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => Payload.CopyTo(payload);
}

/// <summary>GET_AMENDMENT (0x19): requests the proof of the first amendment whose stop block is above a height.</summary>
/// <remarks>spec/wire-protocol 2. 0 u32 height.</remarks>
public readonly ref struct GetAmendmentMessage(uint height) : IMessage<GetAmendmentMessage>
{
    /// <summary>The exact length of the payload, in bytes.</summary>
    public const int MaxLength = sizeof(uint);

    /// <inheritdoc/>
    public static MessageType Type => MessageType.GetAmendment;

    /// <summary>The height of a stop block whose proof the sender has; 0 for none.</summary>
    public uint Height { get; } = height;

    /// <inheritdoc/>
    public int Length => MaxLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out GetAmendmentMessage message, out ProtocolViolation violation)
    {
        violation = payload.Exactly(MaxLength);
        message = violation == ProtocolViolation.None ? new GetAmendmentMessage(BinaryPrimitives.ReadUInt32BigEndian(payload)) : default;
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => BinaryPrimitives.WriteUInt32BigEndian(payload, Height);
}
