using BloomCoin.Abstractions;

namespace BloomCoin.Grains.Access;

/// <summary>The keys of the grains of which a node has one.</summary>
/// <remarks>
/// Orleans activates a grain before any call filter runs. A mere query with another key would start a second writer, which takes the
/// store's fence from the real one. So the placement refuses such a key.
/// </remarks>
internal static class SingletonKeys
{
    private static readonly Dictionary<string, string> ByType = new(StringComparer.Ordinal)
    {
        ["chain"] = "0",
        ["mempool"] = "0",
        ["sync"] = "0",
        ["banlist"] = IBanListGrain.Key,
        ["addressbook"] = IAddressBookGrain.Key,
        ["eventlog"] = IEventLogGrain.Key,
        ["mergelog"] = IMergeLogGrain.Key,
        ["gatewaydirectory"] = IGatewayDirectoryGrain.Key,
    };

    public static bool IsSingleton(GrainType type) => ByType.ContainsKey($"{type}");

    /// <exception cref="ArgumentException">The grain is a singleton, and has another key.</exception>
    public static void Check(GrainId grain)
    {
        if (ByType.TryGetValue($"{grain.Type}", out var key) && key != $"{grain.Key}")
            throw new ArgumentException($"a node has one {grain.Type} grain, whose key is {key}", nameof(grain));
    }
}
