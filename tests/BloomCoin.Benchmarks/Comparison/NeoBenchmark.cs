using BloomCoin.Benchmarks.Payments;
using BloomCoin.Benchmarks.Sync;

namespace BloomCoin.Benchmarks.Comparison;

/// <summary>
/// Compares BloomCoin with Neo, or with an earlier release: four validators of each get the same payments, block time and warm-up, in
/// turns. A payment is final when it is final on all four. Every payment and balance is checked.
/// </summary>
/// <remarks>
/// The speed of a machine drifts within minutes. So both systems stay warm, and the processes of one are paused while the other has its
/// turn. Each result is the median of three runs, with their range. BLOOM_BENCH_PARTS selects "burst", "steady", "cost" or "capacity".
/// BLOOM_BENCH_BLOCK_MS gives slow cores longer blocks.
/// </remarks>
internal sealed class NeoBenchmark(IContestant system, long[] balances)
{
    public const int MaxAmount = 10_000;

    private const int Runs = 3, Rate = 100, CostRate = 800, Burst = 20_000, BurstBlockMs = 2_000;

    /// <summary>The node optimises a method after 500 calls, and many methods are called once for each block.</summary>
    private const int WarmUpBlocks = 800;

    /// <summary>The seconds of load after a pause that are not measured.</summary>
    private const int SettlingSeconds = 5;

    /// <summary>The payments in a request at higher rates, the p99 below which a system holds a rate, and BloomCoin's coins.</summary>
    private const int Together = 20, HeldBelowMs = 1000, ManyCoins = 20_000;

    private static readonly uint BlockMs = uint.TryParse(Environment.GetEnvironmentVariable("BLOOM_BENCH_BLOCK_MS"), out var ms) ? ms : 200;

    private static readonly int FirstRate = int.TryParse(Environment.GetEnvironmentVariable("BLOOM_BENCH_RATE"), out var set) ? set : Rate;

    /// <summary>Neo's light first half of the warm-up runs beside BloomCoin's second half. Nothing is measured meanwhile.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(WarmUpBlocks * BlockMs / 2);

    private readonly Random _random = new(1);

    /// <summary>The highest rate that the system has held.</summary>
    private int _held;

    /// <summary>Starts the other system, with a block time and the coins that BloomCoin's payers get.</summary>
    private delegate Task<IContestant> Rival(uint blockMs, int coins);

    private string Name => system.Name;

    /// <summary>Returns what to do if a folder does not have Neo's node; null if it has.</summary>
    public static string? FindLack(string? folder)
    {
        var missing = NeoValidator.RequiredFiles.FirstOrDefault(file => folder is null || !File.Exists(Path.Combine(folder, file)));
        return missing is null ? null : $"""
            {(folder is null ? "it needs a folder with Neo's node" : $"{folder} has no {missing}")}.
            Unpack neo-cli 3.10 and its plugins from https://github.com/neo-project/neo-node/releases into one folder, so that it has
            {string.Join(", ", NeoValidator.RequiredFiles)}.
            Install LevelDB (libleveldb-dev on Debian), and run: ./dev bench neo --neo FOLDER
            """;
    }

    public static Task Run(string folder) => Run((blockMs, _) => NeoContestant.Start(folder, blockMs));

    /// <param name="baseline">See <see cref="NetworkPlan.Baseline"/>.</param>
    public static Task RunBeside(string baseline) => Run((blockMs, coins) => BloomContestant.Start(blockMs, coins, baseline));

    private static async Task Run(Rival rival)
    {
        Console.WriteLine(Row.Header);
        try
        {
            if (RowFilter.HasPart("burst")) await CompareBurst(rival);
            if (RowFilter.HasPart("steady")) await WhenWarm(rival, Payers.Count, (theirs, ours) => CompareAt(Rate, 1, theirs, ours));
            if (RowFilter.HasPart("cost")) await WhenWarm(rival, ManyCoins, (theirs, ours) => CompareAt(CostRate, Together, theirs, ours));
            if (RowFilter.HasPart("capacity")) await CompareCapacity(rival);
        }
        catch (TimeoutException stall)
        {
            Console.WriteLine($"{stall.Message}. On slow cores, try again, or raise BLOOM_BENCH_BLOCK_MS.");
            Environment.ExitCode = 1;
        }
    }

