namespace BloomCoin.Benchmarks.Payments;

/// <summary>
/// Measures how many payments become final each second, on all nodes. The baseline is what the signature checks alone allow: each node
/// checks each payment, and all share the cores.
/// </summary>
internal sealed class ThroughputBenchmark(string name, Deployment network)
{
    private const int Coins = 100_000, Batch = 100;
    private const string Slow = "slow";

    /// <summary>Measures a burst that enters at all sealers in their first minute, half of that rate, and a sealer's death.</summary>
    /// <param name="only">Selects one network: 4, 7, or "slow" for four of which one gets less of the processor.</param>
    public static async Task RunBurst(string? only)
    {
        PrintHeading();
        foreach (var (name, sealers) in Sizes.Cases(("4", 4), ("7", 7), (Slow, 4)))
        {
            if (only is not null && only != name) continue;
            var title = name == Slow ? $"{sealers}, one slowed down" : name;
            await Measure(title, OnSqlite(Sizes.Nodes(sealers, needed: 3)), run => run.MeasureBurst(slowsOne: name == Slow));
        }
    }

    /// <summary>Measures both stores with one payment and with many in a request.</summary>
    /// <param name="only">Selects SQLite or PostgreSQL.</param>
    public static async Task RunStores(string? only)
    {
        PrintHeading();
        foreach (var sealers in only is null or "SQLite" ? Sizes.Cases(3, 1) : [])
            await Measure($"{sealers} on SQLite", OnSqlite(sealers), run => run.MeasureRequests());
        if (only is null or "PostgreSQL") await Measure("1 on PostgreSQL", Deployment.OnPostgreSql(new(1)), run => run.MeasureRequests());
    }

    private static Task<Deployment> OnSqlite(int sealers) => Deployment.OnSqlite(new(sealers), Deployment.Untrusting);

    private static void PrintHeading()
    {
        Console.WriteLine("| sealers | load | final/s | of what the checks allow | us a check | us of a core in each process "
            + "| acknowledged, ms: p50, p99 | final, s: p50, p99 | blocks, orphaned | resident, MB |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|---|---|");
    }

    private static async Task Measure(string name, Task<Deployment> starting, Func<ThroughputBenchmark, Task> rows)
    {
        await using var network = await starting;
        await rows(new ThroughputBenchmark(name, network));
    }

    private async Task MeasureBurst(bool slowsOne)
    {
        const int Warmup = 10_000, Burst = 20_000, PacedSeconds = 45;
        const int RateAfterDeath = 400;   // fixed, to compare builds
        if (slowsOne) network.Nodes[^1].SlowDown();
        await network.DivideCoins(Warmup + Burst);
        await Row("warm-up", Warmup);
        var half = await Row("burst", Burst) / 2;
        await Row("half of that", Math.Min(Warmup + Burst, (int)(PacedSeconds * half)), half);
        network.KillSealer();
        await Row("one is killed", 30 * RateAfterDeath, RateAfterDeath);
    }

    private async Task MeasureRequests()
    {
        const int Count = 150_000;
        await network.DivideCoins(Coins);
        await Row("warm-up", Count);
        var most = await Row("full, 100 in a request", Count);
        await Row("half of that", Count, most / 2);
        await Row("full, one in a request", Count, together: 1);
    }

    /// <summary>Returns the payments a second, including the wait for the last block.</summary>
    private async Task<double> Row(string title, int count, double? perSecond = null, int together = Batch)
    {
        var requests = Math.Max(1, Sizes.Payments(count) / together);
        var load = new PaymentLoad(network, [.. network.Payers.Pay(requests * together)], together);
        var connections = (perSecond is null && together > 1 ? 2 : 16) * Math.Max(network.Nodes.Count, network.Entries.Count);
        var figures = await load.Measure(connections, perSecond);
        var (rate, check, memory) = (figures.Rate, figures.Check.TotalMicroseconds, network.Nodes.Max(node => node.Memory) / 1e6);
        var final = await load.ReadFinal();
        var costs = figures.Processes.Select(process => $"{process.Name} {process.Cores / rate * 1e6:0}");
        Console.WriteLine($"| {name} | {title} | {rate:n0} | {rate * network.Nodes.Count * check / 1e6 / Environment.ProcessorCount:0 %} "
            + $"| {check:0} | {string.Join(", ", costs)} | {load.Acknowledged.Quantile(0.5):0}, {load.Acknowledged.Quantile(0.99):0} "
            + $"| {final.Quantile(0.5) / 1000:0.0}, {final.Quantile(0.99) / 1000:0.0} "
            + $"| {figures.Blocks}, {figures.Orphaned} | {memory:0} |");
        return rate;
    }
}
