using System.Diagnostics;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>
/// Measures how many payments become final each second, on all nodes, under a load that lasts. The baselines are the time of the cores,
/// of which the nodes should lose little by waiting, and the check of a signature.
/// </summary>
/// <remarks>BLOOM_BENCH_STORE selects SQLite or PostgreSQL.</remarks>
internal static class PaymentRateBenchmark
{
    private const int Coins = 100_000, Batch = 100, ConnectionsEach = 16;

    /// <summary>The number of payments in each row. During the warm-up, the runtime optimises the nodes' code.</summary>
    private const int Warmup = 150_000, Batched = 150_000, Single = 120_000, Paced = 150_000;

    public static async Task Run()
    {
        Console.WriteLine("| sealers | load | final/s | of the cores' time | backlog: at first, at last | acknowledged, ms: p50, p99 "
            + "| final, s: p50, p99 | us of a core each | by process | us a check | in checks |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|---|---|---|");
        var only = Environment.GetEnvironmentVariable("BLOOM_BENCH_STORE");
        if (only is null or "SQLite") await Measure("3 on SQLite", await Deployment.OnSqlite(new(Sealers: 3)));
        if (only is null or "SQLite") await Measure("1 on SQLite", await Deployment.OnSqlite(new(Sealers: 1)));
        if (only is null or "PostgreSQL") await Measure("1 on PostgreSQL", await Deployment.OnPostgreSql(new(Sealers: 1)));
    }

    private static async Task Measure(string name, Deployment started)
    {
        await using var network = started;
        await new PaymentLoad(network, network.Payers.Divide(Coins), together: 1).Run(connections: 1);
        await Row("warm-up", Warmup, Batch);
        var most = await Row("full, 100 in a request", Batched, Batch);
        await Row("half of that", Paced, Batch, most / 2);
        await Row("full, one in a request", Single, together: 1);

        async Task<double> Row(string title, int count, int together, double? perSecond = null)
        {
            var payments = Enumerable.Range(0, count).Select(_ => network.Payers.Pay()).ToArray();
            var load = new PaymentLoad(network, payments, together);
            using var checks = new CheckTimes(payments);
            await load.Run(network.Entries.Count * (together == 1 || perSecond is not null ? ConnectionsEach : 2), perSecond);
            var (check, final) = (checks.Stop().TotalMicroseconds, await load.ReadFinal());

            // Only the middle counts, in which payments are sent and become final at the same time.
            var first = load.Steps.First(step => step.Final >= count / 8);
            var last = load.Steps.Last(step => step.Final + step.Backlog < count);
            var (took, paid) = (Stopwatch.GetElapsedTime(first.Time, last.Time), last.Final - first.Final);
            var each = last.Cpu.Zip(first.Cpu, (end, start) => (end.Name, Cost: (end.Cpu - start.Cpu).TotalMicroseconds / paid)).ToList();
            var (rate, cost) = (paid / took.TotalSeconds, each.Sum(one => one.Cost));
            Console.WriteLine($"| {name} | {title} | {rate:n0} | {rate * cost / 1e6 / Environment.ProcessorCount:0 %} "
                + $"| {first.Backlog:n0}, {last.Backlog:n0} | {load.Acknowledged.Quantile(0.5):0}, {load.Acknowledged.Quantile(0.99):0} "
                + $"| {final.Quantile(0.5) / 1000:0.0}, {final.Quantile(0.99) / 1000:0.0} | {cost:0} "
                + $"| {string.Join(", ", each.Select(one => $"{one.Name} {one.Cost:0}"))} | {check:0} | {cost / check:0.0} |");
            return rate;
        }
    }
}
