
namespace BloomCoin.Benchmarks.Payments;

/// <summary>
/// Measures fast blocks: the time from a request until a client of the same node knows that the payment is final. The baseline is a
/// network without fast blocks. All nodes have the heap of a container with 1 GiB.
/// </summary>
/// <remarks>BLOOM_BENCH_NETWORKS selects networks by name, and BLOOM_BENCH_SECONDS shortens the five minutes of a row.</remarks>
internal sealed class LatencyBenchmark(string name, Deployment network)
{
    private const int MinBlockTimeMs = 200, Connections = 64;

    /// <summary>The seconds between two single payments. The chain pauses meanwhile, and all sealers bloom.</summary>
    private const double Pause = 7;

    private const string HeapLimit = "DOTNET_GCHeapHardLimit", ContainerHeap = "0x30000000";

    private static readonly string[] Settings = [Deployment.Untrusting, "--Bloom:Gateway:MaxConnections=4000"];

    private static readonly NetworkPlan Fast = new(4, MinBlockTimeMs);

    /// <summary>The names of the networks to measure; null for all.</summary>
    private static readonly string? Networks = Environment.GetEnvironmentVariable("BLOOM_BENCH_NETWORKS");

    private static readonly int Seconds = PaymentLoad.SecondsOr(300);

    private static readonly Load Light = new("100 a second, one in a request", 100 * Seconds, Together: 1, PerSecond: 100);
    private static readonly Load Steady = new("500 a second", 500 * Seconds, Together: 10, PerSecond: 500);
    private static readonly Load Full = new("full", 500 * Seconds, Together: 100, PerSecond: null);
    private static readonly Load WarmUp = Steady with { Title = "warm-up", Count = 500 * Math.Min(Seconds, 30) };
    private static readonly Load Sparse = new("one after a pause", 7, Together: 1, PerSecond: 1 / Pause);

    /// <summary>About 800 blocks. The node optimises a method after 500 calls, and many methods are called once for each block.</summary>
    private static readonly Load LongWarmUp = new(WarmUp.Title, 40 * 170, Together: 1, PerSecond: 40);

    /// <summary>The median time until final of the last row, in milliseconds.</summary>
    private double _median;

    public static async Task Run()
    {
        Console.WriteLine("| network | load | final/s | acknowledged, ms: p50 | final, ms: p50 | p99 | blocks | orphaned "
            + "| rounds for a bloom: p50, p99, mean | cores | MB | violations, dropped messages | longest log | us a check |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|---|---|---|---|---|---|");
        Environment.SetEnvironmentVariable(HeapLimit, ContainerHeap);
        await Measure("baseline", Fast with { MinBlockTimeMs = null }, run => run.MeasureLoads(Light, Full));
        await Measure("fast", Fast, run => run.MeasureLoads(Light, Steady, Full));
        await Measure("timeline", Fast, run => run.MeasureTimeline());
        await Measure("short", Fast with { MinBlockTimeMs = 100 }, run => run.MeasureRows(WarmUp, Light, Steady));
        await Measure("cost", Fast, run => run.MeasureCosts());
        await Measure("dead", Fast, run => run.MeasureDead());
        await Measure("keyless", Fast, run => run.MeasureKeyless());
        await Measure("cluster", Fast, run => run.MeasureRows(WarmUp, Steady), Deployment.OnPostgreSql);
        await Measure("distant", Fast with { Delay = TimeSpan.FromMilliseconds(40) }, run => run.MeasureRows(WarmUp, Steady));
        await Measure("busy", Fast with { Sealers = 3 }, run => run.MeasureBusy());
        await Measure("alone", Fast with { Sealers = 1 }, run => run.MeasureRows(Light with { Count = Light.Count / 5 }));
        await Measure("faults", Fast with { Delay = TimeSpan.Zero }, run => run.MeasureFaults());
        await Measure("signer", Fast, run => run.MeasureSigners());
        Environment.SetEnvironmentVariable(HeapLimit, null);
    }

