using BloomCoin.Client;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks;

/// <summary>The silos of one node, each in its own process, and a connected client app: one silo on SQLite, or one compute silo and gateways on PostgreSQL.</summary>
internal sealed class BenchSilos : IDisposable
{
    private readonly DirectoryInfo _folder;

    private BenchSilos(DirectoryInfo folder, IBloomClient node, NodeUnderTest compute, IReadOnlyList<NodeUnderTest> gateways) =>
        (_folder, Node, Compute, Gateways) = (folder, node, compute, gateways);

    /// <summary>The silo whose grains hold the node's state.</summary>
    public NodeUnderTest Compute { get; }

    /// <summary>The silos that accept peers. With a single silo, this is the same one as <see cref="Compute"/>.</summary>
    public IReadOnlyList<NodeUnderTest> Gateways { get; }

    public IBloomClient Node { get; }

    /// <summary>The processor time that all silos have used so far.</summary>
    public TimeSpan Cpu => All.Aggregate(TimeSpan.Zero, (sum, silo) => sum + silo.Cpu);

    /// <summary>The size of the chain's SQLite database in bytes, including its write-ahead log.</summary>
    public long StoredBytes => _folder.EnumerateFiles("chain.db*", SearchOption.AllDirectories).Sum(file => file.Length);

    private IEnumerable<NodeUnderTest> All => Gateways.Append(Compute).Distinct();

    /// <summary>Starts the silos and waits until they are ready. They do not search for peers and have no bandwidth limit.</summary>
    /// <param name="server">The server for the database; null for one silo on SQLite.</param>
    /// <param name="gateways">The number of gateway silos. A single silo is its own gateway.</param>
    /// <param name="arguments">Additional arguments of each silo.</param>
    public static async Task<BenchSilos> Start(PostgreSqlServer? server, int gateways, params string[] arguments)
    {
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        arguments = [$"--Bloom:DataDirectory={folder.FullName}", "--Bloom:Gateway:MaxPeers=0", "--Bloom:Gateway:BandwidthLimit=0", .. arguments];
        if (server is null)
        {
            var node = await NodeUnderTest.Ready(arguments);
            return new BenchSilos(folder, await node.Client(), node, [node]);
        }

        arguments = ["--Bloom:Storage:Provider=PostgreSql", $"--Bloom:Storage:ConnectionString={await server.CreateDatabase()}", .. arguments];
        var compute = await NodeUnderTest.Ready([.. arguments, "--Bloom:Roles=Compute"]);
        var others = new List<NodeUnderTest>();
        while (others.Count < gateways) others.Add(await NodeUnderTest.Ready([.. arguments, "--Bloom:Roles=Gateway"]));
        return new BenchSilos(folder, await compute.Client(), compute, others);
    }

    public void Dispose()
    {
        foreach (var silo in All.Reverse()) silo.Dispose();
        _folder.Delete(recursive: true);
    }
}
