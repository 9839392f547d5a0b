using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Sync;

/// <summary>
/// Measures how many blocks a second a node takes from TCP into the durable store with all rules on. The node is a separate process; the peers run in
/// this one. The baseline writes the same blocks into the same kind of store in steps of 500, without network, rules or grains.
/// </summary>
internal static class SyncBenchmark
{
    /// <summary>The target: the minimum of blocks a second on either store.</summary>
    private const int Mark = 3000;

    /// <summary>The target for a sync over TLS, as a share of the rate of a plain one.</summary>
    private const double TlsMark = 0.85;

    /// <summary>The target for the processor time of a block, relative to that of its signatures and its store.</summary>
    private const double CostMark = 1.25;

    /// <summary>
    /// The blocks of a generated chain for each of its peers. A node may send one peer 20 GET_BLOCKS at once (spec/wire-protocol 5.3), and the first is small.
    /// A longer chain would measure that limit.
    /// </summary>
    private const int FromEachPeer = 9_000;

    private static readonly int Runs = Sizes.Runs(3), MostPeers = Sizes.Nodes(4);

    public static async Task Run()
    {
        await using var server = PostgreSqlServer.Durable();
        Console.WriteLine($"| chain | store | source | blocks/s, median of {Runs} | range | us of a core per block "
            + $"| relative to the baseline | target {Mark} | cost relative to signatures and store, target {CostMark} |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|---|");
        var longest = Generate(MostPeers);   // its sync takes some seconds, so that compiling the node's code matters less
        (BenchChain Chain, int[] Peers)[] cases = [(BenchChain.Reference(), [1, 3]), (Generate(1), [1]), (longest, [MostPeers])];
        foreach (var (chain, peers) in Sizes.Cases(cases))
        {
            await Run(chain, peers, "SQLite", () => Task.FromResult<string?>(null));
            await Run(chain, peers, "PostgreSQL", async () => await server.CreateDatabase());
        }

        await CompareTls(longest, MostPeers);

        static BenchChain Generate(int peers) => BenchChain.Generate(Sizes.Blocks(peers * FromEachPeer));
    }

    private static async Task Run(BenchChain chain, int[] sources, string name, Func<Task<string?>> database)
    {
        long? disk = null;
        var baseline = await Measure(chain, async () =>
        {
            (var took, var cpu, disk) = await Write(chain, database);
            return (took, cpu);
        });
        Print(disk is null ? "store alone" : $"store alone, {disk / 1e6:0.0} MB", baseline, "");
        foreach (var peers in sources)
        {
            var sync = await Measure(chain, () => Sync(chain, peers, database));
            var signatures = await Measure(chain, () => VerifyAlone(chain));

            // The processor time of PostgreSQL is in neither figure.
            var cost = disk is null ? "" : $"{sync.Cost / (signatures.Cost + baseline.Cost):0.00}; signatures {signatures.Cost:0} us";
            Print(peers == 1 ? "sync from 1 peer" : $"sync from {peers} peers", sync, cost);
        }

        void Print(string way, Figures figures, string cost) => Console.WriteLine(
            $"| {chain.Name}, {chain.Height} blocks, {chain.Payments} payments | {name} | {way} | {figures.Rate:n0} "
            + $"| {figures.Rates[0]:n0} to {figures.Rates[^1]:n0} | {figures.Cost:0} | {figures.Rate / baseline.Rate:p0} "
            + $"| {figures.Rate / Mark:0.0}x | {cost} |");
    }

    /// <summary>Verifies all signatures of a chain on all cores, as a node does.</summary>
    private static async Task<(TimeSpan Took, TimeSpan Cpu)> VerifyAlone(BenchChain chain)
    {
        var (coins, claims) = (new CoinView(_ => CoinState.Missing), new List<SignatureClaim>());
        foreach (var (height, block) in chain.Blocks.Index().Skip(1)) SpendingRules.Check(block, height, coins, claims);
        var (start, cpu) = (TimeProvider.System.GetTimestamp(), Environment.CpuUsage.TotalTime);
        if (claims.Count < chain.Payments || await SignatureCheck.FindInvalid(claims) >= 0)
            throw new InvalidOperationException("the chain is invalid");
        return (TimeProvider.System.GetElapsedTime(start), Environment.CpuUsage.TotalTime - cpu);
    }

