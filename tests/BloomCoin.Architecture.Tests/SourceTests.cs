using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace BloomCoin.Architecture.Tests;

public sealed partial class SourceTests
{
    private const int LongestFile = 500;

    private static readonly Dictionary<string, string> Texts =
        Repository.Sources.ToDictionary(Repository.PathOf, file => File.ReadAllText(file.FullName));

    [Fact]
    public void No_file_is_longer_than_500_lines() => Rule.Check(
        "A source file has at most 500 lines.", "Move one of its jobs into a file of its own.",
        Texts.Where(file => Lines(file.Value) > LongestFile).Select(file => file.Key));

    // Files with top-level statements have no namespace. In a few places, folders only sort the files of one namespace by subject.
    [Fact]
    public void A_namespace_is_the_path_of_its_folder() => Rule.Check(
        "A namespace is the path of its folder.", "Change the namespace, or move the file.",
        from file in Texts
        let named = Namespace().Match(file.Value)
        where named.Success && named.Groups["name"].Value != FolderOf(file.Key)
        where named.Groups["name"].Value
            is not ("BloomCoin.Client" or "BloomCoin.Keys" or "BloomCoin.Ledger.Storage" or "BloomCoin.Node.Hosting")
            || !FolderOf(file.Key).StartsWith($"{named.Groups["name"].Value}.", StringComparison.Ordinal)
        select $"{file.Key}: {named.Groups["name"].Value}");

    // The analyzer bans these members too, but a pragma can disable it. The watch of the thread pool cannot use a
    // TimeProvider, whose timers run on that pool.
    [Fact]
    public void Time_and_chance_come_from_outside() => Rule.Check(
        "Time and chance come from outside, so that tests and the simulation control them.",
        "Take a TimeProvider or a Random as a parameter.",
        Matching(HiddenTimeOrChance()).Except(["src/BloomCoin.Node/Hosting/Machine/ThreadPoolWidth.cs: Thread.Sleep("]));

    // dotnet format checks this too, but needs a minute for it.
    [Fact]
    public void Using_directives_are_sorted() => Rule.Check(
        "Using directives are sorted, with System first.", "Run ./dev format.",
        from file in SourcesAndTests()
        let directives = Using().Matches(File.ReadAllText(file.FullName)).ToList()
        where !directives.SequenceEqual(directives.OrderBy(PlaceOfUsing))
        select Repository.PathOf(file));

    // The analyzers of style check this too, but would add a third to the time of all analyzers.
    [Fact]
    public void A_namespace_has_no_braces_and_follows_the_using_directives() => Rule.Check(
        "A namespace has no braces, and follows the using directives.", "Run ./dev format.",
        SourcesAndTests().Where(file => HasMisplacedNamespace(File.ReadAllText(file.FullName))).Select(Repository.PathOf));

    [Theory]
    [InlineData("using System;\nnamespace One;\nclass Two { void Run() { using var three = Open(); } }", false)]
    [InlineData("using System;\nConsole.WriteLine();", false)]
    [InlineData("namespace One;\nusing System;", true)]
    [InlineData("namespace One { class Two; }", true)]
    public void A_misplaced_namespace_is_found(string source, bool isMisplaced) => Assert.Equal(isMisplaced, HasMisplacedNamespace(source));

    [Fact]
    public void No_regular_expression_has_a_time_limit() => Rule.Check(
        "A regular expression has no time limit, because a pause of the process would count towards it.",
        "End the attribute with Timeout.Infinite, or with RegexOptions.NonBacktracking for the text of strangers.",
        from file in SourcesAndTests()
        let text = File.ReadAllText(file.FullName)
        where text.Contains("GeneratedRegex", StringComparison.Ordinal)
        from attribute in CSharpSyntaxTree.ParseText(text).GetRoot().DescendantNodes().OfType<AttributeSyntax>()
        where $"{attribute.Name}" == "GeneratedRegex"
        from limit in attribute.ArgumentList!.Arguments.Skip(2)
        where $"{limit.Expression}" is not ("Timeout.Infinite" or "-1")
        select $"{Repository.PathOf(file)}: {limit}");

    [Fact]
    public void The_ledger_calls_no_grain() => Rule.Check(
        "The ledger calls no grain, so that the simulation can run it.",
        "Declare an interface in the ledger, and implement it in BloomCoin.Grains.",
        Matching(GrainInCode()).Where(match => match.StartsWith("src/BloomCoin.Ledger/", StringComparison.Ordinal)));

