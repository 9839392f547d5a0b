using System.Globalization;

namespace BloomCoin.Benchmarks.Late;

/// <summary>Measures what it costs to come late to a million fast blocks: for a new node, a follower, a sealer and a member.</summary>
/// <remarks>
/// BLOOM_BENCH_BLOCKS sets the length of the chain, and BLOOM_BENCH_CHAIN names a folder that keeps it for later runs. BLOOM_BENCH_PARTS
/// selects some of sync, follow, heap, replace, memory and payments.
/// </remarks>
internal static class LateBenchmark
{
    private static readonly int Blocks =
        int.Parse(Environment.GetEnvironmentVariable("BLOOM_BENCH_BLOCKS") ?? "1000000", CultureInfo.InvariantCulture);

    /// <param name="store">SQLite or PostgreSQL; null for both.</param>
    public static async Task Run(string? store)
    {
        if (!((string[])["sync", "follow", "heap", "replace"]).Any(RowFilter.HasPart)) return;
        var folder = Directory.CreateTempSubdirectory("bloom-bench-");
        try
        {
            var kept = Environment.GetEnvironmentVariable("BLOOM_BENCH_CHAIN") ?? folder.FullName;
            var chain = new FastChain(Path.Combine(kept, Blocks.ToString(CultureInfo.InvariantCulture)), Blocks);
            await chain.Create();
            Console.WriteLine($"{Blocks:n0} fast blocks take {new FileInfo(chain.Whole).Length / Blocks:n0} bytes each on SQLite");
            using var nodes = new LateNodes(chain, folder);
            if (RowFilter.HasPart("sync") || RowFilter.HasPart("follow")) await new CatchUpBenchmark(chain, nodes).Run(store);
            if (store is not (null or "SQLite")) return;
            if (RowFilter.HasPart("heap")) await SmallHeapBenchmark.Run(chain, nodes);
            if (RowFilter.HasPart("replace")) await new ReplacementBenchmark(chain, nodes).Run();
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
