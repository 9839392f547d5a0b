using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace BloomCoin.Architecture.Tests;

/// <summary>Compares the numbers in docs/limits.md with the constants in the code. A comment after each number names its constant.</summary>
public sealed partial class LimitsPageTests
{
    /// <summary>The second column of the page's tables by the first.</summary>
    private static readonly Dictionary<string, string> Bounds =
        new MarkdownPage("docs/limits.md").Rows("").ToDictionary(row => row[0], row => row[1], StringComparer.Ordinal);

    private static readonly Type[] Types = [.. Directory.EnumerateFiles(AppContext.BaseDirectory, "BloomCoin.*.dll").SelectMany(file => Assembly.LoadFrom(file).GetTypes())];

    public static TheoryData<string> Rows => [.. Bounds.Where(row => row.Value.Any(char.IsDigit)).Select(row => row.Key)];

    [Theory, MemberData(nameof(Rows))]
    public void Each_number_is_that_of_the_constant_beside_it(string row) => Assert.All(Number().Matches(Bounds[row]), number =>
    {
        Assert.True(number.Groups["constant"].Success, $"after {number} there must be a comment that names its constant, as in 10 s<!-- Handshake.Timeout -->");
        Assert.Equal(ValueOf(number.Groups["constant"].Value), ValueInUnits(number));
    });

    [Fact]
    public void All_bounds_of_a_gateway_fit_into_the_heap_of_its_pod()
    {
        const double HeapShare = 0.75;   // the default of .NET in a container
        var settings = JsonNode.Parse(
            Read("appsettings/appsettings.Cluster.json"), documentOptions: new() { CommentHandling = JsonCommentHandling.Skip });
        var peers = (int)settings!["Bloom"]!["Gateway"]!["MaxConnections"]! + ValueOf("Bounds.Lobby");
        var rows = Read("docs/limits.md").Split("## One gateway")[1].Split("\n#")[0].Split('\n')
            .Where(line => line.EndsWith("--> |", StringComparison.Ordinal));
        var sum = rows.Sum(row => BytesOf(row.Split('|')[^2].Trim(), peers));

        var limit = Read("deploy/kubernetes/base/gateway.yaml").Split("limits:")[1].Split("memory:")[1].Split("Mi")[0];
        Assert.InRange(sum / (1 << 20), 1024, HeapShare * int.Parse(limit, CultureInfo.InvariantCulture));
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root.FullName, path));

    /// <summary>Returns the bytes in a cell of the column "size", for all peers or streams if it has those of one.</summary>
    private static double BytesOf(string size, double peers)
    {
        if (size.StartsWith('-')) return 0;
        var number = Number().Match(size);
        Assert.True(number.Index == 0 && number.Groups["unit"].Success, $"the size must begin with bytes or a dash: {size}");
        if (number.Groups["constant"].Success) Assert.Equal(ValueOf(number.Groups["constant"].Value), ValueInUnits(number));
        var count = size.Contains("each peer", StringComparison.Ordinal) ? peers
            : size.Contains("each stream", StringComparison.Ordinal) ? ValueOf("WebSettings.DefaultStreams")
            : 1;
        return count * ValueInUnits(number);
    }

    private static double ValueInUnits(Match number)
    {
        var value = double.Parse(number.Groups["value"].Value.Replace(" ", "", StringComparison.Ordinal), CultureInfo.InvariantCulture);
        return value * number.Groups["unit"].Value switch { "KiB" => 1 << 10, "MiB" => 1 << 20, "KB" => 1000, "MB" => 1_000_000, _ => 1 };
    }

    /// <summary>Returns the value of "Type.Member": a constant, a static field, or the default of a property. Times are in seconds.</summary>
    private static double ValueOf(string constant)
    {
        const BindingFlags Any = BindingFlags.Static | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        var (type, member) = (constant[..constant.LastIndexOf('.')], constant[(constant.LastIndexOf('.') + 1)..]);
        var owner = Assert.Single(Types, one => one.FullName!.Split('`')[0].EndsWith("." + type, StringComparison.Ordinal) && one.GetMember(member, Any).Length > 0);
        var value = owner.GetField(member, Any) is { } field
            ? field.IsLiteral ? field.GetRawConstantValue() : field.GetValue(null)
            : owner.GetProperty(member, Any)!.GetValue(Activator.CreateInstance(owner, nonPublic: true));
        return value is TimeSpan time ? time.TotalSeconds : Convert.ToDouble(value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(
        @"(?<value>\d+(?: \d{3})*(?:\.\d+)?)(?: (?<unit>KiB|MiB|KB|MB|s)\b)?(?:<!-- (?<constant>[\w.]+) -->)?",
        RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Number();
}
