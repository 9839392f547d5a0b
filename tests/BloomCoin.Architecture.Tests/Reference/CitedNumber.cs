using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;

namespace BloomCoin.Architecture.Tests.Reference;

/// <summary>A number on a page, with its unit, and with a comment after it that names its constant, such as Handshake.Timeout.</summary>
internal static partial class CitedNumber
{
    private static readonly Type[] Types =
        [.. Directory.EnumerateFiles(AppContext.BaseDirectory, "BloomCoin.*.dll").SelectMany(file => Assembly.LoadFrom(file).GetTypes())];

    /// <summary>Replaces each number that names a constant by the value of that constant, in the unit that the page has chosen.</summary>
    public static string RenewAll(string page) => Pattern().Replace(page, number =>
    {
        if (!number.Groups["constant"].Success) return number.Value;
        var value = ValueOf(number.Groups["constant"].Value) / UnitOf(number);
        return value.ToString("#,0.###", CultureInfo.InvariantCulture).Replace(',', ' ') + number.Value[number.Groups["value"].Length..];
    });

    /// <summary>Returns a match of <see cref="Pattern"/> in bytes, in seconds, or as a count.</summary>
    public static double Read(Match number) =>
        double.Parse(number.Groups["value"].Value.Replace(" ", ""), CultureInfo.InvariantCulture) * UnitOf(number);

    /// <summary>Returns "Type.Member": a constant, a static field, or the default of a property. Times are in seconds.</summary>
    public static double ValueOf(string constant)
    {
        const BindingFlags Any = BindingFlags.Static | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        var (type, member) = (constant[..constant.LastIndexOf('.')], constant[(constant.LastIndexOf('.') + 1)..]);
        var owners = Types.Where(one => one.FullName!.Split('`')[0].EndsWith("." + type, StringComparison.Ordinal))
            .Where(one => one.GetMember(member, Any).Length > 0).ToList();
        Assert.True(owners.Count == 1, $"a page names {constant}, which {owners.Count} types have");
        var value = owners[0].GetField(member, Any) is { } field
            ? field.IsLiteral ? field.GetRawConstantValue() : field.GetValue(null)
            : owners[0].GetProperty(member, Any)!.GetValue(Activator.CreateInstance(owners[0], nonPublic: true));
        return value is TimeSpan time ? time.TotalSeconds : Convert.ToDouble(value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(
        @"(?<value>\d+( \d{3})*(\.\d+)?)( (?<unit>KiB|MiB|KB|MB|bytes|s|days)\b)?(<!-- (?<constant>[\w.]+) -->)?",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    public static partial Regex Pattern();

    private static int UnitOf(Match number) => number.Groups["unit"].Value switch
    {
        "KiB" => 1 << 10,
        "MiB" => 1 << 20,
        "KB" => 1000,
        "MB" => 1_000_000,
        "days" => 24 * 3600,
        _ => 1,
    };
}
