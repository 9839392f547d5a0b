using System.Buffers.Binary;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Peering.Protocol;

/// <summary>VOTES (0x15): signatures of sealers for one block, in one round.</summary>
/// <remarks>
/// spec/wire-protocol 2. 0 u8 kind; 1 u32 height; 5 block hash; 37 list hash; 69 u8 count (1 to 200); 70 count x (key, signature). Only the
/// length is checked here. <see cref="VoteSet.TryRead"/> reads the values, once the message is within the peer's limit.
/// </remarks>
public readonly ref struct VotesMessage(ReadOnlySpan<byte> payload) : IMessage<VotesMessage>
{
    /// <summary>The longest payload, in bytes.</summary>
    public const int MaxLength = VoteSet.MaxLength;

    private const int CountAt = sizeof(byte) + sizeof(uint) + (2 * Hash256.Length);

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Votes;

    /// <summary>The bytes of a <see cref="VoteSet"/>.</summary>
    public ReadOnlySpan<byte> Payload { get; } = payload;

    /// <inheritdoc/>
    public int Length => Payload.Length;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out VotesMessage message, out ProtocolViolation violation)
    {
        violation = payload.Length <= CountAt ? ProtocolViolation.LengthMismatch
            : payload[CountAt] is 0 or > VoteSet.MaxVotes ? ProtocolViolation.CountOutOfRange
            : payload[(CountAt + 1)..].Exactly(payload[CountAt] * Vote.Length);
        message = violation == ProtocolViolation.None ? new VotesMessage(payload) : default;
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => Payload.CopyTo(payload);
}

/// <summary>GET_VOTES (0x16): requests the commits that made a block final, of the lowest such block at or above a height.</summary>
/// <remarks>spec/wire-protocol 2. 0 u32 height.</remarks>
public readonly ref struct GetVotesMessage(uint height) : IMessage<GetVotesMessage>
{
    /// <summary>The exact length of the payload, in bytes.</summary>
    public const int MaxLength = sizeof(uint);

    /// <inheritdoc/>
    public static MessageType Type => MessageType.GetVotes;

    public uint Height { get; } = height;

    /// <inheritdoc/>
    public int Length => MaxLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out GetVotesMessage message, out ProtocolViolation violation)
    {
        violation = payload.Exactly(MaxLength);
        message = violation == ProtocolViolation.None ? new GetVotesMessage(BinaryPrimitives.ReadUInt32BigEndian(payload)) : default;
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => BinaryPrimitives.WriteUInt32BigEndian(payload, Height);
}

/// <summary>NEED_BLOCK (0x1a): a sealer's <see cref="NewBlockRequest"/>.</summary>
/// <remarks>spec/wire-protocol 2. 0 u32 time; 4 key; 36 signature.</remarks>
public readonly ref struct NeedBlockMessage(ReadOnlySpan<byte> payload) : IMessage<NeedBlockMessage>
{
    /// <summary>The exact length of the payload, in bytes.</summary>
    public const int MaxLength = sizeof(uint) + Vote.Length;

    /// <inheritdoc/>
    public static MessageType Type => MessageType.NeedBlock;

    public ReadOnlySpan<byte> Payload { get; } = payload;

    /// <summary>The time of the signature, in Unix seconds.</summary>
    public uint Time => BinaryPrimitives.ReadUInt32BigEndian(Payload);

    public Hash256 Key => new(Payload.Slice(sizeof(uint), Hash256.Length));

    public ReadOnlySpan<byte> Signature => Payload[^Vote.SignatureLength..];

    /// <inheritdoc/>
    public int Length => MaxLength;

    /// <summary>Returns the payload of a request.</summary>
    public static byte[] Encode(uint time, Vote signer)
    {
        Span<byte> seconds = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(seconds, time);
        return [.. seconds, .. signer.Key.ToArray(), .. signer.Signature.Span];
    }

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out NeedBlockMessage message, out ProtocolViolation violation)
    {
        violation = payload.Exactly(MaxLength);
        message = violation == ProtocolViolation.None ? new NeedBlockMessage(payload) : default;
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => Payload.CopyTo(payload);
}

/// <summary>LINKS (0x1b): the keys of the sealers to which the sender is connected (spec/fast-blocks 4).</summary>
/// <remarks>spec/wire-protocol 2. 0 u16 count (1 to 200); 2 count x key.</remarks>
public readonly ref struct LinksMessage(HashList keys) : IMessage<LinksMessage>
{
    /// <summary>The most keys: those of two full lists of sealers.</summary>
    public const int MaxCount = VoteSet.MaxVotes;

    /// <summary>The longest payload, in bytes.</summary>
    public const int MaxLength = sizeof(ushort) + (MaxCount * Hash256.Length);

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Links;

    public HashList Keys { get; } = keys.Within(1, MaxCount);

    /// <inheritdoc/>
    public int Length => Keys.CountedLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out LinksMessage message, out ProtocolViolation violation)
    {
        var isValid = HashList.TryReadCounted(payload, 1, MaxCount, out var keys, out violation);
        message = isValid ? new LinksMessage(keys) : default;
        return isValid;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => Keys.WriteCounted(payload);
}
