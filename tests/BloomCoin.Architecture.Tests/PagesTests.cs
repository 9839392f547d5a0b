using System.Globalization;
using System.Text.RegularExpressions;

namespace BloomCoin.Architecture.Tests;

/// <summary>Checks that the tests, files and headings exist to which the documentation refers.</summary>
public sealed partial class PagesTests
{
    private const int Scenarios = 29;
    private const string NamedTestsExist = "Each test class that a page or a comment names exists.";

    private static readonly HashSet<string> Classes = [.. new DirectoryInfo(Path.Combine(Repository.Root.FullName, "tests"))
        .EnumerateFiles("*Tests.cs", SearchOption.AllDirectories)
        .Select(file => Path.GetFileNameWithoutExtension(file.Name))];

    [Theory, InlineData("limits.md"), InlineData("internals/scenarios.md")]
    public void Every_test_that_a_page_names_is_there(string page)
    {
        var named = TestsIn(Read(page));
        Assert.NotEmpty(named);
        Rule.Check(NamedTestsExist, "Correct the name, or add the test class.", named.Except(Classes));
    }

    [Fact]   // the comments at bounds and conditions
    public void Every_test_that_a_comment_in_the_code_names_is_there()
    {
        var named = Repository.Sources.SelectMany(file => File.ReadLines(file.FullName))
            .Where(line => line.TrimStart().StartsWith("//", StringComparison.Ordinal)).SelectMany(TestsIn).ToList();
        Assert.NotEmpty(named);
        Rule.Check(NamedTestsExist, "Correct the name, or add the test class.", named.Except(Classes));
    }

    [Theory, InlineData("limits.md"), InlineData("internals/scenarios.md")]
    public void Each_row_ends_with_a_comment_that_names_its_tests(string page) => Rule.Check(
        $"Each row of docs/{page} names its tests.", "End the row with <!-- tests: CLASS -->.",
        new MarkdownPage($"docs/{page}").Rows("").Where(row => row[^1].Split("<!-- tests: ") is not [_, .., [_, .., ' ', '-', '-', '>']])
            .Select(row => row[0]));

    [Fact]
    public void Each_scenario_has_its_row_and_each_row_a_test()
    {
        var rows = Row().Matches(Read("internals/scenarios.md"));
        var numbers = rows.Select(row => int.Parse(row.Groups["number"].Value, CultureInfo.InvariantCulture));
        Assert.Equal(Enumerable.Range(1, Math.Max(Scenarios, rows.Count)), numbers);
        Assert.All(rows, row => Assert.NotEmpty(TestsIn(row.Value)));
    }

    [Fact]
    public void The_figures_of_the_README_are_those_of_the_page_on_performance()
    {
        var figures = File.ReadAllText(Path.Combine(Repository.Root.FullName, "README.md")).Split("](docs/performance.md")[..^1]
            .Select(text => text[(text.LastIndexOf('[') + 1)..]).Where(link => link.Any(char.IsAsciiDigit)).ToList();
        Assert.NotEmpty(figures);
        Rule.Check(
            "The README repeats only figures of docs/performance.md.", "Copy the text of the link from that page.",
            figures.Where(figure => !Read("performance.md").Contains(figure, StringComparison.Ordinal)));
    }

    [Theory, MemberData(nameof(LinkingPages))]
    public void Every_link_leads_to_a_file_and_a_heading(string page)
    {
        var folder = Path.GetDirectoryName(Path.Combine(Repository.Root.FullName, page))!;
        Assert.All(Link().Matches(File.ReadAllText(Path.Combine(Repository.Root.FullName, page))), link =>
        {
            var (file, anchor) = (link.Groups["file"].Value, link.Groups["anchor"].Value);
            var target = file.Length == 0 ? Path.Combine(Repository.Root.FullName, page) : Path.GetFullPath(Path.Combine(folder, file));
            Assert.True(Path.Exists(target), $"{page} links to {file}, which does not exist: correct the link");
            Assert.True(
                anchor.Length == 0 || new MarkdownPage(Path.GetRelativePath(Repository.Root.FullName, target)).Anchors.Contains(anchor),
                $"{page} links to {file}#{anchor}, but no heading has that anchor: correct the link");
        });
    }

    private static readonly string[] FoldersOfPages = ["docs", "deploy"];

    public static TheoryData<string> LinkingPages => [.. FoldersOfPages
        .SelectMany(folder => new DirectoryInfo(Path.Combine(Repository.Root.FullName, folder)).EnumerateFiles("*.md", SearchOption.AllDirectories))
        .Select(Repository.PathOf).Concat(["README.md", "src/README.md", "src/BloomCoin.Shop/README.md", "tests/README.md"])];

    private static string Read(string page) => File.ReadAllText(Path.Combine(Repository.Root.FullName, "docs", page));

    private static List<string> TestsIn(string text) => [.. Name().Matches(text).Select(match => match.Groups["name"].Value)];

    /// <summary>Matches a link within the repository. Links to other sites contain a colon.</summary>
    [GeneratedRegex(@"\]\((?<file>[^()#:\s]*)(#(?<anchor>[^()\s]+))?\)", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Link();

    [GeneratedRegex(@"\b(?<name>[A-Z][A-Za-z]+Tests)\b", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Name();

    [GeneratedRegex(@"^\| (?<number>\d+) \|.*$", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking | RegexOptions.Multiline)]
    private static partial Regex Row();
}
