using System.Text.RegularExpressions;

namespace BloomCoin.Client.Tests.Guide;

/// <summary>Checks that the examples of the manual and the packages are compiled. ClientPageTests runs those of docs/client.md.</summary>
public sealed partial class GuidePageTests
{
    private static readonly IReadOnlyList<string[]> Sources =
    [
        .. Directory.GetFiles(Path.Combine(Repository.Root, "tests/BloomCoin.Client.Tests/Guide"), "*.cs")
            .Concat(Directory.GetFiles(Path.Combine(Repository.Root, "src/BloomCoin.Client.Sample"), "*.cs"))
            .Append(Path.Combine(Repository.Root, "tests/BloomCoin.Node.Tests/Temporary/FixtureExample.cs"))
            .Select(file => Lines(File.ReadAllText(file))),
    ];

    [Theory, InlineData("docs/testing.md", 1), InlineData("src/BloomCoin.Client/README.md", 1)]
    public void Every_example_is_compiled(string page, int atLeast)
    {
        var examples = Example().Matches(File.ReadAllText(Path.Combine(Repository.Root, page))).Select(match => match.Groups["code"].Value).ToList();
        Assert.True(examples.Count >= atLeast, $"the page has only {examples.Count} examples");
        Assert.All(examples, example => Assert.True(Sources.Any(source => Holds(source, Lines(example))), $"not in any source file:{Environment.NewLine}{example}"));
    }

    [Fact]
    public void Every_property_of_the_client_has_an_example()
    {
        var page = File.ReadAllText(Path.Combine(Repository.Root, "docs/client.md"));
        Assert.All(typeof(IBloomClient).GetProperties(), part => Assert.Contains($"node.{part.Name}.", page, StringComparison.Ordinal));
    }

    /// <summary>Returns the lines without indentation, and without empty lines.</summary>
    private static string[] Lines(string text) => [.. text.Split('\n').Select(line => line.Trim()).Where(line => line.Length > 0)];

    /// <summary>Returns whether a file has the using directives of an example, and its other lines in a row.</summary>
    private static bool Holds(string[] source, string[] example)
    {
        string[] usings = [.. example.TakeWhile(line => line.StartsWith("using ", StringComparison.Ordinal) && !line.Contains('='))];
        return usings.All(source.Contains) && HasInARow(source, example[usings.Length..]);
    }

    private static bool HasInARow(string[] source, string[] example) =>
        Enumerable.Range(0, Math.Max(0, source.Length - example.Length + 1)).Any(at => source.AsSpan(at, example.Length).SequenceEqual(example));

    [GeneratedRegex(@"```csharp\n(?<code>.*?)```", RegexOptions.Singleline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Example();
}
