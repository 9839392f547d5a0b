using System.Globalization;
using BloomCoin.Benchmarks.Sockets;
using BloomCoin.Chain;
using BloomCoin.Crowd;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Serving;

/// <summary>
/// Measures how fast peers can read a whole chain, headers and blocks: first from a store that nothing has read since the node started, then again from
/// the caches. The baseline sends as many bytes for each request without looking anything up. The node is a separate process; the peers run in this one.
/// </summary>
internal static class ColdServingBenchmark
{
    /// <summary>The height of the chain, the heights that only warm up the code and are not counted, and the number of peers that read from the caches.</summary>
    private static readonly int Height = Sizes.Limit(60_000, 1 + (2 * HeadersMessage.MaxCount)),
        Compiled = Sizes.Limit(10_000, 1 + HeadersMessage.MaxCount), ManyPeers = Sizes.Limit(16, 2);

    public static async Task Run()
    {
        Console.WriteLine("| what | store | peers | per second to each | per second in all | us of a core each | relative to the baseline |");
        Console.WriteLine("|---|---|---|---|---|---|---|");
        var chain = BenchChain.Generate(Height);
        await using var server = PostgreSqlServer.Durable();
        foreach (var store in Sizes.Cases("SQLite", "PostgreSQL"))
            await Run(chain, store, store == "SQLite" ? null : await server.CreateDatabase());
    }

    private static async Task Run(BenchChain chain, string store, string? database)
    {
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        await using (var storage = await ChainWriter.Open(folder, database)) await ChainWriter.WriteAll(storage.Chain, ChainWriter.Stored(chain.Blocks));

        string[] arguments = database is null ? [] : ["--Bloom:Storage:Provider=PostgreSql", $"--Bloom:Storage:ConnectionString={database}"];
        using (var node = await NodeUnderTest.Ready(
            [
                $"--Bloom:DataDirectory={folder.FullName}", "--Bloom:Gateway:MaxPeers=0", "--Bloom:Gateway:BandwidthLimit=0", "--Bloom:Http:Dashboard=false",
                "--Bloom:Gateway:RateLimits:GET_HEADERS=0", "--Bloom:Gateway:RateLimits:GET_BLOCKS=0", .. arguments,
            ]))
        {
            await Show("headers", Questions.OfHeaders, Encoded([chain.Blocks[1]], isHeaders: true));
            await Show("blocks", (from, to) => Questions.OfBlocks(chain, from, to), Encoded([.. chain.Blocks.Skip(Compiled).Take(GetBlocksMessage.MaxCount)], isHeaders: false));

            async Task Show(string what, Func<int, int, Questions> questions, byte[] answer)
            {
                var (first, rest) = (questions(1, Compiled), questions(Compiled, Height));
                using var bare = new BareServer(answer, rest.Length);
                var least = await ReadingPeers.Read(bare.Port, ManyPeers, rest, () => Environment.CpuUsage.TotalTime);
                Print(what, store, ManyPeers, "bare server and its peers in one process", least, least);
                await ReadingPeers.Read(node.PeerPort, 1, first, () => node.Cpu);
                Print(what, store, 1, "cold", await ReadingPeers.Read(node.PeerPort, 1, rest, () => node.Cpu), least);
                Print(what, store, 1, "warm", await ReadingPeers.Read(node.PeerPort, 1, rest, () => node.Cpu), least);
                Print(what, store, ManyPeers, "warm", await ReadingPeers.Read(node.PeerPort, ManyPeers, rest, () => node.Cpu), least);
            }
        }

        folder.Delete(recursive: true);
    }

    /// <summary>Encodes the answer of the baseline: the same header 2 000 times, or the blocks.</summary>
    private static byte[] Encoded(Block[] blocks, bool isHeaders) => isHeaders
        ? LightPeer.Encode(new HeadersMessage(1, new ItemList<ReadOnlySpan<byte>, HeaderLayout>([.. Enumerable.Repeat(blocks[0].Bytes[..BlockHeader.Length].ToArray(), HeadersMessage.MaxCount).SelectMany(header => header)])))
        : [.. blocks.SelectMany(block => LightPeer.Encode(new BlockMessage(block.Bytes.Span)))];

    private static void Print(string what, string store, int peers, string way, ReadingPeers.Figures figures, ReadingPeers.Figures least) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"| {what}, {way} | {store} | {peers} | {figures.Rate / peers:n0} | {figures.Rate:n0} | {figures.Cost:0.00} | {figures.Rate / least.Rate:p0} |"));
}
