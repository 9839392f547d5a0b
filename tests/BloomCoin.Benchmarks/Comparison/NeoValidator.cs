using System.Text.Json;
using System.Text.Json.Nodes;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using Neo;
using Neo.Json;
using Neo.Wallets;
using Neo.Wallets.NEP6;

namespace BloomCoin.Benchmarks.Comparison;

/// <summary>One process of Neo's node, in a private network on this machine.</summary>
internal sealed class NeoValidator : IDisposable
{
    /// <summary>The number of the private network.</summary>
    public const uint Network = 7_654_321;

    /// <summary>The most payments in a block. Neo stalls with much larger blocks or backlogs.</summary>
    public const int MaxBlock = 5_000;

    private const string Program = "neo-cli.dll", Password = "benchmark";

    private static readonly string[] Plugins = ["DBFTPlugin", "LevelDBStore", "RpcServer"];

    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("bloom-bench-neo-");
    private readonly NodePorts _ports = NodePorts.Free();
    private readonly HttpClient _http = new() { Timeout = Eventually.Limit };

    /// <param name="folder">The folder with Neo's node.</param>
    /// <param name="keys">The keys of all validators.</param>
    /// <param name="earlier">The validators that run already, and that this one dials. It takes the next key.</param>
    /// <param name="blockMs">The block time.</param>
    public NeoValidator(string folder, KeyPair[] keys, IReadOnlyList<NeoValidator> earlier, uint blockMs)
    {
        CopyProgram(folder);
        WriteWallet(keys[earlier.Count]);
        WriteSettings(keys, earlier.DefaultIfEmpty(this).Select(seed => seed._ports.GatewayAddress), blockMs);
        Process = ChildProcess.StartMeasured("Neo", "env", "-C", _home.FullName, "dotnet", Program, "--background");
    }

    /// <summary>The files that the folder with Neo's node must have. Without its store, the node would try to download one.</summary>
    public static IEnumerable<string> RequiredFiles => Plugins.Select(name => $"Plugins/{name}/{name}.dll").Prepend(Program);

    public ChildProcess Process { get; }

    /// <summary>Returns a call of JSON-RPC.</summary>
    public static object Request(string method, params object[] arguments) => new { jsonrpc = "2.0", id = 0, method, @params = arguments };

    /// <summary>Sends one call or an array of them, and returns the answer.</summary>
    public async Task<JsonNode> Post(byte[] body, CancellationToken cancellation)
    {
        if (Process.HasExited) throw new InvalidOperationException($"a validator has ended{Environment.NewLine}{Process.Everything}");
        using var content = new ByteArrayContent(body) { Headers = { ContentType = new("application/json") } };
        using var answer = await _http.PostAsync(new Uri($"http://{_ports.HttpEndpoint}"), content, cancellation);
        return JsonNode.Parse(await answer.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(cancellation))!;
    }

    public async Task<JsonNode> Call(string method, params object[] arguments)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(Request(method, arguments));
        var answer = await Transient.Read(method, () => Post(body, CancellationToken.None));
        return answer["result"] ?? throw new InvalidOperationException($"Neo refuses {method}: {answer["error"]}");
    }

    /// <summary>Runs a script without a transaction.</summary>
    public async Task<JsonNode> Invoke(byte[] script, params UInt160[] signers)
    {
        var result = await Call("invokescript", script, signers.Select(signer => new { account = $"{signer}", scopes = "CalledByEntry" }));
        return (string?)result["state"] == "HALT" ? result : throw new InvalidOperationException($"a script fails: {result["exception"]}");
    }

    public void Dispose()
    {
        Process.Dispose();
        _http.Dispose();
        _home.Delete(recursive: true);
    }

    /// <summary>Plugins read their settings beside the program, so each validator has a copy. The supplied settings stay behind.</summary>
    private void CopyProgram(string folder)
    {
        foreach (var file in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
        {
            var name = Path.GetRelativePath(folder, file);
            if (name.StartsWith("config", StringComparison.Ordinal)) continue;   // they name the seeds of public networks
            if (name.Split('/') is ["Plugins", var plugin, ..] && !Plugins.Contains(plugin)) continue;
            Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
            File.Copy(file, PathOf(name));
        }

        // Neo gets the workers that our node has under load, and the same short spinning.
        const string Runtime = "neo-cli.runtimeconfig.json";
        var settings = JsonNode.Parse(File.ReadAllText(PathOf(Runtime)))!["runtimeOptions"]!["configProperties"]!;
        settings["System.Threading.ThreadPool.MinThreads"] = 8;
        settings["System.Threading.ThreadPool.UnfairSemaphoreSpinLimit"] = 10;
        Write(Runtime, settings.Root);
    }

    private void WriteWallet(KeyPair key)
    {
        var empty = (JObject)JToken.Parse("""{ "version": "1.0", "scrypt": { "n": 2, "r": 1, "p": 1 }, "accounts": [] }""")!;
        var wallet = new NEP6Wallet(PathOf("wallet.json"), Password, ProtocolSettings.Default, empty);
        wallet.CreateAccount(key.PrivateKey);
        wallet.Save();
    }

    private void WriteSettings(KeyPair[] keys, IEnumerable<string> seeds, uint blockMs)
    {
        var others = keys.Length - 1;
        Write("config.json", new
        {
            ApplicationConfiguration = new
            {
                Storage = new { Engine = "LevelDBStore", Path = "chain" },
                P2P = new { Port = _ports.Gateway, MinDesiredConnections = others, MaxConnectionsPerAddress = 10, MaxKnownHashes = 50_000 },
                UnlockWallet = new { Path = "wallet.json", Password, IsActive = true },
                Plugins = new { DownloadUrl = $"http://{_ports.ClientAddress}" },   // nothing listens there
            },
            ProtocolConfiguration = new
            {
                Network,
                MillisecondsPerBlock = blockMs,
                MaxTransactionsPerBlock = MaxBlock,
                ValidatorsCount = keys.Length,
                StandbyCommittee = keys.Select(key => $"{key.PublicKey}"),
                SeedList = seeds,
            },
        });
        WritePlugin("DBFTPlugin", new { Network, AutoStart = true, MaxBlockSize = 16 << 20, MaxBlockSystemFee = long.MaxValue });
        var server = new
        {
            Network,
            BindAddress = _ports.Address,
            Port = _ports.Http,
            EnableCors = false,
            MaxGasInvoke = 100,
            MaxConcurrentConnections = 500,
        };
        WritePlugin("RpcServer", new { Servers = new[] { server } });

        void WritePlugin(string name, object settings) => Write($"Plugins/{name}/{name}.json", new { PluginConfiguration = settings });
    }

    private void Write(string name, object json) => File.WriteAllText(PathOf(name), JsonSerializer.Serialize(json));

    private string PathOf(string name) => Path.Combine(_home.FullName, name);
}
