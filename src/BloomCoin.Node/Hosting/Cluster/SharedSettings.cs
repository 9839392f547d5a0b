using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway;
using BloomCoin.Grains;
using BloomCoin.Node.Configuration;

namespace BloomCoin.Node.Hosting;

/// <summary>The settings in which silos may differ only during a rollout, because the node would change whenever a grain moves.</summary>
internal static class SharedSettings
{
    /// <summary>Returns the keys that matter for this silo's roles, with values that everybody may read.</summary>
    public static Dictionary<string, string> In(IConfiguration configuration, ChainParameters network, Hash256? nodeKey)
    {
        var node = configuration.Bind<NodeOptions>(NodeOptions.Section);
        var cluster = configuration.Bind<ClusterOptions>(ClusterOptions.Section);
        var storage = configuration.Bind<StorageOptions>(StorageOptions.Section);
        var shared = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Bloom:Cluster:ServiceId"] = cluster.ServiceId,
            ["Bloom:Cluster:ClientRights"] = $"{cluster.ClientRights}",
        };

        // Only the number of tokens: with a hash of one, a client could test guesses.
        var tokens = ClientAccess.TokensOf(configuration.Bind<HttpOptions>(HttpOptions.Section));
        if (cluster.ClientRights != Right.Operate)
            shared["Bloom:Http:Tokens"] = $"{tokens.Count(token => token.Right > Right.Read)} that may pay";
        if (!node.Roles.HasFlag(SiloRoles.Compute)) return shared;

        var gateway = configuration.Bind<GatewayOptions>(GatewayOptions.Section);
        shared["Bloom:Gateway:AllowPrivateAddresses"] = $"{gateway.AllowPrivateAddresses ?? network != ChainParameters.Mainnet}";
        shared["Bloom:Cluster:LocalApprovals"] = $"{ClientAccess.ApprovesLocally(storage, cluster)}";
        shared["Bloom:NodeKeyFile"] = node.NodeKeyFile is null ? "none" : $"{nodeKey}";
        shared["Bloom:Storage:SynchronousFailover"] = $"{storage.SynchronousFailover}";
        return shared;
    }
}
