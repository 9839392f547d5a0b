using CsCheck;

namespace BloomCoin.Peering.Tests.Protocol;

/// <summary>The reader returns a status for any bytes and never throws.</summary>
public sealed class FrameMutationTests
{
    [Theory, MemberData(nameof(Samples.Types), MemberType = typeof(Samples))]   // spec/wire-protocol 1 and 2
    public void Every_other_value_of_every_byte_has_the_verdict_of_its_field(MessageType type)
    {
        var frame = Samples.Frame(type);
        for (var position = 0; position < frame.Length; position++)
        {
            var original = frame[position];
            for (var change = 1; change <= byte.MaxValue; change++)
            {
                frame[position] = (byte)(original ^ change);
                AssertVerdict(position, frame);
            }

            frame[position] = original;
        }
    }

    [Theory, MemberData(nameof(Samples.Types), MemberType = typeof(Samples))]   // spec/wire-protocol 2
    public void A_payload_changed_and_summed_again_is_valid_or_breaks_a_named_rule(MessageType type)
    {
        var codec = Codec.All[type];
        var payload = Samples.Payload(type);
        for (var position = 0; position < payload.Length; position++)
        {
            var original = payload[position];
            for (var change = 1; change <= byte.MaxValue; change++)
            {
                payload[position] = (byte)(original ^ change);
                if (codec.Judge(payload) == ProtocolViolation.None) AssertRewritten(codec, payload);
            }

            payload[position] = original;
        }
    }

    [Theory, MemberData(nameof(Samples.Types), MemberType = typeof(Samples))]   // spec/wire-protocol 2: malformed, except for types of variable length
    public void A_payload_cut_short_is_valid_or_breaks_a_named_rule(MessageType type)
    {
        var codec = Codec.All[type];
        var payload = Samples.Payload(type);
        for (var length = 0; length < payload.Length; length++)
        {
            var verdict = codec.Judge(payload[..length]);
            var mayBeShorter = type switch
            {
                MessageType.Block => length >= 92,      // the bytes after the header are opaque
                MessageType.Tx => length >= 1,          // the bytes are opaque
                MessageType.Approvals or MessageType.Amendment => length >= 1,   // the gateway reads the values
                MessageType.Mempool => length == 0,     // the request for an inventory
                _ => false,
            };
            Assert.Equal(mayBeShorter ? ProtocolViolation.None : ProtocolViolation.LengthMismatch, verdict);
        }
    }

    [Fact]
    public void Garbage_has_a_verdict() =>
        Gen.Byte.Array[0, 400].Seeded().Sample(bytes =>
        {
            Assert.True(Enum.IsDefined(FrameReader.TryRead(bytes, out _, out _)));
            foreach (var codec in Codec.All.Values)
            {
                if (codec.Judge(bytes) == ProtocolViolation.None) AssertRewritten(codec, bytes);
            }
        });

    [Fact]   // with the correct magic, random bytes reach the later checks
    public void Garbage_behind_the_right_magic_has_a_verdict() =>
        Gen.Byte.Array[0, 400].Seeded().Sample(bytes =>
        {
            byte[] received = [0x42, 0x4C, 0x43, 0x00, .. bytes];
            var status = FrameReader.TryRead(received, out var frame, out var violation);
            Assert.Equal(status == FrameStatus.Violation, violation != ProtocolViolation.None);
            Assert.InRange(frame.Length, status == FrameStatus.Violation ? 0 : 17, 17 + MessageCaps.MaxMessageSize);
        });

    private static void AssertVerdict(int position, byte[] frame)
    {
        var status = FrameReader.TryRead(frame, out var seen, out var violation);
        switch (position)
        {
            case < 4:
                Assert.Equal((FrameStatus.Violation, ProtocolViolation.WrongMagic), (status, violation));
                break;
            case 4 when status == FrameStatus.Complete:   // the frame now has another type, whose reader gets this payload
                Codec.All[seen.Type].Judge(seen.Payload.ToArray());
                break;
            case 4:
                Assert.True(status == FrameStatus.Skip || violation == ProtocolViolation.LengthOverCap);
                break;
            case < 9:
                var refused = violation is ProtocolViolation.LengthOverCap or ProtocolViolation.BadChecksum;
                Assert.True(refused || status == FrameStatus.Incomplete);
                break;
            default:
                Assert.Equal((FrameStatus.Violation, ProtocolViolation.BadChecksum), (status, violation));
                break;
        }
    }

    // Writing an accepted message again gives the same bytes, except for additional fields at the end of a VERSION.
    private static void AssertRewritten(Codec codec, byte[] payload)
    {
        var written = codec.Rewrite(payload);
        Assert.Equal(codec.Type == MessageType.Version ? payload[..written.Length] : payload, written);
    }
}
