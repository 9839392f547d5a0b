using System.Text.Json;
using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Cluster;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>
/// An only sealer with a payment follows "A cluster on servers" of docs/install.md, with PostgreSQL and HAProxy. Each server is a host of
/// its own. The test replaces the addresses and the package's folders, and does the work of systemctl.
/// </summary>
[Collection(SiloCluster.OnSeparateHosts)]
[Trait("Needs", "Time"), Trait("Needs", "Namespaces"), Trait("Needs", "PostgreSQL"), Trait("Needs", "Proxies"), Trait("Part", "Shipping")]
public sealed class ClusterPageTests : IAsyncDisposable
{
    private const string HAProxy = "/usr/sbin/haproxy";

    private static readonly string Guide =
        File.ReadAllText(RepositoryFile.Path("docs", "install.md")).Split("\n## A cluster on servers\n")[1];

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-servers-");
    private readonly List<Server> _servers = [];
    private readonly PrivateKey _payee = PrivateKey.Generate();
    private NetworkLab? _lab;
    private PostgreSqlServer? _database;
    private int _payments;

    private Server Node => _servers[0];

    private Server Balancer => _servers[6];

    private Server Reader => _servers[7];

    [Fact]
    public async Task A_node_with_payments_becomes_a_cluster_behind_a_balancer_and_replaces_its_gateways()
    {
        if (NetworkLab.Missing is { } missing) Assert.Skip(missing);
        if (!File.Exists(HAProxy)) Assert.Skip(MissingTool.SkipReason("HAProxy is missing: apt-get install haproxy"));
        _lab = NetworkLab.Create();
        for (var number = 1; number <= 8; number++) _servers.Add(new Server(_lab.Add(), _folder.CreateSubdirectory($"{number}")));
        await StartSingleNode(seals: true);
        await PayAt(Node);

        _database = PostgreSqlServer.On(_servers[5].Host.Address, _servers[5].Host.Under, port: 5432);
        await _database.Make($"{Settings(Node)["Storage"]!["ConnectionString"]}");
        await Follow(Node, "bloom mempool");
        await StartSingleNode(seals: false);
        var tip = await TipOf(Node);
        await Run(Node, Block("bash"));

        await StartSilo(Node, isGateway: false);
        await StartSilo(_servers[1], isGateway: false);
        foreach (var gateway in _servers[2..4]) await StartSilo(gateway, isGateway: true);
        await Follow(Node, "bloom import chain.blocks");
        Assert.Equal(tip, await TipOf(Node));
        await Eventually.Passes(() => Follow(Node, "bloom resume", " --yes"));
        await Eventually.Passes(async () => Assert.Equal(4, (await Ask(Node, "status")).GetProperty("silos").GetArrayLength()));

        var balancing = Fill(Block("text"), Balancer);
        await Reload(balancing);
        await StartReader();
        await PayAt(Reader);
        await ExpectReader();

        await StartSilo(_servers[4], isGateway: true);
        await Reload(balancing = string.Join('\n', balancing.Split('\n').SelectMany(WithThirdGateway)));
        foreach (var gateway in _servers[2..4])
        {
            var others = balancing.Split('\n').Where(line => !line.Contains(gateway.Host.Address, StringComparison.Ordinal));
            await Reload(balancing = string.Join('\n', others));
            await Stop(gateway);
        }

        await PayAt(Reader);
        await ExpectReader();
        await Eventually.Passes(() => Follow(Reader, "bloom --node 10.0.0.7:8080 status"));

        string[] WithThirdGateway(string line) => line.Split($"gateway-2 {_servers[3].Host.Address}") is [var start, var port]
            ? [line, $"{start}gateway-3 {_servers[4].Host.Address}{port}"]
            : [line];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _servers.Select(server => server.Process).OfType<ChildProcess>()) await process.DisposeAsync();
        if (_database is not null) await _database.DisposeAsync();
        _lab?.Dispose();
        _payee.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <summary>Returns the guide's only block of a language, without the indentation of its step.</summary>
    private static string Block(string language) =>
        Guide.Split($"```{language}")[1].Split("```")[0].Replace("\n   ", "\n", StringComparison.Ordinal);

    private static JsonObject Keep(JsonObject settings, params string[] keys) =>
        new(keys.Select(key => KeyValuePair.Create(key, settings[key]?.DeepClone())));

    private static async Task Stop(Server server)
    {
        if (server.Process is null) return;
        await server.Process.Terminate();
        Assert.Equal(0, await server.Process.Exit());
        await server.Process.DisposeAsync();
        server.Process = null;
    }

    private static async Task Restart(Server server, JsonNode settings)
    {
        await Stop(server);
        var file = Path.Combine(server.Etc, "settings.json");
        await File.WriteAllTextAsync(file, $$"""{ "Bloom": {{settings}} }""");
        server.Process =
            ChildProcess.Start("BloomCoin.Node", [], server.Home, server.Host.Under, [.. server.Variables, ("BLOOM_SETTINGS", file)]);
        await server.Process.Line("is ready on");
    }

