using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Codecs;

namespace BloomCoin.Grains.Access;

/// <summary>Lets a client call only in its own name, and only grains or a silo's list of grain types.</summary>
/// <remarks>
/// Orleans believes the header of a message before any call filter runs: it dials the silo that the header names and remembers that silo
/// for good, and it queues messages for other clients. Nor does it tell a filter through which port a message came. So this class reads
/// the beginning of each frame before Orleans does, and closes the connection for any other frame. A connection begins with a length and a
/// preamble. Each message then has the lengths of its header and body. The header has 4 bytes of flags, 8 bytes of an id, the sender, the
/// target, their silos, and optional fields.
/// </remarks>
public sealed class ClientPort : PipeReader, IDuplexPipe
{
    /// <summary>The longest header in bytes, which has the token and the trace, and the longest type or key in it.</summary>
    public const int MaxHeader = 32 << 10, MaxName = 512;

    /// <summary>Orleans' own limit, in bytes.</summary>
    private const int MaxPreamble = 1024;

    /// <summary>The bits of the flags with the direction of a message, and their values for calls.</summary>
    private const uint Direction = 0xF_0000, Request = 0x1_0000, OneWay = 0x3_0000;

    /// <summary>The flags of optional fields. New places of grains would go into the silo's cache, with any silo's address.</summary>
    private const uint HasInterface = 1 << 6, HasNewPlaces = 1 << 7, HasTimeToLive = 1 << 8;

    /// <summary>The only service of a silo that Orleans' client calls: the list of grain types.</summary>
    private static readonly GrainType Manifest = SystemTargetGrainId.CreateGrainType("manifest");

    private readonly PipeReader _input;
    private readonly Serializer _serializer;
    private readonly IPEndPoint _own;
    private readonly NamedGrains _names;
    private readonly OpenCalls.Account _calls;
    private readonly ClientAnswers _answers;
    private ReadOnlySequence<byte> _buffer;

    /// <summary>Whether the next frame must wait until open calls are answered, or until the client has read answers.</summary>
    private bool _lacksRoom;

    /// <summary>The client; null until the preamble is complete.</summary>
    private GrainId? _client;

    /// <summary>The length of the checked frames at the start of the buffer.</summary>
    private long _checked;

    internal ClientPort(IDuplexPipe transport, Serializer serializer, IPEndPoint own, NamedGrains names, OpenCalls.Account calls)
    {
        (_input, _serializer, _own, _names, _calls) = (transport.Input, serializer, own, names, calls);
        _answers = new ClientAnswers(transport.Output, calls);
    }

    public PipeReader Input => this;

    public PipeWriter Output => _answers;

    /// <summary>Adds the check to the connections of clients. Call it after TLS was added.</summary>
    /// <remarks>The port waits where a client exceeds a limit, so the transport must stop reading when its buffer is full.</remarks>
    public static void Guard(IConnectionBuilder connections) => connections.Use(next => async connection =>
    {
        var services = connections.ApplicationServices;
        using var calls = services.GetRequiredService<OpenCalls>().Connect() ?? throw Refusal("has found all connections in use");
        connection.Transport = new ClientPort(
            connection.Transport, services.GetRequiredService<Serializer>(),
            services.GetRequiredService<ILocalSiloDetails>().GatewayAddress.Endpoint, services.GetRequiredService<NamedGrains>(), calls);
        await next(connection);
    });

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var result = await Receive(cancellationToken);
            (_buffer, _lacksRoom) = (result.Buffer, false);
            var unread = _answers.Unread;
            if (CheckFrames(mayOpen: unread is null) is var admitted && admitted != Task.CompletedTask)
            {
                await admitted.WaitAsync(cancellationToken);
                return new ReadResult(_buffer.Slice(0, _checked), result.IsCanceled, isCompleted: false);
            }

            if (_lacksRoom)
            {
                // Orleans must get the checked calls first, because their answers make the room.
                if (_checked > 0 || result.IsCanceled) return new ReadResult(_buffer.Slice(0, _checked), result.IsCanceled, false);
                if (result.IsCompleted) return new ReadResult(_buffer.Slice(0, 0), isCanceled: false, isCompleted: true);
                _input.AdvanceTo(_buffer.Start);
                var pause = _calls.WaitForRoom(cancellationToken);
                await (unread is null ? pause : Task.WhenAny(unread, pause));
                continue;
            }

            if (_client is not null || result.IsCompleted || result.IsCanceled) return result;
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

    /// <summary>Waits for more bytes. A client that stalls within a call would otherwise keep the room of that call for ever.</summary>
    private async ValueTask<ReadResult> Receive(CancellationToken cancellation)
    {
        var overdue = _calls.Overdue;
        using var wake = overdue.UnsafeRegister(static input => ((PipeReader)input!).CancelPendingRead(), _input);
        var result = await _input.ReadAsync(cancellation);
        Require(!overdue.IsCancellationRequested, "has not completed a call in time");
        return result;
    }

