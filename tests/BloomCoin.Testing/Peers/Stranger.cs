using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Testing.Peers;

/// <summary>A TCP connection to the node from its own address. All addresses in 127.0.0.0/8 belong to this machine.</summary>
public sealed class Stranger(Socket socket) : IDisposable
{
    [SuppressMessage("Usage", "CA2213", Justification = "It has no wait handle, and a send in progress must still release it.")]
    private readonly SemaphoreSlim _sending = new(1);

    private byte[] _received = new byte[64 * 1024];
    private int _start, _end;

    /// <summary>If set, all bytes pass through this stream.</summary>
    public SslStream? Tls { get; set; }

    /// <summary>Whether bytes were received that <see cref="Next"/> has not returned.</summary>
    public bool HasUnread => _start < _end;

    /// <summary>What the node has said in its VERSION.</summary>
    public (string UserAgent, NodeServices Services, uint Height) Node { get; private set; }

    /// <summary>The local address.</summary>
    public IPAddress From => ((IPEndPoint)socket.LocalEndPoint!).Address;

    /// <summary>The address of the node.</summary>
    public int Port => ((IPEndPoint)socket.RemoteEndPoint!).Port;

    /// <summary>Connects. If the node rejects the connection, the first read or write fails.</summary>
    public static async Task<Stranger> Connect(IPAddress from, int port, CancellationToken over, int? receiveBuffer = null)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (receiveBuffer is { } bytes) socket.ReceiveBufferSize = bytes;
            socket.Bind(new IPEndPoint(from, 0));
            await socket.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port), over);
            return new Stranger(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Connects, by default from 127.0.0.1, and completes the handshake.</summary>
    /// <exception cref="SocketException">The node rejects the connection.</exception>
    public static async Task<Stranger> Establish(
        int port, IPAddress? from = null, NodeServices services = NodeServices.None, uint claims = 0, TimeSpan? within = null)
    {
        using var limit = new CancellationTokenSource(within ?? Eventually.Limit, TimeProvider.System);
        var stranger = await Connect(from ?? IPAddress.Loopback, port, limit.Token);
        try
        {
            await stranger.Shake(limit.Token, services, claims);
            return stranger;
        }
        catch
        {
            stranger.Dispose();
            throw;
        }
    }

    /// <summary>Connects with TLS, and proves a key with a new nonce. Its VERSION shows a clock that differs by some time.</summary>
    public static async Task<Stranger> Prove(int port, PrivateKey key, Hash256 genesis, TimeSpan clockLead = default)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit, TimeProvider.System);
        var (stranger, certificate) = (await Connect(IPAddress.Loopback, port, limit.Token), new PeerCertificate());
        await stranger.Encrypt(certificate);
        var version = Wire.Version(
            services: NodeServices.Tls, genesisHash: genesis.ToArray(), time: TimeProvider.System.GetUtcNow() + clockLead,
            credential: certificate.Certify(key, genesis));
        await stranger.Shake(version, limit.Token);
        return stranger;
    }

    /// <summary>
    /// Completes the handshake (spec/wire-protocol 3) and returns the nonce in the node's VERSION. Throws if the node disconnects.
    /// </summary>
    public Task<ulong> Shake(CancellationToken over, NodeServices services = NodeServices.None, uint claims = 0) =>
        Shake(Wire.Version(services: services, startHeight: claims), over);

    public async Task Send(ReadOnlyMemory<byte> bytes, CancellationToken over)
    {
        await _sending.WaitAsync(over);
        try
        {
            if (Tls is not null) await Tls.WriteAsync(bytes, over);
            while (Tls is null && !bytes.IsEmpty) bytes = bytes[await socket.SendAsync(bytes, over)..];
        }
        finally
        {
            _sending.Release();
        }
    }

    /// <summary>Returns the next message; null if the node closed the connection.</summary>
    public async Task<NodeMessage?> Next(CancellationToken over)
    {
        while (true)
        {
            if (Take() is { } message) return message;
            if (!await Receive(over)) return null;
        }
    }

    /// <summary>Waits for more bytes. Returns false if the node closed the connection.</summary>
    public async Task<bool> Receive(CancellationToken over)
    {
        _received.AsSpan(_start.._end).CopyTo(_received);
        (_start, _end) = (0, _end - _start);
        if (_end == _received.Length) Array.Resize(ref _received, _end * 2);
        var count = await (Tls?.ReadAsync(_received.AsMemory(_end), over) ?? socket.ReceiveAsync(_received.AsMemory(_end), over));
        _end += count;
        return count > 0;
    }

    /// <summary>Ignores messages and answers PINGs until the node closes the connection.</summary>
    public async Task ReadToTheEnd(CancellationToken over)
    {
        while (await Next(over) is { } message)
        {
            if (message.Type == MessageType.Ping) await Send(Wire.Frame(MessageType.Pong, message.Payload), over);
        }
    }

    /// <summary>Ignores messages until the node closes the connection. Returns false if it is reset instead.</summary>
    public async Task<bool> IsClosedOrderly(TimeSpan? within = null)
    {
        using var limit = new CancellationTokenSource(within ?? Eventually.Limit, TimeProvider.System);
        try
        {
            while (await Receive(limit.Token))
            {
                // A PING or an announcement.
            }

            return true;
        }
        catch (Exception exception) when (exception is SocketException or IOException)
        {
            return false;
        }
    }

    public void Dispose()
    {
        socket.Dispose();
        Tls?.Dispose();
    }

    private async Task Encrypt(PeerCertificate certificate) => Tls = await certificate.Open(socket, isClient: true);

    public async Task<ulong> Shake(byte[] own, CancellationToken over)
    {
        await Send(own, over);
        var version = await Expect(MessageType.Version, over);
        await Send(Wire.Verack(), over);
        await Expect(MessageType.Verack, over);
        if (!VersionMessage.TryRead(version, out var said, out _)) throw new InvalidDataException("the node sent an invalid VERSION");
        Node = (said.PrintableUserAgent(), said.Services, said.StartHeight);
        return said.Nonce;
    }

    private async Task<byte[]> Expect(MessageType type, CancellationToken over) =>
        await Next(over) is { } message && message.Type == type
            ? message.Payload
            : throw new SocketException((int)SocketError.ConnectionReset);

    private NodeMessage? Take()
    {
        var status = FrameReader.TryRead(_received.AsSpan(_start.._end), out var frame, out var violation);
        if (status == FrameStatus.Incomplete) return null;
        if (status != FrameStatus.Complete) throw new InvalidDataException($"{frame.Type} of the node: {status} {violation}");
        _start += frame.Length;
        return new NodeMessage(frame.Type, frame.Payload.ToArray());
    }
}

/// <summary>A message from the node.</summary>
public sealed record NodeMessage(MessageType Type, byte[] Payload);
