using BloomCoin.Chain;
using BloomCoin.Grains;

namespace BloomCoin.Node.Configuration;

/// <summary>Finds the settings to warn of: ignored ones, and those that another one overrules, which can be intended.</summary>
internal static class IneffectiveSettings
{
    /// <summary>A key that the operator has switched off.</summary>
    public static readonly (string Setting, string Consequence) DisabledKey = (KeyFile, $"does not seal: {Enabled} is false");

    private const string Provider = $"{StorageOptions.Section}:{nameof(StorageOptions.Provider)}";
    private const string ConnectionString = $"{StorageOptions.Section}:{nameof(StorageOptions.ConnectionString)}";
    private const string Enabled = $"{MiningOptions.Section}:{nameof(MiningOptions.Enabled)}";
    private const string KeyFile = $"{MiningOptions.Section}:{nameof(MiningOptions.KeyFile)}";
    private const string AsInCluster = "which is the default with DOTNET_ENVIRONMENT=Cluster";

    /// <summary>Returns each such key, and the rest of a sentence about it that says why.</summary>
    public static IEnumerable<(string Setting, string Consequence)> In(IConfiguration configuration, ChainParameters network)
    {
        foreach (var ignored in IgnoredSettings.In(configuration)) yield return (ignored.Setting, ignored.Consequence);
        foreach (var variable in FindCollectorVariables(configuration)) yield return variable;
        var storage = configuration.Bind<StorageOptions>(StorageOptions.Section);
        if (storage.Provider == StorageProvider.Sqlite && !string.IsNullOrEmpty(storage.ConnectionString))
            yield return (ConnectionString, $"is not used: the data is in SQLite unless {Provider} is PostgreSql, {AsInCluster}");

        // A gateway may share its settings with the compute silos, and never reads the key.
        var mining = configuration.Bind<MiningOptions>(MiningOptions.Section);
        if (mining.KeyFile is null || !configuration.Bind<NodeOptions>(NodeOptions.Section).Roles.HasFlag(SiloRoles.Compute)) yield break;
        if (network.Definition is null) yield return (KeyFile, $"does not seal: {network.Name} can only be followed");
        else if (mining.Enabled == false) yield return DisabledKey;
    }

    /// <summary>Finds OpenTelemetry's own variables for the address and the protocol, unless they agree with the node's settings.</summary>
    private static IEnumerable<(string Setting, string Consequence)> FindCollectorVariables(IConfiguration configuration)
    {
        var options = configuration.Bind<TelemetryOptions>(TelemetryOptions.Section);
        var (address, isGrpc) = (options.Otlp?.TrimEnd('/'), options.Protocol == OtlpProtocol.Grpc);
        foreach (var signal in (string[])["", "METRICS_", "TRACES_", "LOGS_"])
        {
            var (endpoint, protocol) = ($"OTEL_EXPORTER_OTLP_{signal}ENDPOINT", $"OTEL_EXPORTER_OTLP_{signal}PROTOCOL");
            var path = isGrpc || signal is "" ? "" : $"/v1/{signal[..^1]}";
            if (Differs(endpoint, address + path))
                yield return (endpoint, $"is ignored: only {TelemetryOptions.Section}:{nameof(options.Otlp)} names the collector");
            if (address is not null && Differs(protocol, isGrpc ? "grpc" : "http/protobuf"))
                yield return (protocol, $"is ignored: {TelemetryOptions.Section}:{nameof(options.Protocol)} is {options.Protocol}");
        }

        bool Differs(string variable, string used) =>
            configuration[variable] is { Length: > 0 } value && !value.TrimEnd('/').Equals(used, StringComparison.OrdinalIgnoreCase);
    }
}
