using BloomCoin.Gateway;

namespace BloomCoin.Node.Configuration;

/// <summary>All sections of the configuration with their options classes.</summary>
internal static class OptionSections
{
    public static readonly IReadOnlyDictionary<string, Type> All = new Dictionary<string, Type>(StringComparer.OrdinalIgnoreCase)
    {
        [NodeOptions.Section] = typeof(NodeOptions),
        [StorageOptions.Section] = typeof(StorageOptions),
        [ClusterOptions.Section] = typeof(ClusterOptions),
        [GatewayOptions.Section] = typeof(GatewayOptions),
        [GossipOptions.Section] = typeof(GossipOptions),
        [MiningOptions.Section] = typeof(MiningOptions),
        [HttpOptions.Section] = typeof(HttpOptions),
        [LoggingOptions.Section] = typeof(LoggingOptions),
        [TelemetryOptions.Section] = typeof(TelemetryOptions),
    };

    /// <summary>Returns whether the type of an option has options of its own.</summary>
    public static bool IsNested(Type type) =>
        type is { IsEnum: false, IsGenericType: false } && type.Namespace!.StartsWith(nameof(BloomCoin), StringComparison.Ordinal);
}
