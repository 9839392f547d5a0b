using BloomCoin.Benchmarks.Payments;
using BloomCoin.Benchmarks.Sync;

namespace BloomCoin.Benchmarks.Comparison;

/// <summary>
/// Compares BloomCoin with Neo, or with an earlier release: four validators of each get the same payments, block time and warm-up, in
/// turns. A payment is final when it is final on all four. Every payment and balance is checked.
/// </summary>
/// <remarks>
/// The speed of a machine drifts within minutes. So both systems stay warm, and the processes of one are paused while the other has its
/// turn. BLOOM_BENCH_PARTS selects "steady", "burst" or "capacity". BLOOM_BENCH_BLOCK_MS gives slow cores longer blocks.
/// </remarks>
internal sealed class NeoBenchmark(IContestant system, long[] balances)
{
    public const int MaxAmount = 10_000;

    private const int Runs = 3, Rate = 100, Burst = 20_000, BurstBlockMs = 2_000;

    /// <summary>The node optimises a method after 500 calls, and many methods are called once for each block.</summary>
    private const int WarmUpBlocks = 800;

    /// <summary>The seconds of load after a pause that are not measured.</summary>
    private const int SettlingSeconds = 5;

    /// <summary>The payments in a request of the part capacity, the p99 below which a system holds a rate, and BloomCoin's coins.</summary>
    private const int Together = 20, HeldBelowMs = 1000, CapacityCoins = 20_000;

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
        Console.WriteLine("| load | system | final/s | final, ms: p50 | p99 | blocks/s | cores of a validator | resident MB | private MB "
            + "| KB that it writes for a payment |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|---|---|");
        try
        {
            var (isSteady, isRising) = (RowFilter.HasPart("steady"), RowFilter.HasPart("capacity"));
            if (RowFilter.HasPart("burst")) await CompareBurst(rival);
            if (isSteady || isRising) await CompareWarm(rival, isSteady, isRising);
        }
        catch (TimeoutException stall)
        {
            Console.WriteLine($"{stall.Message}. On slow cores, try again, or raise BLOOM_BENCH_BLOCK_MS.");
            Environment.ExitCode = 1;
        }
    }

    /// <remarks>Neo starts second, so that its pauses stay below the minute after which it drops a silent peer.</remarks>
    private static async Task CompareWarm(Rival rival, bool isSteady, bool isRising)
    {
        var coins = isRising ? CapacityCoins : Payers.Count;
        await using var bloom = await BloomContestant.Start(BlockMs, coins);
        var warming = WarmUp(bloom);
        await Task.WhenAny(warming, Task.Delay(HeadStart, TimeProvider.System));
        await using var other = await rival(BlockMs, coins);
        var (theirs, ours) = (await WarmUp(other), await warming);
        if (isSteady)
        {
            for (var run = 0; run < Runs; run++)
                Print($"{Rate} a second, blocks of {BlockMs} ms", await theirs.TakeTurn(), await ours.TakeTurn());
            await Task.WhenAll(other.Processes.Concat(bloom.Processes).Select(process => process.Continue()));
            await theirs.CheckBalances();
            await ours.CheckBalances();
            await Task.WhenAll(theirs.Pause(), ours.Pause());
        }

        if (isRising) await CompareCapacity(theirs, ours);
    }

    private static async Task CompareBurst(Rival rival) => Print(
        $"a burst of {Burst}, blocks of {BurstBlockMs} ms",
        await MeasureBurst(rival(BurstBlockMs, Burst)),
        await MeasureBurst(BloomContestant.Start(BurstBlockMs, Burst)));

    /// <summary>Raises the load in steps. The systems take turns, and each leaves at the first rate that it does not hold.</summary>
    private static async Task CompareCapacity(NeoBenchmark theirs, NeoBenchmark ours)
    {
        List<NeoBenchmark> holding = [theirs, ours];
        for (var rate = FirstRate; holding.Count > 0; rate += Rate * (1 + (rate / 600)))
        {
            foreach (var run in holding.ToList())
            {
                if (!await run.Holds(rate)) holding.Remove(run);
            }
        }

        Console.WriteLine($"The highest rate with a p99 below {HeldBelowMs} ms: {theirs.Name} {theirs._held}, {ours.Name} {ours._held}; "
            + $"relative to {theirs.Name} {(double)ours._held / theirs._held:0.0}");
    }

    private static void Print(string title, Row theirs, Row ours)
    {
        var ratios = new Row($"relative to {theirs.Name}", [.. ours.Figures.Zip(theirs.Figures, (one, other) => one / other)]);
        foreach (var row in new[] { theirs, ours, ratios }) row.Print(title);
    }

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

    private async Task<Row> TakeTurn()
    {
        await Task.WhenAll(system.Processes.Select(process => process.Continue()));
        await Pay(SettlingSeconds * Rate / 5, together: 1, Rate / 5);
        var row = await Pay(PaymentLoad.SecondsOr(30) * Rate, together: 1, Rate);
        await Pause();
        return row;
    }

    /// <summary>Takes a turn at one rate. After a system's last turn, its balances are checked, unless it has stalled.</summary>
    private async Task<bool> Holds(int rate)
    {
        var title = $"{rate} a second, {Together} in a request";
        await Task.WhenAll(system.Processes.Select(process => process.Continue()));
        try
        {
            await Pay(SettlingSeconds * Rate, Together, Rate);
            var row = await Pay(PaymentLoad.SecondsOr(30) * rate, Together, rate);
            row.Print(title);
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
        return new(Name, [count / seconds, final.Quantile(0.5), final.Quantile(0.99), blocks / seconds, cores, .. megabytes, kilobytes]);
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

    private sealed record Row(string Name, double[] Figures)
    {
        public double P99 => Figures[2];

        public void Print(string title) =>
            Console.WriteLine($"| {title} | {Name} | {string.Join(" | ", Figures.Select(one => one < 10 ? $"{one:0.00}" : $"{one:0}"))} |");
    }
}
