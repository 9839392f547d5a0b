using Microsoft.Extensions.Configuration;

namespace BloomCoin.Client.Connection;

/// <summary>Reads the client's section. As at the node, a list takes one value, values with commas, or an index for each value.</summary>
internal static class ClientSettings
{
    private const string List = nameof(BloomClientOptions.Gateways), Key = $"{BloomClientOptions.Section}:{List}";

    public static void Bind(IConfiguration configuration, BloomClientOptions options)
    {
        IConfiguration section = configuration.GetSection(BloomClientOptions.Section);
        if (section[List] is { } text && !AreIndexesInEffect(configuration))
        {
            var gateways = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
            foreach (var gateway in gateways) options.Gateways.Add(gateway);
            var others = section.AsEnumerable(makePathsRelative: true)
                .Where(setting => setting.Value is not null && !setting.Key.Split(':')[0].Equals(List, StringComparison.OrdinalIgnoreCase));
            section = new ConfigurationBuilder().AddInMemoryCollection(others).Build();
        }

        section.Bind(options, binder => binder.ErrorOnUnknownConfiguration = true);
        options.Registrations.Add((section[nameof(options.Network)], section[nameof(options.ConnectionString)]));
    }

    /// <summary>Returns whether the last source that names gateways does so by index.</summary>
    private static bool AreIndexesInEffect(IConfiguration configuration)
    {
        foreach (var source in (configuration as IConfigurationRoot)?.Providers.Reverse() ?? [])
        {
            if (source.GetChildKeys([], Key).Any()) return true;
            if (source.TryGet(Key, out var text) && !string.IsNullOrWhiteSpace(text)) return false;
        }

        return configuration.GetSection(Key).GetChildren().Any();
    }
}