    private static async Task Measure(
        string name, NetworkPlan plan, Func<LatencyBenchmark, Task> rows, Func<NetworkPlan, string[], Task<Deployment>>? start = null)
    {
        if (Networks?.Contains(name, StringComparison.Ordinal) == false) return;
        await using var network = await (start ?? Deployment.OnSqlite)(plan, Settings);
        network.Entries = [network.Entries[0]];
        await network.DivideCoins(50_000);
        await rows(new LatencyBenchmark(name, network));
    }

    private async Task MeasureLoads(params Load[] loads)
    {
        await MeasureRows([WarmUp, .. loads]);
        var pause = TimeSpan.FromSeconds(Seconds / 10.0);
        await Task.Delay(pause, TimeProvider.System);
        var before = await network.ReadCpu();
        await Task.Delay(pause, TimeProvider.System);
        var cores = (await network.ReadCpu()).Zip(before, (end, start) => (end.Cpu - start.Cpu) / pause).Sum();
        Console.WriteLine($"| {name} | idle | | | | | | | | {cores:0.000} | | |");
        await MeasureRow(Sparse);
    }

    /// <summary>
    /// Derives the processor time of a block and of a single payment at one sealer from two loads, which all sealers take in turn.
    /// </summary>
    private async Task MeasureCosts()
    {
        network.Entries = network.Nodes;
        var seconds = Math.Min(Seconds, 60);
        await MeasureRows(WarmUp with { Count = 120 * seconds, Together = 1, PerSecond = 120 });
        var (low, high) = (await MeasureRate(20), await MeasureRate(120));
        var determinant = (low.Payments * high.Blocks) - (high.Payments * low.Blocks);
        var block = ((high.Checks * low.Payments) - (low.Checks * high.Payments)) / determinant;
        var payment = ((low.Checks * high.Blocks) - (high.Checks * low.Blocks)) / determinant;
        Console.WriteLine($"| {name} | a block costs a sealer {block:0} signature checks, and a single payment {payment:0.0} |");

        async Task<(double Payments, double Blocks, double Checks)> MeasureRate(int perSecond)
        {
            var row = new Load($"{perSecond} a second", perSecond * seconds, Together: 1, perSecond);
            var figures = await MeasureRow(row);
            var cores = figures.Processes.Average(process => process.Cores);
            return (figures.Rate, figures.Blocks * figures.Rate / row.Count, cores / figures.Check.TotalSeconds);
        }
    }

    private async Task MeasureDead()
    {
        await MeasureRows(WarmUp);
        network.KillSealer();
        network.Entries = network.FirstNode;
        await MeasureRows(Steady);
    }

    private async Task MeasureTimeline()
    {
        network.Entries = network.Nodes;
        await MeasureRow(LongWarmUp);
        await Timeline.Measure(network, [.. network.Payers.Pay(100 * 30)], Connections, perSecond: 100);
    }

    /// <summary>Compares a shop's own node with a sealer of the same network, in turns. The highest rate fills two cores.</summary>
    private async Task MeasureKeyless()
    {
        var (sealer, shop) = (network.Entries[0], await network.AddReader());
        network.Entries = [shop, sealer];
        await MeasureRow(LongWarmUp);
        foreach (var load in new[] { Light, Light, Light, Steady })
        {
            foreach (var (entry, place) in new[] { (sealer, "a sealer"), (shop, "the shop's node") })
            {
                network.Entries = [entry];
                await MeasureRow(load with { Title = $"{load.Title}, at {place}" });
            }
        }
    }

    /// <summary>Compares this network, whose keys are in files, with a second network whose keys are in agents, in turns.</summary>
    private async Task MeasureSigners()
    {
        Console.WriteLine($"| {name} | the agent is {SealerAgents.Program} |");
        await using var agents = new SealerAgents();
        await Measure(name, Fast with { Agents = agents }, async external =>
        {
            (string Title, LatencyBenchmark Run, int DelayMs, List<double> Medians)[] signers =
            [
                ("key file", this, 0, []), ("local agent", external, 0, []),
                ("agent of 10 ms", external, 10, []), ("agent of 100 ms", external, 100, []),
            ];
            var seconds = PaymentLoad.SecondsOr(10);
            var warmUp = LongWarmUp with { Count = Math.Min(LongWarmUp.Count, 40 * 5 * seconds) };
            await Task.WhenAll(MeasureRow(warmUp), external.MeasureRow(warmUp));
            foreach (var (title, run, delay, medians) in Enumerable.Repeat(signers, 3).SelectMany(turn => turn))
            {
                agents.SetDelay(delay);
                await run.MeasureRow(Light with { Title = $"100 a second, {title}", Count = 100 * seconds });
                medians.Add(run._median);
            }

            foreach (var (title, _, _, medians) in signers)
            {
                var ratio = Middle(medians) / Middle(signers[0].Medians);
                Console.WriteLine($"| {name} | {title}: p50 of the middle turn {Middle(medians):0} ms, {ratio:0.00} of the key file's |");
            }
        });

        static double Middle(List<double> turns) => turns.Order().ElementAt(turns.Count / 2);
    }

