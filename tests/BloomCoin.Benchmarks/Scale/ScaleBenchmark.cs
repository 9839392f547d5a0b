namespace BloomCoin.Benchmarks.Scale;

/// <summary>Measures what orders, queries and peers cost, and what further gateways give. BLOOM_BENCH_PARTS selects some parts.</summary>
internal static class ScaleBenchmark
{
    public static async Task Run()
    {
        (string Name, Func<Task> Run)[] parts =
        [
            ("orders", OrdersBenchmark.Run), ("gateways", GatewaysBenchmark.Run), ("queries", QueriesBenchmark.Run),
            ("peers", PeersBenchmark.Run),
        ];
        foreach (var part in parts)
        {
            if (RowFilter.HasPart(part.Name)) await part.Run();
            else Console.WriteLine($"BLOOM_BENCH_PARTS leaves out the part {part.Name}.");
        }
    }
}
