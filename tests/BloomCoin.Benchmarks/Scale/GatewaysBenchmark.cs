using System.Diagnostics;
using BloomCoin.Testing;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>
/// Measures the work that 1, 2 and 4 gateways complete within a bound of latency. Each has a small quota of processor time, so that one
/// machine can stand for several, and gets more load than that quota allows.
/// </summary>
/// <remarks>
/// The speed of a machine drifts. So all four gateways stay in the cluster, and the load goes to 1, 2 and 4 of them in short turns. The
/// first table shows what a gateway costs the cluster without load.
/// </remarks>
internal static class GatewaysBenchmark
{
    private static readonly int[] Counts = [1, 2, 4];

    private const int Rounds = 4;

    private static readonly TimeSpan Bound = TimeSpan.FromMilliseconds(500), TurnTime = TimeSpan.FromSeconds(4);

    /// <summary>Longer than the 10 s after which a gateway first reports the phases of a peer.</summary>
    private static readonly TimeSpan Warmup = TimeSpan.FromSeconds(13);

    public static async Task Run()
    {
        using var quota = ProcessorQuota.TryCreate(Counts[^1], out var refusal);
        if (quota is null)
        {
            Console.WriteLine($"The part gateways is left out: {refusal} {ProcessorQuota.Needs}");
            return;
        }

        // The turns leave some gateways without peers on purpose, so the full gateways must not shed theirs.
        string[] settings = ["--Bloom:Gateway:RateLimits:PHASE=0", "--Bloom:Gateway:Balance=false"];
        await using var cluster = await ScaledCluster.Start(BlockLoad.PeersOfAGateway, paymentsPerSecond: 10, blockTime: 2, settings);
        await Grow(cluster);
        quota.Assign(cluster.Gateways.Select(gateway => gateway.Process.Id));

        Console.WriteLine();
        Console.WriteLine($"Each gateway may use {ProcessorQuota.Cores} of {Environment.ProcessorCount} cores.");
        Console.WriteLine(
            $"| work | gateways with load | within {Bound.TotalMilliseconds} ms | in the worst and the best turn | relative to one gateway "
            + "| late | cores: all gateways | compute silo | PostgreSQL | load and sealer | calls at the compute silo, a second |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|---|---|---|");
        try
        {
            using (var load = new QueryLoad(cluster)) await Compare("balances a second", load, cluster, quota);
            using (var load = new PhaseLoad(cluster)) await Compare("PHASEs a second", load, cluster, quota);
            using (var load = new BlockLoad(cluster)) await Compare("peers that hear of a block", load, cluster, quota);
        }
        catch (Exception failure)
        {
            // If a gateway has died, the request below fails too, and its exception replaces this one.
            Console.WriteLine($"The load has failed: {failure}");
            throw;
        }
        finally
        {
            // A peer that loses its connection ends the benchmark, and only its gateway knows the reason.
            Console.WriteLine($"Connections that the gateways closed: {await cluster.DescribeClosed()}.");
        }

        Console.WriteLine("If no peer hears of a block late, the gateways could serve more peers than the table says.");
        Console.WriteLine();
    }

    /// <summary>Adds the gateways, and prints what the cluster uses at each size.</summary>
    private static async Task Grow(ScaledCluster cluster)
    {
        Console.WriteLine(
            "| gateways without load | cores: all gateways | compute silo | PostgreSQL | load and sealer "
            + "| calls at the compute silo, a second | statements a second |");
        Console.WriteLine("|---|---|---|---|---|---|---|");
        foreach (var count in Counts)
        {
            await cluster.AddGateways(count - cluster.Gateways.Count);
            await cluster.Measure(TimeSpan.FromSeconds(4));   // the new silos still compile
            var usage = await cluster.Measure(TimeSpan.FromSeconds(9));
            Console.WriteLine($"| {count} | {Describe([usage])} | {usage.Statements:0} |");
        }
    }

    private static async Task Compare(string work, IGatewayLoad load, ScaledCluster cluster, ProcessorQuota quota)
    {
        await load.Connect(Counts[^1]);
        await load.Run(Warmup);

        var turns = Counts.ToDictionary(count => count, _ => new List<(double InTime, double Late, Usage Usage)>());
        foreach (var count in Enumerable.Range(0, Rounds).SelectMany(round => round % 2 == 0 ? Counts.OrderDescending() : Counts.Order()))
        {
            await load.Connect(count);
            var (done, usage) = await cluster.Measure(async () =>
            {
                quota.Impose();
                var completed = await load.Run(TurnTime);
                quota.Lift();
                return completed;
            });
            var late = done.Latencies.Count(latency => latency > Bound);
            turns[count].Add(((done.Latencies.Count - late) / done.Divisor, (double)late / done.Latencies.Count, usage));
        }

        foreach (var (count, own) in turns)
        {
            var mean = own.Average(turn => turn.InTime);
            Console.WriteLine(
                $"| {work} | {count} | {mean:0} | {own.Min(turn => turn.InTime):0}, {own.Max(turn => turn.InTime):0} "
                + $"| {mean / turns[1].Average(turn => turn.InTime):0.00} | {own.Average(turn => turn.Late):p1} "
                + $"| {Describe([.. own.Select(turn => turn.Usage)])} |");
        }
    }

    private static string Describe(Usage[] turns) =>
        $"{turns.Average(one => one.Gateways) / 1e6:0.000} | {turns.Average(one => one.Compute) / 1e6:0.000} "
        + $"| {turns.Average(one => one.Database) / 1e6:0.000} | {turns.Average(one => one.Load) / 1e6:0.000} "
        + $"| {turns.Average(one => one.Calls):0}";
}

/// <summary>One kind of work for gateways.</summary>
internal interface IGatewayLoad : IDisposable
{
    /// <summary>Directs the load to the first gateways of the cluster, and away from the others.</summary>
    Task Connect(int gateways);

    /// <summary>Runs the load for about some time. Throws if an answer is wrong or missing.</summary>
    Task<CompletedWork> Run(TimeSpan duration);
}

/// <summary>The result of a load.</summary>
/// <param name="Latencies">The time that each piece of work took.</param>
/// <param name="Divisor">The seconds or the blocks that the load lasted.</param>
internal sealed record CompletedWork(IReadOnlyList<TimeSpan> Latencies, double Divisor)
{
    /// <summary>Lets each client make its next request as soon as the last one is answered.</summary>
    public static async Task<CompletedWork> Repeat<TClient>(IEnumerable<TClient> clients, Func<TClient, Task> request, TimeSpan duration)
    {
        var start = Stopwatch.GetTimestamp();
        var all = await Task.WhenAll(clients.Select(async client =>
        {
            var latencies = new List<TimeSpan>();
            do
            {
                var sent = Stopwatch.GetTimestamp();
                await request(client);
                latencies.Add(Stopwatch.GetElapsedTime(sent));
            }
            while (Stopwatch.GetElapsedTime(start) < duration);
            return latencies;
        })).WaitAsync(Eventually.Limit, TimeProvider.System);
        return new([.. all.SelectMany(latencies => latencies)], Stopwatch.GetElapsedTime(start).TotalSeconds);
    }
}
