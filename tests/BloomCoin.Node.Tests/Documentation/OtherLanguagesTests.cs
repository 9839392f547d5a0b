using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Web;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>Programs in JavaScript and Python pay and are paid, on an open and on a private network.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time"), Trait("Part", "Shipping")]
public sealed class OtherLanguagesTests : IAsyncDisposable
{
    private const string ReadingToken = "a-token-that-may-only-read-0123456789";

    /// <summary>Holds each request but the first until the file GATE exists. With BAD_GATEWAY, the second one gets 502.</summary>
    private const string Gate = """
        import { existsSync } from "node:fs";
        const send = fetch;
        let requests = 0;
        globalThis.fetch = async (url, request) => {
          while (requests > 0 && !existsSync(process.env.GATE)) await new Promise(resolve => setTimeout(resolve, 50));
          if (++requests === 2 && process.env.BAD_GATEWAY) return new Response("", { status: 502 });
          const answer = await send(url, request);
          console.log(`connected with ${answer.status}`);
          return answer;
        };

        """;

    private const string Reader = """
        const { NODE, ADDRESS, BLOOM_TOKEN } = process.env, url = `${NODE}/api/v1/addresses/${ADDRESS}/payments`;
        const headers = BLOOM_TOKEN ? { Authorization: `Bearer ${BLOOM_TOKEN}` } : {};
        function onMessage({ data }) {
          const payment = JSON.parse(data);
          if (payment.state === "final") console.log(`has paid ${payment.amount} units`);
        }

        """;

    private const string EventSource = Reader + """
        import { EventSource } from "eventsource";
        const withToken = (url, request) => fetch(url, { ...request, headers: { ...request.headers, ...headers } });
        new EventSource(url, { fetch: withToken }).onmessage = onMessage;
        """;

    private const string EventSourceClient = Reader + """
        import { createEventSource } from "eventsource-client";
        createEventSource({ url, headers, onMessage });
        """;

    private const string GeneratedClient = """
        import { readdirSync, readFileSync, writeFileSync } from "node:fs";
        import { createRequire } from "node:module";
        import { createClient } from "@hey-api/openapi-ts";
        import ts from "typescript";

        const { NODE, FOLDER, BLOOM_TOKEN, PAYMENT } = process.env, output = `${FOLDER}/client`, require = createRequire(`${output}/`);
        await createClient({ input: `${FOLDER}/v1.json`, output, logs: { level: "silent", file: false } });
        for (const name of readdirSync(output, { recursive: true }).filter(name => name.endsWith(".ts"))) {
          const script = ts.transpile(readFileSync(`${output}/${name}`, "utf8"), { module: "commonjs", target: "es2022" });
          writeFileSync(`${output}/${name.slice(0, -2)}js`, script);
        }

        require("./client.gen").client.setConfig({ baseUrl: NODE, auth: BLOOM_TOKEN || undefined, throwOnError: true });
        const api = require("./sdk.gen");
        await api.getTip();
        console.log((await api.submitTransaction({ body: { hex: PAYMENT } })).data.txid);
        """;

    private readonly NodeStore _store = NodeStore.Sqlite();
    private readonly PrivateKey _payee = PrivateKey.Generate();
    private readonly NodePorts _ports = NodePorts.Free();
    private OwnNetwork _network = null!;
    private HostedNode? _node;
    private ApiClient _api = null!;
    private string _token = "";

    private Uri Url => new($"http://{_ports.HttpEndpoint}");

    public async ValueTask DisposeAsync()
    {
        _api?.Dispose();
        if (_node is not null) await _node.DisposeAsync();
        _store.Dispose();
        _network?.Dispose();
        _payee.Dispose();
    }

    [Theory, InlineData(false), InlineData(true), Trait("Needs", "Npm")]
    public async Task Readers_from_npm_hear_of_a_payment_that_became_final_while_their_node_restarted(bool isPrivate)
    {
        await CreateNetwork(isPrivate);
        await Pay(1);
        var sample = (await File.ReadAllTextAsync(RepositoryFile.Path("docs", "http.md"))).Split("```js\n")[1].Split("```")[0];
        await using var first = StartScript(Gate + EventSource);
        await using var second = StartScript(Gate + EventSourceClient);
        await using var manual = StartScript(
            Gate + sample.Replace("127.0.0.1:8080", Url.Authority, StringComparison.Ordinal), ("BAD_GATEWAY", "once"));
        await Task.WhenAll(first.Line("connected with 200"), second.Line("connected with 200"), manual.Line("has paid 1 units"));

        await _node!.DisposeAsync();
        _node = null;
        await StartNode();
        await Pay(2);
        await File.WriteAllTextAsync(PathOf("gate"), "");

        foreach (var reader in (ChildProcess[])[first, second, manual]) await reader.Line("has paid 2 units");
        Assert.Single(manual.Output, line => line.Contains("has paid 1 units", StringComparison.Ordinal));
        Assert.False(first.Says("has paid 1 units") || second.Says("has paid 1 units"));
    }

