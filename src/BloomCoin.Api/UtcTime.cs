using System.ComponentModel;
using System.Globalization;

namespace BloomCoin.Api;

/// <summary>Formats times as ISO 8601 in UTC with seconds: 2023-11-14T22:13:20Z.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class UtcTime
{
    /// <param name="unix">Seconds since 1970, as in a block header.</param>
    public static string Format(uint unix) => Format(DateTimeOffset.FromUnixTimeSeconds(unix));

    public static string Format(DateTimeOffset time) => string.Create(CultureInfo.InvariantCulture, $"{time.UtcDateTime:s}Z");
}
