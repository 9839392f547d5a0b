using BloomCoin.Benchmarks.Payments;
using BloomCoin.Benchmarks.Sync;

namespace BloomCoin.Benchmarks.Comparison;

/// <summary>
/// Compares BloomCoin with Neo, or with an earlier release: four validators of each get the same payments, block time and warm-up, in
/// turns. A payment is final when it is final on all four. Every payment and balance is checked.
/// </summary>
/// <remarks>
/// The speed of a machine drifts within minutes. So both systems stay warm, and the processes of one are paused while the other has its
/// turn. Each result is the median of three runs on new networks, with their range. BLOOM_BENCH_PARTS selects "burst", "steady", "cost" or
/// "capacity". BLOOM_BENCH_BLOCK_MS gives slow cores longer blocks.
/// </remarks>
internal sealed class NeoBenchmark(IContestant system, long[] balances)
{
    public const int MaxAmount = 10_000;

    private const int Runs = 3, Rate = 100, CostRate = 600, Burst = 20_000, BurstBlockMs = 2_000;

    /// <summary>How often a run begins again, because a system has stalled before the rising load.</summary>
    private const int Repeats = 5;

    /// <summary>The node optimises a method after 500 calls, and many methods are called once for each block.</summary>
    private const int WarmUpBlocks = 800;

    /// <summary>The seconds of load after a pause that are not measured.</summary>
    private const int SettlingSeconds = 5;

    /// <summary>The payments in a request at higher rates, the p99 below which a system holds a rate, and BloomCoin's coins.</summary>
    private const int Together = 20, HeldBelowMs = 1000, ManyCoins = 20_000;

    private static readonly uint BlockMs = uint.TryParse(Environment.GetEnvironmentVariable("BLOOM_BENCH_BLOCK_MS"), out var ms) ? ms : 200;

    private static readonly int FirstRate = int.TryParse(Environment.GetEnvironmentVariable("BLOOM_BENCH_RATE"), out var set) ? set : Rate;

    /// <summary>The rates of the warm-up. Both systems take the light ones at the same time, and the others in turns.</summary>
    private static readonly int[] LightRates = [Rate / 10, Rate / 5], HeavyRates = [Rate / 2, Rate];

    /// <summary>The loads whose costs are compared. The second is a step of the rising load, which Neo holds on two cores.</summary>
    private static readonly Load Steady = new(Rate, Together: 1), Cost = new(CostRate, Together);

