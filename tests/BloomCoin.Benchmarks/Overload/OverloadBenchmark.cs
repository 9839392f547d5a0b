using System.Diagnostics;
using BloomCoin.Benchmarks.Payments;
using BloomCoin.Benchmarks.Scale;

namespace BloomCoin.Benchmarks.Overload;

/// <summary>Offers a network several times its capacity. The baseline is its best rate under rising, patient loads.</summary>
/// <remarks>
/// BLOOM_BENCH_NETWORKS selects "sqlite", "cluster" or "starved", BLOOM_BENCH_PARTS the rows whose titles have one of some texts, and
/// BLOOM_BENCH_SECONDS the duration of a row.
/// </remarks>
internal sealed class OverloadBenchmark(string name, Deployment network)
{
    private const int Clients = 400;

    private static readonly NetworkPlan Plan = new(4, MinBlockTimeMs: 200);
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(PaymentLoad.SecondsOr(30)), Settling = TimeSpan.FromSeconds(3);
    private static readonly Manner Usual = new(UsesOrleans: false, IsPatient: true);
    private static readonly Manner[] Manners = [Usual, new(false, false), new(true, true), new(true, false)];

    private readonly Senders _senders = new(network);
    private readonly Func<Chain.Transaction> _till = network.Payers.SetAside();
    private double _best;

    public static async Task Run()
    {
        Console.WriteLine("| network | load | final/s | of the best | blocks/s | a single payment, ms: p50 | refused | abandoned "
            + "| a refusal, ms: p99 | liveness, ms: most | log lines |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|---|---|---|");
        await Measure("sqlite", () => Deployment.OnSqlite(Plan, Deployment.Untrusting), run => run.MeasureBatches());
        await Measure("cluster", () => Deployment.OnPostgreSql(Plan, Deployment.Untrusting), run => run.MeasureBatches());
        using var quota = ProcessorQuota.TryCreate(1, out var refusal);
        if (quota is null) Console.WriteLine($"| starved | left out: {refusal} {ProcessorQuota.Needs} |");
        else await Measure("starved", () => Deployment.OnSqlite(Plan with { Sealers = 1 }), run => run.MeasureSingles(quota));
    }

    private static async Task Measure(string name, Func<Task<Deployment>> start, Func<OverloadBenchmark, Task> rows)
    {
        if (!RowFilter.HasNetwork(name)) return;
        await using var network = await start();

        // Repeated payments overtake each other, so no payment may spend the change of a recent one.
        await new PaymentLoad(network, network.Payers.Divide(100 * Payers.Count), together: 1).Run(connections: 1);
        await network.Entries[0].Client();
        await rows(new OverloadBenchmark(name, network));
    }

    private async Task MeasureBatches()
    {
        await MeasureRow("warm-up", Batches(400, Usual));
        var bestLoad = 0;
        for (var rate = 600; ; rate *= 2)
        {
            var final = await MeasureRow($"{rate} a second", Batches(rate, Usual));
            if (final > _best) (_best, bestLoad) = (final, rate);
            if (final < 0.8 * rate) break;
        }

        foreach (var (manner, times) in Manners.SelectMany(manner => ((int[])[2, 5]).Select(times => (manner, times))))
            await MeasureChosen($"{times} times, {manner}", Batches((int)Math.Max(1, times * _best), manner));
        await Task.Delay(TimeSpan.FromSeconds(10) - Settling, TimeProvider.System);
        await MeasureChosen("600 a second, 10 s later", Batches(600, Usual));

        // The chain has grown since the first rows. These controls tell that from the effects of the overload.
        await MeasureChosen("600 a second, again", Batches(600, Usual));
        await MeasureChosen($"the best load, {bestLoad} a second, again", Batches(bestLoad, Usual));

        Func<CancellationToken, Task> Batches(int rate, Manner manner) =>
            end => _senders.SendBatches(Math.Max(rate, 20), manner, end);
    }

    /// <summary>Measures an only sealer on a quarter of a core.</summary>
    private async Task MeasureSingles(ProcessorQuota quota)
    {
        await MeasureRow("warm-up", Singles(32, Usual));
        quota.Assign([network.Entries[0].Process.Id]);
        quota.Impose(0.25);
        _best = await MeasureRow("64 clients", Singles(64, Usual));
        foreach (var manner in Manners) await MeasureChosen($"{Clients} clients, {manner}", Singles(Clients, manner));
        await Task.Delay(TimeSpan.FromSeconds(10) - Settling, TimeProvider.System);
        await MeasureChosen("64 clients, 10 s later", Singles(64, Usual));

        Func<CancellationToken, Task> Singles(int clients, Manner manner) =>
            end => _senders.SendSingles(clients, manner, end);
    }

    private Task MeasureChosen(string title, Func<CancellationToken, Task> send) =>
        RowFilter.HasPart(title) ? MeasureRow(title, send) : Task.CompletedTask;

    /// <summary>Prints the row of a load, and returns the payments that became final in a second.</summary>
    private async Task<double> MeasureRow(string title, Func<CancellationToken, Task> send)
    {
        _senders.Prepare((int)(2 * Math.Max(600, _best) * (Settling + Duration).TotalSeconds));
        using var end = new CancellationTokenSource(Settling + Duration, TimeProvider.System);
        var (lines, sending, bystanders) = (CountLogLines(), send(end.Token), new Bystanders(network, _senders, _till));
        await Task.Delay(Settling, TimeProvider.System);
        var (watching, witness) = (bystanders.Run(end.Token), network.Nodes[^1]);
        var (first, start) = (await network.ReadFinalHeight(witness), Stopwatch.GetTimestamp());
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var (last, seconds) = (await network.ReadFinalHeight(witness), Stopwatch.GetElapsedTime(start).TotalSeconds);
        await Task.WhenAll(sending, watching);

        var rate = 0.0;
        for (var height = first + 1; height <= last; height++)
            rate += ((await network.ReadBlock(witness, height)).Transactions - 1) / seconds;
        var (refused, abandoned) = _senders.Failures;
        Console.WriteLine($"| {name} | {title} | {rate:0} | {(_best > 0 ? $"{rate / _best:0.00}" : "")} | {(last - first) / seconds:0.0} "
            + $"| {bystanders.Payments.Quantile(0.5):0} | {refused} | {abandoned} "
            + $"| {(_senders.Refusals.Quantile(0.99) is > 0 and var refusal ? $"{refusal:0}" : "")} "
            + $"| {bystanders.Liveness.Quantile(1):0} | {CountLogLines() - lines} |");
        await _senders.Finish();
        return rate;
    }

    private int CountLogLines() => network.FirstNode.Sum(silo => silo.LogLines);
}
