using BloomCoin.Benchmarks.Payments;

namespace BloomCoin.Benchmarks.Comparison;

/// <summary>
/// Compares BloomCoin with Neo: four validators of each get the same payments, block time and warm-up, in turns. A payment is final when it
/// is final on all four. Every payment and balance is checked.
/// </summary>
/// <remarks>BLOOM_BENCH_PARTS selects "steady" or "burst". BLOOM_BENCH_BLOCK_MS gives slow cores longer blocks.</remarks>
internal sealed class NeoBenchmark(IContestant system, long[] balances)
{
    public const int MaxAmount = 10_000;

    private const int Runs = 3, Rate = 100, Burst = 20_000, BurstBlockMs = 2_000;

    /// <summary>The node optimises a method after 500 calls, and many methods are called once for each block.</summary>
    private const int WarmUpBlocks = 800;

    /// <summary>With short blocks on slow cores, Neo's validators sometimes stall. Such a run is printed, and begins again.</summary>
    private const int NeoAttempts = 3;

    private static readonly uint BlockMs = uint.TryParse(Environment.GetEnvironmentVariable("BLOOM_BENCH_BLOCK_MS"), out var ms) ? ms : 200;

    private readonly Random _random = new(1);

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

    public static async Task Run(string folder)
    {
        var parts = Environment.GetEnvironmentVariable("BLOOM_BENCH_PARTS") ?? "steady,burst";
        Console.WriteLine("| load | system | final/s | final, ms: p50 | p99 | blocks/s | cores of a validator | MB |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|");
        for (var run = 0; run < Runs && parts.Contains("steady", StringComparison.Ordinal); run++)
            await Compare($"{Rate} a second, blocks of {BlockMs} ms", folder, BlockMs, Payers.Count, one => one.MeasureSteady());
        if (parts.Contains("burst", StringComparison.Ordinal))
            await Compare($"a burst of {Burst}, blocks of {BurstBlockMs} ms", folder, BurstBlockMs, Burst, one => one.MeasureBurst());
    }

    private static async Task Compare(string title, string folder, uint blockMs, int coins, Func<NeoBenchmark, Task<double[]>> measure)
    {
        double[]? theirs = null;
        for (var attempt = 0; attempt < NeoAttempts && theirs is null; attempt++)
            theirs = await Measure("Neo", NeoContestant.Start(folder, blockMs));
        if (theirs is not null && await Measure("BloomCoin", BloomContestant.Start(blockMs, coins)) is { } ours)
            Print("relative to Neo", ours.Zip(theirs, (one, other) => one / other));
        else
            Environment.ExitCode = 1;

        async Task<double[]?> Measure(string name, Task<IContestant> starting)
        {
            try
            {
                await using var system = await starting;
                var run = new NeoBenchmark(system, await system.ReadBalances(0));
                var figures = await measure(run);
                await run.CheckBalances();
                Print(system.Name, figures);
                return figures;
            }
            catch (TimeoutException stall)
            {
                Console.WriteLine($"| {title} | {name} | {stall.Message}. On slow cores, raise BLOOM_BENCH_BLOCK_MS |");
                return null;
            }
        }

        void Print(string name, IEnumerable<double> figures) =>
            Console.WriteLine($"| {title} | {name} | {string.Join(" | ", figures.Select(one => one < 10 ? $"{one:0.00}" : $"{one:0}"))} |");
    }

    /// <summary>The load rises while .NET compiles the hot methods of both systems.</summary>
    private async Task<double[]> MeasureSteady()
    {
        int[] rates = [Rate / 10, Rate / 5, Rate / 2, Rate];
        var seconds = (int)(WarmUpBlocks * BlockMs / 1000 / rates.Length);
        foreach (var rate in rates) await Pay(seconds * rate, together: 1, rate);
        return await Pay(PaymentLoad.SecondsOr(30) * Rate, together: 1, Rate);
    }

    private async Task<double[]> MeasureBurst()
    {
        await Pay(Burst / 2, together: 100, perSecond: null);
        return await Pay(Burst, together: 100, perSecond: null);
    }

    /// <summary>Runs a load, and returns the figures of its row.</summary>
    private async Task<double[]> Pay(int count, int together, int? perSecond)
    {
        var orders = DrawOrders().Take(count).ToArray();
        foreach (var (payer, payee, amount) in orders)
        {
            balances[payer] -= amount + system.Fee;
            balances[payee] += amount;
        }

        var load = system.Sign(orders, together);
        if (perSecond is not null) (load.LookEvery, load.StallTimeout) = (TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(20));
        await load.Run(connections: perSecond is null ? 8 : 64, perSecond);
        var (megabytes, seconds, final) = (system.Memory / 1e6, load.Duration.TotalSeconds, await load.ReadFinal());
        var cores = load.Processes.Average(process => process.Cores);
        return [count / seconds, final.Quantile(0.5), final.Quantile(0.99), (load.Steps.Count - 1) / seconds, cores, megabytes];
    }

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
