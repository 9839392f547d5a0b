using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orleans.Connections.Security;

namespace BloomCoin.Client.Tls;

/// <summary>The certificates that <see cref="TlsFiles"/> names: this side's own, and the CAs that it accepts.</summary>
/// <param name="Certificate">This side's certificate with its private key.</param>
/// <param name="Intermediates">The intermediate certificates between it and its CA.</param>
/// <param name="Authority">The root certificates of the accepted CAs.</param>
internal sealed record TlsIdentity(
    X509Certificate2 Certificate, X509Certificate2Collection Intermediates, X509Certificate2Collection Authority)
{
    /// <summary>When the certificate expires. The process must be restarted with a new one before.</summary>
    public DateTime Expires => Certificate.NotAfter.ToUniversalTime();

    /// <summary>Reads and checks the files. Returns null without a fault if none is configured.</summary>
    /// <param name="files">The paths of the files.</param>
    /// <param name="section">The configuration section that contains them.</param>
    /// <param name="side">The role for which the certificate must be valid.</param>
    /// <param name="time">The clock for the expiry.</param>
    /// <param name="faults">One line for each fault.</param>
    public static TlsIdentity? Read(TlsFiles files, string section, TlsSide side, TimeProvider time, out IReadOnlyList<string> faults)
    {
        var found = new List<string>();
        faults = found;
        if (files is { Certificate: null, Key: null, Authority: null }) return null;
        Require(files.Certificate, nameof(files.Certificate), nameof(files.Key));
        Require(files.Key, nameof(files.Key), nameof(files.Certificate));
        Require(files.Authority, nameof(files.Authority), nameof(files.Certificate));
        if (found.Count > 0) return null;

        var certificateFile = new PemFile($"{section}:{nameof(files.Certificate)}", files.Certificate!, found);
        var keyFile = new PemFile($"{section}:{nameof(files.Key)}", files.Key!, found);
        var authorityFile = new PemFile($"{section}:{nameof(files.Authority)}", files.Authority!, found);
        var (chain, authority) = (certificateFile.Certificates(), authorityFile.Certificates());
        if (chain.Count > 0 && CertificateCheck.Fault(chain[0], side, time) is { } fault) certificateFile.Refuse(fault);
        if (authority.Count > 0 && authority.All(root => CertificateCheck.IsExpired(root, time))) authorityFile.Refuse("all its certificates have expired");
        var own = chain.Count > 0 ? keyFile.WithKey(chain[0]) : null;
        if (found.Count > 0) return null;

        chain.RemoveAt(0);
        var identity = new TlsIdentity(own!, chain, authority);
        // All silos of a cluster accept the same CAs, so the other silos would reject this one.
        if (side == TlsSide.Silo && !CertificateCheck.IsSignedBy(identity)) certificateFile.Refuse($"the certificate was not issued by a CA in {section}:{nameof(files.Authority)}");
        return found.Count == 0 ? identity : null;

        void Require(string? value, string key, string other)
        {
            if (value is null) found.Add($"{section}:{key} is not set; TLS requires it together with {other}");
        }
    }
}

/// <summary>
/// Reads one file of <see cref="TlsFiles"/>. Reports each fault in one line with the key and the path, and never any content of the file.
/// </summary>
internal sealed class PemFile(string key, string path, ICollection<string> faults)
{
    private readonly string? _text = Read(key, path, faults);

    /// <summary>Returns the certificates in the order of the file; none if there is a fault.</summary>
    public X509Certificate2Collection Certificates()
    {
        var certificates = new X509Certificate2Collection();
        if (_text is null) return certificates;
        try
        {
            certificates.ImportFromPem(_text);
        }
        catch (CryptographicException)
        {
            certificates.Clear();
        }

        if (certificates.Count == 0) Refuse("it has no certificate in PEM format");
        return certificates;
    }

    /// <summary>Combines a certificate with the private key in this file; returns null if there is a fault.</summary>
    public X509Certificate2? WithKey(X509Certificate2 certificate)
    {
        if (_text is null) return null;
        // PKCS #8, and OpenSSL's older format.
        if (_text.Contains("BEGIN ENCRYPTED PRIVATE KEY", StringComparison.Ordinal) || _text.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal))
            return Refuse("it is encrypted; encrypted keys are not supported");
        if (!_text.Contains("PRIVATE KEY-----", StringComparison.Ordinal)) return Refuse("it has no private key in PEM format");
        try
        {
            var inMemory = X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), _text);
            if (!OperatingSystem.IsWindows()) return inMemory;

            // Schannel signs in another process, which cannot use a key in this one's memory. The import puts the key into a key store.
            using (inMemory) return X509CertificateLoader.LoadPkcs12(inMemory.Export(X509ContentType.Pkcs12), password: null);
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException)
        {
            return Refuse("the private key does not belong to the certificate");
        }
    }

    public X509Certificate2? Refuse(string fault)
    {
        faults.Add($"{key} = \"{path}\": {fault}");
        return null;
    }

    private static string? Read(string key, string path, ICollection<string> faults)
    {
        if (path.Contains("-----BEGIN", StringComparison.Ordinal))
        {
            faults.Add($"{key} is the content of a file; accepted: the file's path");   // it may be a private key, so it is not quoted
            return null;
        }

        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            faults.Add($"{key} = \"{path}\": {(exception is FileNotFoundException or DirectoryNotFoundException or ArgumentException ? "the file does not exist" : "the file cannot be read")}");
            return null;
        }
    }
}

