using System.Buffers;

namespace BloomCoin.Peering.Tests.Protocol;

/// <summary>Compares frames with bytes that were written by hand from spec/wire-protocol 1. The checksums come from sha256sum.</summary>
public sealed class FrameLayoutTests
{
    private const string VerackFrame = "424c4300 02 00000000 00000000e3b0c442";
    private const string PingFrame = "424c4300 42 00000008 00000000a6bb133c 000000000000002a";

    [Fact]   // spec/wire-protocol 1: magic, type, length, and 4 bytes of SHA-256 in a field of 8
    public void An_empty_message_is_seventeen_bytes() =>
        Assert.Equal(Hex.Bytes(VerackFrame), Written(default(VerackMessage)));

    [Fact]   // spec/wire-protocol 1: the payload starts at offset 17
    public void A_payload_follows_the_header() =>
        Assert.Equal(Hex.Bytes(PingFrame), Written(new PingMessage(42)));

    [Fact]   // spec/wire-protocol 4.1: a PHASE takes 151 bytes on the wire
    public void A_phase_frame_is_151_bytes() => Assert.Equal(151, Samples.Frame(MessageType.Phase).Length);

    [Fact]   // spec/wire-protocol 1
    public void The_header_reads_its_fields_at_their_offsets()
    {
        Assert.True(FrameHeader.TryRead(Hex.Bytes("01020304 30 05060708 090a0b0c0d0e0f10"), out var header));
        Assert.Equal(new FrameHeader(MessageType.Phase, 0x05060708, 0x090A0B0C0D0E0F10), header);
    }

    [Theory, MemberData(nameof(Samples.Types), MemberType = typeof(Samples))]   // spec/wire-protocol 1
    public void Every_type_is_framed_and_read_back(MessageType type)
    {
        var bytes = Samples.Frame(type);
        Assert.Equal(FrameStatus.Complete, FrameReader.TryRead(bytes, out var frame, out var violation));
        Assert.Equal(ProtocolViolation.None, violation);
        Assert.Equal(type, frame.Type);
        Assert.Equal(bytes.Length, frame.Length);
        Assert.Equal(Samples.Payload(type), frame.Payload.ToArray());
    }

    private static byte[] Written<TMessage>(TMessage message)
        where TMessage : IMessage, allows ref struct
    {
        var output = new ArrayBufferWriter<byte>();
        FrameWriter.Write(output, message);
        return output.WrittenSpan.ToArray();
    }
}
