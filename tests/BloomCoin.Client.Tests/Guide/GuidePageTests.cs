using System.Text.RegularExpressions;

namespace BloomCoin.Client.Tests.Guide;

/// <summary>Checks the samples of the manual beyond SampleTests, which compiles them. ClientPageTests runs those of docs/client.md.</summary>
public sealed partial class GuidePageTests
{
    [Fact]
    public void The_fixture_for_tests_is_the_one_that_the_checks_run()
    {
        var example = Example().Match(File.ReadAllText(Path.Combine(Repository.Root, "docs/testing.md"))).Groups["code"].Value;
        var source = File.ReadAllText(Path.Combine(Repository.Root, "tests/BloomCoin.Node.Tests/Temporary/FixtureExample.cs"));
        Assert.NotEmpty(example);
        Assert.True(Holds(Lines(source), Lines(example)), "FixtureExample.cs differs from docs/testing.md");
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
