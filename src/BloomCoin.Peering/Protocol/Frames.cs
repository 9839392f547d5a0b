using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using BloomCoin.Chain;

namespace BloomCoin.Peering.Protocol;

/// <summary>The frame at the start of a receive buffer, as far as <see cref="FrameReader"/> can read it. A view: valid only while the buffer is.</summary>
public readonly ref struct Frame
{
    internal Frame(MessageType type, int length, ReadOnlySpan<byte> payload)
    {
        Type = type;
        Length = length;
        Payload = payload;
    }

    /// <summary>The message type; zero until the header has arrived.</summary>
    public MessageType Type { get; }

    /// <summary>
    /// Length of the whole frame, header included: the bytes to consume when it is complete, to discard when it is skipped, and to wait
    /// for when it is incomplete (17 until the header has arrived). Zero for a violation.
    /// </summary>
    public int Length { get; }

    /// <summary>The payload, its checksum verified. Empty unless the frame is complete.</summary>
    public ReadOnlySpan<byte> Payload { get; }
}

/// <summary>The 17-byte header before every payload, not validated yet.</summary>
/// <remarks>spec/wire-protocol 1, all big-endian: 0 magic (4); 4 type (1); 5 payload length (4); 9 checksum (8); 17 the payload.</remarks>
/// <param name="Type">The message type; this version may not know it.</param>
/// <param name="PayloadLength">The announced payload length. Untrusted: a peer can state 4 GiB.</param>
/// <param name="Checksum">See <see cref="FrameChecksum"/>.</param>
public readonly record struct FrameHeader(MessageType Type, uint PayloadLength, ulong Checksum)
{
    /// <summary>Bytes on the wire.</summary>
    public const int Size = TypeOffset + sizeof(byte) + sizeof(uint) + sizeof(ulong);   // 17

    private const int TypeOffset = sizeof(uint);
    private const int LengthOffset = TypeOffset + sizeof(byte);
    private const int ChecksumOffset = LengthOffset + sizeof(uint);

    /// <summary>The first four bytes of every frame, on all networks: <c>42 4C 43 00</c>. VERSION tells networks apart.</summary>
    public static ReadOnlySpan<byte> Magic => "BLC\0"u8;

    /// <summary>Creates the header for an encoded payload, so that a sender can send both without copying the payload.</summary>
    public static FrameHeader For(MessageType type, ReadOnlySpan<byte> payload) => new(type, (uint)payload.Length, FrameChecksum.Of(payload));

    /// <summary>Returns whether received bytes match the magic as far as they go, so that another protocol is detected at its first byte.</summary>
    public static bool HasMagic(ReadOnlySpan<byte> received)
    {
        var compared = Math.Min(received.Length, Magic.Length);
        return received[..compared].SequenceEqual(Magic[..compared]);
    }

    /// <summary>Reads the fields after the magic, which is not checked; false while fewer than <see cref="Size"/> bytes have arrived.</summary>
    public static bool TryRead(ReadOnlySpan<byte> received, out FrameHeader header)
    {
        if (received.Length < Size)
        {
            header = default;
            return false;
        }

        header = new FrameHeader(
            (MessageType)received[TypeOffset],
            BinaryPrimitives.ReadUInt32BigEndian(received[LengthOffset..]),
            BinaryPrimitives.ReadUInt64BigEndian(received[ChecksumOffset..]));
        return true;
    }

    /// <summary>Writes the 17 bytes at the start of <paramref name="output"/>.</summary>
    public void Write(Span<byte> output)
    {
        BinaryPrimitives.WriteUInt64BigEndian(output[ChecksumOffset..], Checksum);
        Magic.CopyTo(output);
        output[TypeOffset] = (byte)Type;
        BinaryPrimitives.WriteUInt32BigEndian(output[LengthOffset..], PayloadLength);
    }
}

/// <summary>The checksum of a payload: the first 4 bytes of its SHA-256, widened to the 8 bytes of the header's field.</summary>
/// <remarks>
/// spec/wire-protocol 1. Big-endian, so the field's upper four bytes are zero. Receivers reject any other value there.
/// Hashing is most of the cost of receiving a small message, so payloads of up to 1 KB use <see cref="OpenSslSha256"/>. For longer ones the hash
/// state is kept per thread: the one-shot SHA256.HashData allocates and frees a native state on every call (725 ns instead of 559 for 134 bytes).
/// </remarks>
public static class FrameChecksum
{
    [ThreadStatic]
    private static IncrementalHash? s_hash;