    private readonly Random _random = new(1);
    private readonly Dictionary<Load, Row> _rows = [];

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
            if (RowFilter.HasPart("steady") || RowFilter.HasPart("cost") || RowFilter.HasPart("capacity")) await CompareWarm(rival);
        }
        catch (TimeoutException stall)
        {
            Console.WriteLine($"{stall.Message}. On slow cores, try again, or raise BLOOM_BENCH_BLOCK_MS.");
            Environment.ExitCode = 1;
        }
    }

    /// <remarks>Each run has new networks, because a system may not recover from its highest rate.</remarks>
    private static async Task CompareWarm(Rival rival)
    {
        var runs = new List<(NeoBenchmark Theirs, NeoBenchmark Ours)>();
        for (var repeats = 0; runs.Count < Runs;)
        {
            try
            {
                runs.Add(await RunWarm(rival));
            }
            catch (TimeoutException stall) when (++repeats <= Repeats)
            {
                Console.WriteLine($"| the run begins again | {stall.Message} |");
            }
        }

        Console.WriteLine($"\nThe median of {Runs} runs, with their range:\n\n{Row.Header}");
        foreach (var load in (Load[])[Steady, Cost])
        {
            var both = runs.FindAll(run => run.Theirs._rows.ContainsKey(load) && run.Ours._rows.ContainsKey(load));
            var title = both.Count == Runs ? load.Title : $"{load.Title}; only {both.Count} of the runs have reached it";
            if (both.Count > 0) Row.Compare(title, both.ConvertAll(run => (run.Theirs._rows[load], run.Ours._rows[load])));
        }

        if (!RowFilter.HasPart("capacity")) return;
        var (other, own) = (runs[0].Theirs.Name, runs[0].Ours.Name);
        Console.WriteLine($"\nThe highest rate with a p99 below {HeldBelowMs} ms: "
            + $"{other} {Row.Summarise(runs.Select(run => (double)run.Theirs._held))}, "
            + $"{own} {Row.Summarise(runs.Select(run => (double)run.Ours._held))}; "
            + $"relative to {other} {Row.Summarise(runs.Select(run => (double)run.Ours._held / run.Theirs._held))}");
    }

    /// <summary>
    /// Starts both systems, warms them up, and gives them the steady load in turns. Then raises the load in steps, until each system has
    /// met a rate that it does not hold.
    /// </summary>
    /// <remarks>Neo starts second, and no turn takes a minute, because Neo then drops a silent peer.</remarks>
    private static async Task<(NeoBenchmark Theirs, NeoBenchmark Ours)> RunWarm(Rival rival)
    {
        await using var bloom = await BloomContestant.Start(BlockMs, ManyCoins);
        var ours = new NeoBenchmark(bloom, await bloom.ReadBalances(0));
        await ours.Pause();
        await using var other = await rival(BlockMs, ManyCoins);
        var theirs = new NeoBenchmark(other, await other.ReadBalances(0));
        List<NeoBenchmark> holding = [theirs, ours];
        await Task.WhenAll(holding.Select(run => run.WarmUp(LightRates)));
        foreach (var rate in HeavyRates)
        {
            foreach (var run in holding) await run.WarmUp(rate);
        }

        foreach (var run in RowFilter.HasPart("steady") ? holding : []) await run.TakeTurn(Steady);
        var last = RowFilter.HasPart("capacity") ? int.MaxValue : RowFilter.HasPart("cost") ? CostRate : 0;
        for (var rate = FirstRate; holding.Count > 0 && rate <= last; rate += Rate * (1 + (rate / 600)))
        {
            foreach (var run in holding.ToList())
            {
                if (!await run.Holds(new Load(rate, Together))) holding.Remove(run);
            }
        }

        return (theirs, ours);
    }

    private static async Task CompareBurst(Rival rival)
    {
        var runs = new List<(Row, Row)>();
        while (runs.Count < Runs)
            runs.Add((await MeasureBurst(rival(BurstBlockMs, Burst)), await MeasureBurst(BloomContestant.Start(BurstBlockMs, Burst))));
        Row.Compare($"a burst of {Burst}, blocks of {BurstBlockMs} ms", runs);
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

    /// <summary>Pays at each rate for its share of the warm-up, while .NET compiles the hot methods. Then pauses the system.</summary>
    private async Task WarmUp(params int[] rates)
    {
        var seconds = (int)(WarmUpBlocks * BlockMs / 1000 / (LightRates.Length + HeavyRates.Length));
        await Continue();
        foreach (var rate in rates) await Pay(seconds * rate, together: 1, rate);
        await Pause();
    }

    private async Task<Row> TakeTurn(Load load)
    {
        await Continue();
        var settling = Math.Min(Rate, load.Rate / 5);
        await Pay(SettlingSeconds * settling, load.Together, settling);
        var row = _rows[load] = await Pay(PaymentLoad.SecondsOr(30) * load.Rate, load.Together, load.Rate);
        Row.Print(load.Title, row);
        if (load == Steady || load == Cost || row.P99 >= HeldBelowMs) await CheckBalances();
        await Pause();
        return row;
    }

    /// <summary>Takes a turn at one rate. After a system's last turn, its balances are checked, unless it has stalled.</summary>
    private async Task<bool> Holds(Load load)
    {
        try
        {
            if ((await TakeTurn(load)).P99 < HeldBelowMs) _held = load.Rate;
        }
        catch (TimeoutException stall)
        {
            Console.WriteLine($"| {load.Title} | {stall.Message} |");
            await Pause();
        }

        return _held == load.Rate;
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

    /// <summary>The payments a second and in a request.</summary>
    private sealed record Load(int Rate, int Together)
    {
        public string Title => $"{Rate} a second, {Together} in a request, blocks of {BlockMs} ms";
    }
}