    private async Task StartSingleNode(bool seals)
    {
        if (seals)
        {
            await Run(Node, """
                bloom network new shop --sealers 1 --coins 1000 --seed 203.0.113.1:8333
                cp shop/network.json /etc/bloomcoin && cp shop/sealer-1.key /etc/bloomcoin/sealer.key
                """);
        }

        var settings = Keep(Settings(Node), "Network", "DataDirectory", "Mining");
        if (!seals) settings["Mining"]!["Enabled"] = false;
        await Restart(Node, settings);
    }

    /// <summary>Takes steps 3 and 4 on a server.</summary>
    private async Task StartSilo(Server server, bool isGateway)
    {
        if (server != Node)
            await Run(server, $"cp -p {Node.Etc}/network.json {(isGateway ? "" : $"{Node.Etc}/sealer.key")} /etc/bloomcoin");
        var settings = Settings(server);
        settings["Cluster"]!["AdvertisedAddress"] = server.Host.Address;
        if (isGateway) settings["Roles"] = "Gateway";
        if (isGateway) settings.Remove("Mining");
        await Restart(server, settings);
    }

    /// <summary>Starts a node of somebody else, which knows only the seed in the definition: the public address.</summary>
    private async Task StartReader()
    {
        await Run(Reader, $"cp {Node.Etc}/network.json /etc/bloomcoin");
        await Restart(Reader, Keep(Settings(Reader), "Network", "DataDirectory"));
    }

    /// <summary>Does what the unit of Debian's package does to start or reload HAProxy.</summary>
    private async Task Reload(string configuration)
    {
        var file = Path.Combine(Balancer.Etc, "haproxy.cfg");
        await File.WriteAllTextAsync(file, configuration);
        await Run(Balancer, $"{HAProxy} -c -dW -f {file}");   // a warning fails too
        var loads = CountLoads();
        if (Balancer.Process is { } running) await Run(Balancer, $"kill -s USR2 {running.Id}");
        else Balancer.Process = ChildProcess.StartCommand("haproxy", [.. Balancer.Host.Under, HAProxy, "-W", "-f", file]);
        await Eventually.True("HAProxy has loaded the file", () => CountLoads() > loads);

        int CountLoads() => Balancer.Process?.Errors.Count(line => line.Contains("Loading success", StringComparison.Ordinal)) ?? 0;
    }

    /// <summary>Pays until the payment is final, and checks that the server knows all payments so far.</summary>
    private async Task PayAt(Server server)
    {
        var pay = $"bloom pay {Node.Home}/shop/treasury.key {AddressText.Format(_payee.Address)} 1 --id order-{++_payments}";
        await Eventually.Passes(() => Run(server, pay));
        Assert.Equal(_payments * 100_000_000L, (await Ask(server, $"balance {_payee.Address}")).GetProperty("total").GetInt64());
    }

    /// <summary>Waits until the cluster knows the reader by its own address, and not by the balancer's.</summary>
    private Task ExpectReader() => Eventually.Passes(async () =>
    {
        var peer = Assert.Single((await Ask(Node, "peers")).GetProperty("peers").EnumerateArray());
        Assert.StartsWith($"{Reader.Host.Address}:", peer.GetProperty("address").GetString(), StringComparison.Ordinal);
    });

    private async Task<string?> TipOf(Server server) => (await Ask(server, "tip")).GetProperty("hash").GetString();

    private async Task<JsonElement> Ask(Server server, string question) =>
        JsonElement.Parse(await Run(server, $"bloom {question} --json || test $? = 1"));

    /// <summary>Runs a command that the guide has in a sentence.</summary>
    private Task<string> Follow(Server server, string command, string more = "")
    {
        Assert.Contains($"`{command}`", Guide, StringComparison.Ordinal);
        return Run(server, command + more);
    }

    /// <summary>Runs commands in root's shell on a server, and returns their output. They must succeed.</summary>
    private async Task<string> Run(Server server, string commands)
    {
        var bloom = $"bloom() {{ dotnet '{AppContext.BaseDirectory}cli/bloom.dll' \"$@\"; }}";
        await using var shell = ChildProcess.StartCommand(
            commands, [.. server.Host.Under, "sh", "-ec", $"{bloom}\n{Fill(commands, server)}"], server.Home, server.Variables);
        Assert.True(await shell.Exit() == 0, shell.Everything);
        return string.Join('\n', shell.Output);
    }

    private JsonObject Settings(Server server) => JsonNode.Parse(Fill(Block("json"), server))!["Bloom"]!.AsObject();

    private string Fill(string text, Server server) => text
        .Replace("203.0.113.1", Balancer.Host.Address, StringComparison.Ordinal)
        .Replace("10.0.0.", Node.Host.Address[..^1], StringComparison.Ordinal)
        .Replace("/etc/bloomcoin", server.Etc, StringComparison.Ordinal)
        .Replace("/var/lib/bloomcoin", server.Data, StringComparison.Ordinal);

    private sealed class Server(LabHost host, DirectoryInfo home)
    {
        public LabHost Host => host;

        public string Home => home.FullName;

        public string Etc { get; } = home.CreateSubdirectory("etc").FullName;

        public string Data { get; } = home.CreateSubdirectory("data").FullName;

        /// <summary>What the package's launcher sets.</summary>
        public (string, string)[] Variables => [("Bloom__Http__Token", "the token of all servers"), ("BLOOM_FIRST_START", Data)];

        /// <summary>The service; null while it is stopped.</summary>
        public ChildProcess? Process { get; set; }
    }
}
