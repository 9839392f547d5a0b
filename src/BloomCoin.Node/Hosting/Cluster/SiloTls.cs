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

/// <summary>Admits only the silos of the cluster to the port for silos, where a caller can call every grain (docs/security.md).</summary>
/// <param name="Identity">What the silos prove to each other; null for a node on SQLite, which can have no second silo.</param>
/// <param name="IsOperators">Whether the operator has issued the certificate. Clients then need one too.</param>
internal sealed record SiloTls(TlsIdentity? Identity, bool IsOperators)
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";

    /// <summary>Takes the operator's files if there are any, or else the certificate in the cluster's database.</summary>
    public static async Task<SiloTls> Of(TlsIdentity? files, ChainStorage storage) =>
        new(files ?? (storage.DataDirectory is null ? await ReadStored(storage.Orleans) : null), IsOperators: files is not null);

    public void Configure(ISiloBuilder silo, JoinFailure joining)
    {
        if (Identity is null)
        {
            silo.Configure<SiloConnectionOptions>(ports => ports.ConfigureSiloInboundConnection(port => port.Use(_ => Close)));
            return;
        }

        var tls = new TlsOptions();
        TlsPolicy.Apply(tls, Identity, SiloMembership.ConnectTimeout);
        joining.Observe(tls);
        silo.Configure<SiloConnectionOptions>(ports =>
        {
            ports.ConfigureSiloOutboundConnection(connections => connections.UseClientTls(tls));
            ports.ConfigureSiloInboundConnection(connections => connections.UseServerTls(tls));
            ports.ConfigureSiloInboundConnection(connections => connections.Use(RequireSilo));
            if (IsOperators) ports.ConfigureGatewayInboundConnection(connections => connections.UseServerTls(tls));
        });
        if (IsOperators) silo.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<CertificateWatch>(services, Identity));
    }

    private static Task Close(ConnectionContext connection) => Task.CompletedTask;

    /// <summary>Refuses the certificate of an application. No silo starts with a certificate whose usage excludes serverAuth.</summary>
    private static ConnectionDelegate RequireSilo(ConnectionDelegate next) => connection =>
        connection.Features.Get<ITlsConnectionFeature>()!.RemoteCertificate!.Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .All(usage => usage.EnhancedKeyUsages[ServerAuthentication] is not null)
            ? next(connection)
            : throw new AuthenticationException("the port for silos does not accept a certificate without the usage serverAuth");

    /// <summary>Returns the certificate that the first silo has stored. It is its own CA.</summary>
    private static async Task<TlsIdentity> ReadStored(DbDataSource database)
    {
        if (await Read() is null)
        {
            await using var insert =
                database.CreateCommand("INSERT INTO OrleansMembershipCertificate (Id, Pkcs12) VALUES (1, $1) ON CONFLICT DO NOTHING");
            var parameter = insert.CreateParameter();
            parameter.Value = CreateCertificate();
            insert.Parameters.Add(parameter);
            await insert.ExecuteNonQueryAsync();
        }

        var certificate = X509CertificateLoader.LoadPkcs12((await Read())!, password: null);
        return new TlsIdentity(certificate, Intermediates: [], Authority: [X509CertificateLoader.LoadCertificate(certificate.RawData)]);

        async Task<byte[]?> Read()
        {
            await using var query = database.CreateCommand("SELECT Pkcs12 FROM OrleansMembershipCertificate");
            return (byte[]?)await query.ExecuteScalarAsync();
        }
    }

    /// <summary>The certificate is valid at any date, so that nobody renews it, and no wrong clock parts the silos.</summary>
    private static byte[] CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=bloomcoin silos", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(8000));
        return certificate.Export(X509ContentType.Pkcs12);
    }
}
