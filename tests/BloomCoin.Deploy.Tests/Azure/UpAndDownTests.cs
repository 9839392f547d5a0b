using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using BloomCoin.Deploy.Tests.Kubernetes;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using k8s.Models;
using static BloomCoin.Deploy.Tests.Azure.StandInCloud;

namespace BloomCoin.Deploy.Tests.Azure;

/// <summary>deploy/azure/up and down, against stand-ins that record their calls.</summary>
[Trait("Needs", "Jq"), Trait("Needs", "OpenSSL"), Trait("Needs", "Kubectl"), Trait("Part", "Shipping")]
public sealed class UpAndDownTests : IDisposable
{
    private readonly StandInCloud _cloud = new();

    public void Dispose() => _cloud.Dispose();

    [Fact]
    public async Task Up_leads_to_a_final_payment_at_a_node_with_the_deployed_key_also_after_that_key_is_replaced()
    {
        var ports = NodePorts.Free() with { Gateway = 8333, Address = _cloud.PeerAddress, HttpAddress = "127.0.0.1" };
        (_cloud["bloom"], _cloud["tunnel"]) = (Path.Combine(AppContext.BaseDirectory, "cli", "bloom.dll"), ports.HttpEndpoint);
        _cloud["node"] = string.Join('\n',
        [
            "dotnet", Path.Combine(AppContext.BaseDirectory, "BloomCoin.Node.dll"), .. ports.Arguments,
            $"--Bloom:DataDirectory={_cloud.PathOf("data")}", $"--Bloom:Network={_cloud.PathOf(Kept("network/network.json"))}",
            $"--Bloom:Mining:KeyFile={_cloud.PathOf("pods/sealer-key")}", "--Bloom:Cluster:LocalApprovals=true",
        ]);
        _cloud["afterwards"] = $"""
            cd "$CLOUD/{Kept("network")}"
            bloom keygen new.key
            bloom network propose --remove "$(sed -n 's/^address //p' sealer-1.key)" --add "$(sed -n 's/^address //p' new.key)" --yes
            bloom network export >exported.json
            rm "$CLOUD/afterwards"
            """;

        var lines = await _cloud.Succeed("up", answer: "yes");

        Assert.Matches(@"final +yes", lines);
        Assert.Contains("\"quorum\"", _cloud[Kept("network/network.json")], StringComparison.Ordinal);
        Assert.Equal(("trial", "[\"203.0.113.7/32\"]"), (_cloud.Parameter("size"), _cloud.Parameter("operatorAddresses")));
        Assert.All(["postgresPassword", "dashboardToken"], secret =>
            Assert.DoesNotContain(_cloud.Parameter(secret)!, lines + _cloud["calls"] + _cloud["manifests.yaml"], StringComparison.Ordinal));
        CheckManifests(_cloud["manifests.yaml"]);
        CheckCertificate();

        GuidePage.Run(
            "sh", ["-c", "mv exported.json network.json; mv new.key sealer-1.key; rm treasury.key"], _cloud.PathOf(Kept("network")));
        _cloud["claim"] = "500Gi";
        Assert.Matches(@"final +yes", await _cloud.Succeed("up", answer: "yes"));   // the new key waits for bloom resume
        Assert.Contains("storage: 500Gi", _cloud["manifests.yaml"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task After_a_failure_of_each_call_up_goes_on_with_the_same_keys_and_pays_once()
    {
        _cloud["flaky"] = "";
        var secrets = new HashSet<(string Name, string Text)>();
        for (var run = 0; await _cloud.Run("up --yes") is (not 0, var lines); run++)
        {
            Assert.True(_cloud.Has("failing") && run < 50, lines);
            Assert.Contains("the connection was lost", lines, StringComparison.Ordinal);
            foreach (var file in (string[])["group", "vault/silo-crt", "vault/sealer-key", "manifests.yaml"])
                if (_cloud.Has(file)) secrets.Add((file, _cloud[file]));
            foreach (var name in (string[])["name", "postgresPassword", "dashboardToken"])
                if (_cloud.Has("parameters.json")) secrets.Add((name, _cloud.Parameter(name)!));
        }

        Assert.False(_cloud.Has("failing"), "a run has succeeded although a call failed");
        Assert.InRange(_cloud["flaky"].Split('\n').Length, 18, 50);
        Assert.Distinct(secrets.Select(secret => secret.Name));
        Assert.Equal(_cloud[Kept("network/network.json")], _cloud["manifests.yaml"]);
        Assert.Equal(_cloud[Kept("network/sealer-1.key")], _cloud["vault/sealer-key"]);
        Assert.Single(_cloud["payments"].Split('\n'), payment => payment.StartsWith("treasury.key", StringComparison.Ordinal));
        Assert.Single(File.ReadLines(_cloud.PathOf("images")));
        Assert.Empty(Directory.GetDirectories(_cloud.PathOf(Kept()), "work.*"));
        CheckCertificate();
    }

    [Theory]
    [InlineData("up", "440 US dollars"), InlineData("up --size production", "2600 US dollars")]
    [InlineData("up", "300 kB/s each, and it costs 845 a month"), InlineData("up --size production", "it costs 89600 a month")]
    [InlineData("up --size huge", "accepts trial"), InlineData("up --entrance https://pay.example.org", "accepts a host name")]
    [InlineData("up --entrance pay.example.org", "the worst cost has no bound")]
    [InlineData("up --group ../x", "--group accepts"), InlineData("up --address ::1", "IPv4"), InlineData("up --size", "--location REGION")]
    [InlineData("down --yes", "has created no cluster")]
    public async Task Without_a_yes_or_with_a_wrong_option_nothing_is_created(string command, string said)
    {
        await _cloud.Refuse(command, said);
        Assert.False(_cloud.Has("home"));
    }

    [Fact]
    public async Task A_resource_group_that_up_has_not_created_is_neither_changed_nor_deleted()
    {
        _cloud["group"] = "";
        await _cloud.Refuse("up --yes", "was not created by up");
        File.Delete(_cloud.PathOf("group"));
        await _cloud.Succeed("up --yes");

        _cloud["group"] = "";
        await _cloud.Refuse("down --yes", "was not created by up");
        _cloud["subscription"] = "second";
        await _cloud.Refuse("down --yes", "az account set --subscription first");
        await _cloud.Refuse("up --yes", "az account set --subscription first");
    }

    [Fact]
    public async Task A_cluster_is_changed_by_one_run_at_a_time()
    {
        Directory.CreateDirectory(_cloud.PathOf(Kept()));
        _cloud[Kept("choices")] = "first bloom12345 trial swedencentral\n";
        using var held = new FileStream(_cloud.PathOf(Kept("lock")), FileMode.Create, FileAccess.Write, FileShare.None);

        await _cloud.Refuse("up --yes", "another run of up or down");
        await _cloud.Refuse("down --yes", "another run of up or down");
    }

    [Fact]
    public async Task An_entrance_is_added_only_after_a_warning_and_stays_in_later_runs()
    {
        await _cloud.Succeed("up --yes");
        Assert.Null(_cloud.Parameter("entrance"));
        await _cloud.Refuse("up --entrance shop.example.net", "the worst cost has no bound");
        Assert.False(_cloud.Has(Kept("entrance")));

        _cloud["renders"] = "";
        await _cloud.Succeed("up --entrance shop.example.net", answer: "yes");
        var agent = Assert.IsType<V1ConfigMap>(StrictYaml.Read(_cloud["agent"])).Data["log-data-collection-settings"];
        Assert.Matches(@"stdout]\nenabled = true\nexclude_namespaces = .*""bloomcoin-entrance""", agent);
        _cloud["agent"] = "the operator's own";
        Assert.Matches("(?s)the worst cost has no bound.*until your own ConfigMap", await _cloud.Succeed("up"));
        Assert.Equal("the operator's own", _cloud["agent"]);

        Assert.Equal("true", _cloud.Parameter("entrance"));
        Assert.Empty(MistakeTests.Findings(_cloud["manifests.yaml"]));
        var manifests = new Manifests(_cloud["manifests.yaml"]);
        var gateway = manifests.Single<ApiGateway>("entrance").Spec;
        Assert.Equal(("approuting-istio", "shop.example.net"), (gateway.GatewayClassName, gateway.Listeners[0].Hostname));
        Assert.Equal("bloomcoin", manifests.Single<HttpRoute>("entrance").Metadata.NamespaceProperty);
        Assert.Equal("0.0.0.0:8081", Setting(manifests.WorkloadNamed("gateway"), "Http__Entrance"));
    }

    [Fact]
    public async Task A_later_run_deploys_only_what_has_changed()
    {
        _cloud["no-tasks"] = "";
        await _cloud.Succeed("up --yes --size production");
        Assert.Contains(
            _cloud.Calls, call => call.StartsWith("docker push output-registryLoginServer/bloomcoin:", StringComparison.Ordinal));
        Assert.Contains("../aks-production", _cloud["overlay"], StringComparison.Ordinal);
        await _cloud.Refuse("up --size trial", "cannot change");

        await _cloud.Succeed("up");
        Assert.DoesNotContain(_cloud.Calls, call => call.Contains("main.bicep", StringComparison.Ordinal));
        Assert.DoesNotContain(_cloud.Calls, call => call.Contains(" build ", StringComparison.Ordinal));
        Assert.DoesNotMatch("secret set|rollout restart|delete pods", _cloud["calls"]);

        _cloud["base"] = "patched";
        (_cloud[Kept("parameters.json")], _cloud["running"]) = ("""{ "postgresStorageGb": 512 }""", "");
        await _cloud.Succeed("up --address 198.51.100.0/24");
        Assert.Contains("docker build --pull", _cloud["calls"], StringComparison.Ordinal);
        Assert.Equal(("production", "512"), (_cloud.Parameter("size"), _cloud.Parameter("postgresStorageGb")));
        Assert.Equal("[\"198.51.100.0/24\"]", _cloud.Parameter("operatorAddresses"));
    }

    [Fact]
    public async Task The_image_is_built_from_a_copy_of_its_sources_also_by_the_Azure_CLI_of_Windows()
    {
        _cloud["bin/az.cmd"] = "";
        await _cloud.Succeed("up --yes");

        var modes = File.ReadLines(_cloud.PathOf("context")).ToDictionary(line => line[..^4], line => line[^3..], StringComparer.Ordinal);
        Assert.All(["Dockerfile", ".editorconfig", "deploy/publish", "appsettings/appsettings.json"],
            file => Assert.Equal(GuidePage.Run("stat", ["--format=%a", RepositoryFile.Path(file)]).Trim(), modes[file]));
        Assert.DoesNotContain(modes.Keys, file => file is "dev" || file.Contains("/obj/", StringComparison.Ordinal));
        Assert.DoesNotContain('\r', _cloud["calls"] + _cloud[Kept("choices")]);
        await _cloud.Succeed("down --yes");
    }

    [Fact]
    public async Task Up_says_that_the_cluster_runs_only_if_gateways_scale_and_accept_peers()
    {
        foreach (var (fault, said) in ((string, string)[])[("no-metrics", "gateways do not scale"), ("closed-port", "cannot connect to")])
        {
            _cloud[fault] = "";
            var (code, lines) = await _cloud.Run("up --yes");
            Assert.True(code == 1 && lines.Contains(said, StringComparison.Ordinal), lines);
            File.Delete(_cloud.PathOf(fault));
        }

        _cloud["no-identity"] = "";
        Assert.Contains("The cluster runs", await _cloud.Succeed("up"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("group create .*main.bicep", "the resources exist.* s:   cluster-abc is being deployed")]
    [InlineData("rollout status", "deployment/compute is ready.* s:   pod/compute-1: event: FailedMount.*  event: FailedMount")]
    [InlineData("wait scaledobject", "scaledobject/gateway is ready.* s:   the state of scaledobject/gateway")]
    public async Task A_long_wait_prints_its_reasons_and_its_failure_says_how_to_go_on(string call, string said)
    {
        _cloud["stuck"] = call;

        var (code, lines) = await _cloud.Run("up --yes --group shop --address 198.51.100.1");

        Assert.Equal(1, code);
        Assert.Matches($"(?s)waiting until {said}.*/up --group shop --address 198.51.100.1\n.*/down --group shop", lines);
    }

    [Fact]
    public async Task A_trial_of_an_earlier_version_keeps_what_it_has()
    {
        await _cloud.Succeed("up --yes");
        Assert.Matches("(?s)ClientRights.*BandwidthLimit", _cloud["overlay"]);
        foreach (var file in (string[])["trial-nodes", "client-rights", "defaults.json", "started-with", "tls/app.crt", "tls/app.key"])
            File.Delete(_cloud.PathOf(Kept(file)));

        Assert.Contains("8 gateways sending 20000 kB/s", await _cloud.Succeed("up"), StringComparison.Ordinal);

        Assert.Contains("\"min\":1,\"max\":3", _cloud.Parameter("systemPool"), StringComparison.Ordinal);
        Assert.Null(_cloud.Parameter("securityGroups"));
        Assert.DoesNotMatch("ClientRights|BandwidthLimit", _cloud["overlay"]);

        _cloud[Kept("gateway-limits")] = "4 plenty";
        await _cloud.Refuse("up", "gateway-limits must have");
        _cloud[Kept("gateway-limits")] = "4 123000\r\n";
        await _cloud.Succeed("up");
        Assert.Contains("123000", _cloud["overlay"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Up_begins_the_chain_of_a_new_network_and_leaves_any_later_wait_to_the_operator()
    {
        _cloud["waits"] = "";
        await _cloud.Succeed("up --yes");
        Assert.False(_cloud.Has("waits"));

        _cloud["waits"] = "";
        Assert.Contains("the sealer has no chain, and begins none", (await _cloud.Run("up --yes")).Lines, StringComparison.Ordinal);

        (_cloud["waits"], _cloud[Kept("network/first-start-1")]) = ("restored", "");
        var (code, lines) = await _cloud.Run("up --yes");
        Assert.True(code != 0 && lines.Contains("the sealer still waits", StringComparison.Ordinal), lines);
        await _cloud.Succeed("up", answer: "yes");
        Assert.False(_cloud.Has("waits"));
    }

    [Fact]
    public async Task Up_stops_only_silos_from_before_the_last_release_and_only_when_its_image_is_ready()
    {
        await _cloud.Succeed("up --yes");
        _cloud["silos"] = $"registry/bloomcoin:{ReleasedBuild.Last}-1a2b-3c4d";
        await _cloud.Succeed("up");
        Assert.DoesNotContain(" delete ", _cloud["calls"], StringComparison.Ordinal);

        _cloud["silos"] += $" registry/bloomcoin:{ReleasedBuild.Versions[^2]}-1a2b-3c4d";
        (_cloud["base"], _cloud["broken-sources"]) = ("patched", "");
        Assert.Contains("the build of the image has failed", (await _cloud.Run("up")).Lines, StringComparison.Ordinal);
        Assert.True(_cloud.Has("silos"));

        File.Delete(_cloud.PathOf("broken-sources"));
        await _cloud.Succeed("up");
        Assert.Matches("(?s)az acr build .* delete deployment compute gateway [^\n]*\nkubectl apply ", _cloud["calls"]);
    }

    [Fact]
    public void No_function_of_up_replaces_one_of_a_file_that_it_reads()
    {
        string[] files = ["azure/up", "azure/common.sh", "azure/preflight.sh", "azure/costs.sh", "azure/secrets.sh", "kubernetes/waits.sh"];
        var names = files.SelectMany(file => File.ReadLines(RepositoryFile.Path("deploy", file)))
            .Select(line => line.Split("() {")).Where(parts => parts is [[not (' ' or '#'), ..], _]).Select(parts => parts[0]).ToList();

        Assert.Contains("advise", names);
        Assert.Distinct(names);
    }

    [Fact]
    public async Task A_disk_that_has_grown_keeps_its_size()
    {
        await _cloud.Succeed("up --yes");
        _cloud.Change("servers.json", ".[0].storage.storageSizeGb = 128");
        _cloud[Kept("parameters.json")] = """{ "postgresStorageGb": 64 }""";

        await _cloud.Succeed("up");

        Assert.Equal("128", _cloud.Parameter("postgresStorageGb"));
    }

    [Fact]
    public async Task A_restored_server_takes_the_place_of_the_first_and_a_wrong_name_creates_no_empty_one()
    {
        await _cloud.Succeed("up --yes");
        var restored = $"{_cloud.Parameter("name")}-restored";
        _cloud.Change("servers.json", $$""". + [{ name: "{{restored}}", storage: { storageSizeGb: 64 } }]""");

        _cloud[Kept("parameters.json")] = """{ "postgresName": "mistyped" }""";
        Assert.Contains($"-abcdefghijk23, {restored}", (await _cloud.Run("up")).Lines, StringComparison.Ordinal);
        Assert.DoesNotContain("mistyped", _cloud["servers.json"], StringComparison.Ordinal);

        _cloud[Kept("parameters.json")] = $$"""{ "postgresName": "{{restored}}" }""";
        await _cloud.Succeed("up");
        Assert.Equal((restored, "64"), (_cloud.Parameter("postgresName"), _cloud.Parameter("postgresStorageGb")));
    }

    [Fact]
    public async Task A_weak_password_is_replaced_only_until_the_first_deployment_has_succeeded()
    {
        const string Weak = "0123456789abcdef";
        _cloud["no-capacity"] = "";
        Assert.Equal(1, (await _cloud.Run("up --yes")).Code);
        File.Delete(_cloud.PathOf("no-capacity"));
        _cloud[Kept("postgres-password")] = Weak;

        await _cloud.Succeed("up --yes");

        _cloud[Kept("postgres-password")] = Weak;
        Assert.Contains("too weak", (await _cloud.Run("up --yes")).Lines, StringComparison.Ordinal);
        Assert.Equal(Weak, _cloud[Kept("postgres-password")]);
    }

    [Fact]
    public async Task A_build_that_runs_out_of_memory_is_repeated_with_docker()
    {
        _cloud["no-memory"] = "";
        Assert.Contains("memory to build the image, so docker builds it", await _cloud.Succeed("up --yes"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_build_that_fails_for_its_sources_is_not_repeated_with_docker()
    {
        _cloud["broken-sources"] = "";

        var (code, lines) = await _cloud.Run("up --yes");

        Assert.Equal(1, code);
        Assert.Contains("error CS1002", lines, StringComparison.Ordinal);
        Assert.DoesNotContain("ACR Tasks", lines, StringComparison.Ordinal);
        Assert.DoesNotContain(_cloud.Calls, call => call.StartsWith("docker build", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Down_asks_for_the_name_and_keeps_the_keys_and_the_next_cluster_is_a_new_one()
    {
        await _cloud.Succeed("up --yes");
        var (name, key) = (_cloud.Parameter("name"), _cloud[Kept("network/treasury.key")]);
        await _cloud.Refuse("down", "nothing was created or deleted", answer: "yes");
        _cloud["flaky"] = "az account show\naz group exists\naz group show\n";
        Assert.NotEqual(0, (await _cloud.Run("down", answer: "bloomcoin")).Code);
        File.Delete(_cloud.PathOf("flaky"));
        await _cloud.Refuse("up --yes", "/deploy/azure/down --group bloomcoin");

        await _cloud.Succeed("down");

        Assert.False(_cloud.Has("group"));
        Assert.Equal(key, _cloud[$"{Kept().TrimEnd('/')}.{name}/network/treasury.key"]);
        await _cloud.Succeed("up --yes");
        Assert.NotEqual(name, _cloud.Parameter("name"));
    }

    [Fact]
    public async Task The_parameters_of_a_trial_give_one_small_pool_and_a_database_without_a_standby()
    {
        Directory.CreateDirectory(_cloud.PathOf(Kept()));
        _cloud[Kept("parameters.json")] = """
            {
              "postgresName": "restored", "kubernetesVersion": "1.36",
              "peerSources": ["203.0.113.0/24", "198.51.100.9", "198.51.100.9/32", "192.0.2.128/25", "192.0.2.1/24"]
            }
            """;
        await _cloud.Succeed("up --yes");
        using var copy = new RepositoryCopy("deploy/azure", "deploy/prometheus");
        var names = JsonElement.Parse(_cloud["parameters.json"]).GetProperty("parameters").EnumerateObject().Select(given => given.Name);
        copy.Write("deploy/azure/given.json", _cloud["parameters.json"]);
        copy.Write("deploy/azure/trial.bicepparam", "using 'main.bicep'\nvar given = loadJsonContent('given.json').parameters\n"
            + string.Concat(names.Select(name => $"param {name} = given.{name}.value\n")));

        var (code, output, errors) = await Bicep.Run(
            "snapshot", copy.Path("deploy/azure/trial.bicepparam"), "--mode", "overwrite",
            "--resource-group", "bloomcoin", "--location", "swedencentral", "--subscription-id", Guid.Empty.ToString());

        Assert.True(code == 0, errors + output);
        var resources = JsonElement.Parse(await File.ReadAllBytesAsync(copy.Path("deploy/azure/trial.snapshot.json")))
            .GetProperty("predictedResources").EnumerateArray().ToLookup(resource => resource.GetProperty("type").GetString());
        var pool = Assert.Single(resources["Microsoft.ContainerService/managedClusters"])
            .GetProperty("properties").GetProperty("agentPoolProfiles")[0];
        Assert.Equal(("\"Standard_D4as_v5\"", "2"), (pool.At("vmSize"), pool.At("count")));
        Assert.False(pool.TryGetProperty("nodeTaints", out _));
        Assert.Empty(resources["Microsoft.ContainerService/managedClusters/agentPools"]);
        var server = Assert.Single(resources["Microsoft.DBforPostgreSQL/flexibleServers"]);
        Assert.Equal(("\"Burstable\"", "\"Disabled\""), (server.At("sku.tier"), server.At("properties.highAvailability.mode")));

        Assert.Equal("1", resources["Microsoft.OperationalInsights/workspaces"].Single().At("properties.workspaceCapping.dailyQuotaGb"));
        var rules = resources["Microsoft.Network/networkSecurityGroups"].First().GetProperty("properties").GetProperty("securityRules");
        var sources = rules.EnumerateArray().Single(rule => rule.Name() == "peers").At("properties.sourceAddressPrefixes");
        Assert.Equal(["203.0.113.0/24", "198.51.100.9/32", "192.0.2.0/24"], JsonSerializer.Deserialize<string[]>(sources)!);

        // AKS must not leave a version that the next deployment would ask for again.
        var cluster = resources["Microsoft.ContainerService/managedClusters"].Single();
        Assert.Equal(("restored", "\"patch\""), (server.Name(), cluster.At("properties.autoUpgradeProfile.upgradeChannel")));
    }

    private static string Setting(Workload silo, string key) => silo.Silo.Env.Single(variable => variable.Name == $"Bloom__{key}").Value;

    private void CheckManifests(string yaml)
    {
        Assert.Empty(MistakeTests.Findings(yaml));
        Assert.All(["example.", "example-", "00000000-", "203.0.113.", "10.20.0.0", "from-settings"],
            text => Assert.DoesNotContain(text, yaml, StringComparison.Ordinal));
        var manifests = new Manifests(yaml);
        Assert.All(manifests.Of<V1Deployment>(), silos => Assert.Equal(20 * 60, silos.Spec.ProgressDeadlineSeconds));
        Assert.All(manifests.Silos, silo => Assert.Equal("read", Setting(silo, "Cluster__ClientRights")));
        var trial = manifests.WorkloadNamed("compute");
        Assert.DoesNotContain("GuardEmptyStore", yaml, StringComparison.Ordinal);
        Assert.Equal("3800", Setting(trial, "Storage__CapacityGiB"));
        Assert.Equal("300000", Setting(manifests.WorkloadNamed("gateway"), "Gateway__BandwidthLimit"));
        Assert.Equal(3, manifests.Of<ScaledObject>().Single().Spec.MaxReplicaCount);
        Assert.DoesNotContain("SynchronousFailover", yaml, StringComparison.Ordinal);
        Assert.All(manifests.Silos, silo => Assert.Null(silo.Pod.NodeSelector));
        Assert.All(manifests.Silos, silo => Assert.Equal($"output-registryLoginServer/{_cloud["images"].Trim()}", silo.Silo.Image));
        Assert.Contains(manifests.Of<V1ConfigMap>(),
            map => map.Data.Values.Contains(_cloud[Kept("network/network.json")], StringComparer.Ordinal));
        var deployed = Snapshot.Of("Microsoft.KeyVault/vaults/secrets").Select(secret => secret.Name().Split('/')[1]);
        var uploaded = Directory.GetFiles(_cloud.PathOf("vault")).Select(file => Path.GetFileName(file));
        Assert.Equal(
            manifests.Single<SecretProviderClass>("bloomcoin").ObjectNames().Order(StringComparer.Ordinal),
            uploaded.Union(deployed, StringComparer.Ordinal).Order(StringComparer.Ordinal));
    }

    private void CheckCertificate()
    {
        using var silo = X509Certificate2.CreateFromPem(_cloud["vault/silo-crt"], _cloud["vault/silo-key"]);   // fails for another key
        Assert.InRange((silo.NotAfter - silo.NotBefore).TotalDays, 364, 366);
        foreach (var purpose in (string[])["sslserver", "sslclient"])
            GuidePage.Run("openssl", ["verify", "-purpose", purpose, "-CAfile", "cluster-ca", "silo-crt"], _cloud.PathOf("vault"));
    }
}
