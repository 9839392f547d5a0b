using System.Collections.Immutable;
using System.Net.Http.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>The processes of a sealed network, and the owners of its coins.</summary>
internal sealed class Deployment : IAsyncDisposable
{
    /// <summary>The setting with which a node takes peers on this machine for strangers.</summary>
    public const string Untrusting = "--Bloom:Gateway:Trusted=";

    public const string Token = "the token of the benchmark";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-bench-");
    private readonly PrivateKey[] _keys;
    private readonly List<Link> _links = [];
    private readonly SealerAgents? _agents;
    private readonly string[] _program;

    /// <summary>Immutable, because a node may join while a load reads the processor times.</summary>
    private ImmutableList<(string Name, NodeUnderTest Process)> _processes = [];

    private PostgreSqlServer? _database;

    private Deployment(NetworkPlan plan)
    {
        (_agents, _program) = (plan.Agents, plan.Baseline is null ? NodeUnderTest.Program : ["dotnet", plan.Baseline]);
        _keys = [.. Enumerable.Range(0, plan.Sealers).Select(_ => PrivateKey.Generate())];
        int? quorum = plan.HasVotes ? NetworkDefinition.SmallestQuorum(plan.Sealers) : null;
        Payers = new Payers(_keys, TimeProvider.System.GetUtcNow(), plan.BlockTime, quorum, plan.MinBlockTimeMs);
        File.WriteAllText(NetworkFile, Payers.Network.Definition!.ToJson());
        if (plan.Baseline is null) FirstStartFile.Create(_folder.FullName, Payers.Network.GenesisHash);
    }

    public Payers Payers { get; }

    /// <summary>The server of the cluster; null if all nodes are on SQLite.</summary>
    public PostgreSqlServer? Database => _database;

    public string NetworkFile => Path.Combine(_folder.FullName, "network.json");

    /// <summary>The links between distant sealers.</summary>
    public IReadOnlyList<Link> Links => _links;

    public HttpClient Http { get; } =
        new() { Timeout = Eventually.Limit, DefaultRequestHeaders = { { "Authorization", $"Bearer {Token}" } } };

    /// <summary>The processes that take requests.</summary>
    public IReadOnlyList<NodeUnderTest> Entries { get; set; } = [];

    /// <summary>All processes of the first node.</summary>
    public IReadOnlyList<NodeUnderTest> FirstNode { get; private set; } = [];

    /// <summary>One process of each node.</summary>
    public IReadOnlyList<NodeUnderTest> Nodes { get; private set; } = [];

    /// <summary>Starts sealers that are one process on SQLite each, and waits until their connections are encrypted.</summary>
    public static Task<Deployment> OnSqlite(NetworkPlan plan, params string[] settings) => Start(plan, async all =>
    {
        all.Nodes = all.Entries = await all.AddSealers(all._keys, plan.Delay, settings);
        all.FirstNode = [all.Nodes[0]];
        foreach (var node in all.Nodes)
        {
            await Eventually.True("the sealers have proved their keys", async () =>
                (await all.Http.GetFromJsonAsync(node.Api("peers"), ApiJson.Default.PeersFacts))!.Peers
                    .Where(peer => peer.Encrypted).Select(peer => peer.Key).OfType<string>().Distinct().Count() == plan.Sealers - 1);
        }
    });

    /// <summary>Starts a sealer that is a compute silo and gateways on PostgreSQL, and the other sealers on SQLite.</summary>
    public static Task<Deployment> OnPostgreSql(NetworkPlan plan, params string[] settings) => Start(plan, async all =>
    {
        all._database = PostgreSqlServer.Durable();
        var others = await all.AddSealers(all._keys[1..], delay: null, settings);
        var database = await all._database.CreateDatabase();
        string[] shared = [.. settings, "--Bloom:Storage:Provider=PostgreSql", $"--Bloom:Storage:ConnectionString={database}"];
        var compute = await all.Add("compute silo", [.. shared, "--Bloom:Roles=Compute"], all._keys[0]);
        string[] gateway = [.. shared, "--Bloom:Roles=Gateway", .. NodeUnderTest.ConnectTo(others)];
        while (all.Entries.Count < plan.Gateways) all.Entries = [.. all.Entries, await all.Add("gateway", gateway)];
        (all.Nodes, all.FirstNode) = ([all.Entries[0], .. others], [compute, .. all.Entries]);
    });

    /// <summary>Starts a node without a key that dials the sealers, and waits until it has the final blocks.</summary>
    public async Task<NodeUnderTest> AddReader(string[]? settings = null, string[]? program = null)
    {
        var reader = await Add("reader", [Untrusting, .. settings ?? [], .. NodeUnderTest.ConnectTo(Nodes)], program: program);
        var height = await ReadFinalHeight(Entries[0]);
        await Eventually.True($"block {height} is final on the reader", async () => await ReadFinalHeight(reader) >= height);
        Nodes = [.. Nodes, reader];
        return reader;
    }

