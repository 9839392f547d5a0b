using System.Text.RegularExpressions;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>The alerts in deploy/prometheus/alerts.yml and their runbooks.</summary>
public sealed partial class AlertTests
{
    private static readonly string[] Severities = ["critical", "warning", "info"];

    public static TheoryData<string> Names => [.. Alert.All.Select(alert => alert.Name)];

    [Fact]
    public void Names_are_unique() => Assert.Distinct(Alert.All.Select(alert => alert.Name));

    [Theory, MemberData(nameof(Names))]
    public void An_alert_has_a_severity_a_summary_that_names_the_node_and_an_existing_runbook(string name)
    {
        var alert = Alert.All.Single(alert => alert.Name == name);
        Assert.Contains(alert.Severity, Severities);
        Assert.Contains("{{ $labels.job }}", alert.Summary, StringComparison.Ordinal);
        var (page, anchor) = alert.Runbook.Split('#') is [var file, var heading] ? (file, heading) : (alert.Runbook, "");
        Assert.Contains(anchor, AnchorsOf(page));
    }

    [Fact]
    public void Every_runbook_belongs_to_an_alert() => Assert.Empty(
        AnchorsOf("docs/operations.md").Except(Alert.All.Select(alert => alert.Runbook.Split('#')[^1]), StringComparer.Ordinal));

    [Theory, InlineData("check", "deploy/prometheus/alerts.yml"), InlineData("check", "deploy/prometheus/jobs.yml")]
    [InlineData("test", "tests/BloomCoin.Node.Tests/Observability/alert-tests.yml")]
    [Trait("Needs", "Promtool"), Trait("Part", "Shipping")]
    public Task Promtool_accepts_the_rules_and_sees_them_fire_in_time(string verb, string file) =>
        Promtool.Run(verb, RepositoryFile.Path(file));

    /// <summary>Returns the anchors in the table of alerts.</summary>
    private static IEnumerable<string> AnchorsOf(string page) =>
        Anchor().Matches(File.ReadAllText(RepositoryFile.Path([.. page.Split('/')]))).Select(match => match.Groups["id"].Value);

    [GeneratedRegex("""^\| <a id="(?<id>[a-z]+)"></a>""", RegexOptions.ExplicitCapture | RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex Anchor();
}