    /// <summary>Fails unless all nodes call new payments final after the faults.</summary>
    private async Task MeasureFaults()
    {
        await MeasureRows(WarmUp);
        await During("a sealer is paused for a minute", seconds: 90, () => network.Nodes[^1].Pause(TimeSpan.FromSeconds(60)));
        await During("a link is cut every 3 s", seconds: 40, CutLinks);
        await During("a new node joins", seconds: 60, () => network.AddReader());
        await new PaymentLoad(network, [.. network.Payers.Pay(100)], together: 1).Run(connections: 1);

        Task During(string title, int seconds, Func<Task> fault) => MeasureRow(Steady with { Title = title, Count = 500 * seconds }, fault);

        async Task CutLinks()
        {
            foreach (var link in new Random(1).GetItems(network.Links.SkipLast(1).ToArray(), 10))
                await Task.WhenAll(link.Reset(), Task.Delay(TimeSpan.FromSeconds(3), TimeProvider.System));
        }
    }

    private async Task MeasureBusy()
    {
        await using var audience = new Audience();
        await audience.Arrive(network);
        Load[] loads =
            [WarmUp, Steady, new("ten times that", 50_000, Together: 100, PerSecond: 5_000), WarmUp with { Title = "afterwards" }];
        foreach (var load in loads)
        {
            audience.ForgetHeaders();
            await MeasureRow(load);
            Console.WriteLine($"| | lost peers, fetches, last header, streams' p99 | {await audience.TakeReport(load.Count)} |");
        }
    }

    private async Task MeasureRows(params Load[] loads)
    {
        foreach (var load in loads) await MeasureRow(load);
    }

    private async Task<LoadFigures> MeasureRow(Load row, Func<Task>? fault = null)
    {
        var payments = network.Payers.Pay(row.Count).ToArray();
        var load = new PaymentLoad(network, payments, row.Together) { Client = await network.Entries[0].Client() };
        var (running, memory) = (load.Measure(row.PerSecond is null ? 8 : Connections, row.PerSecond, fault), 0L);
        do memory = Math.Max(memory, network.FirstNode.Max(silo => silo.Memory));
        while (await Task.WhenAny(running, Task.Delay(TimeSpan.FromSeconds(3), TimeProvider.System)) != running);

        var figures = await running;
        var (rate, blocks, orphaned, check, processes) = figures;
        var final = await load.ReadFinal();
        var (median, p99, rounds) = (final.Quantile(0.5), final.Quantile(0.99), load.Rounds.Order().ToList());
        _median = median;
        Console.WriteLine($"| {name} | {row.Title} | {rate:0} | {load.Acknowledged.Quantile(0.5):0} "
            + $"| {median:0} | {p99:0} | {blocks} | {orphaned} "
            + $"| {rounds[blocks / 2]}, {rounds[blocks * 99 / 100]}, {rounds.Average(count => count):0.0} "
            + $"| {processes.Sum(process => process.Cores):0.00} | {memory / 1e6:0} "
            + $"| {await network.Sum("bloom_gateway_violations")}, {await network.Sum("bloom_gateway_dropped_messages")} "
            + $"| {network.Nodes.Union(network.FirstNode).Max(node => node.LogLines)} | {check.TotalMicroseconds:0} |");
        return figures;
    }

    private sealed record Load(string Title, int Count, int Together, double? PerSecond);
}
