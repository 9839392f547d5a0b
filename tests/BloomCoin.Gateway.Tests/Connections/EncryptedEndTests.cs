using System.Net;
using System.Net.Sockets;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;

namespace BloomCoin.Gateway.Tests.Connections;

/// <summary>An encrypted connection ends like a plain one, whatever the peer does meanwhile (spec/members 2.1).</summary>
public sealed class EncryptedEndTests
{
    private static readonly PeerTls Tls = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_connection_that_finishes_closes_its_side_without_a_last_record()
    {
        using var pair = await Pair.Open();
        pair.Connection.Send(new PingMessage(1));
        var ended = pair.Connection.Run(new Sink());
        Assert.True(await pair.Peer.Stream.ReadAsync(new byte[100], Cancellation) > 0);

        pair.Connection.Finish(DisconnectReason.ShuttingDown, "the test ends it");
        Assert.Equal(0, await pair.Socket.ReceiveAsync(new byte[100], Cancellation));
        pair.Socket.Dispose();
        Assert.Equal(DisconnectReason.ShuttingDown, (await ended.WithinLimit()).Reason);
    }

    [Fact]
    [Trait("Needs", "Time")]
    public async Task A_peer_that_goes_while_the_connection_reads_writes_or_finishes_is_no_internal_error()
    {
        var random = new Random(54);
        for (var round = 0; round < 120; round++)
        {
            using var pair = await Pair.Open();
            var ended = pair.Connection.Run(new Sink());
            if (random.Next(2) == 0) pair.Connection.Send(new BlockMessage(new byte[random.Next(1, 1 << 20)]));
            var finishing = random.Next(2) == 0
                ? Task.Run(() => pair.Connection.Finish(DisconnectReason.RemoteClosed, "the test ends it"), Cancellation)
                : Task.CompletedTask;
            await Leave(pair, way: round % 5);
            await finishing;
            var cause = await ended.WithinLimit();
            Assert.Equal((DisconnectReason.RemoteClosed, null), (cause.Reason, cause.Fault));
        }
    }

    private static async Task Leave(Pair pair, int way)
    {
        if (way == 1) pair.Socket.LingerState = new LingerOption(enable: true, seconds: 0);   // a reset
        if (way == 2) await pair.Peer.Stream.ShutdownAsync();
        if (way == 3) await pair.Socket.SendAsync((byte[])[0x17, 3, 3, 0, 32, 1, 2, 3], Cancellation);   // a part of a record
        if (way == 4) await pair.Socket.SendAsync((byte[])[0x17, 3, 3, 0, 32, .. new byte[32]], Cancellation);   // a damaged one
        pair.Socket.Dispose();
    }

    /// <summary>A connection after its TLS handshake, and the peer's end of it.</summary>
    private sealed record Pair(PeerConnection Connection, Socket Socket, TlsChannel Peer) : IDisposable
    {
        public static async Task<Pair> Open()
        {
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await socket.ConnectAsync(listener.LocalEndpoint, Cancellation);
            socket.Blocking = false;
            var connection = new PeerConnection(await listener.AcceptSocketAsync(Cancellation), TimeProvider.System);
            var accepting = connection.Encrypt(Tls, isClient: false);
            var peer = await Tls.Open(socket, isClient: true, Cancellation);
            await accepting;
            return new Pair(connection, socket, peer);
        }

        public void Dispose()
        {
            Connection.Dispose();
            Peer.Stream.Dispose();
            Socket.Dispose();
        }
    }

    private sealed class Sink : IFrameSink
    {
        public Task Ready => Task.CompletedTask;

        public FrameAdmission Admit(MessageType type, int length, ReadOnlySpan<byte> payload) => FrameAdmission.Take;

        public void OnFrame(in Frame frame) => Assert.Fail("the peer sends no frame");

        public void OnSkipped(MessageType type) => Assert.Fail("the peer sends no frame");

        public void OnViolation(MessageType type, ProtocolViolation violation) => Assert.Fail("the peer sends no frame");
    }
}