    /// <summary>Checks the complete frames, because Orleans reads no others. Stops after one that must wait.</summary>
    /// <returns>The wait of the last checked frame; complete if all complete frames are checked, and none waits.</returns>
    private Task CheckFrames(bool mayOpen)
    {
        var frames = new SequenceReader<byte>(_buffer);
        frames.Advance(_checked);
        while ((_client is null ? CheckPreamble(ref frames) : CheckMessage(ref frames, mayOpen)) is { } name)
        {
            _checked = frames.Consumed;
            if (_names.Admit(name) is { IsCompleted: false } admitted) return admitted;
        }

        return Task.CompletedTask;
    }

    /// <summary>Returns the hash of the client's name; null while the preamble is incomplete.</summary>
    /// <remarks>With a silo's name in the preamble, a client would get that silo's answers.</remarks>
    private int? CheckPreamble(ref SequenceReader<byte> frames)
    {
        if (!frames.TryReadLittleEndian(out int length)) return null;
        Require(length is > 0 and <= MaxPreamble, "does not speak Orleans' protocol, or uses TLS where the silo does not");
        if (!frames.TryReadExact(length, out var preamble)) return null;
        var client = _serializer.Deserialize<Preamble>(preamble)?.Sender ?? default;
        Require(IsApplication(client), "has connected as a silo");
        _client = client;
        var name = default(HashCode);
        Add(ref name, client.Key);
        return name.ToHashCode();
    }

    /// <summary>Returns the hash of the names in a message; null while it is incomplete, or lacks room.</summary>
    private int? CheckMessage(ref SequenceReader<byte> frames, bool mayOpen)
    {
        if (!frames.TryReadLittleEndian(out int headerLength) || !frames.TryReadLittleEndian(out int bodyLength)) return null;
        Require(
            headerLength is > 0 and <= MaxHeader && bodyLength is >= 0 and <= OpenCalls.MaxBytesOfConnection - MaxHeader,
            "has sent an invalid length");
        _lacksRoom = !mayOpen || !_calls.TryReserve(headerLength + bodyLength);
        return !_lacksRoom && frames.TryReadExact(headerLength, out var header) && frames.TryReadExact(bodyLength, out _)
            ? CheckHeader(header)
            : null;
    }

    private int CheckHeader(ReadOnlySequence<byte> bytes)
    {
        var header = Reader.Create(bytes, session: null!);
        var flags = header.ReadUInt32();

        // The node asks clients nothing, so an answer could only stand in for that of a silo.
        Require((flags & Direction) is Request or OneWay, "has sent an answer instead of a call");
        Require((flags & HasNewPlaces) == 0, "has named the silo of a grain");
        Require(_calls.TryOpen(header.ReadInt64()), "has used the id of an open call");
        var sender = new GrainId(new GrainType(IdSpanCodec.ReadRaw(ref header)), IdSpanCodec.ReadRaw(ref header));
        Require(sender == _client, "has called in the name of a silo or of another client");
        var target = new GrainId(new GrainType(IdSpanCodec.ReadRaw(ref header)), IdSpanCodec.ReadRaw(ref header));
        Require(!target.IsClient(), "has called a client");
        Require(header.ReadVarUInt32() == 0, "has named a silo as its own");
        var silo = header.ReadBytes(header.ReadVarUInt32() is var length and <= MaxName ? length : throw Refusal("has sent a long name"));

        // Orleans ignores the silo of a call to a grain. A client asks through this silo when it cannot reach another of its gateways.
        Require(
            !target.IsSystemTarget()
                || (target.Type == Manifest && silo.Length > 0 && (IsThisSilo(silo) || _names.TryAddSilo(silo))),
            "has called a service of a silo, or clients have named too many other silos");

        var name = default(HashCode);
        name.AddBytes(silo);
        Add(ref name, sender.Type.Value);
        Add(ref name, target.Type.Value);
        Add(ref name, target.Key);
        if ((flags & HasTimeToLive) != 0) header.ReadInt32();
        if ((flags & HasInterface) != 0) Add(ref name, IdSpanCodec.ReadRaw(ref header));
        return name.ToHashCode();
    }

    /// <summary>Returns whether Orleans takes an address for this silo's port.</summary>
    /// <param name="encoded">A hash, an IP address, a port and a generation.</param>
    private bool IsThisSilo(byte[] encoded)
    {
        var silo = Reader.Create(encoded, session: null!);
        silo.ReadInt32();
        var (address, port, generation) = (IPAddressCodec.ReadRaw(ref silo), silo.ReadVarUInt32(), silo.ReadInt32());
        return port == _own.Port && (address.Equals(_own.Address) || (IPAddress.IsLoopback(address) && generation == 0));
    }

    /// <remarks>The client also sends a hash of each name, and Orleans caches a name again for each such hash.</remarks>
    private static void Add(ref HashCode name, IdSpan part)
    {
        Require(part.AsSpan().Length <= MaxName, "has sent a long name");
        name.AddBytes(part.AsSpan());
        name.Add(part.GetHashCode());
    }

    private static void Require(bool condition, string fault)
    {
        if (!condition) throw Refusal(fault);
    }

    private static InvalidDataException Refusal(string fault) => new($"the client {fault}");

    /// <summary>The part of Orleans' internal ConnectionPreamble that names the client.</summary>
    [GenerateSerializer, Alias("client.preamble.v1")]
    internal sealed class Preamble
    {
        [Id(1)]
        public GrainId Sender { get; init; }
    }
}
