namespace BloomCoin.Benchmarks.Scale;

/// <summary>Measures what further gateways give, and what queries and peers cost. BLOOM_BENCH_PARTS selects some parts.</summary>
internal static class ScaleBenchmark
{
    public static async Task Run()
    {
        (string Name, Func<Task> Run)[] parts =
        [
            ("payments", ClusterPaymentsBenchmark.Run), ("gateways", GatewaysBenchmark.Run), ("queries", QueriesBenchmark.Run),
            ("peers", PeersBenchmark.Run),
        ];
        foreach (var part in parts)
        {
            if (RowFilter.HasPart(part.Name)) await part.Run();
            else Console.WriteLine($"BLOOM_BENCH_PARTS leaves out the part {part.Name}.");
        }
    }
}
