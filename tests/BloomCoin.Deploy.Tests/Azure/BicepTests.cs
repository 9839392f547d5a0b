using System.Text.Json;
using System.Text.RegularExpressions;

namespace BloomCoin.Deploy.Tests.Azure;

/// <summary>The Bicep compiler accepts the templates, predicts the committed snapshot from them, and knows the outputs in the README.</summary>
[Trait("Part", "Shipping")]
public sealed partial class BicepTests
{
    private const string Renewal = "If the change is intended, renew main.snapshot.json: see the top of deploy/azure/main.bicep.";

    private static readonly string Readme = File.ReadAllText(Path.Combine(Bicep.Folder, "README.md"));

    /// <summary>The mistakes show that the linter looks for them: without them, a configuration that disables its rules would go unnoticed.</summary>
    [Fact]
    public async Task The_linter_finds_the_mistakes_in_a_copy_and_nothing_else()
    {
        using var copy = new RepositoryCopy("deploy/azure", "deploy/prometheus", "deploy/grafana");   // Templates read these.
        (string File, string OldText, string NewText, string Rules)[] mistakes =
        [
            ("modules/cluster.bicep", "disableLocalAccounts: true", "disableLocalAccount: true", "BCP089"),
            ("modules/postgres.bicep", "storageSizeGB: storageGb", "storageSizeGB: 'plenty'", "BCP036 no-unused-params"),
            ("modules/registry.bicep", "registries@2025-11-01", "registries@2025-11-02", "BCP081"),
            ("modules/zone.bicep", "privateDnsZones@2024-06-01", "privateDnsZones@2020-06-01", "use-recent-api-versions"),
            ("modules/vault.bicep", "string = vault.name", "string = dashboardToken", "outputs-should-not-contain-secrets"),
            ("modules/identity.bicep", "param location string", "param location string\nparam colour string", "no-unused-params"),
            ("main.bicep", "location: location, retentionDays: logRetentionDays", "location: 'westeurope'", "BCP035 no-unused-params"),
        ];
        foreach (var mistake in mistakes) copy.Replace($"deploy/azure/{mistake.File}", mistake.OldText, mistake.NewText);

        var (templates, findings) = await Bicep.Lint(copy.Path("deploy/azure"));

        Assert.Equal(
            mistakes.SelectMany(mistake => mistake.Rules.Split(' ').Select(rule => $"{mistake.File} {rule}")).Order(StringComparer.Ordinal),
            findings.Where(finding => finding.Rule != "BCP104")   // repeats that a module has a mistake
                .Select(finding => $"{finding.File} {finding.Rule}").Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
        Assert.Equal(Directory.GetFiles(Bicep.Folder, "*.bicep", SearchOption.AllDirectories).Length, templates);
    }

    [Fact]
    public async Task A_template_with_an_old_api_version_can_still_be_deployed()
    {
        using var copy = new RepositoryCopy("deploy/azure");
        copy.Replace("deploy/azure/modules/zone.bicep", "privateDnsZones@2024-06-01", "privateDnsZones@2020-06-01");
        var (code, _, errors) = await Bicep.Run("build", copy.Path("deploy/azure/modules/zone.bicep"), "--stdout");
        Assert.True(code == 0, errors);
    }

    [Fact]
    public async Task The_snapshot_matches_the_templates_and_the_example_parameters()
    {
        var (code, output, errors) = await Bicep.Run(
            "snapshot", Path.Combine(Bicep.Folder, "main.bicepparam"), "--mode", "validate",
            "--resource-group", "bloomcoin", "--location", "swedencentral", "--subscription-id", Guid.Empty.ToString());
        Assert.True(code == 0, $"{errors}{output}\n{Renewal}");
    }

    [Fact]
    public async Task Every_parameter_is_described_and_the_readme_uses_every_output()
    {
        var (code, output, errors) = await Bicep.Run("build-params", Path.Combine(Bicep.Folder, "main.bicepparam"), "--stdout");
        Assert.True(code == 0, errors);
        var template = JsonElement.Parse(JsonElement.Parse(output).GetProperty("templateJson").GetString()!);

        Assert.All(template.GetProperty("parameters").EnumerateObject(), parameter => Assert.True(
            parameter.Value.TryGetProperty("metadata", out var metadata) && metadata.TryGetProperty("description", out _), parameter.Name));
        var settings = Readme.Split('\n').Where(line => line.EndsWith("| the output of that name |", StringComparison.Ordinal))
            .SelectMany(line => Code().Matches(line));
        Assert.Equal(Names(template, "outputs"), Sorted(Output().Matches(Readme).Concat(settings)).Distinct(StringComparer.Ordinal));
    }

    [Fact]
    public void The_readme_defines_its_function_for_both_ways_to_a_cluster() => Assert.InRange(
        Readme.IndexOf("\nout() {", StringComparison.Ordinal), 0,
        Math.Min(Output().Match(Readme).Index, Readme.IndexOf("## Create a cluster step by step", StringComparison.Ordinal)));

    private static IEnumerable<string> Names(JsonElement template, string section) =>
        template.GetProperty(section).EnumerateObject().Select(entry => entry.Name).Order(StringComparer.Ordinal);

    private static IEnumerable<string> Sorted(IEnumerable<Match> names) =>
        names.Select(match => match.Groups["name"].Value).Order(StringComparer.Ordinal);

    [GeneratedRegex(@"\$\(out (?<name>\w+)\)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Output();

    [GeneratedRegex("`(?<name>[^`]+)`", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Code();
}