    [Fact]
    public void Each_grain_is_in_a_file_of_its_name() => Rule.Check(
        "Each grain is in a file of its name.", "Move the grain into such a file.",
        from file in Texts
        from grain in GrainClass().Matches(file.Value)
        where grain.Groups["name"].Value != Path.GetFileName(file.Key).Split('.')[0]
        select $"{file.Key}: {grain.Value}");

    [Fact]   // OrleansLog only passes on the messages of Orleans
    public void Logs_are_written_by_generated_methods_only()
    {
        const string OfOrleans = "src/BloomCoin.Node/Hosting/Reporting/OrleansLog.cs: log.Log(";
        Assert.Contains(OfOrleans, Matching(DirectLog()));
        Rule.Check(
            "Each log event has a stable number.", "Call a [LoggerMessage] method instead.", Matching(DirectLog()).Except([OfOrleans]));
    }

    [Fact]
    public void Each_log_event_has_a_number_of_its_own()
    {
        var events = Texts.SelectMany(file => LogEvent().Matches(file.Value), (file, match) => (file.Key, match.Groups["number"].Value));
        Assert.Contains(events, one => one.Value == "1000");
        Rule.Check(
            "Each log event has a number of its own.", "Begin the attribute with an unused number. A released event keeps its number.",
            from one in events
            group one.Key by one.Value into same
            where same.Count() > 1 || same.Key == ""
            select $"event {same.Key}: {string.Join(", ", same)}");
    }

    [Theory]
    [InlineData("_logger.LogInformation(\"x\")", true)]
    [InlineData("services.Get<ILogger>().LogError(e, \"x\")", true)]
    [InlineData("log.Log(LogLevel.Debug, \"x\")", true)]
    [InlineData("Math.Log(2)", false)]
    [InlineData("GatewayLog.Connected(logger, peer)", false)]
    public void A_direct_log_is_told_from_what_looks_like_one(string source, bool direct) => Assert.Equal(direct, DirectLog().IsMatch(source));

    private static IEnumerable<FileInfo> SourcesAndTests() => Repository.Root.EnumerateDirectories()
        .Where(folder => folder.Name is "src" or "tests")   // data may contain folders that only PostgreSQL can read
        .SelectMany(Repository.SourcesIn);

    private static bool HasMisplacedNamespace(string source) => CSharpSyntaxTree.ParseText(source).GetRoot().ChildNodes()
        .Any(node => node is NamespaceDeclarationSyntax or FileScopedNamespaceDeclarationSyntax { Usings.Count: > 0 });

    private static IEnumerable<string> Matching(Regex pattern) =>
        from file in Texts
        let match = pattern.Match(file.Value)
        where match.Success
        select $"{file.Key}: {match.Value}";

    /// <summary>Namespaces come first, then static classes, then aliases; System is the first namespace.</summary>
    private static (int Kind, bool IsOther, string Name) PlaceOfUsing(Match directive)
    {
        var (kind, name) = (directive.Groups["kind"].Value, directive.Groups["name"].Value);
        return (kind switch { "" => 0, "static " => 1, _ => 2 }, !$"{name}.".StartsWith("System.", StringComparison.Ordinal), $"{kind}{name}".ToUpperInvariant());
    }

    private static int Lines(string text) => text.AsSpan().Count('\n');

    private static string FolderOf(string path) => Path.GetDirectoryName(path)!["src/".Length..].Replace('\\', '/').Replace('/', '.');

    /// <summary>Matches a grain or the means to call one. A comment may cite a grain, and a constant of its interface is no call.</summary>
    [GeneratedRegex(@"(?<!cref="")\b(I\w+Grain\b(?!\.)|IGrainFactory|IGatewayService)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex GrainInCode();

    [GeneratedRegex(@"\bsealed (partial )?class (?<name>\w+Grain)\b", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex GrainClass();

    [GeneratedRegex(@"^namespace (?<name>[\w.]+);", RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"^using (?<kind>static |\w+ = )?(?<name>[\w.]+)[^=\n]*;$", RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Using();

    [GeneratedRegex(@"\bDateTime(Offset)?\.(Utc)?Now\b|\bRandom\.Shared\b|\bThread\.Sleep\(", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex HiddenTimeOrChance();

    [GeneratedRegex(@"\[LoggerMessage\(\s*(EventId = )?(?<number>\d*)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex LogEvent();

    [GeneratedRegex(@"\.Log(Trace|Debug|Information|Warning|Error|Critical)\(|\b_?log(ger)?\.Log\(", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex DirectLog();
}
