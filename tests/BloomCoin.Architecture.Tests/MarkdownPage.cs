using System.Globalization;
using System.Text.RegularExpressions;

namespace BloomCoin.Architecture.Tests;

/// <summary>A Markdown page of the repository: its headings, tables, and the bytes that its examples show.</summary>
internal sealed partial class MarkdownPage
{
    private readonly HashSet<string> _sections = new(StringComparer.Ordinal);
    private readonly HashSet<string> _anchors = new(StringComparer.Ordinal);
    private readonly List<(string Section, List<byte> Bytes)> _examples = [];
    private readonly List<(string Section, string[] Cells)> _rows = [];

    /// <param name="path">The path from the root of the repository, with slashes.</param>
    public MarkdownPage(string path)
    {
        Text = File.ReadAllText(Path.Combine(Repository.Root.FullName, path));
        _anchors.UnionWith(NamedAnchor().Matches(Text).Select(anchor => anchor.Groups["id"].Value));
        var (section, block) = ("", (string?)null);
        foreach (var line in Text.Split('\n'))
        {
            if (line.StartsWith("```", StringComparison.Ordinal))
            {
                block = block is null ? line : null;
                if (block == "```text") _examples.Add((section, []));
            }
            else if (block == "```text")
            {
                _examples[^1].Bytes.AddRange(BytesOf(line));
            }
            else if (block is null && Heading().Match(line) is { Success: true } heading)
            {
                section = heading.Groups["number"].Value;
                _sections.Add(section);
                _anchors.Add(AnchorOf(heading.Groups["title"].Value));
            }
            else if (block is null && line.StartsWith("|---", StringComparison.Ordinal))
            {
                _rows.RemoveAt(_rows.Count - 1);   // the heading of the table
            }
            else if (block is null && line.StartsWith('|'))
            {
                _rows.Add((section, line.Split('|', StringSplitOptions.TrimEntries)[1..^1]));
            }
        }
    }

    public string Text { get; }

    /// <summary>The numbers of the headings: 6.3 of "### 6.3 Message rates".</summary>
    public IReadOnlySet<string> Sections => _sections;

    /// <summary>The anchors of the headings: the part of a link after the #.</summary>
    public IReadOnlySet<string> Anchors => _anchors;

    /// <summary>The examples, each with the number of its section.</summary>
    public IEnumerable<(string Section, byte[] Bytes)> Examples => _examples.Select(example => (example.Section, example.Bytes.ToArray()));

    /// <summary>Returns the cells of all table rows in a section. "" selects the rows under headings without a number.</summary>
    public IEnumerable<string[]> Rows(string section) => _rows.Where(row => row.Section == section).Select(row => row.Cells);

    /// <summary>Returns the bytes at the start of a line. An explanation may follow them.</summary>
    private static IEnumerable<byte> BytesOf(string line) =>
        HexBytes().Match(line).Value.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(value => byte.Parse(value, NumberStyles.HexNumber, CultureInfo.InvariantCulture));

    /// <summary>Returns the anchor that GitHub generates for a heading.</summary>
    private static string AnchorOf(string title) =>
        string.Concat(title.ToLowerInvariant().Where(letter => char.IsLetterOrDigit(letter) || letter is ' ' or '-' or '_')).Replace(' ', '-');

    [GeneratedRegex(@"^#{1,5} (?<title>((?<number>\d+(\.\d+)*)\.? )?.*)$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Heading();

    [GeneratedRegex("""<a id="(?<id>[^"]+)">""", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex NamedAnchor();

    [GeneratedRegex("^([0-9a-f]{2}( |$))+", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex HexBytes();
}
