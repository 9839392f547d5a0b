using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Buffers;

namespace BloomCoin.Grains.Access;

/// <summary>Closes a connection to the client port when the client speaks in the name of a silo or of a grain.</summary>
/// <remarks>
/// Orleans believes the sender that a message names, and does not tell a call filter through which port the message came. So this class
/// reads the beginning of each frame before Orleans does. A connection begins with a length and a preamble. Each message then has the
/// lengths of its header and body, and the header begins with 4 bytes of flags, 8 bytes of an id, and the sender.
/// </remarks>
public sealed class ClientPort : PipeReader, IDuplexPipe
{
    /// <summary>Orleans' own limit, in bytes.</summary>
    private const int MaxPreamble = 1024;

    /// <summary>The bits of the flags with the direction of a message, and their values for calls.</summary>
    private const uint Direction = 0xF_0000, Request = 0x1_0000, OneWay = 0x3_0000;

    private readonly PipeReader _input;
    private readonly Serializer _serializer;
    private ReadOnlySequence<byte> _buffer;
    private bool _hasPreamble;

    /// <summary>The length of the checked frames at the start of the buffer.</summary>
    private long _checked;

    internal ClientPort(IDuplexPipe transport, Serializer serializer) =>
        (_input, Output, _serializer) = (transport.Input, transport.Output, serializer);

    public PipeReader Input => this;

    public PipeWriter Output { get; }

    /// <summary>Adds the check to the connections of clients. Call it after TLS was added.</summary>
    public static void Guard(IConnectionBuilder connections) => connections.Use(next => connection =>
    {
        connection.Transport = new ClientPort(connection.Transport, connections.ApplicationServices.GetRequiredService<Serializer>());
        return next(connection);
    });

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var result = await _input.ReadAsync(cancellationToken);
            _buffer = result.Buffer;
            _hasPreamble = _hasPreamble || CheckPreamble();
            if (_hasPreamble) CheckMessages();
            if (_hasPreamble || result.IsCompleted || result.IsCanceled) return result;
            _input.AdvanceTo(_buffer.Start, _buffer.End);   // Orleans would consume the length of an incomplete preamble
        }
    }

    public override bool TryRead(out ReadResult result) => throw new NotSupportedException();

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _checked -= _buffer.Slice(0, consumed).Length;
        _input.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    /// <summary>Returns whether a sender is outside the silos. A silo's code that is no grain calls as a "hosted" client.</summary>
    public static bool IsApplication(GrainId sender) => sender.IsClient() && !sender.Key.AsSpan().StartsWith("hosted-"u8);

    /// <summary>Returns false while the preamble is incomplete. With a silo's name in it, a client would get that silo's answers.</summary>
    private bool CheckPreamble()
    {
        var frame = new SequenceReader<byte>(_buffer);
        if (!frame.TryReadLittleEndian(out int length)) return false;
        Require(length is > 0 and <= MaxPreamble, "does not speak Orleans' protocol, or uses TLS where the silo does not");
        if (!frame.TryReadExact(length, out var preamble)) return false;
        Require(_serializer.Deserialize<Preamble>(preamble) is { } hello && IsApplication(hello.Sender), "has connected as a silo");
        _checked = frame.Consumed;
        return true;
    }

    /// <summary>Checks the complete messages. Orleans reads no others, and refuses lengths above its limits.</summary>
    private void CheckMessages()
    {
        var frames = new SequenceReader<byte>(_buffer);
        frames.Advance(_checked);
        while (frames.TryReadLittleEndian(out int headerLength) && frames.TryReadLittleEndian(out int bodyLength))
        {
            Require(headerLength > 0 && bodyLength >= 0, "has sent an invalid length");
            if (!frames.TryReadExact(headerLength, out var header) || !frames.TryReadExact(bodyLength, out _)) return;
            CheckHeader(header);
            _checked = frames.Consumed;
        }
    }

    private static void CheckHeader(ReadOnlySequence<byte> bytes)
    {
        var header = Reader.Create(bytes, session: null!);

        // The node asks clients nothing, so an answer could only stand in for that of a silo.
        Require((header.ReadUInt32() & Direction) is Request or OneWay, "has sent an answer instead of a call");
        header.ReadInt64();
        var sender = new GrainId(new GrainType(IdSpanCodec.ReadRaw(ref header)), IdSpanCodec.ReadRaw(ref header));
        Require(IsApplication(sender), "has called in the name of a silo");
    }

    private static void Require(bool condition, string fault)
    {
        if (!condition) throw new InvalidDataException($"the client {fault}");
    }

    /// <summary>The part of Orleans' internal ConnectionPreamble that names the client.</summary>
    [GenerateSerializer, Alias("client.preamble.v1")]
    internal sealed class Preamble
    {
        [Id(1)]
        public GrainId Sender { get; init; }
    }
}
