using static BloomCoin.Deploy.Tests.Azure.StandInCloud;

namespace BloomCoin.Deploy.Tests.Azure;

/// <summary>up finds out what would refuse it before it spends, and can begin again elsewhere. offers.json has just enough quota.</summary>
[Trait("Needs", "Jq"), Trait("Needs", "OpenSSL"), Trait("Needs", "Kubectl"), Trait("Part", "Shipping")]
public sealed class RefusingRegionTests : IDisposable
{
    private const string Trial = "up --yes", Production = "up --yes --size production";

    private readonly StandInCloud _cloud = new();

    /// <summary>The command, the change of offers.json, and what up says.</summary>
    public static TheoryData<string, string, string> Obstacles => new()
    {
        { "up --yes --location nowhere", ".", "has no region nowhere" },
        { "up --yes --address 172.20.0.1", ".", "public IPv4" },
        { "up --yes --address 203.0.113.256", ".", "public IPv4" },
        { "up --yes --location ukwest", ".", "ukwest has fewer than three availability zones" },
        { Trial, """.quotas[1, 2].limit = "0" """, "the quota of standardDASv5Family has 0 cores left; the cluster needs 8" },
        { Trial, ".quotas[1, 2] += { currentValue: 4, limit: 10 }", "standardDASv5Family has 6 cores left" },
        { Trial, "del(.quotas[1, 2])", "standardDASv5Family has 0 cores left" },
        { Production, """.quotas[0].limit = "37" """, "all families together has 35 cores left; the cluster and its upgrades need 36" },
        { Trial, ".sizes = []", "cannot have nodes of the size Standard_D4as_v5" },
        { Trial, """.sizes[].restrictions = [{ type: "Location" }]""", "cannot have nodes of the size Standard_D4as_v5" },
        { Production, """.sizes[1].restrictions = [{ type: "Zone", restrictionInfo: { zones: ["3"] } }]""", "not in all three zones" },
        { Trial, """.postgres[0] |= (.supportedFeatures[0].status = "Enabled" | .reason = "why")""", "cannot have PostgreSQL there: why" },
        { Trial, ".postgres = []", "cannot have PostgreSQL there" },
        { Trial, "del(.postgres[0].supportedServerVersions[1])", "PostgreSQL 17 is not offered" },
        { Trial, "del(.postgres[0].supportedServerEditions[0].supportedServerSkus[1])", "not offered as Burstable Standard_B2s" },
        { Production, """.postgres[0].supportedFeatures[1].status = "Disabled" """, "with a standby in another zone" },
    };

    /// <summary>The command, the change of offers.json, and what up says before it asks.</summary>
    public static TheoryData<string, string, string> Notices => new()
    {
        { "up", ".", "32 GiB has 120 IOPS: payments slow down to under 1 a second" },
        { "up --size production", ".", "1100 IOPS: payments slow down to about 25 a second" },
        { "up", """.policies.quotaId = "FreeTrial_2014-09-01" """, "warning: this subscription runs on credits, which exclude ACR Tasks" },
        { "up", ".policies = null", "warning: some subscriptions lack ACR Tasks" },
        { "up", """.policies.spendingLimit = "On" """, "warning: the subscription has a spending limit" },
        { "up", "del(.rights[1])", "warning: you may not assign roles" },
        { "up --size production", ".addresses[0].currentValue = 1", "public addresses has 2 left; the cluster needs 3" },
        { "up", """.sizes[0].restrictions = [{ type: "Location" }]""", "the cluster gets Standard_D4ds_v5," },
        {
            "up --size production", """.postgres[0].supportedServerEditions[1].supportedServerSkus[0].name = "Standard_D4ads_v5" """,
            "the cluster gets Standard_D4ads_v5,"
        },
    };

    public void Dispose() => _cloud.Dispose();

    [Theory, MemberData(nameof(Obstacles))]
    public async Task An_obstacle_is_named_before_anything_is_created(string command, string change, string said)
    {
        _cloud.Change("offers.json", change);
        await _cloud.Refuse(command, said);
        Assert.False(_cloud.Has("home"));
    }

    [Theory, InlineData(Trial, "systemPool"), InlineData(Production, "computePool"), InlineData(Production, "gatewayPool")]
    public async Task A_pool_that_cannot_run_the_image_is_refused(string command, string pool)
    {
        _cloud.Change(
            "offers.json",
            """.quotas[].limit = 99 | .sizes += [.sizes[0] | .name = "Standard_D4ps_v5" | .capabilities[0].value = "Arm64"]""");
        Directory.CreateDirectory(_cloud.PathOf(Kept()));
        _cloud[Kept("parameters.json")] = $$"""{ "{{pool}}": { "size": "Standard_D4ps_v5", "min": 3, "max": 3 } }""";
        await _cloud.Refuse(command, "Standard_D4ps_v5 have Arm64 processors, but up builds the image for x64");
    }

