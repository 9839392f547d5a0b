using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Access;
using BloomCoin.Node.Configuration;
using BloomCoin.Web.Access;

namespace BloomCoin.Node.Hosting;

/// <summary>Limits Orleans clients to this network and to their rights, and keeps them from passing for a silo.</summary>
internal static class ClientAccess
{
    /// <summary>Adds the checks. Call it after TLS was added.</summary>
    public static void Configure(ISiloBuilder silo, StorageOptions storage, ClusterOptions cluster, HttpOptions http)
    {
        silo.Services.AddSingleton<IIncomingGrainCallFilter>(services => services.GetRequiredService<ClientNetwork>());
        silo.Services.AddSingleton<IIncomingGrainCallFilter>(services => new ClientRights(
            cluster.ClientRights, services.GetRequiredService<ChainParameters>(), TokensOf(http),
            services.GetRequiredService<ILogger<ClientRights>>()));
        silo.Services.AddSingleton<NamedGrains>().AddSingleton<OpenCalls>();
        ClientSockets.AddTo(silo.Services);
        silo.Configure<Orleans.Configuration.SiloConnectionOptions>(ports => ports.ConfigureGatewayInboundConnection(ClientPort.Guard));
        if (!ApprovesLocally(storage, cluster)) return;
        silo.Services.AddSingleton<LocalApprovals>();
        silo.Services.AddSingleton(services => new LocalOperator(services.GetRequiredService<LocalApprovals>().Vouch));
    }

    /// <remarks>On PostgreSQL a gateway can join at any time, whatever the roles of this silo are.</remarks>
    public static bool ApprovesLocally(StorageOptions storage, ClusterOptions cluster) =>
        cluster.LocalApprovals ?? storage.Provider != StorageProvider.Sqlite;

    /// <summary>Returns whether the node has a token, although a client needs none.</summary>
    public static bool BypassesTokens(ClusterOptions cluster, HttpOptions http) =>
        cluster.ClientRights == Right.Operate && TokensOf(http).Any();

    public static IEnumerable<(string Name, string Secret, Right Right)> TokensOf(HttpOptions http) => http.Tokens
        .Select(token => (token.Key, token.Value.Token!, token.Value.Rights!.Value))
        .Concat(http.Token is { } secret ? [($"{HttpOptions.Section}:{nameof(http.Token)}", secret, Right.Operate)] : []);
}
