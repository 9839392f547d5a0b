namespace BloomCoin.Architecture.Tests;

/// <summary>
/// Operators keep the alerts, messages and man pages of their release for years, so the links in them must go on leading somewhere. Add
/// those of each new release.
/// </summary>
public sealed class ReleasedLinksTests
{
    public static TheoryData<string> Pages =>
    [
        "deploy/azure/README.md", "deploy/kubernetes/README.md", "docs/bloom.md", "docs/conditions.md", "docs/configuration.md",
        "docs/getting-started.md", "docs/install.md", "docs/operations.md", "docs/own-network.md", "docs/platforms.md", "docs/recovery.md",
        "docs/security.md", "docs/upgrading.md", "docs/contributing.md", "docs/limits.md", "docs/postgresql.md",
        "docs/changelog.md",
    ];

    /// <summary>The sections that released alerts, messages and scripts name.</summary>
    public static TheoryData<string, string> Sections => new()
    {
        { "deploy/azure/README.md", "replace-the-sealers-key" },
        { "deploy/azure/README.md", "scale" },
        { "deploy/azure/README.md", "what-it-costs" },
        { "deploy/kubernetes/README.md", "back-up-restore-and-compact" },
        { "deploy/kubernetes/README.md", "let-customers-in" },
        { "docs/limits.md", "the-store" },
        { "docs/postgresql.md", "back-up-and-restore" },
        { "docs/recovery.md", "an-empty-store" },
    };

    /// <summary>The anchors of the runbooks in deploy/prometheus/alerts.yml and in the alerts on Azure, from 0.2.0 to 0.17.0.</summary>
    private static readonly string[] Alerts =
    [
        "bloomcallsslow", "bloomdeepreorganisation", "bloomfilesnearlimit", "bloominternalerrors", "bloommanybans", "bloommanyviolations",
        "bloommemorynearlimit", "bloommempoolfull", "bloomminingstopped", "bloomneedsattention", "bloomnopeers", "bloomnosilo",
        "bloomnowriter", "bloomqueuedropping", "bloomqueuenearbound", "bloomsilodown", "bloomsilolost", "bloomsilonotready",
        "bloomsilosdisagree", "bloomstoreerrors", "bloomstoreslow", "bloomsyncstuck", "bloomtiptooold", "bloombandwidthnearlimit",
        "bloomcertificateends", "bloomdiskfillsup", "bloomdisknearlyfull", "bloomfinalityslow", "bloomsilorestarts", "bloomfailurerecurs",
        "bloomnodessharejob", "bloomloglineslost",
    ];

    public static TheoryData<string> Runbooks => [.. Alerts];

    [Fact]   // operators route and silence alerts by name. Two early ones have become conditions
    public void Released_alerts_keep_their_names()
    {
        var rules = File.ReadAllText(Path.Combine(Repository.Root.FullName, "deploy", "prometheus", "alerts.yml")).ReplaceLineEndings("\n");
        Assert.Equal(
            ["bloomminingstopped", "bloomtiptooold"],
            Alerts.Where(alert => !rules.Contains($"- alert: {alert}\n", StringComparison.OrdinalIgnoreCase)));
    }

    [Theory, MemberData(nameof(Pages))]
    public void A_page_that_a_released_message_names_exists(string page) =>
        Assert.True(File.Exists(Path.Combine(Repository.Root.FullName, page)), $"{page} is gone");

    [Theory, MemberData(nameof(Sections))]
    public void A_section_that_a_release_names_exists(string page, string anchor) =>
        Assert.True(
            new MarkdownPage(page).Anchors.Contains(anchor), $"a release links to {page}#{anchor}: keep <a id=\"{anchor}\"></a> there");

    [Theory, MemberData(nameof(Runbooks))]
    public void The_runbook_of_a_released_alert_exists(string anchor) =>
        Assert.Contains($"<a id=\"{anchor}\"></a>", new MarkdownPage("docs/operations.md").Text, StringComparison.Ordinal);
}
