using System.Collections;
using System.Reflection;
using BloomCoin.Gateway;

namespace BloomCoin.Node.Configuration;

/// <summary>Finds the right place of a key that is written elsewhere.</summary>
internal static class SettingPlaces
{
    /// <summary>What people and .NET put before a key, without separators.</summary>
    private static readonly string[] Prefixes =
        [.. from host in (string[])["", "DOTNET", "ASPNETCORE"] from name in (string[])["BLOOM", "BLOOMCOIN"] select host + name];

    private static readonly Setting[] All = [.. OptionSections.All.SelectMany(section => SettingsOf(section.Key, section.Value))];

    /// <summary>Returns the most likely place of a key that is meant for the node; null if nothing in it is a setting.</summary>
    public static string? Of(string key) => OfSpelling(key) ?? OfPath(key)?.Key ?? OfName(key.Split(':')[^1]);

    /// <summary>Returns the setting whose whole path below Bloom is the key, with any separators and after the node's name.</summary>
    /// <example>BLOOM_DATA_DIRECTORY, BloomCoin:Mining:KeyFile</example>
    public static string? OfSpelling(string key)
    {
        var letters = Letters(key);
        if (Array.FindLast(Prefixes, prefix => letters.StartsWith(prefix, StringComparison.Ordinal)) is not { } name) return null;

        // The name of an entry begins after a separator.
        var starts = key.Index().Where(at => !char.IsLetterOrDigit(at.Item)).Select(at => Letters(key[..at.Index]));
        return Array.Find(All, setting => letters == name + setting.Letters
            || (setting.HasEntries && starts.Contains(name + setting.Letters, StringComparer.Ordinal)))?.Key;
    }

    /// <summary>Returns the setting whose whole path below Bloom ends the key, and the number of parts before that path.</summary>
    /// <example>Mining:KeyFile, Logging:Bloom:Gateway:Connect:0</example>
    public static (string Key, int Start)? OfPath(string key)
    {
        var parts = key.Split(':');
        for (var start = 0; start < parts.Length; start++)
        {
            if (Array.Find(All, setting => setting.Is(parts.AsSpan(start))) is { } found) return (found.Key, start);
        }

        return null;
    }

    /// <summary>Returns the settings and sections with a name, joined by "or"; null if there is none.</summary>
    /// <example>KeyFile, Tls, Listen</example>
    public static string? OfName(string name)
    {
        var places = All.SelectMany(setting => setting.Parts.Index()
            .Where(part => part.Item.Equals(name, StringComparison.OrdinalIgnoreCase))
            .Select(part => string.Join(':', [NodeOptions.Section, .. setting.Parts[..(part.Index + 1)]])));
        return string.Join(" or ", places.Distinct(StringComparer.Ordinal)) is { Length: > 0 } joined ? joined : null;
    }

    private static IEnumerable<Setting> SettingsOf(string section, Type options) => options.GetProperties().SelectMany(property =>
        OptionSections.IsNested(property.PropertyType)
            ? SettingsOf($"{section}:{property.Name}", property.PropertyType)
            : [new Setting($"{section}:{property.Name}", HasEntries(property))]);

    private static bool HasEntries(PropertyInfo property) =>
        property.IsDefined(typeof(NetworksAttribute), inherit: false)
        || (property.PropertyType != typeof(string) && property.PropertyType.IsAssignableTo(typeof(IEnumerable)));

    private static string Letters(string text) => string.Concat(text.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    /// <param name="Key">The whole key.</param>
    /// <param name="HasEntries">Whether it is a list or a dictionary, whose entries have keys below it.</param>
    private sealed record Setting(string Key, bool HasEntries)
    {
        public string[] Parts { get; } = Key.Split(':')[1..];

        public string Letters { get; } = SettingPlaces.Letters(Key[NodeOptions.Section.Length..]);

        public bool Is(ReadOnlySpan<string> path) => (path.Length == Parts.Length || (HasEntries && path.Length > Parts.Length))
            && path[..Parts.Length].SequenceEqual(Parts, StringComparer.OrdinalIgnoreCase);
    }
}
