using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Access;
using BloomCoin.Node.Configuration;
using BloomCoin.Web.Access;
using Microsoft.AspNetCore.Connections;
using Orleans.Connections.Security;

namespace BloomCoin.Node.Hosting;

/// <summary>Limits Orleans clients to their rights, and keeps them from passing for a silo on either port.</summary>
internal static class ClientAccess
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";

    /// <summary>Adds the checks. Call it after TLS was added.</summary>
    public static void Configure(ISiloBuilder silo, ClusterOptions cluster, HttpOptions http)
    {
        silo.Services.AddSingleton<IIncomingGrainCallFilter>(services =>
            new ClientRights(cluster.ClientRights, TokensOf(http), services.GetRequiredService<ILogger<ClientRights>>()));
        silo.Configure<Orleans.Configuration.SiloConnectionOptions>(ports =>
        {
            ports.ConfigureGatewayInboundConnection(ClientPort.Guard);
            if (cluster.Tls.Certificate is not null) ports.ConfigureSiloInboundConnection(connections => connections.Use(RequireSilo));
        });
        if (!cluster.LocalApprovals) return;
        silo.Services.AddSingleton<LocalApprovals>();
        silo.Services.AddSingleton(services => new LocalOperator(services.GetRequiredService<LocalApprovals>().Vouch));
    }

    /// <summary>Returns whether the node has a token, although a client needs none.</summary>
    public static bool BypassesTokens(ClusterOptions cluster, HttpOptions http) =>
        cluster.ClientRights == Right.Operate && TokensOf(http).Any();

    public static IEnumerable<(string Name, string Secret, Right Right)> TokensOf(HttpOptions http) => http.Tokens
        .Select(token => (token.Key, token.Value.Token!, token.Value.Rights!.Value))
        .Concat(http.Token is { } secret ? [($"{HttpOptions.Section}:{nameof(http.Token)}", secret, Right.Operate)] : []);

    /// <summary>Refuses the certificate of an application. No silo starts with a certificate whose usage excludes serverAuth.</summary>
    private static ConnectionDelegate RequireSilo(ConnectionDelegate next) => connection =>
        connection.Features.Get<ITlsConnectionFeature>()!.RemoteCertificate!.Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .All(usage => usage.EnhancedKeyUsages[ServerAuthentication] is not null)
            ? next(connection)
            : throw new AuthenticationException("the port for silos does not accept a certificate without the usage serverAuth");
}
