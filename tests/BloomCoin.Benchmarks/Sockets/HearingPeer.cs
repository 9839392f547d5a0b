using System.Diagnostics;
using System.Net.Sockets;
using BloomCoin.Crowd;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Benchmarks.Sockets;

/// <summary>A peer in this process that reports when each message arrived. It answers PINGs itself; other messages allocate nothing.</summary>
internal sealed class HearingPeer : IDisposable
{
    private readonly Socket _socket;
    private readonly Heard _heard;
    private readonly byte[] _received = new byte[512 * 1024];   // longer than the longest HEADERS

    private HearingPeer(Socket socket, Heard heard) => (_socket, _heard) = (socket, heard);

    /// <summary>Handles a received message.</summary>
    /// <param name="peer">The peer that received it.</param>
    /// <param name="frame">The frame. Its payload is valid only during the call.</param>
    /// <param name="at">The timestamp at which the message was complete.</param>
    public delegate void Heard(HearingPeer peer, Frame frame, long at);

    /// <summary>The timestamp at which the last send began.</summary>
    public long SentAt { get; private set; }

    /// <summary>Connects peers and completes their handshakes.</summary>
    public static async Task<HearingPeer[]> Connect(int port, int count, Heard heard)
    {
        var peers = (await PeerSockets.Establish(port, count)).Select(socket => new HearingPeer(socket, heard)).ToArray();
        foreach (var peer in peers) _ = Task.Run(peer.Read);
        return peers;
    }

    /// <summary>Sends a frame.</summary>
    public void Send(ReadOnlySpan<byte> frame)
    {
        SentAt = Stopwatch.GetTimestamp();
        while (!frame.IsEmpty) frame = frame[_socket.Send(frame)..];
    }

    public void Dispose() => _socket.Dispose();

    private async Task Read()
    {
        try
        {
            for (var count = 0; await _socket.ReceiveAsync(_received.AsMemory(count)) is > 0 and var read;)
            {
                count += read;
                count = Take(_received.AsSpan(0, count), Stopwatch.GetTimestamp());
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The run is over.
        }
    }

    /// <summary>Handles all complete messages, moves the rest to the start of the buffer and returns its length.</summary>
    private int Take(Span<byte> received, long at)
    {
        var taken = 0;
        while (FrameReader.TryRead(received[taken..], out var frame, out _) == FrameStatus.Complete)
        {
            taken += frame.Length;
            if (frame.Type == MessageType.Ping) Send(LightPeer.Encode(new PongMessage(PingMessage.TryRead(frame.Payload, out var ping, out _) ? ping.Nonce : 0)));
            else _heard(this, frame, at);
        }

        received[taken..].CopyTo(received);
        return received.Length - taken;
    }
}
