using System.Buffers.Binary;
using BloomCoin.Chain;

namespace BloomCoin.Peering.Protocol;

/// <summary>BLOCK (0x10): one block, in answer to GET_BLOCKS or unsolicited when it is new.</summary>
/// <remarks>spec/wire-protocol 2 and 5. The block is opaque here; its layout is in spec/chain 6.1.</remarks>
public readonly ref struct BlockMessage(ReadOnlySpan<byte> block) : IMessage<BlockMessage>
{
    /// <summary>The longest payload: 32 MiB.</summary>
    public const int MaxLength = Constants.MaxBlockLength;

    /// <summary>The shortest payload: the block's header.</summary>
    public const int MinLength = HeaderLayout.Size;

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Block;

    /// <summary>The whole block.</summary>
    public ReadOnlySpan<byte> Block { get; } = block;

    /// <summary>The first 92 bytes, from which the block's hash follows.</summary>
    public ReadOnlySpan<byte> Header => Block[..HeaderLayout.Size];

    /// <inheritdoc/>
    public int Length => Block.Length;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out BlockMessage message, out ProtocolViolation violation)
    {
        violation = payload.Between(MinLength, MaxLength);
        message = violation == ProtocolViolation.None ? new BlockMessage(payload) : default;
        return violation == ProtocolViolation.None;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => Block.CopyTo(payload);
}

/// <summary>
/// GET_BLOCKS (0x11): requests blocks by hash. Answered with one BLOCK per known hash, in the order requested, then NOT_FOUND for the rest.
/// </summary>
/// <remarks>spec/wire-protocol 2 and 5. 0 u16 count (1 to 500); 2 count x 32-byte block hash.</remarks>
public readonly ref struct GetBlocksMessage(HashList hashes) : IMessage<GetBlocksMessage>
{
    /// <summary>The largest number of hashes; the smallest is 1.</summary>
    public const int MaxCount = 500;

    /// <summary>The longest payload, in bytes.</summary>
    public const int MaxLength = sizeof(ushort) + MaxCount * HashLayout.Size;   // 16 002

    /// <inheritdoc/>
    public static MessageType Type => MessageType.GetBlocks;

    /// <summary>The requested block hashes.</summary>
    public HashList Hashes { get; } = hashes.Within(1, MaxCount);

    /// <inheritdoc/>
    public int Length => Hashes.CountedLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out GetBlocksMessage message, out ProtocolViolation violation)
    {
        var read = HashList.TryReadCounted(payload, 1, MaxCount, out var hashes, out violation);
        message = read ? new GetBlocksMessage(hashes) : default;
        return read;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload) => Hashes.WriteCounted(payload);
}

/// <summary>HEADERS (0x12): headers of the sender's best chain, in answer to GET_HEADERS. 1 to 8 unsolicited headers announce new blocks.</summary>
/// <remarks>spec/wire-protocol 2 and 5. 0 u32 start_height; 4 u16 count (0 to 2000); 6 count x 92-byte header, heights ascending.</remarks>
public readonly ref struct HeadersMessage(uint startHeight, HeaderList headers) : IMessage<HeadersMessage>
{
    /// <summary>The largest number of headers. 0 headers mean that the sender's chain ends before the requested height.</summary>
    public const int MaxCount = 2000;

    /// <summary>The largest number of headers in an announcement (spec/wire-protocol 5.4).</summary>
    public const int MaxAnnounced = 8;

    /// <summary>The longest payload, in bytes.</summary>
    public const int MaxLength = CountOffset + sizeof(ushort) + MaxCount * HeaderLayout.Size;   // 184 006

    private const int CountOffset = sizeof(uint);

    /// <inheritdoc/>
    public static MessageType Type => MessageType.Headers;

    /// <summary>The height of the first header.</summary>
    public uint StartHeight { get; } = startHeight;

    /// <summary>The headers, 92 opaque bytes each.</summary>
    public HeaderList Headers { get; } = headers.Within(0, MaxCount);

    /// <inheritdoc/>
    public int Length => CountOffset + Headers.CountedLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out HeadersMessage message, out ProtocolViolation violation)
    {
        message = default;
        violation = ProtocolViolation.LengthMismatch;
        if (payload.Length < CountOffset) return false;
        if (!HeaderList.TryReadCounted(payload[CountOffset..], 0, MaxCount, out var headers, out violation)) return false;

        message = new HeadersMessage(BinaryPrimitives.ReadUInt32BigEndian(payload), headers);
        return true;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload)
    {
        BinaryPrimitives.WriteUInt32BigEndian(payload, StartHeight);
        Headers.WriteCounted(payload[CountOffset..]);
    }
}

