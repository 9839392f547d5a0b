using System.Runtime.InteropServices;
using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.HostileHour;

/// <summary>Creates valid frames, and frames with one error.</summary>
internal static class Frames
{
    private const int ChecksumAt = FrameHeader.Size - 1;

    public static byte[] Of<TMessage>(scoped TMessage message)
        where TMessage : IMessage, allows ref struct
    {
        var frame = new byte[FrameWriter.LengthOf(message)];
        FrameWriter.Write(frame, message);
        return frame;
    }

    /// <summary>Creates a valid frame with any payload.</summary>
    public static byte[] Around(MessageType type, params byte[] payload)
    {
        var frame = new byte[FrameHeader.Size + payload.Length];
        FrameHeader.For(type, payload).Write(frame);
        payload.CopyTo(frame, FrameHeader.Size);
        return frame;
    }

    public static byte[] WithWrongMagic()
    {
        var frame = Of(new PingMessage(1));
        frame[0] ^= 1;
        return frame;
    }

    public static byte[] WithWrongChecksum()
    {
        var frame = Of(new PingMessage(1));
        frame[ChecksumAt] ^= 1;
        return frame;
    }

    /// <summary>Creates a header that announces 4 GiB, without a payload.</summary>
    public static byte[] WithWrongLength()
    {
        var header = new byte[FrameHeader.Size];
        new FrameHeader(MessageType.Block, uint.MaxValue, 0).Write(header);
        return header;
    }

    public static byte[] Version(ulong nonce, NodeServices services, uint claims) => Of(new VersionMessage
    {
        Version = VersionMessage.CurrentVersion,
        Services = services,
        Timestamp = 0,
        Receiver = default,
        Sender = default,
        Nonce = nonce,
        UserAgent = "/stranger:1/"u8,
        StartHeight = claims,
    });

    /// <summary>Creates 63 phases with their correct coherence.</summary>
    public static byte[] Phase(uint height, ushort[] phases) =>
        Of(new PhaseMessage(height, (float)BloomCoin.Phases.OrderParameter.Of(phases).R, MemoryMarshal.AsBytes<ushort>(phases)));

    public static byte[] GetBlocks(params ReadOnlySpan<Hash256> hashes)
    {
        var bytes = new byte[hashes.Length * Hash256.Length];
        for (var index = 0; index < hashes.Length; index++) hashes[index].CopyTo(bytes.AsSpan(index * Hash256.Length));
        return Of(new GetBlocksMessage(new ItemList<ReadOnlySpan<byte>, HashLayout>(bytes)));
    }

    public static byte[] Headers(uint start, byte[] headers) =>
        Of(new HeadersMessage(start, new ItemList<ReadOnlySpan<byte>, HeaderLayout>(headers)));

    public static byte[] NotFound(byte[] hashes) =>
        Of(new NotFoundMessage(MessageType.Block, new ItemList<ReadOnlySpan<byte>, HashLayout>(hashes)));

    public static byte[] Repeated(int times, byte[] frame) => [.. Enumerable.Repeat(frame, times).SelectMany(bytes => bytes)];
}
