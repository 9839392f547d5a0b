using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains;
using BloomCoin.Grains.Access;
using BloomCoin.Node.Configuration;
using BloomCoin.Web.Access;

namespace BloomCoin.Node.Hosting;

/// <summary>Limits Orleans clients to this network and to their rights, and keeps them from passing for a silo.</summary>
internal static class ClientAccess
{
    /// <summary>Adds the checks. Call it after TLS was added.</summary>
    public static void Configure(ISiloBuilder silo, SiloRoles roles, ClusterOptions cluster, HttpOptions http)
    {
        silo.Services.AddSingleton<IIncomingGrainCallFilter>(services => services.GetRequiredService<ClientNetwork>());
        silo.Services.AddSingleton<IIncomingGrainCallFilter>(services => new ClientRights(
            cluster.ClientRights, services.GetRequiredService<ChainParameters>(), TokensOf(http),
            services.GetRequiredService<ILogger<ClientRights>>()));
        silo.Configure<Orleans.Configuration.SiloConnectionOptions>(ports => ports.ConfigureGatewayInboundConnection(ClientPort.Guard));
        if (!ApprovesLocally(roles, cluster)) return;
        silo.Services.AddSingleton<LocalApprovals>();
        silo.Services.AddSingleton(services => new LocalOperator(services.GetRequiredService<LocalApprovals>().Vouch));
    }

    /// <remarks>A silo with both roles has the key and faces the peers, so the check would protect nothing there.</remarks>
    public static bool ApprovesLocally(SiloRoles roles, ClusterOptions cluster) => cluster.LocalApprovals ?? roles == SiloRoles.Compute;

    /// <summary>Returns whether the node has a token, although a client needs none.</summary>
    public static bool BypassesTokens(ClusterOptions cluster, HttpOptions http) =>
        cluster.ClientRights == Right.Operate && TokensOf(http).Any();

    public static IEnumerable<(string Name, string Secret, Right Right)> TokensOf(HttpOptions http) => http.Tokens
        .Select(token => (token.Key, token.Value.Token!, token.Value.Rights!.Value))
        .Concat(http.Token is { } secret ? [($"{HttpOptions.Section}:{nameof(http.Token)}", secret, Right.Operate)] : []);
}
