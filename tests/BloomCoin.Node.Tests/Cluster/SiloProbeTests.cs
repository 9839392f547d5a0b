using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using BloomCoin.Client.Tls;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Tls;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>What else can listen at the address of a dead silo. <see cref="WrongServerTests"/> has the real silos.</summary>
[Trait("Needs", "Time")]
public sealed class SiloProbeTests
{
    /// <summary>A greeting with no more than the probe looks for.</summary>
    internal static readonly byte[] Greeting = [11, 0, 0, 0, .. "<bloomcoin>"u8];

    [Fact]
    public async Task No_other_server_counts_as_a_silo()
    {
        using var authority = new TestAuthority("mesh");
        var identity = TlsIdentity.Read(authority.Issue("proxy"), "Tls", TlsSide.Silo, TimeProvider.System, out _)!;
        var random = new Random(1);
        byte[][] answers =
        [
            [.. "HTTP/1.1 503 bloomcoin is unavailable\r\n\r\n"u8], [.. "SSH-2.0-bloomcoin\r\n"u8], [5, 0, 0, 0, .. "other"u8],
            [255, 255, 255, 255, .. Greeting], [1, 4, 0, 0, .. Greeting, .. new byte[1024]], [0, 0, 0, 0, .. Greeting],
            .. Enumerable.Range(0, Greeting.Length).Select(length => Greeting[..length]),
            .. Enumerable.Range(1, 60).Select(length => random.GetItems<byte>([0, 1, 2, 3, 21, 22, 23, 128, 255], length)),
            .. Enumerable.Range(0, 30).Select(byte[] (length) => [22, 3, 3, 0, (byte)length, .. random.GetItems<byte>([0, 2, 3], length)]),
        ];
        Func<Socket, Task>[] servers =
        [
            .. answers.Select(Func<Socket, Task> (answer) => socket => Answer(socket, answer)),
            socket => Task.FromResult(socket.LingerState = new LingerOption(enable: true, seconds: 0)),   // a reset
            socket => new NetworkStream(socket).CopyToAsync(Stream.Null),
            socket => new NetworkStream(socket).CopyToAsync(new NetworkStream(socket)),
            socket => EndTls(socket, null),
            socket => EndTls(socket, [SslApplicationProtocol.Http2]),
        ];

        Assert.All(await Task.WhenAll(servers.Select(IsSilo)), Assert.False);
        await Eventually.True("a whole greeting counts", () => IsSilo(socket => Answer(socket, Greeting)));

        async Task EndTls(Socket socket, List<SslApplicationProtocol>? protocols)
        {
            await using var tls = new SslStream(new NetworkStream(socket));
            await tls.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions { ServerCertificate = identity.Certificate, ApplicationProtocols = protocols });
            await tls.CopyToAsync(Stream.Null);
        }
    }

    private static async Task Answer(Socket socket, byte[] answer)
    {
        await using var stream = new NetworkStream(socket);
        await stream.WriteAsync(answer);
        socket.Shutdown(SocketShutdown.Send);
        await stream.CopyToAsync(Stream.Null);
    }

    private static async Task<bool> IsSilo(Func<Socket, Task> serve)
    {
        using var server = new LoopbackServer(serve);
        return await SiloProbe.FindAnswering([IPEndPoint.Parse(server.Address)], "bloomcoin") is not null;
    }
}
