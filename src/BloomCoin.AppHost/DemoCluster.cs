using System.Security.Cryptography;

namespace BloomCoin.AppHost;

/// <summary>Describes the demonstration: a cluster that is one of three sealers, the other two, and load for them.</summary>
internal sealed class DemoCluster(IDistributedApplicationBuilder builder, DemoOptions options)
{
    private readonly string _root = Path.GetFullPath("../..", builder.AppHostDirectory);

    private readonly string _token = NewToken();

    private int _nextPort = options.Port ?? 18400;

    /// <summary>The definition and the keys.</summary>
    private string NetworkFolder => Path.Combine(RunFolder, "demo");

    /// <summary>The files of this run. Each run creates a new network, because a container's database does not stay.</summary>
    private string RunFolder => Path.Combine(_root, options.Folder, $"apphost{options.Port}");

    public async Task Add()
    {
        Member[] gateways = [.. Enumerable.Range(1, options.Gateways).Select(number => Reserve($"gateway-{number}"))];
        Member[] compute = [Reserve("compute-1"), Reserve("compute-2")];
        var (second, third) = (Reserve("node-2"), Reserve("node-3"));
        var database = await DemoDatabase.AddTo(builder);
        if (Directory.Exists(RunFolder)) Directory.Delete(RunFolder, recursive: true);
        Directory.CreateDirectory(RunFolder);

        var token = builder.AddParameter("dashboard-token", _token, secret: true);
        var payer = builder.AddParameter("payments-token", NewToken(), secret: true);
        var network = builder.AddProject<Projects.BloomCoin_Cli>("network")
            .WithArgs("network", "new", NetworkFolder, $"@{Path.Combine(_root, "deploy", "local", "demo-network.rsp")}");

        foreach (var silo in compute) AddSilo(silo, "Compute").WithSetting("Mining:KeyFile", Key("sealer-1"));
        var entrances = Array.ConvertAll(gateways, silo => AddSilo(silo, "Gateway")
            .WithSetting("Gateway:Connect", $"{second.PeerAddress},{third.PeerAddress}")
            .WithSetting("Http:Tokens:payments:Rights", "pay")
            .WithEnvironment("Bloom__Http__Tokens__payments__Token", payer));
        AddNode(second, token, network).WithSetting("Mining:KeyFile", Key("sealer-2"));
        AddNode(third, token, network).WithSetting("Mining:KeyFile", Key("sealer-3"))
            .WithSetting("Gateway:Connect", second.PeerAddress);

        var plan = Path.Combine(RunFolder, "peers");
        await File.WriteAllTextAsync(plan, $"{options.Peers} {string.Join(' ', gateways.Select(gateway => gateway.PeerPort))}");
        builder.AddProject<Projects.BloomCoin_Crowd>("peers").WithArgs(plan).WithExplicitStart();
        builder.AddProject<Projects.BloomCoin_Crowd>("payments").WithExplicitStart().WaitFor(entrances[0])
            .WithEnvironment("BLOOM_TOKEN", payer)
            .WithArgs("pay", string.Join(',', gateways.Select(gateway => gateway.Url)), Key("treasury"), $"{options.PaymentsPerSecond}");

        IResourceBuilder<ProjectResource> AddSilo(Member silo, string role) => AddNode(silo, token, network)
            .WithSetting("Roles", role)
            .WithSetting("Storage:Provider", "PostgreSql")
            .WithEnvironment("Bloom__Storage__ConnectionString", database)
            .WaitFor(database);
    }

    private static string NewToken() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    private string Key(string name) => Path.Combine(NetworkFolder, $"{name}.key");

    private Member Reserve(string name)
    {
        var member = new Member(name, _nextPort++, _nextPort++, _nextPort++, _nextPort++);
        if (name == "gateway-1" && options.Port is null) member = member with { PeerPort = 8333, HttpPort = 8080, ClientPort = 30000 };
        member.RequireFreePorts();
        return member;
    }

    private IResourceBuilder<ProjectResource> AddNode(
        Member member, IResourceBuilder<ParameterResource> token, IResourceBuilder<IResource> network)
    {
        return builder.AddProject<Projects.BloomCoin_Node>(member.Name, launchProfileName: null)
            .WithSetting("Network", Path.Combine(NetworkFolder, "network.json"))
            .WithSetting("DataDirectory", Path.Combine(RunFolder, member.Name))
            .WithSetting("Cluster:SiloName", member.Name)
            .WithSetting("Cluster:SiloPort", $"{member.SiloPort}")
            .WithSetting("Cluster:ClientPort", $"{member.ClientPort}")
            .WithSetting("Gateway:Listen", member.PeerAddress)
            .WithSetting("Gateway:MaxPeers", "0")
            .WithSetting("Gateway:MaxConnections", $"{options.Peers + 100}")
            .WithSetting("Gateway:Trusted", "127.0.0.0/16")   // the light peers have other addresses, and count as strangers
            .WithSetting("Http:Listen", $"127.0.0.1:{member.HttpPort}")
            .WithEnvironment("Bloom__Http__DashboardLinkToken", token)
            .WithEnvironment("DOTNET_ENVIRONMENT", "Production")   // in Development, each light peer would be logged
            .WithHttpEndpoint(member.HttpPort, isProxied: false)
            .WithEndpoint("http", http => http.TargetHost = "127.0.0.1")
            .WithEndpointsInEnvironment(_ => false)
            .WithEnvironment(context => UseCollector(context.EnvironmentVariables))
            .WithHttpHealthCheck("/health/ready")
            .WithUrlForEndpoint("http", link => (link.Url, link.DisplayText) = (member.Url, "Live view"))
            .WithUrl($"{member.Url}/dashboard/login#{_token}", "Orleans dashboard")
            .WaitForCompletion(network);
    }

    /// <summary>Sends the log, traces and metrics to Aspire's dashboard.</summary>
    private void UseCollector(Dictionary<string, object> variables)
    {
        if (!builder.Resources.Any(resource => resource.Name == "aspire-dashboard")) return;
        variables["Bloom__Telemetry__Otlp"] = variables["OTEL_EXPORTER_OTLP_ENDPOINT"];
        variables["Bloom__Telemetry__NamesFromEnvironment"] = "true";
        variables["OTEL_METRIC_EXPORT_INTERVAL"] = "10000";

        // A node sends its last data when it ends. Aspire waits only 6 s for that, and then reports that the stop has failed.
        variables["OTEL_EXPORTER_OTLP_TIMEOUT"] = "1500";
        variables.Remove("OTEL_DOTNET_EXPERIMENTAL_OTLP_RETRY");
    }
}

file static class NodeSettings
{
    /// <summary>Sets a key below <c>Bloom</c>.</summary>
    public static IResourceBuilder<ProjectResource> WithSetting(this IResourceBuilder<ProjectResource> node, string key, string value) =>
        node.WithEnvironment($"Bloom__{key.Replace(":", "__", StringComparison.Ordinal)}", value);
}
