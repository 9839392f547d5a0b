using System.Globalization;
using System.Net;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Benchmarks.Sync;

/// <summary>
/// Syncs a chain of a million sealed blocks without payments from peers into a node on SQLite, and measures the node's memory and its processor time a
/// block. Neither may grow with the height. The baseline first writes the same blocks into the same kind of store, without network, rules or grains.
/// </summary>
internal static class LongSyncBenchmark
{
    /// <summary>The number of peers. The limits on requests (spec/wire-protocol 6) allow 10 000 blocks from each peer before they slow a sync down.</summary>
    private static readonly int Peers = Sizes.Nodes(30);

    private static readonly ChainParameters Network = ChainParameters.Devnet;

    private static readonly int Looks = Sizes.Runs(50);

    private static readonly int[] Heights = Sizes.Series(Sizes.Limit(10_000, 2 * ChainWriter.Step), 100_000, 200_000, 500_000, 1_000_000);

    /// <summary>The numbers of blocks that a node already has when its sync at full speed starts.</summary>
    private static readonly int[] Starts = Sizes.Series(Sizes.Blocks(10_000), 100_000, 500_000, 900_000);

    private static readonly int Compiled = Sizes.Blocks(10_000), Measured = Sizes.Blocks(60_000);

    public static async Task Run()
    {
        var chain = new ServedChain(Sealed(Heights[^1])) { Parameters = Network };
        await StoreAlone(chain);
        await CostByHeight(chain);
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        try
        {
            using var node = await NodeUnderTest.Ready(Arguments(folder));
            Console.WriteLine("| height | resident memory, MB | blocks/s since the row above | us of a core per block since the row above | relative to the first |");
            Console.WriteLine("|---|---|---|---|---|");
            await Follow(node, chain);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static IEnumerable<byte[]> Sealed(int count)
    {
        using var key = PrivateKey.OfDevnet();
        var genesis = Network.Genesis;
        var end = new SealedBlocks.ChainEnd(genesis.Hash, 0, genesis.Header.Timestamp, genesis.Header.Difficulty);
        yield return genesis.Bytes.ToArray();
        while (end.Height < count)
        {
            var block = SealedBlocks.Next(Network, end, key, end.Timestamp + Network.BlockSeconds);
            end = end.After(block);
            yield return block.Bytes.ToArray();
        }
    }

    private static async Task StoreAlone(ServedChain chain)
    {
        Console.WriteLine("| height | store alone: us of a core per block since the row above |");
        Console.WriteLine("|---|---|");
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        await using (var storage = await ChainWriter.Open(folder, null))
        {
            var (first, cpu) = (0, Environment.CpuUsage.TotalTime);
            await foreach (var tip in ChainWriter.Write(storage.Chain, ChainWriter.Stored(Blocks(chain))))
            {
                if (!Heights.Contains(tip.Height + 1)) continue;
                var used = Environment.CpuUsage.TotalTime;
                Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| {tip.Height + 1} | {(used - cpu).TotalMicroseconds / (tip.Height - first):0.0} |"));
                (first, cpu) = (tip.Height, used);
            }
        }

        folder.Delete(recursive: true);
    }

    private static IEnumerable<Block> Blocks(ServedChain chain) => Enumerable.Range(0, chain.Height + 1)
        .Select(height => Block.TryParse(chain.BlockAt(height), out var block, out _) ? block : throw new InvalidOperationException("no block"));

    /// <summary>
    /// Measures the cost of a block at full speed for nodes that already have many blocks. The first blocks after a start are not counted, because the
    /// node still compiles its code.
    /// </summary>
    private static async Task CostByHeight(ServedChain chain)
    {
        Console.WriteLine("| blocks at the start | blocks/s | us of a core per block | relative to the first |");
        Console.WriteLine("|---|---|---|---|");
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        var first = 0.0;
        foreach (var start in Starts)
        {
            await using (var storage = await ChainWriter.Open(folder, null))
            {
                var tip = await storage.Chain.ReadTip();
                var missing = ChainWriter.Stored(Blocks(chain)).Skip((tip?.Height ?? -1) + 1).TakeWhile(block => block.Height <= start);
                await ChainWriter.WriteAll(storage.Chain, missing, tip);
            }

            using var node = await NodeUnderTest.Ready(Arguments(folder));
            var peers = await Connect(chain, node);
            var (reached, cpu, time) = (await Reach(node, start + Compiled), node.Cpu, TimeProvider.System.GetTimestamp());
            var (blocks, used) = (await Reach(node, start + Compiled + Measured) - reached, node.Cpu - cpu);
            var each = used.TotalMicroseconds / blocks;
            if (first == 0) first = each;
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"| {start} | {blocks / TimeProvider.System.GetElapsedTime(time).TotalSeconds:n0} | {each:0.0} | {each / first:p0} |"));
            foreach (var peer in peers) await peer.DisposeAsync();
        }

        folder.Delete(recursive: true);
    }

