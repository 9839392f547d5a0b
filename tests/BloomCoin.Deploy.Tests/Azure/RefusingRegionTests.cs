using static BloomCoin.Deploy.Tests.Azure.StandInCloud;

namespace BloomCoin.Deploy.Tests.Azure;

/// <summary>up finds out what would refuse it before it spends, and can begin again elsewhere. offers.json has just enough quota.</summary>
[Trait("Needs", "Jq"), Trait("Needs", "OpenSSL"), Trait("Needs", "Kubectl")]
public sealed class RefusingRegionTests : IDisposable
{
    private const string Trial = "up --yes", Production = "up --yes --size production";

    private readonly StandInCloud _cloud = new();

    /// <summary>The command, the change of offers.json, and what up says.</summary>
    public static TheoryData<string, string, string> Obstacles => new()
    {
        { "up --yes --location nowhere", ".", "has no region nowhere" },
        { "up --yes --location ukwest", ".", "ukwest has fewer than three availability zones" },
        { Trial, """.quotas[1].limit = "0" """, "the quota of standardDASv5Family has 0 cores left; the cluster needs 8" },
        { Trial, ".quotas[1] += { currentValue: 4, limit: 10 }", "standardDASv5Family has 6 cores left" },
        { Trial, "del(.quotas[1])", "standardDASv5Family has 0 cores left" },
        { Production, """.quotas[0].limit = "37" """, "all families together has 35 cores left; the cluster and its upgrades need 36" },
        { Trial, "del(.sizes[0])", "cannot have nodes of the size Standard_D4as_v5" },
        { Trial, """.sizes[0].restrictions = [{ type: "Location" }]""", "cannot have nodes of the size Standard_D4as_v5" },
        { Production, """.sizes[1].restrictions = [{ type: "Zone", restrictionInfo: { zones: ["3"] } }]""", "not in all three zones" },
        { Trial, """.postgres[0] |= (.supportedFeatures[0].status = "Enabled" | .reason = "why")""", "cannot have PostgreSQL there: why" },
        { Trial, ".postgres = []", "cannot have PostgreSQL there" },
        { Trial, "del(.postgres[0].supportedServerVersions[1])", "PostgreSQL 17 is not offered" },
        { Trial, "del(.postgres[0].supportedServerEditions[0].supportedServerSkus[1])", "not offered as Burstable Standard_B2s" },
        { Production, """.postgres[0].supportedFeatures[1].status = "Disabled" """, "with a standby in another zone" },
    };

    public void Dispose() => _cloud.Dispose();

    [Theory, MemberData(nameof(Obstacles))]
    public async Task An_obstacle_is_named_before_anything_is_created(string command, string change, string said)
    {
        _cloud.Change("offers.json", change);
        await _cloud.Refuse(command, said);
        Assert.False(_cloud.Has("home"));
    }

    [Fact]
    public async Task A_trial_needs_no_standby_and_no_zone_for_its_node_and_may_have_another_size()
    {
        _cloud.Change("offers.json", """
            .quotas[1].limit = "0" | .postgres[0].supportedFeatures[1].status = "Disabled"
            | .sizes[1].restrictions = [{ type: "Zone", restrictionInfo: { zones: ["1", "2", "3"] } }]
            """);
        Directory.CreateDirectory(_cloud.PathOf(Kept()));
        _cloud[Kept("parameters.json")] = """{ "systemPool": """;
        await _cloud.Refuse(Trial, "parameters.json must be one JSON object");
        _cloud[Kept("parameters.json")] += """{ "size": "Standard_D4ds_v5", "min": 1, "max": 3 } }""";

        await _cloud.Succeed(Trial);

        Assert.Equal("swedencentral", _cloud["location"]);
        Assert.Contains("Standard_D4ds_v5", _cloud.Parameter("systemPool"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_trial_fits_the_ten_cores_of_a_new_subscription()
    {
        _cloud.Change("offers.json", ".quotas[] += { currentValue: 0, limit: 10 }");

        Assert.Contains("will not upgrade Kubernetes", await _cloud.Succeed(Trial), StringComparison.Ordinal);

        Assert.Equal("false", _cloud.Parameter("automaticUpgrades"));
        Assert.Equal("""{"size":"Standard_D4as_v5","min":2,"max":2}""", _cloud.Parameter("systemPool"));
    }

    [Theory, InlineData("closed", false), InlineData("no-capacity", true)]
    public async Task After_a_failed_first_deployment_up_begins_again_in_another_region(string fault, bool hasSpent)
    {
        _cloud[fault] = "westeurope";
        var (code, lines) = await _cloud.Run("up --yes --location westeurope");
        Assert.Equal((1, hasSpent), (code, _cloud.Has("parameters.json")));
        Assert.Contains("up --group bloomcoin --location REGION", lines, StringComparison.Ordinal);
        var first = _cloud["group"];
        File.Delete(_cloud.PathOf(fault));

        await _cloud.Refuse("up --location swedencentral", "this deletes the resource group bloomcoin in westeurope");
        await _cloud.Succeed("up --location swedencentral", answer: "yes");

        Assert.Contains(_cloud.Calls, call => call.StartsWith("az group delete", StringComparison.Ordinal));
        Assert.Equal("swedencentral", _cloud["location"]);
        Assert.NotEqual(first, _cloud["group"]);   // Azure reserves the names of the deleted resources
        await _cloud.Refuse("up --yes --location westeurope", "cannot change");
    }

    [Fact]
    public void The_version_that_is_checked_is_the_one_that_is_deployed() => Assert.Contains(
        $".name != {Snapshot.Only("Microsoft.DBforPostgreSQL/flexibleServers").At("properties.version")}",
        File.ReadAllText(Path.Combine(Bicep.Folder, "preflight.sh")), StringComparison.Ordinal);
}
