using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Reflection;
using System.Security.Cryptography;
using BloomCoin.Abstractions;
using Orleans.Serialization;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Codecs;
using Orleans.Serialization.Invocation;

namespace BloomCoin.Client.Connection;

/// <summary>Calls <see cref="IChainGrain.GetIdentity"/>, which all released nodes answer, before Orleans uses a connection.</summary>
/// <remarks>
/// Orleans lets no caller choose the connection of a call, so this class writes the message itself. Each side begins with a length and a
/// preamble. A message has the lengths of its header and body. The header has 4 bytes of flags, 8 bytes of an id, the sending and the
/// target grain, and their silos.
/// </remarks>
internal sealed class NetworkQuestion(Serializer serializer)
{
    /// <summary>Orleans' own limit, in bytes.</summary>
    private const int MaxPreamble = 1024;

    private const uint AlwaysInterleave = 0x4, Direction = 0xF_0000, Request = 0x1_0000, Answer = 0x2_0000;

    /// <summary>The bits of the flags with the kind of an answer. A status only says that the call is still running.</summary>
    private const uint Kind = 0xF0_0000, Success = 0x10_0000, Status = 0x40_0000;

    private static readonly GrainId Chain = GrainId.Create("chain", "0");

    /// <summary>The body of the call, which Orleans has generated.</summary>
    private static readonly object Call = Activator.CreateInstance(typeof(IChainGrain).Assembly.GetTypes().Single(type =>
        type.GetCustomAttributes<CompoundTypeAliasAttribute>()
            .Any(alias => alias.Components is [.., Type grain, "identity"] && grain == typeof(IChainGrain))))!;

    /// <summary>Consumes a preamble, and returns it with its length.</summary>
    public static async Task<byte[]> ReadPreamble(PipeReader input, CancellationToken cancellation)
    {
        while (true)
        {
            var read = await input.ReadAsync(cancellation);
            var bytes = new SequenceReader<byte>(read.Buffer);
            if (bytes.TryReadLittleEndian(out int length))
            {
                if (length is <= 0 or > MaxPreamble) throw new InvalidDataException("the other side does not speak Orleans' protocol");
                if (bytes.TryReadExact(length, out _))
                {
                    var preamble = read.Buffer.Slice(0, bytes.Position).ToArray();
                    input.AdvanceTo(bytes.Position);
                    return preamble;
                }
            }

            AskForMore(input, read);
        }
    }

    /// <summary>Asks after the preambles. Consumes nothing, because messages for the client can come before the answer.</summary>
    /// <param name="gateway">The connection.</param>
    /// <param name="ownPreamble">The preamble that the client has sent, which names it.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="NodeUnreachableException">The node has answered with a failure.</exception>
    public async Task<ChainIdentity> Ask(IDuplexPipe gateway, byte[] ownPreamble, CancellationToken cancellation)
    {
        var id = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
        Write(gateway.Output, id, serializer.Deserialize<Preamble>(ownPreamble.AsSpan(sizeof(int)))!.Sender);
        await gateway.Output.FlushAsync(cancellation);
        while (true)
        {
            var read = await gateway.Input.ReadAsync(cancellation);
            if (FindAnswer(read.Buffer, id) is { } network)
            {
                gateway.Input.AdvanceTo(read.Buffer.Start);   // Orleans ignores the answer to a call that it has not made
                return network;
            }

            AskForMore(gateway.Input, read);
        }
    }

    private static void AskForMore(PipeReader input, ReadResult read)
    {
        if (read.IsCompleted || read.IsCanceled) throw new EndOfStreamException("the connection was closed");
        input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
    }

    private void Write(PipeWriter output, long id, GrainId sender)
    {
        var header = Writer.Create(new ArrayBufferWriter<byte>(), session: null!);
        header.WriteUInt32(Request | AlwaysInterleave);
        header.WriteInt64(id);
        foreach (var part in (IdSpan[])[sender.Type.Value, sender.Key, Chain.Type.Value, Chain.Key]) IdSpanCodec.WriteRaw(ref header, part);
        header.WriteVarUInt32(0);   // no sending silo
        header.WriteVarUInt32(0);   // no target silo
        header.Commit();

        var (lengths, body) = (new byte[2 * sizeof(int)], serializer.SerializeToArray(Call));
        BinaryPrimitives.WriteInt32LittleEndian(lengths, header.Output.WrittenCount);
        BinaryPrimitives.WriteInt32LittleEndian(lengths.AsSpan(sizeof(int)), body.Length);
        output.Write([.. lengths, .. header.Output.WrittenSpan, .. body]);
    }

    private ChainIdentity? FindAnswer(ReadOnlySequence<byte> bytes, long id)
    {
        var frames = new SequenceReader<byte>(bytes);
        while (frames.TryReadLittleEndian(out int headerLength) && frames.TryReadLittleEndian(out int bodyLength)
            && frames.TryReadExact(headerLength, out var header) && frames.TryReadExact(bodyLength, out var body))
        {
            var fields = Reader.Create(header, session: null!);
            var flags = fields.ReadUInt32();
            if ((flags & Direction) != Answer || fields.ReadInt64() != id || (flags & Kind) == Status) continue;
            return (flags & Kind) == Success ? ReadIdentity(body) : throw new NodeUnreachableException(
                (serializer.Deserialize<object>(body) as Response)?.Exception?.Message ?? "no silo has taken the call");
        }

        return null;
    }

    private ChainIdentity ReadIdentity(ReadOnlySequence<byte> body)
    {
        using var session = serializer.SessionPool.GetSession();
        var reader = Reader.Create(body, session);
        var field = reader.ReadFieldHeader();
        var codec = (ResponseCodec)session.CodecProvider.GetCodec<Response<ChainIdentity>>();
        using var response = (Response)codec.ReadRaw(ref reader, ref field);
        return response.GetResult<ChainIdentity>()!;
    }

    /// <summary>The part of Orleans' internal ConnectionPreamble that names the client.</summary>
    [GenerateSerializer, Alias("client.own-preamble.v1")]
    internal sealed class Preamble
    {
        [Id(1)]
        public GrainId Sender { get; init; }
    }
}
