using BloomCoin.Benchmarks.Payments;

namespace BloomCoin.Benchmarks.Cluster;

/// <summary>
/// Measures how long payments take under a light load, on networks without fast blocks. The chain pauses while there is nothing to confirm.
/// The baseline is the time until the node has acknowledged the payment: one call and one write.
/// </summary>
internal static class FinalityBenchmark
{
    /// <summary>The seconds between two single payments. All sealers bloom meanwhile.</summary>
    private const double Pause = 7;

    public static async Task Run()
    {
        Console.WriteLine("| payments | sealers | acknowledged, ms: p50 | p99 | longest | final, ms: p50 | p99 | longest |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|");
        foreach (var sealers in new[] { 1, 3, 7 })
        {
            await using var network = await Deployment.OnSqlite(new(sealers));
            network.Entries = network.FirstNode;
            await network.DivideCoins(1000);
            await Row("warm-up", count: 30, perSecond: 2);   // afterwards the sealers know whose turn it is
            await Task.Delay(TimeSpan.FromSeconds(Pause), TimeProvider.System);
            await Row("one after a pause", count: 7, 1 / Pause);
            await Row("20 a second", count: 300, perSecond: 20);

            async Task Row(string title, int count, double perSecond)
            {
                var load = new PaymentLoad(network, [.. network.Payers.Pay(count)], 1) { Client = await network.Entries[0].Client() };
                await load.Run(connections: 4, perSecond);
                Console.WriteLine($"| {title} | {sealers} | {load.Acknowledged} | {await load.ReadFinal()} |");
            }
        }
    }
}
