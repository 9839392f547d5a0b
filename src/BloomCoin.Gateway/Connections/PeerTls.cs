using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using BloomCoin.Chain;

namespace BloomCoin.Gateway.Connections;

/// <summary>The certificate of a gateway, and the TLS handshake with it (spec/members 2).</summary>
/// <remarks>
/// The certificate is new at each start, and says nothing about the node. TLS shows that the peer has the private key of its certificate;
/// the credential in its VERSION then shows whose certificate that is.
/// </remarks>
internal sealed class PeerTls : IDisposable
{
    /// <summary>The first byte of a TLS connection: the type of a handshake record (RFC 8446, 5.1).</summary>
    public const byte FirstByte = 0x16;

    private static readonly TimeSpan OwnHandshakeTimeout = TimeSpan.FromMinutes(1);

    private readonly X509Certificate2 _withKey;
    private readonly SslStreamCertificateContext _certificate;

    /// <summary>Creates a P-256 key and a self-signed certificate.</summary>
    /// <param name="usesKeyStore">
    /// True to import the key, which on Windows puts it into the user's key store until <see cref="Dispose"/>. Schannel signs in another
    /// process, which cannot use a key in this one's memory.
    /// </param>
    public PeerTls(bool usesKeyStore = false)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=peer", key, HashAlgorithmName.SHA256);
        _withKey = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, new DateTimeOffset(9999, 1, 1, 0, 0, 0, TimeSpan.Zero));
        if (usesKeyStore)
        {
            using var inMemory = _withKey;
            _withKey = X509CertificateLoader.LoadPkcs12(inMemory.Export(X509ContentType.Pkcs12), password: null);
        }

        _certificate = SslStreamCertificateContext.Create(_withKey, additionalCertificates: null, offline: true);
        CertificateHash = PeerCredential.HashOf(key.ExportSubjectPublicKeyInfo());
    }

    /// <summary>The hash by which a credential names this certificate.</summary>
    public Hash256 CertificateHash { get; }

    /// <summary>Runs the handshake on a connected socket, which the caller still owns.</summary>
    /// <exception cref="AuthenticationException">The peer does not speak TLS 1.3, or shows no certificate.</exception>
    public async Task<TlsChannel> Open(Socket socket, bool isClient, CancellationToken cancellation)
    {
        var wire = new SocketStream(socket);
        Hash256? peer = null;
        var stream = new SslStream(wire, leaveInnerStreamOpen: true, (_, shown, _, _) =>
        {
            if (shown is X509Certificate2 certificate) peer = PeerCredential.HashOf(certificate.PublicKey.ExportSubjectPublicKeyInfo());
            return peer is not null;
        });
        try
        {
            if (isClient) await stream.AuthenticateAsClientAsync(ClientOptions(), cancellation);
            else await stream.AuthenticateAsServerAsync(ServerOptions(), cancellation);
            return new TlsChannel(stream, wire, peer ?? throw new AuthenticationException("the peer showed no certificate"));
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs both sides of a handshake over loopback. Throws the first failure.</summary>
    public async Task ConnectToItself()
    {
        using var timeout = new CancellationTokenSource(OwnHandshakeTimeout, TimeProvider.System);
        using var listener = new TcpListener(IPAddress.Loopback, port: 0);
        listener.Start();
        using var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listener.LocalEndpoint, timeout.Token);
        using var server = await listener.AcceptSocketAsync(timeout.Token);
        client.Blocking = server.Blocking = false;
        await foreach (var side in Task.WhenEach(Open(client, isClient: true, timeout.Token), Open(server, isClient: false, timeout.Token)))
        {
            var channel = await side;
            await channel.Stream.DisposeAsync();
            if (channel.PeerCertificate != CertificateHash) throw new AuthenticationException("another certificate was shown");
        }
    }

    public void Dispose() => _withKey.Dispose();

    /// <summary>
    /// Returns a policy that reads nothing from the network or from the system's store. SslStream builds the peer's chain before it calls
    /// back, and by default would fetch any URL that a stranger's certificate names.
    /// </summary>
    private static X509ChainPolicy Offline() => new()
    {
        DisableCertificateDownloads = true,
        RevocationMode = X509RevocationMode.NoCheck,
        TrustMode = X509ChainTrustMode.CustomRootTrust,
    };

    private SslClientAuthenticationOptions ClientOptions() => new()
    {
        TargetHost = "",
        ClientCertificateContext = _certificate,
        EnabledSslProtocols = SslProtocols.Tls13,
        AllowTlsResume = false,
        CertificateChainPolicy = Offline(),
    };

    private SslServerAuthenticationOptions ServerOptions() => new()
    {
        ServerCertificateContext = _certificate,
        ClientCertificateRequired = true,
        EnabledSslProtocols = SslProtocols.Tls13,
        AllowTlsResume = false,
        CertificateChainPolicy = Offline(),
    };
}

/// <summary>The encrypted stream of one connection.</summary>
/// <param name="Stream">Reads and writes frames.</param>
/// <param name="Wire">The socket below it.</param>
/// <param name="PeerCertificate">The hash of the certificate whose private key the peer has shown to have.</param>
internal sealed record TlsChannel(SslStream Stream, SocketStream Wire, Hash256 PeerCertificate);
