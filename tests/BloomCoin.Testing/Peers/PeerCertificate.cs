using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Testing.Peers;

/// <summary>The certificate of a test's peer, and TLS with it. It shares no code with the gateway.</summary>
public sealed class PeerCertificate
{
    private readonly SslStreamCertificateContext _context;

    /// <param name="url">
    /// A URL of the test's own server, where the certificate says that its issuer and revocations are; null for none.
    /// </param>
    /// <param name="padding">The length of an extension without meaning, in bytes.</param>
    public PeerCertificate(Uri? url = null, int padding = 0)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256), issuer = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test peer", key, HashAlgorithmName.SHA256);
        if (padding > 0) request.CertificateExtensions.Add(new X509Extension("2.999.1", new byte[padding], critical: false));
        if (url is not null)
        {
            request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension([$"{url}ocsp"], [$"{url}issuer"]));
            request.CertificateExtensions.Add(CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([$"{url}crl"]));
        }

        // It has expired, and nobody knows its issuer. Neither may matter.
        var (signer, from) = (X509SignatureGenerator.CreateForECDsa(issuer), DateTimeOffset.UnixEpoch);
        using var issued = request.Create(new X500DistinguishedName("CN=nobody"), signer, from, from.AddDays(1), [1]);
        _context = SslStreamCertificateContext.Create(issued.CopyWithPrivateKey(key), null, offline: true);
        Hash = new Hash256(SHA256.HashData(key.ExportSubjectPublicKeyInfo()));
    }

    /// <summary>The hash by which a credential names this certificate.</summary>
    public Hash256 Hash { get; }

    /// <summary>Returns a credential for this certificate, as VERSION carries it. By default it ends in a day of real time.</summary>
    public byte[] Certify(PrivateKey key, Hash256 genesisHash, TimeSpan? left = null, TimeProvider? time = null)
    {
        var end = (time ?? TimeProvider.System).GetUtcNow() + (left ?? TimeSpan.FromDays(1));
        return key.Certify(Hash, (ulong)end.ToUnixTimeSeconds(), genesisHash).ToArray();
    }

    /// <summary>Runs the handshake, and accepts any certificate of the other side.</summary>
    public async Task<SslStream> Open(Socket socket, bool isClient, SslProtocols protocol = SslProtocols.Tls13, bool isShown = true)
    {
        var policy = new X509ChainPolicy
        {
            DisableCertificateDownloads = true,
            RevocationMode = X509RevocationMode.NoCheck,
            TrustMode = X509ChainTrustMode.CustomRootTrust,
        };
        using var deadline = new CancellationTokenSource(Eventually.Limit);
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true), false, (_, shown, _, _) => shown is not null);
        var asClient = new SslClientAuthenticationOptions
        {
            TargetHost = "",
            ClientCertificateContext = isShown ? _context : null,
            EnabledSslProtocols = protocol,
            CertificateChainPolicy = policy,
        };
        var asServer = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = _context,
            ClientCertificateRequired = true,
            EnabledSslProtocols = protocol,
            CertificateChainPolicy = policy,
        };
        if (isClient) await stream.AuthenticateAsClientAsync(asClient, deadline.Token);
        else await stream.AuthenticateAsServerAsync(asServer, deadline.Token);
        return stream;
    }
}
