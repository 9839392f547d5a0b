using System.Diagnostics;
using BloomCoin.Benchmarks.Payments;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Benchmarks.Readers;

/// <summary>
/// Lets clients read long answers from a sealer at which a till pays. In the control, the same clients read from a follower, and so take
/// the same share of the machine.
/// </summary>
/// <remarks>
/// BLOOM_BENCH_NETWORKS selects "sqlite", "cluster" or "four", BLOOM_BENCH_PARTS the rows whose titles have one of some texts, and
/// BLOOM_BENCH_SECONDS the duration of a row. With BLOOM_BENCH_BASELINE, a second table compares the rates with that earlier node's.
/// </remarks>
internal sealed class ReadersBenchmark(string name, Deployment network, NodeUnderTest follower, ReadChain chain)
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(PaymentLoad.SecondsOr(10)), Settling = TimeSpan.FromSeconds(2);

    public static async Task Run()
    {
        var alone = new NetworkPlan(Sealers: 1, MinBlockTimeMs: 100);
        await Measure("sqlite", settings => Deployment.OnSqlite(alone, settings));
        await Measure("cluster", settings => Deployment.OnPostgreSql(alone, settings));
        await Measure("four", settings => Deployment.OnSqlite(new(4, MinBlockTimeMs: 200), settings));
    }

    private static async Task Measure(string name, Func<string[], Task<Deployment>> start)
    {
        if (!RowFilter.HasNetwork(name)) return;
        await using var network = await start([Deployment.Untrusting, .. ReadLoad.Settings]);
        var chain = await Fill(network);
        var run = new ReadersBenchmark(name, network, await network.AddReader(ReadLoad.Settings), chain);
        await run.MeasureLoads();
        if (name == "sqlite" && Environment.GetEnvironmentVariable("BLOOM_BENCH_BASELINE") is { Length: > 0 } baseline)
            await run.CompareRates(await network.AddReader(ReadLoad.Settings, ["dotnet", baseline]));
    }

    /// <summary>Makes blocks of 1 000 payments. Every other payment goes to one shop.</summary>
    private static async Task<ReadChain> Fill(Deployment network)
    {
        using var shop = PrivateKey.Generate();
        await network.DivideCoins(30_000);
        var full = new List<int>();
        for (var count = 0; count < 20; count++)
        {
            Transaction[] payments =
                [.. Enumerable.Range(0, 1000).Select(i => network.Payers.Pay(i % 2 == 0 ? shop.Address : null))];
            await new PaymentLoad(network, payments, payments.Length).Run(connections: 1);
            var block = await network.ReadBlock(network.Entries[0], await network.ReadFinalHeight(network.Entries[0]));
            if (block.Transactions > payments.Length) full.Add(block.Height);
        }

        if (full.Count == 0) full.Add(await network.ReadFinalHeight(network.Entries[0]));
        return new ReadChain(full, shop.Address, network.Payers.Keys[0].Address);
    }

    private async Task MeasureLoads()
    {
        Console.WriteLine($"\n| {name}: readers | till, ms: control | till | liveness, ms: most | short reads, ms | next event, ms "
            + "| another caller's block, ms | private MB | answers/s | MB/s | refused | a refusal, ms: p99 | broken off | own blocks |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|---|---|---|---|---|---|");
        foreach (var node in new[] { follower, network.Entries[0] })
            await Load(node, ReadKind.Blocks, 2, ReadManner.WithToken);   // the warm-up
        foreach (var clients in (int[])[2, 8, 64, 256, 1000]) await MeasureRow(ReadKind.Blocks, clients);
        await MeasureRow(ReadKind.Blocks, 1000, ReadManner.WithoutToken);
        await MeasureRow(ReadKind.Blocks, 1000, ReadManner.Patient);
        foreach (var kind in Enum.GetValues<ReadKind>().Skip(1))
        {
            foreach (var clients in (int[])[2, 1000]) await MeasureRow(kind, clients);
        }
    }

    private async Task MeasureRow(ReadKind kind, int clients, ReadManner manner = ReadManner.WithToken)
    {
        var title = $"{kind}: {clients} {manner}";
        if (!RowFilter.HasPart(title)) return;
        var (_, control, _) = await Load(follower, kind, clients, manner);
        var (own, all) = (await CountOwnBlocks(), await network.Sum("bloom_miner_blocks"));
        var (load, till, megabytes) = await Load(network.Entries[0], kind, clients, manner);
        var share = (await CountOwnBlocks() - own) / (await network.Sum("bloom_miner_blocks") - all);
        Console.WriteLine($"| {title} | {control.Payments.Quantile(0.5):0} | {till.Payments.Quantile(0.5):0} "
            + $"| {till.Liveness.Quantile(1):0} | {till.ShortReads.Quantile(0.5):0} | {till.Events.Quantile(0.5):0} "
            + $"| {till.LongReads.Quantile(0.5):0} | {megabytes:0} | {load.Answers / load.Seconds:0} "
            + $"| {load.Bytes / load.Seconds / 1e6:0.0} | {load.Refused} "
            + $"| {(load.Refusals.Quantile(0.99) is > 0 and var refusal ? $"{refusal:0}" : "")} | {load.Broken} | {share:0.00} |");
    }

    private async Task<double> CountOwnBlocks() => (await network.FirstNode[0].ReadMetrics(network.Http)).Sum("bloom_miner_blocks");

    /// <summary>Returns the figures of the readers and the till, and the most private memory of a process of the sealer.</summary>
    private async Task<(ReadLoad, Till, double)> Load(NodeUnderTest read, ReadKind kind, int clients, ReadManner manner)
    {
        using CancellationTokenSource endReading = new(), endPaying = new();
        var till = new Till(network, chain) { LooksUpFunds = kind is ReadKind.Funds or ReadKind.FundsOfManyOutputs };
        var (load, megabytes) = (new ReadLoad(read, chain, kind, manner), 0.0);
        var reading = load.Run(clients, endReading.Token);
        await Task.Delay(Settling, TimeProvider.System);
        load.Restart();
        var paying = till.Run(endPaying.Token);
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Duration; await Task.Delay(Duration / 50, TimeProvider.System))
            megabytes = Math.Max(megabytes, network.FirstNode.Max(silo => PrivateMemory.MegabytesOf(silo.Process)));
        load.Stop();
        await endPaying.CancelAsync();
        await endReading.CancelAsync();
        await Task.WhenAll(reading, paying);
        return (load, till, megabytes);
    }

    /// <summary>Two clients read from two followers in turns, while nobody pays.</summary>
    private async Task CompareRates(NodeUnderTest baseline)
    {
        Console.WriteLine("\n| two readers, answers/s: median of three runs | the baseline | this version | ratio |\n|---|---|---|---|");
        foreach (var kind in (ReadKind[])[ReadKind.Blocks, ReadKind.History, ReadKind.Unspent])
        {
            var runs = new List<(double Before, double Now)>();
            for (var run = 0; run <= 3; run++) runs.Add((await Rate(baseline, kind), await Rate(follower, kind)));
            var (before, now) = (Median(runs.Skip(1).Select(run => run.Before)), Median(runs.Skip(1).Select(run => run.Now)));
            Console.WriteLine($"| {kind} | {before:0} | {now:0} | {now / before:0.00} |");
        }

        static double Median(IEnumerable<double> rates) => rates.Order().ElementAt(1);
    }

    private async Task<double> Rate(NodeUnderTest read, ReadKind kind)
    {
        using var end = new CancellationTokenSource(Duration / 2, TimeProvider.System);
        var load = new ReadLoad(read, chain, kind, ReadManner.WithToken);
        await load.Run(clients: 2, end.Token);
        load.Stop();
        return load.Answers / load.Seconds;
    }
}

/// <summary>What the readers ask for.</summary>
/// <param name="Heights">The heights of full blocks.</param>
/// <param name="Shop">An address with a long history.</param>
/// <param name="Account">An address with few outputs.</param>
internal sealed record ReadChain(IReadOnlyList<int> Heights, Hash256 Shop, Hash256 Account);