    /// <summary>Computes the checksum as the header carries it. Allocates nothing after a thread's first call.</summary>
    public static ulong Of(ReadOnlySpan<byte> payload)
    {
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        return OpenSslSha256.TryHash(payload, digest) ? BinaryPrimitives.ReadUInt32BigEndian(digest) : OfAny(payload);
    }

    /// <summary>Computes the checksum with .NET's implementation only.</summary>
    internal static ulong OfAny(ReadOnlySpan<byte> payload)
    {
        var hash = s_hash ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        hash.AppendData(payload);
        hash.GetHashAndReset(digest);
        return BinaryPrimitives.ReadUInt32BigEndian(digest);
    }
}

/// <summary>Finds the frame at the start of a receive buffer without copying or allocating. Never throws, whatever the bytes are.</summary>
/// <remarks>
/// spec/wire-protocol 1 and 2. The order of the checks is fixed, so that a frame gets the same verdict however the network splits it: magic,
/// length cap and the upper half of the checksum field (all from the header), then the checksum itself.
/// </remarks>
public static class FrameReader
{
    /// <summary>Reads the frame at the start of <paramref name="received"/>.</summary>
    /// <param name="received">Bytes that have arrived and are not consumed yet; they may hold more than one frame.</param>
    /// <param name="frame">The frame; its payload is a slice of <paramref name="received"/>.</param>
    /// <param name="violation">The broken rule when the result is <see cref="FrameStatus.Violation"/>.</param>
    public static FrameStatus TryRead(ReadOnlySpan<byte> received, out Frame frame, out ProtocolViolation violation)
    {
        if (!FrameHeader.HasMagic(received)) return Refuse(ProtocolViolation.WrongMagic, default, out frame, out violation);
        if (!FrameHeader.TryRead(received, out var header)) return Wait(default, FrameHeader.Size, out frame, out violation);

        var known = MessageCaps.TryGet(header.Type, out var cap);
        if (header.PayloadLength > (uint)cap) return Refuse(ProtocolViolation.LengthOverCap, header.Type, out frame, out violation);

        var payloadLength = (int)header.PayloadLength;
        var length = FrameHeader.Size + payloadLength;
        violation = ProtocolViolation.None;
        if (!known)
        {
            frame = new Frame(header.Type, length, default);
            return FrameStatus.Skip;
        }

        if (header.Checksum > uint.MaxValue) return Refuse(ProtocolViolation.BadChecksum, header.Type, out frame, out violation);
        if (received.Length < length) return Wait(header.Type, length, out frame, out violation);

        var payload = received.Slice(FrameHeader.Size, payloadLength);
        if (FrameChecksum.Of(payload) != header.Checksum)
        {
            return Refuse(ProtocolViolation.BadChecksum, header.Type, out frame, out violation);
        }

        frame = new Frame(header.Type, length, payload);
        return FrameStatus.Complete;
    }

    private static FrameStatus Wait(MessageType type, int length, out Frame frame, out ProtocolViolation violation)
    {
        frame = new Frame(type, length, default);
        violation = ProtocolViolation.None;
        return FrameStatus.Incomplete;
    }

    private static FrameStatus Refuse(ProtocolViolation rule, MessageType type, out Frame frame, out ProtocolViolation violation)
    {
        frame = new Frame(type, 0, default);
        violation = rule;
        return FrameStatus.Violation;
    }
}

/// <summary>The verdict on the bytes at the start of a receive buffer.</summary>
public enum FrameStatus : byte
{
    /// <summary>Valid so far but incomplete: wait until <see cref="Frame.Length"/> bytes have arrived.</summary>
    Incomplete = 0,

    /// <summary>Complete and valid: handle the payload, then consume <see cref="Frame.Length"/> bytes.</summary>
    Complete,

    /// <summary>
    /// An unknown type of at most 32 MiB, from a later protocol version. Discard <see cref="Frame.Length"/> bytes as they arrive, without
    /// buffering them. The checksum is not verified.
    /// </summary>
    Skip,

    /// <summary>A rule is broken. Nothing that follows on this connection can be trusted: close it.</summary>
    Violation,
}

/// <summary>Writes whole frames. To send a batch, write several frames to the same output (spec/wire-protocol 1).</summary>
public static class FrameWriter
{
    /// <summary>Returns the length of the frame that carries <paramref name="message"/>.</summary>
    public static int LengthOf<TMessage>(scoped TMessage message)
        where TMessage : IMessage, allows ref struct =>
        FrameHeader.Size + message.Length;

