using System.Data.Common;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using BloomCoin.Client.Tls;
using BloomCoin.Ledger.Storage;
using Microsoft.AspNetCore.Connections;
using Orleans.Configuration;
using Orleans.Connections.Security;

namespace BloomCoin.Node.Hosting;

/// <summary>Connects a silo only with those of its cluster, because such a connection can call every grain (docs/security.md).</summary>
/// <param name="Files">The certificate that the operator has issued, if any. Clients then need one too.</param>
/// <param name="Database">Lists the silos of the cluster; null for a node on SQLite, which can have no second silo.</param>
/// <param name="ClusterId">The cluster.</param>
internal sealed record SiloTls(TlsIdentity? Files, DbDataSource? Database, string ClusterId)
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";

    public static SiloTls Of(TlsIdentity? files, ChainStorage storage, string clusterId) =>
        new(files, storage.DataDirectory is null ? storage.Orleans : null, clusterId);

    public void Configure(ISiloBuilder silo, JoinFailure joining)
    {
        if (Database is { } database)
        {
            silo.Services.AddSingleton(services =>
                new ClusterMembers(database, ClusterId, TimeProvider.System, services.GetRequiredService<ILogger<ClusterMembers>>()));
        }

        MemberDialer.AddTo(silo.Services);
        if (Files is not null) UseFiles(silo, Files, joining);
        else if (Database is not null) UseOwnKey(silo);
        else silo.Configure<SiloConnectionOptions>(ports => ports.ConfigureSiloInboundConnection(port => port.Use(_ => Close)));
    }

    /// <summary>Makes a certificate that is valid at any date, so that no wrong clock parts the silos.</summary>
    internal static X509Certificate2 CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=bloomcoin silo", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(8000));

        // TLS on Windows and macOS can use only an imported key.
        return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
    }

    private static Task Close(ConnectionContext connection) => Task.CompletedTask;

    private static void UseFiles(ISiloBuilder silo, TlsIdentity files, JoinFailure joining)
    {
        var tls = new TlsOptions();
        TlsPolicy.Apply(tls, files, SiloMembership.ConnectTimeout);
        joining.Observe(tls);
        Secure(silo, tls, (_, shown) => Task.FromResult(IsForSilos(shown)), "its certificate lacks the usage serverAuth");
        silo.Configure<SiloConnectionOptions>(ports => ports.ConfigureGatewayInboundConnection(port => port.UseServerTls(tls)));
        silo.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<CertificateWatch>(services, files));
    }

    /// <summary>The handshake proves that the other side has its certificate's key. The database says whether that is a silo's.</summary>
    private static void UseOwnKey(ISiloBuilder silo)
    {
        var (own, tls) = (CreateCertificate(), new TlsOptions());
        TlsPolicy.Apply(tls, new TlsIdentity(own, Intermediates: [], Authority: []), SiloMembership.ConnectTimeout);
        tls.AllowAnyRemoteCertificate();
        Secure(silo, tls, (services, shown) => MembersOf(services).HasCertificate(shown), "the database does not list its certificate");
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(services =>
            new OwnCertificate(own, services.GetRequiredService<ILocalSiloDetails>().SiloAddress, MembersOf(services)));

        static ClusterMembers MembersOf(IServiceProvider services) => services.GetRequiredService<ClusterMembers>();
    }

    /// <summary>Adds TLS in both directions, and checks the other side's certificate before Orleans sends or reads a byte.</summary>
    private static void Secure(ISiloBuilder silo, TlsOptions tls, Func<IServiceProvider, X509Certificate2, Task<bool>> isSilo, string fault)
    {
        silo.Configure<SiloConnectionOptions>(ports =>
        {
            ports.ConfigureSiloOutboundConnection(connections => connections.UseClientTls(tls));
            ports.ConfigureSiloOutboundConnection(RequireSilo);
            ports.ConfigureSiloInboundConnection(connections => connections.UseServerTls(tls));
            ports.ConfigureSiloInboundConnection(RequireSilo);
        });

        void RequireSilo(IConnectionBuilder connections) => connections.Use(next => async connection =>
        {
            if (connection.Features.Get<ITlsConnectionFeature>()?.RemoteCertificate is not { } shown
                || !await isSilo(connections.ApplicationServices, shown))
            {
                throw new AuthenticationException($"{connection.RemoteEndPoint} is no silo of this cluster: {fault}");
            }

            await next(connection);
        });
    }

    /// <summary>Returns false for the certificate of an application. No silo starts with one whose usage excludes serverAuth.</summary>
    private static bool IsForSilos(X509Certificate2 certificate) => certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>()
        .All(usage => usage.EnhancedKeyUsages[ServerAuthentication] is not null);

    /// <summary>Stores the certificate before the silo's first connection, and forgets the key when the silo ends.</summary>
    private sealed class OwnCertificate(X509Certificate2 certificate, SiloAddress silo, ClusterMembers members)
        : ILifecycleParticipant<ISiloLifecycle>, IDisposable
    {
        public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe<OwnCertificate>(
            ServiceLifecycleStage.RuntimeInitialize, cancellation => members.Add(silo, certificate, cancellation));

        public void Dispose() => certificate.Dispose();
    }
}