    /// <summary>Starts both systems, warms them up, and compares them. Both are paused when the comparison begins.</summary>
    /// <remarks>Neo starts second, so that its pauses stay below the minute after which it drops a silent peer.</remarks>
    private static async Task WhenWarm(Rival rival, int coins, Func<NeoBenchmark, NeoBenchmark, Task> compare)
    {
        await using var bloom = await BloomContestant.Start(BlockMs, coins);
        var warming = WarmUp(bloom);
        await Task.WhenAny(warming, Task.Delay(HeadStart, TimeProvider.System));
        await using var other = await rival(BlockMs, coins);
        await compare(await WarmUp(other), await warming);
    }

    private static async Task CompareAt(int rate, int together, NeoBenchmark theirs, NeoBenchmark ours)
    {
        var runs = new List<(Row, Row)>();
        while (runs.Count < Runs) runs.Add((await theirs.TakeTurn(rate, together), await ours.TakeTurn(rate, together)));
        Row.Compare(TitleOf(rate, together), runs);
        await Task.WhenAll(theirs.Continue(), ours.Continue());
        await theirs.CheckBalances();
        await ours.CheckBalances();
    }

    private static async Task CompareBurst(Rival rival)
    {
        var runs = new List<(Row, Row)>();
        while (runs.Count < Runs)
            runs.Add((await MeasureBurst(rival(BurstBlockMs, Burst)), await MeasureBurst(BloomContestant.Start(BurstBlockMs, Burst))));
        Row.Compare($"a burst of {Burst}, blocks of {BurstBlockMs} ms", runs);
    }

    /// <summary>Raises the load in steps. The systems take turns, and each leaves at the first rate that it does not hold.</summary>
    /// <remarks>Each run has new networks, because a system may not recover from its last rate.</remarks>
    private static async Task CompareCapacity(Rival rival)
    {
        var runs = new List<(NeoBenchmark Theirs, NeoBenchmark Ours)>();
        while (runs.Count < Runs) await WhenWarm(rival, ManyCoins, Raise);
        var (other, own) = (runs[0].Theirs.Name, runs[0].Ours.Name);
        Console.WriteLine($"The highest rate with a p99 below {HeldBelowMs} ms: "
            + $"{other} {Row.Summarise(runs.Select(run => (double)run.Theirs._held))}, "
            + $"{own} {Row.Summarise(runs.Select(run => (double)run.Ours._held))}; "
            + $"relative to {other} {Row.Summarise(runs.Select(run => (double)run.Ours._held / run.Theirs._held))}");

        async Task Raise(NeoBenchmark theirs, NeoBenchmark ours)
        {
            runs.Add((theirs, ours));
            List<NeoBenchmark> holding = [theirs, ours];
            for (var rate = FirstRate; holding.Count > 0; rate += Rate * (1 + (rate / 600)))
            {
                foreach (var run in holding.ToList())
                {
                    if (!await run.Holds(rate)) holding.Remove(run);
                }
            }
        }
    }

    private static string TitleOf(int rate, int together) => $"{rate} a second, {together} in a request, blocks of {BlockMs} ms";

    /// <summary>Raises the load while .NET compiles the hot methods, and then pauses the system.</summary>
    private static async Task<NeoBenchmark> WarmUp(IContestant system)
    {
        var run = new NeoBenchmark(system, await system.ReadBalances(0));
        int[] rates = [Rate / 10, Rate / 5, Rate / 2, Rate];
        var seconds = (int)(WarmUpBlocks * BlockMs / 1000 / rates.Length);
        foreach (var rate in rates) await run.Pay(seconds * rate, together: 1, rate);
        await run.Pause();
        return run;
    }

