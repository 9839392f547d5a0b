using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using BloomCoin.Grains.Access;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Serialization;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Codecs;

namespace BloomCoin.Grains.Tests;

/// <summary>The frames of a client, cut at random places. ClientRightsTests shows that Orleans sends such frames.</summary>
public sealed class ClientPortTests
{
    private const uint Request = 0x1_0000, Response = 0x2_0000, OneWay = 0x3_0000, HasNewPlaces = 1 << 7;

    private static readonly Serializer Codec =
        new ServiceCollection().AddSerializer().BuildServiceProvider().GetRequiredService<Serializer>();

    private static readonly GrainId Application = GrainId.Create("sys.client", "0123abcd");
    private static readonly GrainId Silo = GrainId.Create("sys.client", "hosted-127.0.0.1:11111@1");
    private static readonly GrainId Manifest = GrainId.Create("sys.svc.manifest", "any");

    /// <summary>The port of the silo, and another one. No socket is involved.</summary>
    private static readonly IPEndPoint Own = new(IPAddress.Loopback, 30000), Other = new(IPAddress.Loopback, 30001);

    private static long _ids;

    [Fact]
    public async Task Calls_pass_until_the_first_frame_that_no_application_sends()
    {
        byte[][] forged =
        [
            Message(Request, Silo, 5), Message(OneWay, GrainId.Create("sync", "0"), 0), Message(Request, default, 5),
            Message(Response, Application, 5), [1, 0, 0, 0, 255, 255, 255, 255],
            [.. BitConverter.GetBytes(ClientPort.MaxHeader + 1), 0, 0, 0, 0],
            Message(Request, GrainId.Create("sys.client", "another"), 5), Message(Request | HasNewPlaces, Application, 5),
            Message(Request, Application, 5, Manifest),
            Message(Request, Application, 5, GrainId.Create("sys.svc.any", "any"), Own), Message(Request, Application, 5, Application),
            [.. Message(Request, Application, 5, id: 1), .. Message(Request, Application, 5, id: 1)],
            Message(Request, Application, 5, GrainId.Create("peer", new string('k', ClientPort.MaxName + 1))),
        ];
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var calls = Enumerable.Range(0, random.Next(6))
                .Select(i => Message(i % 2 == 0 ? Request : OneWay, Application, random.Next(200), silo: Own));
            byte[][] honest = [Preamble(Application), Message(Request, Application, 5, Manifest, Own), .. calls];

            await Receive(honest, random);
            await Assert.ThrowsAsync<InvalidDataException>(() => Receive([.. honest, forged[seed % forged.Length]], random));
        }
    }

    [Fact]
    public async Task A_client_may_ask_for_the_grain_types_of_a_gateway_that_it_cannot_reach_but_not_of_ever_new_ones()
    {
        await Receive([Preamble(Application), Message(Request, Application, 5, Manifest, Other)], new Random(1));

        var names = new NamedGrains(new FakeTimeProvider());
        Assert.All(Enumerable.Range(1, NamedGrains.MaxSilos), port => Assert.True(names.TryAddSilo(Encode(new(IPAddress.Loopback, port)))));
        Assert.Equal((true, false), (names.TryAddSilo(Encode(new(IPAddress.Loopback, 1))), names.TryAddSilo(Encode(Other))));
    }

    [Fact]
    public async Task A_client_cannot_connect_as_a_silo_or_with_another_protocol()
    {
        await Assert.ThrowsAsync<InvalidDataException>(() => Receive([Preamble(Silo)], new Random(1)));
        await Assert.ThrowsAsync<InvalidDataException>(() => Receive(["GET / HTTP/1.1"u8.ToArray()], new Random(1)));
    }

    [Fact]
    public async Task Calls_of_ever_new_grains_are_read_at_a_limited_rate_and_delay_no_call_of_a_known_grain()
    {
        var time = new FakeTimeProvider();
        var names = new NamedGrains(time);
        byte[][] calls =
        [
            Preamble(Application),
            .. Enumerable.Range(0, NamedGrains.Burst + 10)
                .Select(key => Message(Request, Application, 5, GrainId.Create("peer", $"{key}"))),
        ];
        var port = Open(calls);
        for (var next = NamedGrains.Burst; next < calls.Length; next++)
        {
            var reading = port.ReadAsync().AsTask();
            Assert.False(reading.IsCompleted);
            Assert.True(Open(calls[..2]).ReadAsync().AsTask().IsCompletedSuccessfully);
            time.Advance(TimeSpan.FromSeconds(1.01) / NamedGrains.PerSecond);
            var buffer = (await reading).Buffer;
            Assert.Equal(calls[(next == NamedGrains.Burst ? 0 : next)..(next + 1)].SelectMany(call => call), buffer.ToArray());
            port.AdvanceTo(buffer.End);
        }

        ClientPort Open(byte[][] frames) => new(
            new Transport(PipeReader.Create(new ReadOnlySequence<byte>([.. frames.SelectMany(frame => frame)])), new Pipe().Writer),
            Codec, Own, names, new OpenCalls(time).Connect()!);
    }

    [Fact]
    public async Task Calls_beyond_the_room_of_a_connection_are_read_only_as_answers_are_written_and_read()
    {
        const int Room = OpenCalls.MaxBytesOfConnection / OpenCalls.LeastBytes, StillRuns = 0x40_0000;
        var (time, random) = (new FakeTimeProvider(), new Random(1));
        var answers = new Pipe(new PipeOptions(pauseWriterThreshold: 4096, resumeWriterThreshold: 1));
        byte[][] calls = [Preamble(Application), .. Enumerable.Range(1, Room + 3).Select(id => Message(Request, Application, 5, id: id))];
        var input = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        await input.Writer.WriteAsync(calls.SelectMany(call => call).ToArray());
        using var account = new OpenCalls(time).Connect()!;
        var port = new ClientPort(new Transport(input.Reader, answers.Writer), Codec, Own, new NamedGrains(time), account);
        await Expect(port.ReadAsync().AsTask(), calls[..(Room + 1)]);

        var next = port.ReadAsync().AsTask();
        Write(Preamble(Silo), Message(Response | StillRuns, Silo, 30, id: 1), Message(Response, Silo, 0, id: Room + 9));
        Assert.False(account.TryReserve(1));
        Write(Message(Response, Silo, 100, id: 2));
        await Expect(next, calls[Room + 1]);

        Write(Message(Response, Silo, 5000, id: 1));
        var flush = port.Output.FlushAsync().AsTask();
        next = port.ReadAsync().AsTask();
        Assert.False(next.IsCompleted);
        answers.Reader.AdvanceTo((await answers.Reader.ReadAsync()).Buffer.End);
        await flush;
        await Expect(next, calls[Room + 2]);

        time.Advance(OpenCalls.Lifetime);
        await Expect(port.ReadAsync().AsTask(), calls[Room + 3]);

        void Write(params byte[][] frames)
        {
            foreach (var piece in frames.SelectMany(frame => frame).Chunk(random.Next(1, 30))) port.Output.Write(piece);
        }

        async Task Expect(Task<ReadResult> reading, params byte[][] frames)
        {
            time.Advance(OpenCalls.Pause);
            var buffer = (await reading).Buffer;
            Assert.Equal(frames.SelectMany(frame => frame), buffer.ToArray());
            port.AdvanceTo(buffer.End);
        }
    }

    [Fact]
    public void All_connections_share_the_room_and_a_closed_one_frees_only_what_it_has_not_sent()
    {
        var time = new FakeTimeProvider();
        var calls = new OpenCalls(time);
        var all = Enumerable.Range(0, OpenCalls.MaxConnections).Select(_ => calls.Connect()!).ToList();
        Assert.Null(calls.Connect());
        Assert.True(all[0].TryReserve(OpenCalls.MaxBytes / 2) && all[0].TryOpen(1) && all[1].TryReserve(OpenCalls.MaxBytes / 2));

        all[0].Dispose();
        using var later = calls.Connect()!;
        Assert.False(later.TryReserve(1));
        all[1].Dispose();
        Assert.True(later.TryReserve(OpenCalls.MaxBytes / 2));
        Assert.False(all[2].TryReserve(1));
        time.Advance(OpenCalls.Lifetime);
        Assert.True(all[2].TryReserve(1));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Each_call_has_its_own_deadline_which_neither_single_bytes_nor_unread_answers_extend(bool leavesAnswersUnread)
    {
        var (time, input, answers) = (new FakeTimeProvider(), new Pipe(), new Pipe(new PipeOptions(null, null, null, 1, 1)));
        using var account = new OpenCalls(time).Connect()!;
        var port = new ClientPort(new Transport(input.Reader, answers.Writer), Codec, Own, new NamedGrains(time), account);
        var (slow, stalled) = (Message(Request, Application, 100), Message(Request, Application, 100));
        await Send([.. Preamble(Application), .. slow[..^1]], TimeSpan.Zero, Preamble(Application).Length);
        await Send(slow[^1..], OpenCalls.Deadline - OpenCalls.Pause, slow.Length);
        await Send(stalled[..20], OpenCalls.Deadline * 10);   // a connection may be idle between calls
        await Send(stalled[20..21], OpenCalls.Deadline - OpenCalls.Pause);
        if (leavesAnswersUnread)
        {
            Assert.False(port.Output.WriteAsync(Preamble(Silo)).AsTask().IsCompleted);
            await input.Writer.WriteAsync(stalled.AsMemory(21));
        }

        var reading = port.ReadAsync().AsTask();
        time.Advance(OpenCalls.Pause);
        Assert.Contains("in time", (await Assert.ThrowsAsync<InvalidDataException>(() => reading)).Message, StringComparison.Ordinal);

        async Task Send(byte[] bytes, TimeSpan delay, int consumed = 0)
        {
            var waiting = port.ReadAsync().AsTask();
            time.Advance(delay);
            await input.Writer.WriteAsync(bytes);
            var buffer = (await waiting).Buffer;
            port.AdvanceTo(buffer.GetPosition(consumed), buffer.End);
        }
    }

    /// <summary>Consumes each frame when it is complete, as Orleans does, and expects it unchanged.</summary>
    private static async Task Receive(byte[][] frames, Random random)
    {
        var pipe = new Pipe(new PipeOptions(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
        var time = new FakeTimeProvider();
        using var calls = new OpenCalls(time).Connect()!;
        var port = new ClientPort(new Transport(pipe.Reader, pipe.Writer), Codec, Own, new NamedGrains(time), calls);
        var pieces = new Queue<byte[]>(frames.SelectMany(frame => frame).Chunk(random.Next(1, 1 << random.Next(1, 10))));
        for (var next = 0; next < frames.Length;)
        {
            var reading = port.ReadAsync().AsTask();
            while (!reading.IsCompleted && pieces.TryDequeue(out var piece)) await pipe.Writer.WriteAsync(piece);
            var buffer = (await reading).Buffer;
            for (; next < frames.Length && buffer.Length >= frames[next].Length; buffer = buffer.Slice(frames[next++].Length))
                Assert.Equal(frames[next], buffer.Slice(0, frames[next].Length).ToArray());
            port.AdvanceTo(buffer.Start, buffer.End);
        }
    }

    private static byte[] Preamble(GrainId sender)
    {
        var preamble = Codec.SerializeToArray(new ClientPort.Preamble { Sender = sender });
        return [.. BitConverter.GetBytes(preamble.Length), .. preamble];
    }

    private static byte[] Message(uint flags, GrainId sender, int body, GrainId? target = null, IPEndPoint? silo = null, long? id = null)
    {
        var header = new ArrayBufferWriter<byte>();
        var writer = Writer.Create(header, session: null!);
        writer.WriteUInt32(flags);
        writer.WriteInt64(id ?? -Interlocked.Increment(ref _ids));
        IdSpanCodec.WriteRaw(ref writer, sender.Type.Value);
        IdSpanCodec.WriteRaw(ref writer, sender.Key);
        target ??= GrainId.Create("chain", "0");
        IdSpanCodec.WriteRaw(ref writer, target.Value.Type.Value);
        IdSpanCodec.WriteRaw(ref writer, target.Value.Key);
        writer.WriteVarUInt32(0);
        var address = silo is null ? [] : Encode(silo);
        writer.WriteVarUInt32((uint)address.Length);
        writer.Write(address);
        writer.Commit();
        return [.. BitConverter.GetBytes(header.WrittenCount), .. BitConverter.GetBytes(body), .. header.WrittenSpan, .. new byte[body]];
    }

    private static byte[] Encode(IPEndPoint silo)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = Writer.Create(bytes, session: null!);
        writer.WriteInt32(0);
        IPAddressCodec.WriteRaw(ref writer, silo.Address);
        writer.WriteVarUInt32((uint)silo.Port);
        writer.WriteInt32(0);
        writer.Commit();
        return bytes.WrittenSpan.ToArray();
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