    /// <summary>Returns the block at a height, or the tip if that is lower.</summary>
    public Task<BlockSummaryFacts> ReadBlock(NodeUnderTest node, int height) => Transient.Read($"block {height}", async () =>
        (await Http.GetFromJsonAsync(node.Api($"blocks?limit=1&before={height + 1}"), ApiJson.Default.BlockPage))!.Blocks[0]);

    /// <summary>Returns the height of the last final block of a node.</summary>
    public async Task<int> ReadFinalHeight(NodeUnderTest node)
    {
        var block = await ReadBlock(node, int.MaxValue - 1);
        while (block.Height > 0 && block.Confirmations?.Final != true) block = await ReadBlock(node, block.Height - 1);
        return block.Height;
    }

    /// <inheritdoc cref="Payers.Divide"/>
    public Task DivideCoins(int outputs) => new PaymentLoad(this, Payers.Divide(outputs), together: 1).Run(connections: 1);

    /// <summary>Returns the sum of a metric over all processes.</summary>
    public async Task<double> Sum(string metric) =>
        (await Task.WhenAll(_processes.Select(one => one.Process.ReadMetrics(Http)))).Sum(metrics => metrics.Sum(metric));

    /// <summary>Kills the last of the sealers on SQLite.</summary>
    public void KillSealer()
    {
        _processes[^1].Process.Dispose();
        _processes = _processes.RemoveAt(_processes.Count - 1);
        Nodes = Entries = [.. Nodes.SkipLast(1)];
    }

    /// <summary>Returns the processor time that each process has used so far, the database included.</summary>
    public async Task<(string Name, TimeSpan Cpu)[]> ReadCpu()
    {
        var times = _processes.Select(one => (one.Name, one.Process.Cpu)).ToList();
        if (_database is not null) times.Add(("PostgreSQL", await Transient.ReadCpu(_database)));
        return [.. times];
    }

    public async ValueTask DisposeAsync()
    {
        IDisposable[] owned = [.. _processes.Select(one => one.Process).Reverse(), .. _keys, Payers, Http];
        foreach (var one in owned) one.Dispose();
        foreach (var link in _links) await link.DisposeAsync();
        if (_database is not null) await _database.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    /// <summary>Ends the processes if their start fails, because they would outlive this program.</summary>
    private static async Task<Deployment> Start(NetworkPlan plan, Func<Deployment, Task> addProcesses)
    {
        var all = new Deployment(plan);
        try
        {
            await addProcesses(all);
            if (plan.Baseline is not null) await all.PermitFirstStart();
            return all;
        }
        catch
        {
            await all.DisposeAsync();
            throw;
        }
    }

    /// <summary>Does what <c>bloom network begin</c> does, because an earlier release cannot read the file of the first start.</summary>
    private Task PermitFirstStart() => Eventually.True("the chain has begun", async () =>
    {
        var facts = (await Http.GetFromJsonAsync(Nodes[0].Api("first-start"), ApiJson.Default.FirstStartFacts))!;
        if (facts.Waiting) (await Http.PostAsync(Nodes[0].Api($"first-start/{facts.Genesis}?id={facts.NodeId}"), null)).Dispose();
        return facts.Begun;
    });

    /// <summary>Starts sealers that each dial all before them; with a delay, only through links.</summary>
    private async Task<List<NodeUnderTest>> AddSealers(PrivateKey[] keys, TimeSpan? delay, string[] settings)
    {
        var sealers = new List<NodeUnderTest>();
        foreach (var key in keys)
        {
            var links = _links.Select((link, i) => $"--Bloom:Gateway:Connect:{i}={link.Address}");
            var connect = delay is null ? NodeUnderTest.ConnectTo(sealers) : links.Append("--Bloom:Gateway:AllowPrivateAddresses=false");
            var sealer = await Add("sealer", [.. settings, .. connect], key);
            sealers.Add(sealer);
            if (delay is not null) _links.Add(new Link(() => sealer.PeerPort) { Delay = delay.Value });
        }

        return sealers;
    }

    private async Task<NodeUnderTest> Add(string name, string[] settings, PrivateKey? key = null, string[]? program = null)
    {
        var data = Path.Combine(_folder.FullName, $"{Guid.NewGuid()}");
        if (key is not null) KeyFile.Create($"{data}.key", key);
        if (key is not null && _agents is not null) await _agents.Add($"{data}.key");
        string[] mining = key is null
            ? []
            : ["--Bloom:Mining:Enabled=true", $"--Bloom:Mining:KeyFile={data}.key"];
        var node = await NodeUnderTest.Ready(
            program ?? _program,
            [$"--Bloom:Network={NetworkFile}", $"--Bloom:Http:Token={Token}", $"--Bloom:DataDirectory={data}", .. mining, .. settings]);
        _processes = _processes.Add((name, node));
        return node;
    }
}