    private static async Task<Row> MeasureBurst(Task<IContestant> starting)
    {
        await using var system = await starting;
        var run = new NeoBenchmark(system, await system.ReadBalances(0));
        await run.Pay(Burst / 2, together: 100, perSecond: null);
        var row = await run.Pay(Burst, together: 100, perSecond: null);
        await run.CheckBalances();
        return row;
    }

    private async Task<Row> TakeTurn(int rate, int together)
    {
        await Continue();
        await Pay(SettlingSeconds * rate / 5, together, rate / 5);
        var row = await Pay(PaymentLoad.SecondsOr(30) * rate, together, rate);
        await Pause();
        return row;
    }

    /// <summary>Takes a turn at one rate. After a system's last turn, its balances are checked, unless it has stalled.</summary>
    private async Task<bool> Holds(int rate)
    {
        var title = TitleOf(rate, Together);
        await Continue();
        try
        {
            await Pay(SettlingSeconds * Rate, Together, Rate);
            var row = await Pay(PaymentLoad.SecondsOr(30) * rate, Together, rate);
            Row.Print(title, row);
            if (row.P99 < HeldBelowMs) _held = rate;
            else await CheckBalances();
        }
        catch (TimeoutException stall)
        {
            Console.WriteLine($"| {title} | {stall.Message} |");
        }

        await Pause();
        return _held == rate;
    }

    private Task Continue() => Task.WhenAll(system.Processes.Select(process => process.Continue()));

    private Task Pause() => Task.WhenAll(system.Processes.Select(process => process.Pause()));

    /// <summary>Runs a load, and returns its row.</summary>
    private async Task<Row> Pay(int count, int together, int? perSecond)
    {
        var orders = DrawOrders().Take(count).ToArray();
        foreach (var (payer, payee, amount) in orders)
        {
            balances[payer] -= amount + system.Fee;
            balances[payee] += amount;
        }

        var load = system.Sign(orders, together);
        if (perSecond is not null) (load.LookEvery, load.StallTimeout) = (TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(20));
        var written = CountWritten();
        await load.Run(connections: perSecond is null ? 8 : 64, perSecond);
        var kilobytes = (CountWritten() - written) / 1000.0 / IContestant.Validators / count;
        double[] megabytes = [system.Processes.Average(one => one.WorkingSet) / 1e6, system.Processes.Average(PrivateMemory.MegabytesOf)];
        var (seconds, final) = (load.Duration.TotalSeconds, await load.ReadFinal());
        var (blocks, cores) = (load.Steps.Count - 1, load.Processes.Average(process => process.Cores));
        double[] costs = [cores, .. megabytes, cores * seconds * 1000 / count, kilobytes];
        return new(Name, [count / seconds, final.Quantile(0.5), final.Quantile(0.99), blocks / seconds, .. costs]);
    }

    private long CountWritten() => AgedBenchmark.Counters.Of([.. system.Processes.Select(process => $"{process.Id}")], size: 0).Flushed;

    /// <summary>Each round has all accounts in a new order, because a fixed order would always miss Neo's cache of keys.</summary>
    private IEnumerable<Order> DrawOrders()
    {
        int[] payers = [.. Enumerable.Range(0, Payers.Count)];
        while (true)
        {
            _random.Shuffle(payers);
            foreach (var payer in payers)
                yield return new Order(payer, (payer + _random.Next(1, payers.Length)) % payers.Length, _random.Next(1000, MaxAmount));
        }
    }

    private async Task CheckBalances()
    {
        foreach (var read in await Task.WhenAll(Enumerable.Range(0, IContestant.Validators).Select(system.ReadBalances)))
        {
            if (!read.SequenceEqual(balances)) throw new InvalidDataException($"a validator of {system.Name} has wrong balances");
        }
    }
}
