using System.Text.RegularExpressions;

namespace BloomCoin.Architecture.Tests;

/// <summary>Checks that the tests, files and headings exist to which the documentation refers.</summary>
public sealed partial class PagesTests
{
    private static readonly HashSet<string> Classes = [.. new DirectoryInfo(Path.Combine(Repository.Root.FullName, "tests"))
        .EnumerateFiles("*Tests.cs", SearchOption.AllDirectories)
        .Select(file => Path.GetFileNameWithoutExtension(file.Name))];

    [Fact]
    public void Every_test_that_a_comment_or_the_internals_name_is_there()
    {
        var comments = Repository.Sources.SelectMany(file => File.ReadLines(file.FullName))
            .Where(line => line.TrimStart().StartsWith("//", StringComparison.Ordinal));
        var internals = Directory.GetFiles(Path.Combine(Repository.Root.FullName, "docs", "internals")).Select(File.ReadAllText);
        var named = comments.Concat(internals).SelectMany(text => Name().Matches(text)).Select(name => name.Value).ToList();
        Assert.NotEmpty(named);
        Rule.Check("Each test class that a page or a comment names exists.", "Correct the name, or add the class.", named.Except(Classes));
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

    public static TheoryData<string> LinkingPages => [.. Repository.Pages];

    /// <summary>Matches a link within the repository. Links to other sites contain a colon.</summary>
    [GeneratedRegex(@"\]\((?<file>[^()#:\s]*)(#(?<anchor>[^()\s]+))?\)", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Link();

    [GeneratedRegex(@"\b[A-Z][A-Za-z]+Tests\b", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Name();
}