    private static string[] Arguments(DirectoryInfo folder) =>
        ["--Bloom:Network=devnet", $"--Bloom:DataDirectory={folder.FullName}", "--Bloom:Gateway:BandwidthLimit=0", "--Bloom:Gateway:MaxPeers=0", "--Bloom:Http:Dashboard=false"];

    private static Task<ChainPeer[]> Connect(ServedChain chain, NodeUnderTest node) => Task.WhenAll(Enumerable.Range(1, Peers).Select(network =>
        ChainPeer.Connect(new PeerScript(new IPAddress([127, (byte)network, 0, 1]), chain), node.PeerPort)));

    private static async Task Follow(NodeUnderTest node, ServedChain chain)
    {
        Console.WriteLine($"| 0 | {node.Memory / 1_000_000} | | | |");
        var peers = await Connect(chain, node);
        var (height, cpu, time, first) = (0, node.Cpu, TimeProvider.System.GetTimestamp(), 0.0);
        foreach (var next in Heights)
        {
            var reached = await Reach(node, next);
            var (used, took) = (node.Cpu, TimeProvider.System.GetTimestamp());
            var each = (used - cpu).TotalMicroseconds / (reached - height);
            if (first == 0) first = each;
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"| {reached} | {node.Memory / 1_000_000} | {(reached - height) / TimeProvider.System.GetElapsedTime(time, took).TotalSeconds:n0} | {each:0.0} | {each / first:p0} |"));
            (height, cpu, time) = (reached, used, took);
        }

        await AtRest(node);
        foreach (var peer in peers) await peer.DisposeAsync();
    }

    /// <summary>Measures the idle cost that each row includes: periodic work for the peers, and reading /metrics.</summary>
    private static async Task AtRest(NodeUnderTest node)
    {
        var (cpu, time, looks) = (node.Cpu, TimeProvider.System.GetTimestamp(), 0);
        for (; looks < Looks; looks++) await Reach(node, Heights[^1]);
        var rest = (node.Cpu - cpu) / TimeProvider.System.GetElapsedTime(time);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| idle | {node.Memory / 1_000_000} | | {rest:p0} of a core | |"));
    }

    /// <summary>Waits until the node has reached a height, and returns its current height.</summary>
    private static async Task<int> Reach(NodeUnderTest node, int height)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{node.HttpPort}") };
        using var look = new PeriodicTimer(TimeSpan.FromMilliseconds(200), TimeProvider.System);
        while (await look.WaitForNextTickAsync())
        {
            var samples = new Samples(await http.GetStringAsync(new Uri("/metrics", UriKind.Relative)));
            var reached = (int)samples.Sum("bloom_chain_height");
            if (reached >= height) return reached;
            if (samples.Sum("bloom_gateway_connections") == 0) throw new InvalidOperationException($"the node has disconnected all peers at height {reached}");
        }

        throw new InvalidOperationException("the timer has ended");
    }
}
