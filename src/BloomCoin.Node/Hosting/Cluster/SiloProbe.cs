using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace BloomCoin.Node.Hosting;

/// <summary>Finds out whether a silo runs at an address, without joining it and without a certificate.</summary>
/// <remarks>
/// Only two answers count: Orleans' greeting, and a TLS handshake that selects Orleans' protocol. An accepted connection proves nothing,
/// because a proxy accepts one for a dead silo, and the kernel for a paused one.
/// </remarks>
internal static class SiloProbe
{
    /// <summary>The limit of Orleans' <c>ConnectionPreambleHelper</c>.</summary>
    private const int MaxGreetingLength = 1024;

    private static readonly SslApplicationProtocol OrleansProtocol = new("Orleans1");

    /// <summary>The answer gets more time, because the first TLS handshake of a process is slow on a busy machine.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3), AnswerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns an address at which a silo answers; null if there is none.</summary>
    public static async Task<IPEndPoint?> FindAnswering(IEnumerable<IPEndPoint> silos, string clusterId)
    {
        // The silo's settings are unknown. Without TLS it speaks first, and with TLS it waits, so each way gets a connection.
        var probes = silos.SelectMany(silo => new[] { Ask(silo, (stream, end) => Greets(stream, clusterId, end)), Ask(silo, SpeaksTls) });
        await foreach (var probe in Task.WhenEach(probes))
        {
            if (await probe is { } answering) return answering;
        }

        return null;
    }

    private static async Task<IPEndPoint?> Ask(IPEndPoint silo, Func<Stream, CancellationToken, Task<bool>> isSilo)
    {
        using var limit = new CancellationTokenSource(ConnectTimeout, TimeProvider.System);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(silo, limit.Token);
            limit.CancelAfter(AnswerTimeout);
            await using var stream = new NetworkStream(socket);
            return await isSilo(stream, limit.Token) ? silo : null;
        }
        catch (Exception exception) when (exception is SocketException or IOException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>The greeting is its length, and then a serialized record with the id of the cluster.</summary>
    private static async Task<bool> Greets(Stream stream, string clusterId, CancellationToken cancellation)
    {
        var bytes = new byte[MaxGreetingLength];
        await stream.ReadExactlyAsync(bytes.AsMemory(0, sizeof(int)), cancellation);
        var length = BinaryPrimitives.ReadInt32LittleEndian(bytes);
        if (length is <= 0 or > MaxGreetingLength) return false;
        await stream.ReadExactlyAsync(bytes.AsMemory(0, length), cancellation);
        return bytes.AsSpan(0, length).IndexOf(Encoding.UTF8.GetBytes(clusterId)) >= 0;
    }

    private static async Task<bool> SpeaksTls(Stream stream, CancellationToken cancellation)
    {
        await using var tls = new SslStream(stream, leaveInnerStreamOpen: true);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "",
            ApplicationProtocols = [OrleansProtocol],
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                DisableCertificateDownloads = true,
            },

            // Any certificate will do, also an expired one or that of another CA, because nothing is sent over the connection.
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
        };
        try
        {
            await tls.AuthenticateAsClientAsync(options, cancellation);
            return tls.NegotiatedApplicationProtocol == OrleansProtocol;
        }
        catch (AuthenticationException)
        {
            return false;
        }
    }
}