    [Theory, InlineData(false), InlineData(true), Trait("Needs", "Npm")]
    public async Task A_client_that_is_generated_from_the_description_pays(bool isPrivate)
    {
        await CreateNetwork(isPrivate);
        var description = await _api.GetBytes("/openapi/v1.json");
        await File.WriteAllBytesAsync(PathOf("v1.json"), description);
        var signed = await _api.Sign(_network.Keys[0], new Payee(_payee.Address, 7));

        await using var client = StartScript(GeneratedClient, ("PAYMENT", signed.Hex!));
        var (code, lines) = await client.ExitAndLines();

        Assert.True(code == 0, lines);
        await _api.AwaitFinal(client.Output.Last());
        var paths = JsonNode.Parse(description)!["paths"]!.AsObject();
        Assert.All(paths.SelectMany(path => path.Value!.AsObject()),
            operation => Assert.NotNull(operation.Value!["security"]![0]!["token"]));
        Assert.Equal(isPrivate ? """[{"token":[]}]""" : """[{"token":[]},{}]""", paths["/api/v1/tip"]!["get"]!["security"]!.ToJsonString());
    }

    [Fact, Trait("Needs", "Python")]
    public async Task The_program_in_Python_pays_with_a_token_and_otherwise_gives_the_reason()
    {
        await CreateNetwork(isPrivate: true);
        KeyFile.Create(PathOf("my.key"), _network.Keys[0]);
        var address = AddressText.Format(_payee.Address);
        var mistyped = Enumerable.Range(0, address.Length).Select(digit => $"{address[..digit]}7{address[(digit + 1)..]}")
            .First(text => !AddressText.TryParse(text, out _, out _));

        await Refuses("nothing was paid: .*token", address, "5", token: "");
        await Refuses("nothing was paid: .*mistyped", mistyped, "5", _token);
        await Refuses("nothing was paid: .*nobody's address", new string('0', 64), "5", _token);
        await Refuses("64 hexadecimal digits", address[2..], "5", _token);
        await Refuses("units above 0", address, "0", _token);
        await Refuses("units above 0", address, "1.5", _token);
        await Refuses("nothing was paid: .*right to pay", address, "5", ReadingToken);

        var (code, lines) = await PythonPayer.Run(Url, _store.Directory, ["one", address, "5"], token: _token);
        Assert.True(code == 0, lines);
        Assert.Equal(5ul, (await _api.Get($"addresses/{_payee.Address}/available", ApiJson.Default.AvailableFacts)).Available);

        async Task Refuses(string reason, string payee, string units, string token)
        {
            var refused = await PythonPayer.Run(Url, _store.Directory, ["one", payee, units], token: token);
            Assert.Matches(reason, refused.Lines);
            Assert.Equal(1, refused.Code);
        }
    }

    private async Task CreateNetwork(bool isPrivate)
    {
        _network = new(sealers: 1, allocation: 1000 * Constants.UnitsPerBloom, change: definition =>
            definition with { Quorum = 1, IdleTime = 600, MinBlockTimeMs = 200, Members = isPrivate ? [] : null });
        _token = isPrivate ? NodeProcess.Token : "";
        _api = new ApiClient(Url, NodeProcess.Token);
        await StartNode();
    }

    private async Task StartNode()
    {
        var settings = _network.Sealer(0, _store);
        string[] tokens = [$"--Bloom:Http:Token={NodeProcess.Token}",
            $"--Bloom:Http:Tokens:auditor:Token={ReadingToken}", "--Bloom:Http:Tokens:auditor:Rights=read"];
        _node = await HostedNode.Start(settings with { More = [.. settings.More, .. tokens] }, _ports);
        await Eventually.Passes(() => _api.Get($"addresses/{_payee.Address}/available", ApiJson.Default.AvailableFacts));
    }

    private async Task Pay(ulong units) => await _api.AwaitFinal(await _api.Pay(_network.Keys[0], new Payee(_payee.Address, units)));

    private string PathOf(string file) => Path.Combine(_store.Directory, file);

    private ChildProcess StartScript(string script, params (string, string)[] variables)
    {
        var folder = Path.GetDirectoryName(RepositoryFile.Path(".ci", "clients", "package.json"))!;
        if (!Directory.Exists(Path.Combine(folder, "node_modules")))
            Assert.Skip(MissingTool.SkipReason("the packages are not installed: run npm ci in .ci/clients"));
        return ChildProcess.StartCommand("node", ["node", "--input-type=module", "--eval", script], folder,
        [
            ("NODE", $"http://{Url.Authority}"), ("ADDRESS", $"{_payee.Address}"), ("BLOOM_TOKEN", _token), ("FOLDER", _store.Directory),
            ("GATE", PathOf("gate")), .. variables,
        ]);
    }
}
