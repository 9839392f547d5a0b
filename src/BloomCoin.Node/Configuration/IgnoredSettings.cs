using BloomCoin.Client;
using BloomCoin.Node.Hosting;
using Microsoft.Extensions.Configuration.EnvironmentVariables;

namespace BloomCoin.Node.Configuration;

/// <summary>Finds the keys outside the section Bloom, which nothing reads. <see cref="ConfigurationCheck"/> judges those inside.</summary>
/// <remarks>
/// A setting of the node in a wrong place stops a first start, because the node would begin with another store, network or key. A node that
/// has data has run like this before, so it starts and reports the setting. No line shows a value, which may be a secret.
/// </remarks>
internal static class IgnoredSettings
{
    /// <summary>The sections and keys of .NET, Orleans and editors. Not "environment", which only DOTNET_ENVIRONMENT selects.</summary>
    private static readonly HashSet<string> Framework = new(StringComparer.OrdinalIgnoreCase)
    {
        "Logging", "Kestrel", "AllowedHosts", "ConnectionStrings", "Authentication", "Metrics", "Orleans", "Urls", "DetailedErrors",
        "contentRoot", "applicationName", "shutdownTimeoutSeconds", "$schema",
    };

    /// <summary>Returns what the sources of a configuration have that the node ignores.</summary>
    public static IReadOnlyList<IgnoredSetting> In(IConfiguration configuration) => (configuration as ReadSettings)?.Ignored ?? [];

    /// <summary>Returns a line for each setting in a wrong place.</summary>
    public static IReadOnlyList<string> Misplaced(IConfiguration configuration) =>
        [.. In(configuration).Where(ignored => ignored.Place is not null).Select(ignored => $"{ignored.Setting} {ignored.Consequence}")];

    /// <summary>Call it when the configured store turns out to have no chain, before one is begun there.</summary>
    /// <exception cref="StartupException">A setting is in a wrong place.</exception>
    public static void CheckFirstStart(IConfiguration configuration)
    {
        if (Misplaced(configuration) is [_, ..] lines) throw new StartupException([.. lines]);
    }

    /// <summary>Searches each source, because a key that is surely ours in the node's file may be another program's variable.</summary>
    public static IReadOnlyList<IgnoredSetting> Find(IConfigurationRoot written) =>
    [
        .. written.Providers.SelectMany(source => KeysOf(source, parent: null).Where(IsOutside).Select(key => source switch
        {
            EnvironmentVariablesConfigurationProvider => JudgeVariable(key, source, written),
            FileConfigurationProvider file => Judge(key, $"in {Path.GetFileName(file.Source.Path)}"),
            _ => Judge(key, "on the command line"),
        })).OfType<IgnoredSetting>().Distinct(),
    ];

    /// <summary>Returns the setting that a variable outside the section Bloom stands for; null if it may be another program's.</summary>
    public static string? PlaceOfVariable(string key) => SettingPlaces.OfSpelling(key) ?? SettingPlaces.OfPath(key) switch
    {
        // Network is ours, but NETWORK may be anybody's.
        (var place, 0) when key.Contains(':') || place == $"{NodeOptions.Section}:{key}" => place,
        _ => null,
    };

    private static IgnoredSetting? JudgeVariable(string key, IConfigurationProvider variables, IConfiguration written)
    {
        // A script may keep a value in a variable such as BLOOM_NETWORK, and pass it on.
        if (PlaceOfVariable(key) is not { } place || !variables.TryGet(key, out var value) || value is "" || value == written[place])
            return null;
        return new($"the variable {key.Replace(":", "__", StringComparison.Ordinal)}", place.Replace(":", "__", StringComparison.Ordinal));
    }

    private static IgnoredSetting? Judge(string key, string where)
    {
        var parts = key.Split(':');
        var (root, isShared) = (parts[0], Framework.Contains(parts[0]) || IsIn(key, BloomClientOptions.Section));
        if (isShared && parts.Contains("LogLevel", StringComparer.OrdinalIgnoreCase)) return null;   // any name can be a category
        if (SettingPlaces.OfSpelling(key) is { } spelled) return new($"{key} {where}", spelled);
        if (SettingPlaces.OfPath(key) is var (place, start))
        {
            // In a section of another program, one word such as Roles proves nothing.
            var length = place.Count(':');
            var isOurs = length > 1 || start == 0 || IsSection(parts[start - 1]) || (start == 1 && !isShared);
            if (isOurs) return new($"{string.Join(':', parts[..(start + length)])} {where}", place);
        }

        return isShared ? null : new($"{root} {where}", SettingPlaces.OfName(root));
    }

    private static IEnumerable<string> KeysOf(IConfigurationProvider source, string? parent) =>
        source.GetChildKeys([], parent).Distinct(StringComparer.OrdinalIgnoreCase).SelectMany(name =>
        {
            var key = parent is null ? name : $"{parent}:{name}";
            return source.TryGet(key, out var value) && value is not null ? KeysOf(source, key).Prepend(key) : KeysOf(source, key);
        });

    private static bool IsOutside(string key) => !IsSection(key.Split(':')[0]) || IsIn(key, BloomClientOptions.Section);

    private static bool IsSection(string name) => name.Equals(NodeOptions.Section, StringComparison.OrdinalIgnoreCase);

    private static bool IsIn(string key, string section) => key.StartsWith($"{section}:", StringComparison.OrdinalIgnoreCase);
}

/// <summary>A key that the node ignores.</summary>
/// <param name="Setting">The key and its source.</param>
/// <param name="Place">Where it belongs; null if it is no setting of the node.</param>
internal sealed record IgnoredSetting(string Setting, string? Place)
{
    /// <summary>The rest of a sentence about it.</summary>
    public string Consequence => Place is null ? "is ignored: the node has no such setting" : $"is ignored: its place is {Place}";
}

/// <summary>The settings of a node in one form, and what their sources had that the node ignores.</summary>
internal sealed class ReadSettings(IConfigurationRoot settings, IReadOnlyList<IgnoredSetting> ignored)
    : ConfigurationRoot([.. settings.Providers])
{
    public IReadOnlyList<IgnoredSetting> Ignored => ignored;
}
