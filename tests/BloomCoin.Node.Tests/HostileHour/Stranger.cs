using System.Net;
using System.Net.Sockets;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.HostileHour;

/// <summary>A TCP connection to the node from its own address. All addresses in 127.0.0.0/8 belong to this machine.</summary>
internal sealed class Stranger : IDisposable
{
    private static long _nonces = 1_000_000;

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly SemaphoreSlim _sending = new(1);
    private byte[] _received = new byte[4 * 1024];
    private int _count;

    private Stranger()
    {
    }

    /// <summary>The local address.</summary>
    public IPAddress From => ((IPEndPoint)_socket.LocalEndPoint!).Address;

    /// <summary>The address of the node.</summary>
    public int Port => ((IPEndPoint)_socket.RemoteEndPoint!).Port;

    /// <summary>Connects. If the node rejects the connection, the first read or write fails.</summary>
    public static async Task<Stranger> Connect(IPAddress from, int port, CancellationToken over, int? receiveBuffer = null)
    {
        var stranger = new Stranger();
        try
        {
            if (receiveBuffer is { } bytes) stranger._socket.ReceiveBufferSize = bytes;
            stranger._socket.Bind(new IPEndPoint(from, 0));
            await stranger._socket.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port), over);
            return stranger;
        }
        catch
        {
            stranger.Dispose();
            throw;
        }
    }

    public static ulong NewNonce() => (ulong)Interlocked.Increment(ref _nonces);

    /// <summary>
    /// Completes the handshake (spec/wire-protocol 3) and returns the nonce in the node's VERSION. Throws if the node closes the connection.
    /// </summary>
    public async Task<ulong> Shake(CancellationToken over, NodeServices services = NodeServices.None, uint claims = 0)
    {
        await Send(Frames.Version(NewNonce(), services, claims), over);
        var version = await Expect(MessageType.Version, over);
        await Send(Frames.Of(default(VerackMessage)), over);
        await Expect(MessageType.Verack, over);
        return VersionMessage.TryRead(version, out var said, out _) ? said.Nonce : throw new InvalidDataException("the node sent an invalid VERSION");
    }

    public async Task Send(ReadOnlyMemory<byte> bytes, CancellationToken over)
    {
        await _sending.WaitAsync(over);
        try
        {
            while (!bytes.IsEmpty) bytes = bytes[await _socket.SendAsync(bytes, over)..];
        }
        finally
        {
            _sending.Release();
        }
    }

    /// <summary>Returns the next message; null if the node closed the connection.</summary>
    public async Task<Message?> Next(CancellationToken over)
    {
        while (true)
        {
            if (Take() is { } message) return message;
            if (_count == _received.Length) Array.Resize(ref _received, _count * 2);
            var count = await _socket.ReceiveAsync(_received.AsMemory(_count), over);
            if (count == 0) return null;
            _count += count;
        }
    }

    /// <summary>Ignores messages and answers PINGs until the node closes the connection.</summary>
    public async Task ReadToTheEnd(CancellationToken over)
    {
        while (await Next(over) is { } message)
        {
            if (message.Type == MessageType.Ping) await Send(Frames.Around(MessageType.Pong, message.Payload), over);
        }
    }

    public void Dispose()
    {
        _socket.Dispose();
        _sending.Dispose();
    }

    private async Task<byte[]> Expect(MessageType type, CancellationToken over) =>
        await Next(over) is { } message && message.Type == type ? message.Payload : throw new SocketException((int)SocketError.ConnectionReset);

    private Message? Take()
    {
        if (FrameReader.TryRead(_received.AsSpan(0, _count), out var frame, out _) != FrameStatus.Complete) return null;
        var message = new Message(frame.Type, frame.Payload.ToArray());
        _received.AsSpan(frame.Length, _count - frame.Length).CopyTo(_received);
        _count -= frame.Length;
        return message;
    }
}

/// <summary>A message from the node.</summary>
internal sealed record Message(MessageType Type, byte[] Payload);