    /// <summary>Alternates plain and encrypted syncs into SQLite, so that a change of the machine's speed affects both.</summary>
    private static async Task CompareTls(BenchChain chain, int peers)
    {
        var runs = new List<(bool IsEncrypted, TimeSpan Took, TimeSpan Cpu)>();
        for (var i = 0; i < 2 * Runs; i++)
        {
            var (took, cpu) = await Sync(chain, peers, () => Task.FromResult<string?>(null), isEncrypted: i % 2 == 1);
            runs.Add((i % 2 == 1, took, cpu));
        }

        Console.WriteLine();
        Console.WriteLine(
            $"| {chain.Height} blocks from {peers} peers | blocks/s, median of {Runs} | us of a core per block | target {TlsMark:p0} |");
        Console.WriteLine("|---|---|---|---|");
        foreach (var isEncrypted in (bool[])[false, true])
        {
            var (took, cpu) = (Median(isEncrypted, run => run.Took), Median(isEncrypted, run => run.Cpu));
            Console.WriteLine(
                $"| {(isEncrypted ? "TLS" : "plain")} | {chain.Height / took.TotalSeconds:n0} | {cpu.TotalMicroseconds / chain.Height:0} "
                + $"| {Median(false, run => run.Took) / took:p0} |");
        }

        TimeSpan Median(bool isEncrypted, Func<(bool IsEncrypted, TimeSpan Took, TimeSpan Cpu), TimeSpan> time) =>
            runs.Where(run => run.IsEncrypted == isEncrypted).Select(time).Order().ElementAt(Runs / 2);
    }

    private static async Task<Figures> Measure(BenchChain chain, Func<Task<(TimeSpan Took, TimeSpan Cpu)>> run)
    {
        var (rates, costs) = (new double[Runs], new double[Runs]);
        for (var i = 0; i < Runs; i++)
        {
            var (took, cpu) = await run();
            (rates[i], costs[i]) = (chain.Height / took.TotalSeconds, cpu.TotalMicroseconds / chain.Height);
        }

        Array.Sort(rates);
        Array.Sort(costs);
        return new Figures(rates, costs);
    }

    private static async Task<(TimeSpan Took, TimeSpan Cpu, long? DiskBytes)> Write(BenchChain chain, Func<Task<string?>> database)
    {
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        await using (var storage = await ChainWriter.Open(folder, await database()))
        {
            var blocks = ChainWriter.Stored(chain.Blocks).ToList();
            var (start, cpu) = (TimeProvider.System.GetTimestamp(), Environment.CpuUsage.TotalTime);
            await ChainWriter.WriteAll(storage.Chain, blocks);
            var (took, used) = (TimeProvider.System.GetElapsedTime(start), Environment.CpuUsage.TotalTime - cpu);
            await storage.DisposeAsync();
            var disk = folder.GetFiles("chain.db").SingleOrDefault()?.Length;
            folder.Delete(recursive: true);
            return (took, used, disk);
        }
    }

    private static async Task<(TimeSpan Took, TimeSpan Cpu)> Sync(
        BenchChain chain, int count, Func<Task<string?>> database, bool isEncrypted = false)
    {
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        var peers = Enumerable.Range(0, count).Select(_ => new ServingPeer(chain, isEncrypted)).ToList();
        try
        {
            string[] storage = await database() is { } connection
                ? [$"--Bloom:DataDirectory={folder.FullName}", "--Bloom:Storage:Provider=PostgreSql", $"--Bloom:Storage:ConnectionString={connection}"]
                : [$"--Bloom:DataDirectory={folder.FullName}"];
            if (isEncrypted)
            {
                using var key = PrivateKey.Generate();
                KeyFile.Create(Path.Combine(folder.FullName, "node.key"), key);
                storage = [.. storage, $"--Bloom:NodeKeyFile={Path.Combine(folder.FullName, "node.key")}"];
            }

            var measured = await NodeUnderTest.Sync(storage, peers.ConvertAll(peer => peer.Address), chain.Height);
            if (peers.Exists(peer => peer.WasEncrypted != isEncrypted)) throw new InvalidOperationException("a peer got no TLS");
            return measured;
        }
        finally
        {
            peers.ForEach(peer => peer.Dispose());
            folder.Delete(recursive: true);
        }
    }

    /// <summary>The rates and costs of all runs, each sorted.</summary>
    private sealed record Figures(double[] Rates, double[] Costs)
    {
        /// <summary>The median rate.</summary>
        public double Rate => Rates[Runs / 2];

        /// <summary>The median cost.</summary>
        public double Cost => Costs[Runs / 2];
    }
}
