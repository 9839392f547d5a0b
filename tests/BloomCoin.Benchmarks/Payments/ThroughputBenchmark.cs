namespace BloomCoin.Benchmarks.Payments;

/// <summary>
/// Measures how many payments become final each second, on all nodes. The baseline is what the signature checks alone allow: each node
/// checks each payment, and all share the cores.
/// </summary>
internal sealed class ThroughputBenchmark(string name, Deployment network)
{
    private const int Coins = 100_000, Batch = 100;

    /// <summary>Measures a burst that enters at all sealers in their first minute, half of that rate, and a sealer's death.</summary>
    /// <param name="only">Selects one network: 4, 7, or "slow" for four of which one gets less of the processor.</param>
    public static async Task RunBurst(string? only)
    {
        PrintHeading();
        if (only is null or "4") await Measure("4", OnSqlite(4), run => run.MeasureBurst());
        if (only is null or "slow") await Measure("4, one slowed down", OnSqlite(4), run => run.MeasureBurst(slowsOne: true));
        if (only is null or "7") await Measure("7", OnSqlite(7), run => run.MeasureBurst());
    }

    /// <summary>Measures loads that last for five minutes.</summary>
    /// <param name="only">Selects one network: 4, 1, or "reader".</param>
    public static async Task RunLasting(string? only)
    {
        PrintHeading();
        if (only is null or "4") await Measure("4", OnSqlite(4), run => run.MeasureLasting());
        if (only is null or "1") await Measure("1", OnSqlite(1), run => run.MeasureLasting(perSecond: 500));
        if (only is null or "reader") await Measure("1, through a reader", OnSqlite(1), run => run.MeasureLasting(hasReader: true));
    }

    /// <summary>Measures a burst, and then both stores with one payment and with many in a request.</summary>
    /// <param name="only">Selects SQLite or PostgreSQL.</param>
    public static async Task RunStores(string? only)
    {
        await RunBurst("4");
        if (only is null or "SQLite") await Measure("3 on SQLite", OnSqlite(3), run => run.MeasureRequests());
        if (only is null or "SQLite") await Measure("1 on SQLite", OnSqlite(1), run => run.MeasureRequests());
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

    private async Task MeasureBurst(bool slowsOne = false)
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

    private async Task MeasureLasting(double? perSecond = null, bool hasReader = false)
    {
        if (hasReader) network.Entries = [await network.AddReader()];
        await network.DivideCoins(Coins);
        var rate = perSecond ?? await Row("warm-up", 40_000);
        await Row("lasting", (int)(rate * PaymentLoad.SecondsOr(300)), perSecond);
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
        var load = new PaymentLoad(network, [.. network.Payers.Pay(count / together * together)], together);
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