/// <summary>Checks this side's own certificate before it is used.</summary>
internal static class CertificateCheck
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    public static bool IsExpired(X509Certificate2 certificate, TimeProvider time) => certificate.NotAfter.ToUniversalTime() < time.GetUtcNow().UtcDateTime;

    /// <summary>Returns what is wrong with a certificate; null if it is valid.</summary>
    public static string? Fault(X509Certificate2 certificate, TlsSide side, TimeProvider time)
    {
        if (IsExpired(certificate, time)) return $"the certificate expired at {Utc(certificate.NotAfter)}";
        if (certificate.NotBefore.ToUniversalTime() > time.GetUtcNow().UtcDateTime) return $"the certificate is not valid before {Utc(certificate.NotBefore)}";
        if (!Allows(certificate, ClientAuthentication)) return "the certificate's extended key usage lacks clientAuth";
        if (side == TlsSide.Silo && !Allows(certificate, ServerAuthentication)) return "the certificate's extended key usage lacks serverAuth";
        return null;
    }

    /// <summary>Returns whether a peer that accepts the same CAs would accept the certificate.</summary>
    public static bool IsSignedBy(TlsIdentity identity)
    {
        using var chain = new X509Chain { ChainPolicy = TlsPolicy.Of(identity.Authority) };
        chain.ChainPolicy.ExtraStore.AddRange(identity.Intermediates);
        return chain.Build(identity.Certificate);
    }

    /// <summary>Returns whether the extended key usage allows a purpose. A certificate without this extension allows all purposes.</summary>
    private static bool Allows(X509Certificate2 certificate, string usage) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().All(extension =>
            extension.EnhancedKeyUsages.Cast<Oid>().Any(oid => string.Equals(oid.Value, usage, StringComparison.Ordinal)));

    private static string Utc(DateTime time) => time.ToUniversalTime().ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
}

/// <summary>Configures mutual TLS between silos, and between clients and silos.</summary>
/// <remarks>
/// The cluster has its own CA. Host names are not checked, because silos are addressed by IP addresses, which change when machines or pods are
/// replaced. Every certificate of the CA therefore grants access, and the CA must issue certificates only for this cluster.
/// </remarks>
internal static class TlsPolicy
{
    /// <summary>Applies an identity to Orleans' TLS options.</summary>
    /// <param name="options">The options of a silo or of a client.</param>
    /// <param name="identity">This side's certificate and the accepted CAs.</param>
    /// <param name="handshake">The time limit of the TLS handshake.</param>
    /// <param name="rejected">Called with the subject of a certificate that is rejected.</param>
    public static void Apply(TlsOptions options, TlsIdentity identity, TimeSpan handshake, Action<string>? rejected = null)
    {
        // Sends the intermediate certificates too, because the other side may know only the root.
        var shown = SslStreamCertificateContext.Create(identity.Certificate, identity.Intermediates, offline: true);
        options.LocalCertificate = identity.Certificate;
        options.RemoteCertificateMode = RemoteCertificateMode.RequireCertificate;
        options.ClientCertificateMode = RemoteCertificateMode.RequireCertificate;
        options.HandshakeTimeout = handshake;
        options.RemoteCertificateValidation = (certificate, _, errors) =>
        {
            var passes = (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None;
            if (!passes) rejected?.Invoke(certificate.Subject);
            return passes;
        };
        options.OnAuthenticateAsServer = (_, connection) =>
        {
            var ssl = (SslServerAuthenticationOptions)connection.SslServerAuthenticationOptions;
            (ssl.ServerCertificate, ssl.ServerCertificateSelectionCallback, ssl.ServerCertificateContext) = (null, null, shown);
            ssl.CertificateChainPolicy = Of(identity.Authority);
        };
        options.OnAuthenticateAsClient = (_, connection) =>
        {
            var ssl = (SslClientAuthenticationOptions)connection.SslClientAuthenticationOptions;
            (ssl.ClientCertificates, ssl.LocalCertificateSelectionCallback, ssl.ClientCertificateContext) = (null, null, shown);
            ssl.CertificateChainPolicy = Of(identity.Authority);
        };
    }

    /// <summary>Returns a policy that trusts only these root certificates.</summary>
    internal static X509ChainPolicy Of(X509Certificate2Collection authority)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,   // a private CA publishes no revocation list
            DisableCertificateDownloads = true,   // a remote certificate must not cause requests to URLs that it contains
        };
        policy.CustomTrustStore.AddRange(authority);
        return policy;
    }
}

/// <summary>The role of a process on the cluster's ports.</summary>
internal enum TlsSide
{
    /// <summary>Connects to silos.</summary>
    Client,

    /// <summary>Connects to silos, and accepts connections from silos and clients.</summary>
    Silo,
}
