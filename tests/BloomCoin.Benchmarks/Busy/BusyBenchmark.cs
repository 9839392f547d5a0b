using System.Diagnostics;
using System.Net.Http.Json;
using BloomCoin.Api;
using BloomCoin.Benchmarks.Payments;

namespace BloomCoin.Benchmarks.Busy;

/// <summary>
/// Measures payments, peers and streams together, at one of three sealers, and then two overloads. The baseline is the same run
/// without peers and streams. All nodes have the heap of a container with 1 GiB.
/// </summary>
/// <remarks>BLOOM_BENCH_STORE selects SQLite or PostgreSQL, and BLOOM_BENCH_SECONDS shortens the ten minutes.</remarks>
internal sealed class BusyBenchmark(string store, Deployment network)
{
    private const int Rate = 500, Batch = 50, Connections = 64, Brief = 20;
    public const string HeapLimit = "DOTNET_GCHeapHardLimit", ContainerHeap = "0x30000000";

    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(10);
    public static readonly string[] Settings = [Deployment.Untrusting, "--Bloom:Gateway:MaxConnections=4000"];
    private static readonly int Seconds = PaymentLoad.SecondsOr(600);

    public static async Task Run()
    {
        Console.WriteLine("| store | load | final/s | final, s: p50 | p99 | longest pause, s | cores | MB: after a fifth | at most "
            + "| lost peers | fetches of a payment | last header, s | final in streams, p99 s | status |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|---|---|---|---|---|---|");
        var only = Environment.GetEnvironmentVariable("BLOOM_BENCH_STORE");
        Environment.SetEnvironmentVariable(HeapLimit, ContainerHeap);
        if (only is null or "SQLite") await Compare("SQLite", StartOnSqlite);
        if (only is null or "PostgreSQL") await Compare("PostgreSQL", () => Deployment.OnPostgreSql(new(Sealers: 3), Settings));
        Environment.SetEnvironmentVariable(HeapLimit, null);
    }

    private static async Task<Deployment> StartOnSqlite()
    {
        var network = await Deployment.OnSqlite(new(Sealers: 3), Settings);
        network.Entries = network.FirstNode;
        return network;
    }

    /// <summary>Gives each of the two runs a new network, because a payment costs more on a longer chain.</summary>
    private static async Task Compare(string store, Func<Task<Deployment>> start)
    {
        Figures baseline;
        await using (var alone = await start()) baseline = await new BusyBenchmark(store, alone).MeasureBaseline();
        await using var network = await start();
        await new BusyBenchmark(store, network).MeasureBusy(baseline);
    }

    private async Task WarmUp()
    {
        await network.DivideCoins(50_000);
        await Row("warm-up", Brief, audience: null);
    }

    private async Task<Figures> MeasureBaseline()
    {
        await WarmUp();
        await Row("warm-up", Brief, audience: null);
        return await Row("baseline", Seconds, audience: null);
    }

    private async Task MeasureBusy(Figures baseline)
    {
        await WarmUp();
        await using var audience = new Audience();
        await audience.Arrive(network);
        await Row("warm-up", Brief, audience);
        var busy = await Row("peers and streams", Seconds, audience);
        Console.WriteLine($"| {store} | times the baseline | | {busy.Median / baseline.Median:0.00} | {busy.P99 / baseline.P99:0.00} | "
            + $"| {busy.Cores / baseline.Cores:0.00} |");

        await Row("ten times the payments", Brief / 2, audience, 10 * Rate);
        await Recover(audience);
        audience.LetFetch(Audience.Peers);
        await Row("all peers fetch everything", Brief, audience);
        audience.LetFetch(Audience.FullNodes);
        await Recover(audience);
        Console.WriteLine($"| {store} | closed by the gateways: {await NodeUnderTest.DescribeClosed(network.Entries, network.Http)} |");
    }

    private async Task Recover(Audience audience)
    {
        await Task.Delay(Recovery, TimeProvider.System);
        await Row("10 s later", Brief / 2, audience);
    }

    private async Task<Figures> Row(string title, int seconds, Audience? audience, int rate = Rate)
    {
        var count = seconds * rate;
        var load = new PaymentLoad(network, [.. network.Payers.Pay(count)], Batch);
        var (cpu, start, memory, status) = (CpuSeconds(), Stopwatch.GetTimestamp(), new List<long>(), new HashSet<string>());
        audience?.ForgetHeaders();
        var running = load.Run(Connections, rate);
        do
        {
            memory.Add(network.FirstNode.Max(silo => silo.Memory));
            var facts = await network.Http.GetFromJsonAsync(network.Entries[0].Api("status"), ApiJson.Default.StatusFacts);
            status.UnionWith(facts!.Health!.Reasons.Select(reason => reason.Split(", so ")[0]));
        }
        while (await Task.WhenAny(running, Task.Delay(TimeSpan.FromSeconds(3), TimeProvider.System)) != running);

        await running;
        var took = Stopwatch.GetElapsedTime(start).TotalSeconds;
        var cores = (CpuSeconds() - cpu) / took;
        var heard = audience is null ? "| | |" : await audience.TakeReport(count);
        var final = await load.ReadFinal();
        var (median, p99) = (final.Quantile(0.5) / 1000, final.Quantile(0.99) / 1000);
        var pause = load.Steps.Zip(load.Steps.Skip(1), (last, next) => Stopwatch.GetElapsedTime(last.Time, next.Time)).Max();
        Console.WriteLine($"| {store} | {title} | {count / took:0} | {median:0.00} | {p99:0.00} | {pause.TotalSeconds:0.0} | {cores:0.00} "
            + $"| {memory[memory.Count / 5] / 1e6:0} | {memory.Max() / 1e6:0} | {heard} "
            + $"| {string.Join("; ", status.DefaultIfEmpty("healthy"))} |");
        return new Figures(median, p99, cores);
    }

    private double CpuSeconds() => network.FirstNode.Sum(silo => silo.Cpu.TotalSeconds);

    private readonly record struct Figures(double Median, double P99, double Cores);
}
