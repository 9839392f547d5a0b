using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>A peer on a real socket. It sends exactly the bytes that the test gives it.</summary>
internal sealed class ScriptedPeer(Socket socket) : IDisposable
{
    private static int _strangers;

    private readonly Stranger _connection = new(socket);

    /// <param name="gateway">The endpoint to connect to.</param>
    /// <param name="receiveBuffer">The size of the socket's receive buffer in bytes, or null for the default.</param>
    /// <param name="from">The peer's own address, or null for one from a network without other peers.</param>
    public static async Task<ScriptedPeer> Connect(IPEndPoint gateway, int? receiveBuffer = null, string? from = null)
    {
        var socket = OwnPort.Bind(from is null ? NewAddress(gateway.AddressFamily) : IPAddress.Parse(from));
        if (receiveBuffer is { } size) socket.ReceiveBufferSize = size;
        await socket.ConnectAsync(gateway, TestContext.Current.CancellationToken);
        return new ScriptedPeer(socket);
    }

    /// <summary>Connects and completes the handshake.</summary>
    public static async Task<ScriptedPeer> Establish(
        IPEndPoint gateway, int? receiveBuffer = null, string? from = null, NodeServices services = NodeServices.None)
    {
        var peer = await Connect(gateway, receiveBuffer, from);
        await peer.Send(Wire.Version(services: services));
        await peer.Expect(MessageType.Version);
        await peer.Expect(MessageType.Verack);
        await peer.Send(Wire.Verack());
        return peer;
    }

    /// <summary>The key of this peer's grain.</summary>
    public string Key { get; } = PeerAddress.KeyOf((IPEndPoint)socket.LocalEndPoint!);

    /// <summary>The hash of the certificate that the gateway showed.</summary>
    public Hash256 GatewayCertificate =>
        PeerCredential.HashOf(((X509Certificate2)_connection.Tls!.RemoteCertificate!).PublicKey.ExportSubjectPublicKeyInfo());

    /// <summary>Runs the TLS handshake. All that follows is encrypted.</summary>
    public async Task Encrypt(
        PeerCertificate certificate, bool isClient = true, SslProtocols protocol = SslProtocols.Tls13, bool isShown = true) =>
        _connection.Tls = await certificate.Open(socket, isClient, protocol, isShown);

    /// <summary>Returns the first byte that the gateway sends, without consuming it.</summary>
    public async Task<byte> PeekFirstByte()
    {
        using var deadline = HangLimit.Start();
        var first = new byte[1];
        Assert.Equal(1, await socket.ReceiveAsync(first, SocketFlags.Peek, deadline.Token));
        return first[0];
    }

    /// <summary>Closes the connection in the direction of the gateway, unless the gateway has reset it.</summary>
    public void EndSending() => Record.Exception(() => socket.Shutdown(SocketShutdown.Send));

    public async Task Send(params byte[][] frames)
    {
        using var deadline = HangLimit.Start();
        await _connection.Send(frames.Length == 1 ? frames[0] : frames.SelectMany(frame => frame).ToArray(), deadline.Token);
    }

    /// <summary>Sends frames to a gateway that may close the connection before it has read them all.</summary>
    public async Task SendInVain(params byte[][] frames)
    {
        try
        {
            await Send(frames);
        }
        catch (Exception exception) when (exception is SocketException or IOException)
        {
            // The gateway closed the connection early, which the caller expects.
        }
    }

    /// <summary>Returns the payload of the next message, which must have this type.</summary>
    public async Task<byte[]> Expect(MessageType type)
    {
        var next = await Next();
        Assert.Equal(type, next.Type);
        return next.Payload;
    }

    /// <summary>The gateway's end of the connection; null if no gateway has it.</summary>
    public PeerSession? Session
    {
        get => field ??= GatewayCluster.FindSession(Key);
        set;
    }

    /// <summary>
    /// Sends a PING, and expects its PONG and nothing else. After that, the gateway has processed everything sent before, and has neither
    /// answered it nor queued anything else for this peer.
    /// </summary>
    /// <remarks>The PONG alone does not show that: it overtakes frames in other lanes, and answers that are being prepared.</remarks>
    public async Task ExpectAnswerToPing(ulong nonce = 4711)
    {
        await ExpectPong(nonce);
        var session = Session;
        Assert.NotNull(session);
        await Eventually.True(
            "the gateway has sent its answers",
            () => HasUnread() || !session.Connection.IsOpen || (session.Answers.IsIdle && session.Connection.Unsent == 0));
        if (HasUnread()) Assert.Fail($"the gateway has also sent {(await Next()).Type}");

        bool HasUnread() => _connection.HasUnread || socket.Available > 0;
    }

    /// <summary>Sends a PING and expects its PONG as the next message. Answers to earlier requests may still follow.</summary>
    public async Task ExpectPong(ulong nonce = 4711)
    {
        await Send(Wire.Ping(nonce));
        Assert.Equal(Wire.Ping(nonce)[FrameHeader.Size..], await Expect(MessageType.Pong));
    }

    /// <summary>Sends a PING and skips other messages until its PONG arrives.</summary>
    public async Task ExpectAnswerAmongOthers(ulong nonce = 4711)
    {
        await Send(Wire.Ping(nonce));
        while ((await Next()).Type != MessageType.Pong)
        {
        }
    }

    /// <summary>Returns the next message of any type.</summary>
    public async Task<(MessageType Type, byte[] Payload)> Next()
    {
        using var deadline = HangLimit.Start();
        var message = await _connection.Next(deadline.Token);
        Assert.True(message is not null, "the gateway closed the connection");
        return (message.Type, message.Payload);
    }

    /// <summary>Reads up to <paramref name="most"/> bytes and discards them.</summary>
    public async Task Read(int most)
    {
        using var deadline = HangLimit.Start();
        await socket.ReceiveAsync(new byte[most], deadline.Token);
    }

    /// <summary>Waits until the gateway closes the connection, and skips messages that it sent before.</summary>
    /// <remarks>A reset counts too. It occurs when the gateway closes a socket with unread bytes.</remarks>
    public Task ExpectClose() => _connection.IsClosedOrderly();

    /// <summary>Returns true if the gateway sends anything before it closes the connection.</summary>
    public async Task<bool> IsAnswered()
    {
        using var deadline = HangLimit.Start();
        try
        {
            return _connection.HasUnread || await _connection.Receive(deadline.Token);
        }
        catch (Exception exception) when (exception is SocketException or IOException)
        {
            return false;
        }
    }

    public void Dispose() => _connection.Dispose();

    /// <summary>
    /// Returns an unused address, in a network with few other peers. All of 127.0.0.0/8 is the local machine. Tests that choose addresses themselves
    /// must not use 127.128 to 127.191.
    /// </summary>
    public static IPAddress NewAddress(AddressFamily family = AddressFamily.InterNetwork)
    {
        if (family == AddressFamily.InterNetworkV6) return IPAddress.IPv6Loopback;
        var number = Interlocked.Increment(ref _strangers);
        return new IPAddress([127, (byte)(128 + (number % 64)), (byte)(number / 64), 1]);
    }
}
