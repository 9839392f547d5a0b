using BloomCoin.Chain;
using BloomCoin.Gateway;

namespace BloomCoin.Node.Configuration;

/// <summary>
/// The settings of version 0.1.0 that this version calls otherwise. They keep their meaning where that is possible, and the log names what replaces them.
/// </summary>
internal static class FormerSettings
{
    private const string Token = $"{HttpOptions.Section}:{nameof(HttpOptions.Token)}", DashboardToken = $"{HttpOptions.Section}:DashboardToken";
    private const string Trusted = $"{GatewayOptions.Section}:{nameof(GatewayOptions.Trusted)}", ExemptLoopback = $"{GatewayOptions.Section}:Diversity:ExemptLoopback";
    private const string KeyFile = $"{MiningOptions.Section}:{nameof(MiningOptions.KeyFile)}", RewardAddress = $"{MiningOptions.Section}:Address";

    private const string Network = $"{NodeOptions.Section}:{nameof(NodeOptions.Network)}", MissingDefinition = "Former:Network";

    /// <summary>What Kubernetes puts into the folder of every ConfigMap, also of one that is optional and does not exist.</summary>
    private const string MountedData = "..data";

    /// <summary>The key that version 0.1.0 made in the data folder, and mined with.</summary>
    private const string MinerKey = "miner.key";

    private const string PaysKeyFile = $"blocks pay the sealer whose key is in {KeyFile}";

    private static readonly Dictionary<string, string> Changes = new(StringComparer.OrdinalIgnoreCase)
    {
        [DashboardToken] = $"use {Token}, which also protects what changes the node",
        [ExemptLoopback] = $"use {Trusted}, a list of networks that is empty for false",
        [RewardAddress] = PaysKeyFile,
    };

    /// <summary>
    /// Gives the new keys the values of the old ones, unless they have their own. Overlays for Kubernetes that were written for version 0.1.0 provide no definition
    /// of a network, and join mainnet.
    /// </summary>
    public static void Translate(Dictionary<string, string?> values)
    {
        if (values.TryGetValue(DashboardToken, out var token)) values.TryAdd(Token, token);
        if (bool.TryParse(values.GetValueOrDefault(ExemptLoopback), out var isExempt) && !isExempt) values.TryAdd(Trusted, "");   // loopback is the default
        if (values.GetValueOrDefault(Network) is { } path && !File.Exists(path) && Path.GetDirectoryName(path) is { } folder && Path.Exists(Path.Combine(folder, MountedData)))
            (values[MissingDefinition], values[Network]) = (path, ChainParameters.Mainnet.Name);
    }

    /// <summary>Returns whether a key, or every key of a section, is one of these settings.</summary>
    public static bool Contain(IConfigurationSection key) => key.AsEnumerable().All(setting => setting.Value is null || Changes.ContainsKey(setting.Key));

    /// <summary>Returns the old settings that are in use, each with what replaces it.</summary>
    public static IEnumerable<(string Setting, string Change)> In(IConfiguration configuration)
    {
        foreach (var (setting, change) in Changes)
        {
            if (configuration[setting] is not null) yield return (setting, change);
        }

        if (configuration[MissingDefinition] is { } definition)
            yield return ($"{Network} = {definition}", "there is no such file, so this node joins mainnet: provide the definition of your network, or name mainnet");
        var key = Path.Combine(configuration.Bind<NodeOptions>(NodeOptions.Section).DataDirectory, MinerKey);
        if (configuration[KeyFile] is null && File.Exists(key)) yield return (key, PaysKeyFile);
    }
}
