using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using BloomCoin.Architecture.Tests.Reference;

namespace BloomCoin.Architecture.Tests;

/// <summary>Checks that the bounds in docs/limits.md come from the code, and adds up their memory.</summary>
public sealed partial class LimitsPageTests
{
    private static readonly MarkdownPage Page = new("docs/limits.md");

    [Fact]
    public void Each_number_of_a_bound_names_its_constant() => Assert.All(
        Page.Rows("").SelectMany(row => CitedNumber.Pattern().Matches(row[1])),
        number => Assert.True(number.Groups["constant"].Success, $"{number} needs its constant, as in 10 s<!-- Handshake.Timeout -->"));

    [Fact]
    public void All_bounds_of_a_gateway_fit_into_the_heap_of_its_pod()
    {
        const double HeapShare = 0.75;   // the default of .NET in a container
        var settings = JsonNode.Parse(
            Read("appsettings/appsettings.Cluster.json"), documentOptions: new() { CommentHandling = JsonCommentHandling.Skip });
        var peers = (int)settings!["Bloom"]!["Gateway"]!["MaxConnections"]! + CitedNumber.ValueOf("Bounds.Lobby");
        var onPage = Read("docs/limits.md").Split("## One gateway")[1].Split("\n## ")[0].Split('\n', StringSplitOptions.TrimEntries)
            .Where(line => line.EndsWith("--> |", StringComparison.Ordinal)).Select(row => row.Split('|')[^2].Trim());
        var inCode = Repository.Sources.SelectMany(file => MemoryOfGateway().Matches(File.ReadAllText(file.FullName)))
            .Select(comment => comment.Groups["size"].Value);
        var sum = onPage.Concat(inCode).Sum(size => BytesOf(size, peers));

        var limit = Read("deploy/kubernetes/base/gateway.yaml").Split("limits:")[1].Split("memory:")[1].Split("Mi")[0];
        Assert.InRange(sum / (1 << 20), 1024, HeapShare * int.Parse(limit, CultureInfo.InvariantCulture));
        Assert.Contains(string.Create(CultureInfo.InvariantCulture, $"about {sum / (1 << 30):0.0} GiB"), Page.Text);
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root.FullName, path));

    /// <summary>Returns the bytes of a size, for all peers or streams if it is that of one.</summary>
    private static double BytesOf(string size, double peers)
    {
        if (size.StartsWith('-')) return 0;
        var number = CitedNumber.Pattern().Match(size);
        Assert.True(number.Index == 0 && number.Groups["unit"].Success, $"the size must begin with bytes or a dash: {size}");
        var count = size.Contains("each peer", StringComparison.Ordinal) ? peers
            : size.Contains("each stream", StringComparison.Ordinal) ? CitedNumber.ValueOf("WebSettings.DefaultStreams")
            : 1;
        return count * CitedNumber.Read(number);
    }

    /// <summary>Matches the comment at the constant of a bound that the page leaves out.</summary>
    [GeneratedRegex("// Memory: (?<size>.*?) of a gateway", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex MemoryOfGateway();
}