/// <summary>GET_HEADERS (0x13): requests headers of the best chain by height. Answered with HEADERS.</summary>
/// <remarks>spec/wire-protocol 2 and 5. 0 u32 start_height; 4 u32 count (1 to 2000).</remarks>
public readonly ref struct GetHeadersMessage(uint startHeight, uint count) : IMessage<GetHeadersMessage>
{
    /// <summary>The largest number of headers that can be requested, which is what one HEADERS holds; the smallest is 1.</summary>
    public const uint MaxCount = HeadersMessage.MaxCount;

    /// <summary>The exact length of the payload, in bytes.</summary>
    public const int MaxLength = CountOffset + sizeof(uint);   // 8

    private const int CountOffset = sizeof(uint);

    /// <inheritdoc/>
    public static MessageType Type => MessageType.GetHeaders;

    /// <summary>The height of the first header requested.</summary>
    public uint StartHeight { get; } = startHeight;

    /// <summary>The number of headers requested. The answer holds fewer where the chain ends.</summary>
    public uint Count { get; } = InRange(count)
        ? count
        : throw new ArgumentOutOfRangeException(nameof(count), count, "1 to 2000 headers can be asked for.");

    /// <inheritdoc/>
    public int Length => MaxLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out GetHeadersMessage message, out ProtocolViolation violation)
    {
        message = default;
        violation = payload.Exactly(MaxLength);
        if (violation != ProtocolViolation.None) return false;

        var count = BinaryPrimitives.ReadUInt32BigEndian(payload[CountOffset..]);
        violation = InRange(count) ? ProtocolViolation.None : ProtocolViolation.CountOutOfRange;
        if (violation != ProtocolViolation.None) return false;

        message = new GetHeadersMessage(BinaryPrimitives.ReadUInt32BigEndian(payload), count);
        return true;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload)
    {
        BinaryPrimitives.WriteUInt32BigEndian(payload, StartHeight);
        BinaryPrimitives.WriteUInt32BigEndian(payload[CountOffset..], Count);
    }

    private static bool InRange(uint count) => count is >= 1 and <= MaxCount;
}

/// <summary>NOT_FOUND (0x14, an extension): items requested with GET_BLOCKS or GET_TX that the sender does not have.</summary>
/// <remarks>
/// spec/wire-protocol 2 and 5. 0 u8 requested type, BLOCK (0x10) or TX (0x20); 1 u16 count (1 to 1000); 3 count x 32-byte hash.
/// Without this message a requester would have to wait for its timeout.
/// </remarks>
public readonly ref struct NotFoundMessage(MessageType asked, HashList hashes) : IMessage<NotFoundMessage>
{
    /// <summary>The largest number of hashes; the smallest is 1.</summary>
    public const int MaxCount = 1000;

    /// <summary>The longest payload, in bytes.</summary>
    public const int MaxLength = CountOffset + sizeof(ushort) + MaxCount * HashLayout.Size;   // 32 003

    private const int CountOffset = sizeof(byte);

    /// <inheritdoc/>
    public static MessageType Type => MessageType.NotFound;

    /// <summary>The requested type: <see cref="MessageType.Block"/> or <see cref="MessageType.Tx"/>.</summary>
    public MessageType Asked { get; } = CanBeAsked(asked)
        ? asked
        : throw new ArgumentOutOfRangeException(nameof(asked), asked, "Only BLOCK and TX are asked for by hash.");

    /// <summary>The block hashes or txids that were not found.</summary>
    public HashList Hashes { get; } = hashes.Within(1, MaxCount);

    /// <inheritdoc/>
    public int Length => CountOffset + Hashes.CountedLength;

    /// <inheritdoc/>
    public static bool TryRead(ReadOnlySpan<byte> payload, out NotFoundMessage message, out ProtocolViolation violation)
    {
        message = default;
        violation = ProtocolViolation.LengthMismatch;
        if (payload.Length < CountOffset) return false;

        violation = ProtocolViolation.InvalidNotFoundType;
        var asked = (MessageType)payload[0];
        if (!CanBeAsked(asked)) return false;
        if (!HashList.TryReadCounted(payload[CountOffset..], 1, MaxCount, out var hashes, out violation)) return false;

        message = new NotFoundMessage(asked, hashes);
        return true;
    }

    /// <inheritdoc/>
    public void Write(Span<byte> payload)
    {
        payload[0] = (byte)Asked;
        Hashes.WriteCounted(payload[CountOffset..]);
    }

    private static bool CanBeAsked(MessageType type) => type is MessageType.Block or MessageType.Tx;
}
