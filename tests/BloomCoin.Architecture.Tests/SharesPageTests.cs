using System.Text.RegularExpressions;

namespace BloomCoin.Architecture.Tests;

/// <summary>
/// Checks that docs/limits.md says, for every table, queue and budget that peers can fill, why no peer can take it from a key of the
/// network. A new one fails here until somebody has decided that.
/// </summary>
public sealed partial class SharesPageTests
{
    private const string Bounds = "src/BloomCoin.Peering/Bounds.cs";
    private const string IsListed = "docs/limits.md says for each bound why no peer can take it from a key of the network.";
    private const string AddRow = "Add a row there, or add the name to the comment <!-- in: --> of the row that covers it.";
    private const string Exists = "The comments <!-- in: --> of docs/limits.md name only what exists.", RemoveName = "Remove the name.";
    private const RegexOptions Options = RegexOptions.Multiline | RegexOptions.ExplicitCapture;

    private static readonly string[] Projects = ["Gateway", "Peering", "Ledger", "Grains"];

    /// <summary>The containers themselves, which their owners stand for.</summary>
    private static readonly string[] Containers = ["Bounds", "CallsInFlight", "RecentMap", "SingleFlight"];

    private static readonly string[][] Rows =
        [.. new MarkdownPage("docs/limits.md").Rows("").Where(row => row[0].Contains("<!-- in: ", StringComparison.Ordinal))];

    private static IEnumerable<string> Listed => Rows.SelectMany(row => row[0].Split("<!-- in: ")[1].Split(" -->")[0].Split(", "));

    [Fact]
    public void Each_bound_of_a_gateway_is_listed()
    {
        var bounds = Constant().Matches(File.ReadAllText(Path.Combine(Repository.Root.FullName, Bounds)))
            .SelectMany(line => line.Groups["name"].Captures).Select(name => $"Bounds.{name}");
        Rule.Check(IsListed, AddRow, bounds.Except(Listed));
        Rule.Check(Exists, RemoveName, Listed.Where(name => name.StartsWith("Bounds.", StringComparison.Ordinal)).Except(bounds));
    }

    [Fact]
    public void Each_file_with_a_bounded_table_is_listed()
    {
        var files = Projects.SelectMany(project => Repository.Projects[$"BloomCoin.{project}"].Sources())
            .ToLookup(file => file.Name.Split('.')[0], file => File.ReadAllText(file.FullName));
        Rule.Check(
            IsListed, AddRow,
            files.Where(texts => texts.Any(BoundedTable().IsMatch)).Select(texts => texts.Key).Except(Containers).Except(Listed));
        Rule.Check(Exists, RemoveName, Listed.Where(name => !files.Contains(name.Split('.')[0])));
    }

    [GeneratedRegex(@"^ +public const int (?<name>\w+) = [^,;]+(, (?<name>\w+) = [^,;]+)*;", Options, Timeout.Infinite)]
    private static partial Regex Constant();

    /// <summary>Matches the comment at the constant of a bound, and the use of a bounded container.</summary>
    [GeneratedRegex(
        @"// Memory:|\b(RecentMap|RecentSet|SingleFlight)<|\b(Shares|CallsInFlight|MemoryBudget|KnownHashes) [_A-Z]", Options, Timeout.Infinite)]
    private static partial Regex BoundedTable();
}