    /// <summary>Encodes <paramref name="message"/> directly into the output's memory.</summary>
    public static void Write<TMessage>(IBufferWriter<byte> output, scoped TMessage message)
        where TMessage : IMessage, allows ref struct =>
        output.Advance(Write(output.GetSpan(LengthOf(message)), message));

    /// <summary>Encodes <paramref name="message"/> at the start of <paramref name="output"/> and returns the number of bytes written.</summary>
    public static int Write<TMessage>(Span<byte> output, scoped TMessage message)
        where TMessage : IMessage, allows ref struct
    {
        var payload = output.Slice(FrameHeader.Size, message.Length);
        message.Write(payload);
        FrameHeader.For(TMessage.Type, payload).Write(output);
        return FrameHeader.Size + payload.Length;
    }

    /// <summary>Writes a frame around a payload that is already encoded, such as a stored block or a PHASE for many peers.</summary>
    /// <exception cref="ArgumentException">The payload is longer than its type allows: every receiver would disconnect.</exception>
    public static void Write(IBufferWriter<byte> output, MessageType type, ReadOnlySpan<byte> payload)
    {
        MessageCaps.TryGet(type, out var cap);
        if (payload.Length > cap) throw new ArgumentException($"{type} holds at most {cap} bytes, not {payload.Length}.", nameof(payload));

        FrameHeader.For(type, payload).Write(output.GetSpan(FrameHeader.Size));
        output.Advance(FrameHeader.Size);
        output.Write(payload);
    }
}

/// <summary>The longest payload of each type (spec/wire-protocol 2). The frame reader refuses longer ones from the header, before it buffers a byte.</summary>
public static class MessageCaps
{
    /// <summary>32 MiB (<c>max_message_size</c>): the cap for BLOCK and for unknown types.</summary>
    public const int MaxMessageSize = Constants.MaxBlockLength;

    private const int Unknown = -1;

    // Indexed by type byte, because the frame reader looks a cap up for every frame.
    private static readonly int[] ByType = [.. Enumerable.Range(0, byte.MaxValue + 1).Select(type => Cap((MessageType)type))];

    /// <summary>Gets the cap in bytes. Returns false for an unknown type, whose cap is <see cref="MaxMessageSize"/>.</summary>
    public static bool TryGet(MessageType type, out int cap)
    {
        cap = ByType[(byte)type];
        if (cap != Unknown) return true;

        cap = MaxMessageSize;
        return false;
    }

    private static int Cap(MessageType type) => type switch
    {
        MessageType.Version => VersionMessage.MaxLength,
        MessageType.Verack => VerackMessage.MaxLength,
        MessageType.Block => BlockMessage.MaxLength,
        MessageType.GetBlocks => GetBlocksMessage.MaxLength,
        MessageType.Headers => HeadersMessage.MaxLength,
        MessageType.GetHeaders => GetHeadersMessage.MaxLength,
        MessageType.NotFound => NotFoundMessage.MaxLength,
        MessageType.Votes => VotesMessage.MaxLength,
        MessageType.GetVotes => GetVotesMessage.MaxLength,
        MessageType.Approvals => ApprovalsMessage.MaxLength,
        MessageType.Amendment => AmendmentMessage.MaxLength,
        MessageType.GetAmendment => GetAmendmentMessage.MaxLength,
        MessageType.NeedBlock => NeedBlockMessage.MaxLength,
        MessageType.Links => LinksMessage.MaxLength,
        MessageType.NodeId => NodeIdMessage.MaxLength,
        MessageType.GetNodeId => GetNodeIdMessage.MaxLength,
        MessageType.Tx => TxMessage.MaxLength,
        MessageType.GetTx => GetTxMessage.MaxLength,
        MessageType.Mempool => MempoolMessage.MaxLength,
        MessageType.Phase => PhaseMessage.MaxLength,
        MessageType.GetPhase => GetPhaseMessage.MaxLength,
        MessageType.Coherence => CoherenceMessage.MaxLength,
        MessageType.Addr => AddrMessage.MaxLength,
        MessageType.GetAddr => GetAddrMessage.MaxLength,
        MessageType.Ping => PingMessage.MaxLength,
        MessageType.Pong => PongMessage.MaxLength,
        _ => Unknown,
    };
}
