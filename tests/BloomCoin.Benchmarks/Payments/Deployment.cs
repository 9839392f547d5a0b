using System.Net.Http.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>The processes of a network with votes and blocks of 2 s, and the owners of its coins.</summary>
internal sealed class Deployment : IAsyncDisposable
{
    public const uint BlockTime = 2;

    private const string Token = "the token of the benchmark";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-bench-");
    private readonly PrivateKey[] _keys;
    private readonly List<(string Name, NodeUnderTest Process)> _processes = [];
    private PostgreSqlServer? _database;

    private Deployment(int sealers)
    {
        _keys = [.. Enumerable.Range(0, sealers).Select(_ => PrivateKey.Generate())];
        Payers = new Payers(_keys, TimeProvider.System.GetUtcNow(), BlockTime, NetworkDefinition.SmallestQuorum(sealers));
    }

    public Payers Payers { get; }

    public HttpClient Http { get; } = new() { DefaultRequestHeaders = { { "Authorization", $"Bearer {Token}" } } };

    /// <summary>The processes that take requests.</summary>
    public IReadOnlyList<NodeUnderTest> Entries { get; private set; } = [];

    /// <summary>One process of each node.</summary>
    public IReadOnlyList<NodeUnderTest> Nodes { get; private set; } = [];

    /// <summary>Starts sealers that are one process on SQLite each, and waits until their connections are encrypted.</summary>
    public static async Task<Deployment> OnSqlite(int sealers)
    {
        var all = new Deployment(sealers);
        all.Nodes = all.Entries = await NodeUnderTest.Sealers(all.Payers.Network, all._keys, all._folder, $"--Bloom:Http:Token={Token}");
        all._processes.AddRange(all.Nodes.Select(node => ("sealer", node)));
        foreach (var node in all.Nodes)
        {
            await Eventually.True("the sealers have proved their keys", async () =>
                (await all.Http.GetFromJsonAsync(node.Api("peers"), ApiJson.Default.PeersFacts))!.Peers
                    .Where(peer => peer.Encrypted).Select(peer => peer.Key).OfType<string>().Distinct().Count() == sealers - 1);
        }

        return all;
    }

    /// <summary>Starts one sealer that is a compute silo and two gateways on PostgreSQL.</summary>
    public static async Task<Deployment> OnPostgreSql()
    {
        var all = new Deployment(sealers: 1) { _database = PostgreSqlServer.Durable() };
        var (network, key) = (Path.Combine(all._folder.FullName, "network.json"), Path.Combine(all._folder.FullName, "sealer.key"));
        await File.WriteAllTextAsync(network, all.Payers.Network.Definition!.ToJson());
        KeyFile.Create(key, all._keys[0]);
        string[] shared =
        [
            $"--Bloom:Network={network}", $"--Bloom:Http:Token={Token}",
            "--Bloom:Storage:Provider=PostgreSql", $"--Bloom:Storage:ConnectionString={await all._database.CreateDatabase()}",
        ];
        await Add("compute silo", "--Bloom:Roles=Compute", "--Bloom:Mining:Enabled=true", $"--Bloom:Mining:KeyFile={key}");
        all.Entries = [await Add("gateway", "--Bloom:Roles=Gateway"), await Add("gateway", "--Bloom:Roles=Gateway")];
        all.Nodes = [all.Entries[0]];
        return all;

        async Task<NodeUnderTest> Add(string name, params string[] own)
        {
            all._processes.Add((name, await NodeUnderTest.Ready([.. shared, .. own])));
            return all._processes[^1].Process;
        }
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
        if (_database is not null) await _database.DisposeAsync();
        _folder.Delete(recursive: true);
    }
}
