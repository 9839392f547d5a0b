using System.Net.Http.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>The processes of a network with votes and blocks of 2 s, and the owners of its coins.</summary>
internal sealed class Deployment : IAsyncDisposable
{
    public const uint BlockTime = 2;

    /// <summary>The setting with which a node takes peers on this machine for strangers.</summary>
    public const string Untrusting = "--Bloom:Gateway:Trusted=";

    private const string Token = "the token of the benchmark";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-bench-");
    private readonly PrivateKey[] _keys;
    private readonly List<(string Name, NodeUnderTest Process)> _processes = [];
    private readonly List<Link> _links = [];
    private PostgreSqlServer? _database;

    private Deployment(NetworkPlan plan)
    {
        _keys = [.. Enumerable.Range(0, plan.Sealers).Select(_ => PrivateKey.Generate())];
        var quorum = NetworkDefinition.SmallestQuorum(plan.Sealers);
        Payers = new Payers(_keys, TimeProvider.System.GetUtcNow(), BlockTime, quorum, plan.MinBlockTimeMs);
    }

    public Payers Payers { get; }

    public HttpClient Http { get; } = new() { DefaultRequestHeaders = { { "Authorization", $"Bearer {Token}" } } };

    /// <summary>The processes that take requests.</summary>
    public IReadOnlyList<NodeUnderTest> Entries { get; set; } = [];

    /// <summary>All processes of the first node.</summary>
    public IReadOnlyList<NodeUnderTest> FirstNode { get; private set; } = [];

    /// <summary>One process of each node.</summary>
    public IReadOnlyList<NodeUnderTest> Nodes { get; private set; } = [];

    /// <summary>Starts sealers that are one process on SQLite each, and waits until their connections are encrypted.</summary>
    public static async Task<Deployment> OnSqlite(NetworkPlan plan, params string[] settings)
    {
        var all = new Deployment(plan);
        all.Nodes = all.Entries = await (plan.Delay is { } delay ? all.AddDistant(delay, settings) : all.AddSealers(all._keys, settings));
        all.FirstNode = [all.Nodes[0]];
        foreach (var node in all.Nodes)
        {
            await Eventually.True("the sealers have proved their keys", async () =>
                (await all.Http.GetFromJsonAsync(node.Api("peers"), ApiJson.Default.PeersFacts))!.Peers
                    .Where(peer => peer.Encrypted).Select(peer => peer.Key).OfType<string>().Distinct().Count() == plan.Sealers - 1);
        }

        return all;
    }

    /// <summary>Starts a sealer that is a compute silo and two gateways on PostgreSQL, and the other sealers on SQLite.</summary>
    public static async Task<Deployment> OnPostgreSql(NetworkPlan plan, params string[] settings)
    {
        var all = new Deployment(plan) { _database = PostgreSqlServer.Durable() };
        var (network, key) = (Path.Combine(all._folder.FullName, "network.json"), Path.Combine(all._folder.FullName, "sealer.key"));
        var others = await all.AddSealers(all._keys[1..], settings);
        KeyFile.Create(key, all._keys[0]);
        string[] shared =
        [
            $"--Bloom:Network={network}", $"--Bloom:Http:Token={Token}", .. settings,
            "--Bloom:Storage:Provider=PostgreSql", $"--Bloom:Storage:ConnectionString={await all._database.CreateDatabase()}",
        ];
        var compute = await Add("compute silo", "--Bloom:Roles=Compute", "--Bloom:Mining:Enabled=true", $"--Bloom:Mining:KeyFile={key}");
        string[] gateway = ["--Bloom:Roles=Gateway", .. NodeUnderTest.ConnectTo(others)];
        all.Entries = [await Add("gateway", gateway), await Add("gateway", gateway)];
        (all.Nodes, all.FirstNode) = ([all.Entries[0], .. others], [compute, .. all.Entries]);
        return all;

        async Task<NodeUnderTest> Add(string name, params string[] own)
        {
            all._processes.Add((name, await NodeUnderTest.Ready([.. shared, .. own])));
            return all._processes[^1].Process;
        }
    }

    /// <summary>Starts a node without a key that dials the sealers, and lets all payments enter there.</summary>
    public async Task EnterAtReader()
    {
        var reader = await NodeUnderTest.Ready(
        [
            $"--Bloom:Network={Path.Combine(_folder.FullName, "network.json")}", $"--Bloom:Http:Token={Token}", Untrusting,
            $"--Bloom:DataDirectory={Path.Combine(_folder.FullName, "reader")}", .. NodeUnderTest.ConnectTo(Nodes),
        ]);
        _processes.Add(("reader", reader));
        (Nodes, Entries) = ([.. Nodes, reader], [reader]);
    }

    /// <summary>Kills the last of the sealers on SQLite.</summary>
    public void KillSealer()
    {
        _processes[^1].Process.Dispose();
        _processes.RemoveAt(_processes.Count - 1);
        Nodes = Entries = [.. Nodes.SkipLast(1)];
    }

    /// <summary>Returns the processor time that each process has used so far, the database included.</summary>
    public async Task<(string Name, TimeSpan Cpu)[]> ReadCpu()
    {
        var times = _processes.ConvertAll(one => (one.Name, one.Process.Cpu));
        if (_database is not null) times.Add(("PostgreSQL", await _database.GetProcessorTime()));
        return [.. times];
    }

    public async ValueTask DisposeAsync()
    {
        IDisposable[] owned = [.. _processes.Select(one => one.Process), .. _keys, Payers, Http];
        foreach (var one in owned) one.Dispose();
        foreach (var link in _links) await link.DisposeAsync();
        if (_database is not null) await _database.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    /// <summary>Starts sealers that reach each other only through links with a delay.</summary>
    private async Task<List<NodeUnderTest>> AddDistant(TimeSpan delay, string[] settings)
    {
        var sealers = new List<NodeUnderTest>();
        foreach (var key in _keys)
        {
            var connect = _links.Select((link, i) => $"--Bloom:Gateway:Connect:{i}={link.Address}");
            string[] own = [.. settings, "--Bloom:Gateway:AllowPrivateAddresses=false", .. connect];
            sealers.AddRange(await AddSealers([key], own, _folder.CreateSubdirectory($"{sealers.Count}")));
            var port = sealers[^1].PeerPort;
            _links.Add(new Link(() => port) { Delay = delay });
        }

        return sealers;
    }

    private async Task<List<NodeUnderTest>> AddSealers(PrivateKey[] keys, string[] settings, DirectoryInfo? folder = null)
    {
        var sealers = await NodeUnderTest.Sealers(Payers.Network, keys, folder ?? _folder, [$"--Bloom:Http:Token={Token}", .. settings]);
        _processes.AddRange(sealers.Select(node => ("sealer", node)));
        return sealers;
    }
}
