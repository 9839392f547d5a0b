using System.Net;
using System.Net.Sockets;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;
using static BloomCoin.Crowd.LightPeer;

namespace BloomCoin.Benchmarks.Sockets;

/// <summary>Connects the sockets of simulated peers and encodes their messages.</summary>
internal static class PeerSockets
{
    /// <summary>The number of frames in one write: as many as a gateway sends in one batch.</summary>
    public const int FramesInAWrite = 100;

    private const int AtOnce = 64;

    /// <summary>The frame of a PHASE with a valid claim: 151 bytes.</summary>
    public static byte[] Phase { get; } = PhaseAt(height: 1, seed: 1);

    /// <summary>The frames of VERSION and VERACK.</summary>
    public static byte[] Greeting { get; } = [.. Version(), .. Wire.Verack()];

    /// <summary>Writes PHASEs to all connections as fast as the other side reads them, and reads the answers, until a connection ends.</summary>
    /// <remarks>A peer that waited for a write would read no answers, and the gateway disconnects peers that do not read.</remarks>
    public static void Blast(int port, int connections)
    {
        var sockets = Enumerable.Range(0, connections).Select(_ => Connect(port, IPAddress.Loopback)).ToArray();
        foreach (var socket in sockets)
        {
            socket.Send(Greeting);
            socket.Blocking = false;
        }

        byte[] frames = [.. Enumerable.Repeat(Phase, FramesInAWrite).SelectMany(frame => frame)];
        var (written, answers) = (new int[connections], new byte[64 * 1024]);
        while (true)
        {
            var isIdle = true;
            for (var index = 0; index < connections; index++)
            {
                var sent = sockets[index].Send(frames.AsSpan(written[index]), SocketFlags.None, out var error);
                if (error is not (SocketError.Success or SocketError.WouldBlock)) return;
                written[index] = (written[index] + sent) % frames.Length;
                isIdle &= sent + sockets[index].Receive(answers, SocketFlags.None, out _) == 0;
            }

            if (isIdle) Socket.Select(new List<Socket>(sockets), new List<Socket>(sockets), null, Timeout.Infinite);
        }
    }

    /// <summary>Connects and completes the handshakes, 64 at a time.</summary>
    public static async Task<Socket[]> Establish(int port, int connections)
    {
        var sockets = new Socket[connections];
        var next = -1;
        await Task.WhenAll(Enumerable.Range(0, AtOnce).Select(_ => Task.Run(async () =>
        {
            for (int index; (index = Interlocked.Increment(ref next)) < connections;)
            {
                sockets[index] = Connect(port, AddressOf(index));
                await Greet(new NetworkStream(sockets[index]));
            }
        })));
        return sockets;
    }

    private static async Task Greet(NetworkStream stream)
    {
        await stream.WriteAsync(Version());
        var received = new byte[1024];
        for (var count = 0; !EndsWithVerack(received.AsSpan(0, count));)
        {
            var read = await stream.ReadAsync(received.AsMemory(count));
            if (read == 0) throw new InvalidOperationException("the gateway closed the connection");
            count += read;
        }

        await stream.WriteAsync(Wire.Verack());
    }

    private static Socket Connect(int port, IPAddress address)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Bind(new IPEndPoint(address, 0));
        socket.Connect(IPAddress.Loopback, port);
        return socket;
    }

    private static bool EndsWithVerack(ReadOnlySpan<byte> received) =>
        received.Length > FrameHeader.Size && received[^FrameHeader.Size..].SequenceEqual(Wire.Verack());

    private static byte[] Version() => Wire.Version(nonce: 1, services: NodeServices.Phases);
}
