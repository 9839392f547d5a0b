using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using BloomCoin.Peering.Protocol;
using BloomCoin.Phases;

namespace BloomCoin.Crowd;

/// <summary>
/// A stranger without a chain, at a loopback address of its own. It follows the announced height, sends a valid PHASE every 10 s, and makes
/// a new connection every 10 minutes, and whenever it loses one.
/// </summary>
/// <param name="number">Determines its address and its phases.</param>
/// <param name="choosePort">Returns the port on 127.0.0.1 for the next connection.</param>
internal class LightPeer(int number, Func<int> choosePort)
{
    private const int BufferBytes = 16 * 1024;

    private static readonly TimeSpan PhaseEvery = TimeSpan.FromSeconds(10), Lifetime = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan Redial = TimeSpan.FromSeconds(1);

    private static readonly byte[] Verack = Encode(default(VerackMessage));

    /// <summary>The port of the gateway with which its handshake is complete; null while it has none.</summary>
    public int? Port { get; private set; }

    /// <summary>The highest height that it has heard of.</summary>
    protected uint Height { get; set; }

    /// <summary>False on macOS, which has only 127.0.0.1. The demo trusts that address, and would merge the made-up phases.</summary>
    private static bool HasOwnAddress => !OperatingSystem.IsMacOS();

    /// <summary>
    /// Returns an address of this machine for each peer, because a node has budgets and scores for each address. Each /16 network has one
    /// peer in 200.
    /// </summary>
    public static IPAddress AddressOf(int peer) =>
        new([127, (byte)(1 + (peer % 200)), (byte)(peer / 200 % 250), (byte)(1 + (peer / 50_000))]);

    /// <summary>Returns the frame of a valid PHASE. The seed determines its phases.</summary>
    public static byte[] PhaseAt(uint height, int seed)
    {
        var random = new Random(seed);
        Span<ushort> phases = stackalloc ushort[Oscillators.Count];
        foreach (ref var phase in phases) phase = (ushort)random.Next(20_000);
        return Encode(new PhaseMessage(height, (float)OrderParameter.Of(phases).R, MemoryMarshal.AsBytes(phases)));
    }

    /// <summary>Encodes a message as a frame.</summary>
    public static byte[] Encode<TMessage>(scoped TMessage message)
        where TMessage : IMessage, allows ref struct
    {
        var output = new ArrayBufferWriter<byte>();
        FrameWriter.Write(output, message);
        return output.WrittenSpan.ToArray();
    }

    public async Task Run(CancellationToken end)
    {
        var lifetime = Lifetime * new Random(number).NextDouble();   // so that connections end evenly from the start
        for (; !end.IsCancellationRequested; lifetime = Lifetime)
        {
            using var timeout = new CancellationTokenSource(lifetime, TimeProvider.System);
            using var connection = CancellationTokenSource.CreateLinkedTokenSource(end, timeout.Token);
            await Hold(choosePort(), connection).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Port is { } port && !timeout.IsCancellationRequested && !end.IsCancellationRequested) OnLost(port);
            Port = null;
            await Task.Delay(Redial, TimeProvider.System, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns the VERSION that begins a connection. It names no network, so every node accepts it.</summary>
    protected virtual VersionMessage Greet() => new()
    {
        Version = VersionMessage.CurrentVersion,
        Services = NodeServices.Phases,
        Timestamp = 0,
        Receiver = default,
        Sender = default,
        Nonce = (ulong)number + 1,
        UserAgent = "/crowd:1/"u8,
        StartHeight = 0,
    };

    /// <summary>Returns the frame of the PHASE that is due.</summary>
    protected virtual byte[] NextPhase() => PhaseAt(Height + 1, number);

    /// <summary>Called when a connection has ended after its handshake, unless the peer ended it.</summary>
    protected virtual void OnLost(int port)
    {
    }

    /// <summary>Handles a message of the gateway. Returns the frame of the answer; null for none.</summary>
    protected virtual byte[]? AnswerTo(Frame frame)
    {
        switch (frame.Type)
        {
            case MessageType.Verack:
                return Verack;
            case MessageType.Ping when PingMessage.TryRead(frame.Payload, out var ping, out _):
                return Encode(new PongMessage(ping.Nonce));
            case MessageType.GetHeaders when GetHeadersMessage.TryRead(frame.Payload, out var asked, out _):
                return Encode(new HeadersMessage(asked.StartHeight, default));
            case MessageType.Headers when HeadersMessage.TryRead(frame.Payload, out var news, out _) && news.Headers.Count > 0:
                Height = Math.Max(Height, news.StartHeight + (uint)news.Headers.Count - 1);
                return null;
            default:
                return null;
        }
    }

    /// <summary>Connects from the peer's own address, and sends its VERSION.</summary>
    protected async Task Connect(Socket socket, int port, CancellationToken end)
    {
        if (HasOwnAddress) socket.Bind(new IPEndPoint(AddressOf(number), 0));
        await socket.ConnectAsync(IPAddress.Loopback, port, end);
        await socket.SendAsync(Encode(Greet()), end);
    }

    private async Task Hold(int port, CancellationTokenSource connection)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await Connect(socket, port, connection.Token);
        await Task.WhenAny(Receive(socket, port, connection.Token), SendPhases(socket, connection.Token));
        await connection.CancelAsync();
    }

    private async Task SendPhases(Socket socket, CancellationToken end)
    {
        using var timer = new PeriodicTimer(PhaseEvery);
        while (await timer.WaitForNextTickAsync(end))
        {
            if (HasOwnAddress) await socket.SendAsync(NextPhase(), end);
        }
    }

    /// <summary>Ends with the connection, and at a frame that breaks the rules.</summary>
    protected async Task Receive(Socket socket, int port, CancellationToken end)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        for (var count = 0; await socket.ReceiveAsync(buffer.AsMemory(count), end) is > 0 and var read;)
        {
            var (rest, needed) = (buffer.AsMemory(0, count + read), 0);
            while (needed == 0)
            {
                var status = FrameReader.TryRead(rest.Span, out var frame, out _);
                if (status == FrameStatus.Incomplete) needed = Math.Max(BufferBytes, frame.Length);
                else if (status != FrameStatus.Complete) return;
                if (needed > 0) continue;

                if (frame.Type == MessageType.Verack) Port = port;
                rest = rest[frame.Length..];
                if (AnswerTo(frame) is { } answer) await socket.SendAsync(answer, end);
            }

            (buffer, count) = (MoveToFront(rest.Span, buffer, needed), rest.Length);
        }
    }

    /// <summary>Returns a buffer of about the needed length that begins with the rest of the present one.</summary>
    private static byte[] MoveToFront(ReadOnlySpan<byte> rest, byte[] buffer, int needed)
    {
        var next = buffer.Length >= needed && buffer.Length < 2 * needed ? buffer : ArrayPool<byte>.Shared.Rent(needed);
        rest.CopyTo(next);
        if (next != buffer) ArrayPool<byte>.Shared.Return(buffer);
        return next;
    }
}
