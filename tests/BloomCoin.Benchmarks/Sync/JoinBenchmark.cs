using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Benchmarks.Sync;

/// <summary>
/// Lets a node join an old network of three nodes, all with default limits and without trust, and then asks it what wallets ask. The baseline is the store
/// alone, which writes the chain of the three. BLOOM_BENCH_BLOCKS shortens the chain: the whole one takes hours, and 50 GB for the four nodes.
/// </summary>
internal static class JoinBenchmark
{
    private const int PaymentsEach = 5, BlockTime = 5;

    private const string Token = "the token of the benchmark";

    private static readonly int Peers = Sizes.Nodes(3);

    private static readonly int Blocks =
        Sizes.Blocks(int.Parse(Environment.GetEnvironmentVariable("BLOOM_BENCH_BLOCKS") ?? "2000000", CultureInfo.InvariantCulture));

    public static async Task Run()
    {
        var (folder, peers) = (Directory.CreateTempSubdirectory("bloom-bench-"), new List<NodeUnderTest>());
        using var sealer = PrivateKey.Generate();
        using var payers = new Payers([sealer], TimeProvider.System.GetUtcNow().AddSeconds(-(double)Blocks * BlockTime), BlockTime);
        using var http = new HttpClient { DefaultRequestHeaders = { { "Authorization", $"Bearer {Token}" } } };
        try
        {
            await File.WriteAllTextAsync($"{folder}/network.json", payers.Network.Definition!.ToJson());
            var alone = await Write(folder.CreateSubdirectory("0"), payers, sealer);
            for (var peer = 1; peer < Peers; peer++) File.Copy($"{folder}/0/chain.db", $"{folder.CreateSubdirectory($"{peer}")}/chain.db");
            for (var peer = 0; peer < Peers; peer++) peers.Add(await Start($"{peer}", []));

            Console.WriteLine($"| {Blocks:n0} blocks, {Blocks * PaymentsEach:n0} payments | |\n|---|---|\n| store alone | {Blocks / alone.TotalSeconds:n0} blocks/s |");
            using (var newcomer = await Start("new", peers)) await Join(http, newcomer, peers[0], payers.Network, alone);
            var disk = new FileInfo($"{folder}/new/chain.db").Length;
            Console.WriteLine($"| disk | {disk / 1e6:n0} MB, {disk / Blocks / PaymentsEach} bytes a payment with its share of a block |");

            var clock = Stopwatch.StartNew();
            using var node = await Start("new", []);
            Console.WriteLine($"| start | {clock.Elapsed.TotalSeconds:0.00} s |");
            await Ask(http, "balance of the sealer", node.Api($"addresses/{sealer.Address}"));
            await Ask(http, "what it can pay with", node.Api($"addresses/{sealer.Address}/available"));
            await Ask(http, "history far back", node.Api($"addresses/{payers.Address}/history?before={Blocks / 10}:0"));
            await Ask(http, "supply", node.Api("supply"));
        }
        finally
        {
            peers.ForEach(peer => peer.Dispose());
            folder.Delete(recursive: true);
        }

        Task<NodeUnderTest> Start(string name, List<NodeUnderTest> others) => NodeUnderTest.Ready(
        [
            $"--Bloom:Network={folder}/network.json", $"--Bloom:DataDirectory={folder}/{name}", "--Bloom:Gateway:Trusted=", $"--Bloom:Http:Token={Token}", .. NodeUnderTest.ConnectTo(others),
        ]);
    }

    /// <summary>Makes the chain, and returns the time that the store took to write it.</summary>
    private static async Task<TimeSpan> Write(DirectoryInfo folder, Payers payers, PrivateKey sealer)
    {
        await using var storage = await ChainWriter.Open(folder, null);
        await GenesisBlock.Plant(storage.Chain, payers.Network, CancellationToken.None);
        var clock = new Stopwatch();
        var blocks = payers.Pay((Blocks - 1) * PaymentsEach).Chunk(PaymentsEach).Prepend(payers.Divide(Sizes.Coins(PaymentsEach * 1000)));
        foreach (var step in payers.Seal(sealer, blocks).Chunk(ChainWriter.Step))
        {
            var tip = await storage.Chain.ReadTip();
            clock.Start();
            await ChainWriter.WriteAll(storage.Chain, step, tip);
            clock.Stop();
        }

        return clock.Elapsed;
    }

    /// <summary>Waits for the end of the sync. Another peer pings one of its sources meanwhile, as often as the limit allows.</summary>
    private static async Task Join(HttpClient http, NodeUnderTest newcomer, NodeUnderTest source, ChainParameters network, TimeSpan alone)
    {
        var (clock, pongs, memory) = (Stopwatch.StartNew(), new Latencies(100_000), new SortedDictionary<long, long>());
        var script = new PeerScript(IPAddress.Parse("127.9.0.1"), new ServedChain(network.Genesis.Bytes.ToArray()) { Parameters = network }) { Services = NodeServices.None };
        await using var other = await ChainPeer.Connect(script, source.PeerPort);
        using var look = new PeriodicTimer(TimeSpan.FromMilliseconds(700));
        for (var height = 0; height < Blocks && await look.WaitForNextTickAsync();)
        {
            if (clock.Elapsed > (20 * alone) + TimeSpan.FromMinutes(1)) throw new TimeoutException($"the sync is still at height {height}");
            memory[4L * height / Blocks] = newcomer.Memory / 1_000_000;
            var sent = Stopwatch.GetTimestamp();
            await other.Ping();
            pongs.Add(sent, Stopwatch.GetTimestamp());
            height = (await http.GetFromJsonAsync(newcomer.Api("tip"), ApiJson.Default.TipFacts))!.Height;
        }

        Console.WriteLine($"| join | {clock.Elapsed.TotalSeconds:0} s, {Blocks / clock.Elapsed.TotalSeconds:n0} blocks/s, {alone / clock.Elapsed:p0} of the store alone |");
        Console.WriteLine($"| PONG of a source meanwhile | p50 {pongs.Quantile(0.5):0.0} ms, p99 {pongs.Quantile(0.99):0.0} ms |");
        Console.WriteLine($"| memory after each quarter | {string.Join(", ", memory.Values)} MB |");
        await newcomer.Stop();
    }

    private static async Task Ask(HttpClient http, string name, Uri question)
    {
        var times = new Latencies(21);
        for (var i = 0; i < 21; i++)
        {
            var start = Stopwatch.GetTimestamp();
            await http.GetByteArrayAsync(question);
            times.Add(start, Stopwatch.GetTimestamp());
        }

        Console.WriteLine($"| {name} | median {times.Quantile(0.5):0.0} ms, longest {times.Quantile(1):0} ms |");
    }
}
