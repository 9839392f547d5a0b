using System.Diagnostics;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>
/// Measures a burst of payments that enter at all sealers in their first minute, then half of that rate, and then the wait after a
/// sealer's death. The baseline is what the signature checks alone allow: each sealer checks each payment, and all share the cores.
/// </summary>
/// <remarks>BLOOM_BENCH_SEALERS selects one network: 4, 7, or "slow" for four of which one gets less of the processor.</remarks>
internal static class BurstBenchmark
{
    private const int Warmup = 10_000, Burst = 20_000, Batch = 100;

    /// <summary>The time of the load at half of the rate, in seconds.</summary>
    private const int Paced = 45;

    /// <summary>The payments a second after a sealer's death, and their number. The rate is fixed, to compare builds.</summary>
    private const int RateAfterDeath = 400, AfterDeath = 30 * RateAfterDeath;

    public static Task Run() => Run(Environment.GetEnvironmentVariable("BLOOM_BENCH_SEALERS"));

    public static async Task Run(string? only)
    {
        PrintHeading();
        if (only is null or "4") await Measure("4", sealers: 4);
        if (only is null or "slow") await Measure("4, one slowed down", sealers: 4, slowsOne: true);
        if (only is null or "7") await Measure("7", sealers: 7);
    }

    /// <summary>Measures loads that last for five minutes. BLOOM_BENCH_SEALERS selects one network: 4, 1, or "reader".</summary>
    public static async Task RunLasting()
    {
        var only = Environment.GetEnvironmentVariable("BLOOM_BENCH_SEALERS");
        PrintHeading();
        if (only is null or "4") await MeasureLasting("4", sealers: 4, perSecond: null);
        if (only is null or "1") await MeasureLasting("1", sealers: 1, perSecond: 500);
        if (only is null or "reader") await MeasureLasting("1, through a reader", sealers: 1, perSecond: null, hasReader: true);
    }

    private static async Task MeasureLasting(string name, int sealers, double? perSecond, bool hasReader = false)
    {
        await using var network = await Deployment.OnSqlite(new(sealers), Deployment.Untrusting);
        if (hasReader) await network.EnterAtReader();
        await new PaymentLoad(network, network.Payers.Divide(100_000), together: 1).Run(connections: 1);
        var rate = perSecond ?? await MeasureRow(network, name, "warm-up", 2 * Burst, perSecond: null);
        await MeasureRow(network, name, "lasting", (int)(rate * PaymentLoad.SecondsOr(300) / Batch) * Batch, perSecond);
    }

    private static async Task Measure(string name, int sealers, bool slowsOne = false)
    {
        await using var network = await Deployment.OnSqlite(new(sealers));
        if (slowsOne) network.Nodes[^1].SlowDown();
        await new PaymentLoad(network, network.Payers.Divide(Warmup + Burst), together: 1).Run(connections: 1);
        await new PaymentLoad(network, [.. network.Payers.Pay(Warmup)], Batch).Run(2 * sealers);
        var most = await Row("burst", Burst, perSecond: null);
        await Row("half of that", Math.Min(Warmup + Burst, (int)(Paced * most / 2 / Batch) * Batch), most / 2);
        network.KillSealer();
        await Row("one is killed", AfterDeath, RateAfterDeath);

        Task<double> Row(string title, int count, double? perSecond) => MeasureRow(network, name, title, count, perSecond);
    }

    private static void PrintHeading()
    {
        Console.WriteLine("| sealers | load | final/s | of what the checks allow | us a check | us of a core on each node "
            + "| final, s: p50, p99 | heights, and further blocks | resident, MB |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|---|");
    }

    private static async Task<double> MeasureRow(Deployment network, string name, string title, int count, double? perSecond)
    {
        var payments = network.Payers.Pay(count).ToArray();
        var (load, stored) = (new PaymentLoad(network, payments, Batch), await CountBlocks());
        using var checks = new CheckTimes(payments);
        await load.Run((perSecond is null ? 2 : 16) * network.Nodes.Count, perSecond);
        var (check, memory) = (checks.Stop().TotalMicroseconds, network.Nodes.Max(node => node.Memory) / 1e6);
        var (first, last) = (load.Steps[0], load.Steps[^1]);
        var (heights, blocks) = (last.Height - first.Height, await CountBlocks() - stored);
        var rate = count / Stopwatch.GetElapsedTime(first.Time, last.Time).TotalSeconds;
        var cost = last.Cpu.Zip(first.Cpu, (end, start) => (end.Cpu - start.Cpu).TotalMicroseconds / count).Average();
        var final = await load.ReadFinal();
        var share = rate * network.Nodes.Count * check / 1e6 / Environment.ProcessorCount;
        Console.WriteLine($"| {name} | {title} | {rate:n0} | {share:0 %} | {check:0} "
            + $"| {cost:0} | {final.Quantile(0.5) / 1000:0.0}, {final.Quantile(0.99) / 1000:0.0} | {heights}, {blocks - heights} "
            + $"| {memory:0} |");
        return rate;

        // Each sealer has stored its own blocks, also those that nobody else has got.
        async Task<double> CountBlocks() => (await Task.WhenAll(network.Nodes.Select(node => node.ReadMetrics(network.Http))))
            .Sum(metrics => metrics.Sum("bloom_miner_blocks"));
    }
}
