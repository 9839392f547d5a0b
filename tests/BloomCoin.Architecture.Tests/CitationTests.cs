using System.Collections.Concurrent;
using System.Text.RegularExpressions;

namespace BloomCoin.Architecture.Tests;

/// <summary>
/// Every citation in the sources, the tests and the pages leads to a section that exists. "spec/wire-protocol 6.3" means section 6.3 of
/// docs/spec/wire-protocol.md, "internals/scenarios 24" means row 24 of docs/internals/scenarios.md, and "docs/security.md" means the
/// whole page.
/// </summary>
public sealed partial class CitationTests
{
    /// <summary>The sections of each page that was cited; null for a page that does not exist.</summary>
    private static readonly ConcurrentDictionary<string, IReadOnlySet<string>?> SectionsOf = new(StringComparer.Ordinal);

    [Fact]
    public void Every_citation_leads_to_a_section_that_exists()
    {
        var texts = Files().ToDictionary(Repository.PathOf, file => Join(File.ReadAllText(file.FullName)));
        var faults = texts.SelectMany(text => FaultsIn(text.Value).Select(fault => $"{text.Key}: {fault}")).Order().ToList();
        Rule.Check("Each citation leads to a section that exists.", "Cite as spec/PAGE SECTION, with a number that the page has.", faults);
        Assert.Contains(texts.Values, Citation().IsMatch);
    }

    [Theory]
    [InlineData("as spec/wire-protocol 6.3 says", true)]
    [InlineData("spec/wire-protocol 6.2, 30 s", true)]
    [InlineData("(spec/chain 7.1, 7.3 and 7.6)", true)]
    [InlineData("internals/scenarios 13 to 16, over TCP", true)]
    [InlineData("see docs/spec/chain.md.", true)]
    [InlineData("spec/wire-protocol 6.99", false)]
    [InlineData("spec/chain 7.1, 7.3 and 7.99", false)]
    [InlineData("internals/scenarios 99", false)]
    [InlineData("spec/wire-protocol, the table", false)]
    [InlineData("docs/no-such-page.md", false)]
    [InlineData("wire-protocol 6", false)]
    [InlineData("chain-format, Header", false)]
    [InlineData("p2p-anchors, scenario 24", false)]
    [InlineData("scenario 24", false)]
    public void A_citation_that_leads_nowhere_is_found(string text, bool leadsSomewhere) => Assert.Equal(leadsSomewhere, !FaultsIn(text).Any());

    private static IEnumerable<string> FaultsIn(string text) => Unknown().Matches(text).Select(match => $"\"{match.Value}\" is no citation: write spec/PAGE SECTION")
        .Concat(Citation().Matches(text).Where(match => !Resolves(match)).Select(match => $"\"{match.Value}\" does not exist"));

    private static bool Resolves(Match citation)
    {
        var page = citation.Groups["page"].Value.TrimEnd('.', '/');
        if (!page.StartsWith("docs/", StringComparison.Ordinal)) page = "docs/" + page;
        var numbers = citation.Groups["section"].Captures.Select(capture => capture.Value).ToList();
        if (numbers.Count == 0) return Path.Exists(Path.Combine(Repository.Root.FullName, page));
        return SectionsOf.GetOrAdd(page + ".md", ReadSections) is { } sections && numbers.TrueForAll(sections.Contains);
    }

    /// <summary>Returns the numbers of the headings of a page, or of the rows of docs/internals/scenarios.md.</summary>
    private static IReadOnlySet<string>? ReadSections(string path)
    {
        if (!File.Exists(Path.Combine(Repository.Root.FullName, path))) return null;
        var page = new MarkdownPage(path);
        return path == "docs/internals/scenarios.md"
            ? page.Rows("").Select(row => row[0]).ToHashSet(StringComparer.Ordinal)
            : page.Sections;
    }

    private static readonly string[] Folders = ["src", "tests", "docs"];

    private static IEnumerable<FileInfo> Files() =>
        from folder in Folders
        from file in new DirectoryInfo(Path.Combine(Repository.Root.FullName, folder)).EnumerateFiles("*", SearchOption.AllDirectories)
        where file.Extension is ".cs" or ".md" or ".csproj" && !BuildFolder().IsMatch(Repository.PathOf(file)) && file.Name != "CitationTests.cs"
        select file;

    /// <summary>Joins the lines of comments, because a citation may continue on the next line.</summary>
    private static string Join(string text) => LineEnd().Replace(text, " ");

    [GeneratedRegex(@"(?<![\w./-])(?<page>(spec|internals|docs)/[A-Za-z][\w./-]*)( (?<section>\d+(\.\d+)*)(((, (?<section>\d+(\.\d+)*))* and | to )(?<section>\d+(\.\d+)*))?)?", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Citation();

    /// <summary>Matches names of documents that are not in the repository, and section numbers without a page.</summary>
    [GeneratedRegex(@"\b(chain-format|p2p-anchors|network-module|orleans-facts)\b|(?<![""/])\bwire-protocol (?=\w)|\banchors,? (scenarios? )?\d+|(?<!internals/)\b[Ss]cenarios? \d+", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Unknown();

    [GeneratedRegex(@"(^|/)(bin|obj)/", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex BuildFolder();

    [GeneratedRegex(@"\r?\n[ \t]*(///?[ \t]*)?", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex LineEnd();
}
