using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>Measures the processor time of a balance in a gateway and in PostgreSQL, in turns with a <see cref="BareRoute"/>.</summary>
/// <remarks>What the cluster uses without queries is subtracted. The questions of a single client cannot share a statement.</remarks>
internal static class QueriesBenchmark
{
    private static readonly TimeSpan TurnTime = TimeSpan.FromSeconds(4);

    public static async Task Run()
    {
        await using var cluster = await ScaledCluster.Start(peers: 100, paymentsPerSecond: 10, blockTime: 2);
        await cluster.CatchUp();
        var (gateway, floor) = (cluster.Gateways[0].Api(""), new Uri($"http://{NodePorts.Free().HttpEndpoint}"));
        using var bare = await BareRoute.Start(cluster.Database, cluster.Savings, floor);
        await bare.ReadLine(BareRoute.Ready);
        using var load = new QueryLoad(cluster);
        foreach (var api in new[] { gateway, floor }) await load.Run([api], QueryLoad.ClientsOfAGateway, TurnTime);
        var idle = await cluster.Measure(TimeSpan.FromSeconds(9));

        Console.WriteLine("| clients | microseconds for a balance: gateway | bare route | ratio | PostgreSQL | for that route | ratio |");
        Console.WriteLine("|---|---|---|---|---|---|---|");
        foreach (var clients in new[] { QueryLoad.ClientsOfAGateway, 1 })
        {
            for (var turn = 0; turn < 3; turn++)
            {
                var (ours, least) = (await Measure(gateway, clients), await Measure(floor, clients));
                Console.WriteLine($"| {clients} | {Compare(ours.Cluster.Gateways, least.Route)} "
                    + $"| {Compare(ours.Cluster.Database, least.Cluster.Database)} |");
            }
        }

        Console.WriteLine();

        async Task<(Usage Cluster, double Route)> Measure(Uri api, int clients)
        {
            var before = bare.Cpu;
            var (done, usage) = await cluster.Measure(() => load.Run([api], clients, TurnTime));
            var answers = done.Latencies.Count;
            return ((usage - idle) / (answers / done.Divisor), (bare.Cpu - before).TotalMicroseconds / answers);
        }

        static string Compare(double ours, double least) => $"{ours:0} | {least:0} | {ours / least:0.00}";
    }
}