    [Theory, InlineData(Trial), InlineData("down --yes")]
    public async Task Another_system_than_Linux_is_refused_before_any_call(string command)
    {
        File.CreateSymbolicLink(_cloud.PathOf("bin/uname"), "/bin/echo");
        await _cloud.Refuse(command, "needs Linux: run it in WSL");
        Assert.Empty(_cloud.Calls);
    }

    [Theory, MemberData(nameof(Notices))]
    public async Task What_can_be_known_is_said_before_the_question(string command, string change, string said)
    {
        (_cloud["no-docker"], _cloud["no-podman"]) = ("", "");
        _cloud.Change("offers.json", change);
        await _cloud.Refuse(command, said);
    }

    [Theory]
    [InlineData("""{ "addressSpace": "10.0.0.0/8" }""", "outside of 10.244.0.0/15")]
    [InlineData("""{ "addressSpace": "10.245.16.0/20" }""", "outside of 10.244.0.0/15")]
    [InlineData("""{ "peerAddress": false }""", "remove peerAddress")]
    [InlineData("""{ "systemPool": { "size": "Standard_D4s_v5", "min": 2, "max": 2 } }""", "cannot have nodes of the size Standard_D4s_v5")]
    public async Task A_parameter_that_would_fail_late_is_refused_and_not_replaced(string parameters, string said)
    {
        Directory.CreateDirectory(_cloud.PathOf(Kept()));
        _cloud[Kept("parameters.json")] = parameters;
        await _cloud.Refuse(Trial, said);
    }

    [Fact]
    public async Task A_name_that_no_network_may_have_costs_nothing()
    {
        var (code, lines) = await _cloud.Run("up --yes --group mainnet");
        Assert.Equal((1, false), (code, _cloud.Has("group")));
        Assert.Contains("cannot create a network", lines, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pools_get_the_families_that_have_quota_and_keep_them()
    {
        // The usual families have no quota, no other is enough alone, and the largest has processors of Arm.
        _cloud.Change("offers.json", """
            .quotas[1, 2].limit = "0" | .sizes[0] as $like
            | reduce (["D4ps_v6", 99], ["D4as_v6", 24], ["D4s_v4", 16]) as [$size, $limit] (.;
                .sizes += [$like + { name: "Standard_\($size)", family: $size }] | .quotas += [{ name: { value: $size }, $limit }])
            """);

        Assert.DoesNotContain("warning", await _cloud.Succeed(Production), StringComparison.Ordinal);
        _cloud.Change("offers.json", """.quotas[].limit = "99" """);
        _cloud[Kept("parameters.json")] = """{ "postgresSize": "Standard_D8ds_v5", "addressSpace": "10.246.0.0/16" }""";
        Assert.Contains("keeps its max_connections", await _cloud.Succeed("up"), StringComparison.Ordinal);

        Assert.Equal("""{"size":"Standard_D4as_v6","min":2,"max":5}""", _cloud.Parameter("systemPool"));
        Assert.Equal("""{"size":"Standard_D4as_v6","min":3,"max":6}""", _cloud.Parameter("computePool"));
        Assert.Equal("""{"size":"Standard_D4s_v4","min":3,"max":12}""", _cloud.Parameter("gatewayPool"));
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
    public async Task A_trial_gets_two_cores_of_another_tier_where_its_database_is_not_offered()
    {
        _cloud.Change("offers.json", """
            .postgres[0].supportedServerEditions |= (del(.[0]) | .[0].supportedServerSkus += [{ name: "Standard_D2ds_v5" }])
            """);

        Assert.Contains("the cluster gets Standard_D2ds_v5, which can cost more", await _cloud.Succeed(Trial), StringComparison.Ordinal);

        Assert.Equal(("GeneralPurpose", "Standard_D2ds_v5"), (_cloud.Parameter("postgresTier"), _cloud.Parameter("postgresSize")));
    }

    [Fact]
    public async Task A_trial_fits_the_ten_cores_of_a_new_subscription()
    {
        _cloud.Change("offers.json", ".quotas[] += { currentValue: 0, limit: 10 }");

        Assert.Contains("regular upgrades of Kubernetes are off", await _cloud.Succeed(Trial), StringComparison.Ordinal);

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
