using BloomCoin.Benchmarks.Payments;

namespace BloomCoin.Benchmarks.Sync;

/// <summary>Shows whether the private memory of an only sealer on SQLite stops growing, while bursts lengthen its chain.</summary>
internal static class MemoryBenchmark
{
    private const int Stages = 10, Rate = 100, Seconds = 6;

    public static async Task Run(int payments)
    {
        await using var network = await Deployment.OnSqlite(new NetworkPlan(Sealers: 1) { MinBlockTimeMs = 200 }, Deployment.Untrusting);
        await network.DivideCoins(30_000);
        var (node, burst) = (network.Nodes[0], payments / Stages);
        Console.WriteLine($"| payments in bursts | private MB after the burst | after {Seconds} s of small blocks | its managed heap |");
        Console.WriteLine("|---|---|---|---|");
        for (var stage = 0; stage <= Stages; stage++)
        {
            if (stage > 0) await new PaymentLoad(network, [.. network.Payers.Pay(burst)], together: 500).Run(connections: 4);
            var afterBurst = PrivateMemory.MegabytesOf(node.Process);
            await new PaymentLoad(network, [.. network.Payers.Pay(Rate * Seconds)], together: 1).Run(connections: 8, Rate);
            var heap = await network.Sum("dotnet_gc_last_collection_memory_committed_size_bytes") / 1e6;
            Console.WriteLine($"| {stage * burst:n0} | {afterBurst:0} | {PrivateMemory.MegabytesOf(node.Process):0} | {heap:0} |");
        }
    }
}
