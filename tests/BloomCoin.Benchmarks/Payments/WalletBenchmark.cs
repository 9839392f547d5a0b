using System.Diagnostics;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Testing;
using BloomCoin.Wallet;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>Measures what one address can pay until it is final, at one sealer. Each figure is the median of three turns.</summary>
/// <remarks>
/// BLOOM_BENCH_PARTS selects rows by their titles, such as "one coin", "1000 calls, http" or "large". BLOOM_BENCH_BASELINE names the
/// BloomCoin.Node.dll of an earlier release, whose wallet is then the baseline with many coins, over HTTP at the same node.
/// </remarks>
internal sealed class WalletBenchmark(Deployment network, NodeApi api, BloomWallet bank)
{
    private const ulong Coin = Constants.UnitsPerBloom;

    private const int ManyCoins = 200;

    private const int Payees = 2000, SmallCoins = 60_000, Batched = 15_000, Turns = 3;

    private static readonly Load[] OneCoin =
    [
        .. from overOrleans in (bool[])[false, true]
           from shape in ((int Programs, int Threshold)[])[(1, 1), (4, 1), (1, 2)]
           select new Load("one coin", overOrleans, shape.Programs, shape.Threshold, 100),
    ];

    private static readonly Load[] ManyCalls =
        [.. OneCoin.Where(load => load.Programs == 1).Select(load => load with { Part = "1000 calls", Calls = 1000 })];

    /// <summary>A load is measured in the last two of its first five seconds. A baseline with many coins needs no such start.</summary>
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(3), End = Start + TimeSpan.FromSeconds(2);
    private static readonly TimeSpan BaselineStart = TimeSpan.FromSeconds(1);

    private readonly OneKeyLoad.Run? _release = Environment.GetEnvironmentVariable("BLOOM_BENCH_BASELINE") is { } program
        ? OneKeyLoad.WithLibrariesIn(Path.GetDirectoryName(Path.GetFullPath(program))!)
        : null;

    public static async Task Run()
    {
        Load[] oneCoin = Select(OneCoin), manyCalls = Select(ManyCalls);
        if (oneCoin.Length + manyCalls.Length > 0)
        {
            await using var network = await Deployment.OnSqlite(new(Sealers: 1, MinBlockTimeMs: 200));
            using var api = new NodeApi(new Uri(network.Entries[0].Api(""), "/"), Deployment.Token, TimeProvider.System);
            using var key = PrivateKey.Generate();
            using var bank = new BloomWallet(api, key);
            if (manyCalls.Length > 0) await network.DivideCoins(Batched);
            var benchmark = new WalletBenchmark(network, api, bank);
            await benchmark.Prepare(key.Address);
            await benchmark.Compare(oneCoin, $"{ManyCoins} coins", benchmark.MeasureManyCoins);
            await benchmark.Compare(manyCalls, "signed batches", benchmark.MeasureBatches);
        }

        if (RowFilter.HasPart("large")) await MeasureLargeOrders();

        static Load[] Select(Load[] loads) => Array.FindAll(loads, load => RowFilter.HasPart(load.Title));
    }

    private static double Median(IEnumerable<double> turns) => turns.Order().ElementAt(Turns / 2);

    /// <summary>The baseline of joining is an order with a fixed fee, for which the wallet joins 999 coins at a time.</summary>
    private static async Task MeasureLargeOrders()
    {
        await using var network = await Deployment.OnSqlite(new(Sealers: 1));
        var (node, treasury) = (await network.Entries[0].Client(), network.Payers.Treasury);
        using var supplier = PrivateKey.Generate();
        var small = new Payee(supplier.Address, 1000);
        Console.WriteLine("| large order, over Orleans with blocks of 2 s | result |\n|---|---|");
        var forMany = await Time(coins: 1, new(Enumerable.Repeat(small, Payees)));
        Console.WriteLine($"| for {Payees} payees | {Payees / forMany:0} payees a second |");

        var large = new WalletOrder(small with { Amount = (ulong)(SmallCoins - 100) * Coin });
        var parallel = await Time(SmallCoins, large);
        var chained = await Time(SmallCoins, large with { Fee = PaymentFee.Fixed(Payment.MaxLength) });
        Console.WriteLine($"| {SmallCoins} coins | {parallel:0.0} s; with large joins {chained:0.0} s; ratio {chained / parallel:0.0} |");

        // Returns the seconds in which a new key with some coins pays an order.
        async Task<double> Time(int coins, WalletOrder order)
        {
            using var key = PrivateKey.Generate();
            using var funding = node.OpenWallet(treasury);
            await funding.Pay($"{key.Address}", new WalletOrder(Enumerable.Repeat(new Payee(key.Address, Coin), coins)));
            using var wallet = node.OpenWallet(key);
            var watch = Stopwatch.StartNew();
            await wallet.Pay("large", order);
            return watch.Elapsed.TotalSeconds;
        }
    }

    /// <summary>Gives the bank a coin that the signed batches do not use, and lets the network adopt the rule of signers.</summary>
    private async Task Prepare(Hash256 address)
    {
        var genesis = network.Payers.Network.GenesisTransaction!;
        var last = new OutPoint(genesis.Id, (uint)genesis.Outputs.Count - 1);
        var gift = Transaction.Create([new(last, default)], [new(genesis.Outputs[^1].Amount - Payers.Fee, address)]);
        await api.Submit(network.Payers.Treasury.Sign(gift), default);
        var change = new NetworkChangeFacts { Signers = true };
        await api.Post("proposals", change, ApiJson.Default.NetworkChangeFacts, ApiJson.Default.ProposalFacts, default);
        await Eventually.True("the network has the rule of signers", async () => (await ReadFunds(address)).CanSetSigners == true);
    }

    private async Task Compare(Load[] loads, string baseline, Func<Load, Task<double>> measureBaseline)
    {
        if (loads.Length == 0) return;
        await Measure(loads[^1], coins: 1, Start, End);   // compiles the node and the wallets
        await measureBaseline(loads[0]);

        Console.WriteLine($"| load | orders a second | {baseline} | ratio | its range | coins after the load |\n|---|---|---|---|---|---|");
        foreach (var load in loads)
        {
            var (turns, coins) = (new List<(double Rate, double Baseline)>(), "");
            for (var left = Turns; left > 0; left--)
            {
                var other = await measureBaseline(load);
                turns.Add((await Measure(load, coins: 1, Start, End, left > 1 ? null : text => coins = text), other));
            }

            var ratios = turns.ConvertAll(turn => turn.Rate / turn.Baseline);
            var (rate, compared) = (Median(turns.Select(turn => turn.Rate)), Median(turns.Select(turn => turn.Baseline)));
            Console.WriteLine($"| {load.Title} | {rate:0} | {compared:0} "
                + $"| {Median(ratios):0.00} | {ratios.Min():0.00} to {ratios.Max():0.00} | {coins} |");
        }

        Console.WriteLine();
    }

    private async Task<double> MeasureManyCoins(Load load)
    {
        var end = BaselineStart + (End - Start);
        if (_release is null) return await Measure(load, ManyCoins, BaselineStart, end);
        using var key = PrivateKey.Generate();
        var file = Path.Combine(Path.GetDirectoryName(network.NetworkFile)!, $"{key.Address}.key");
        KeyFile.Create(file, key);
        await Fund(key.Address, ManyCoins);
        return await _release(api.Address, Deployment.Token, file, load.Programs, load.Calls, BaselineStart, end);
    }

    /// <summary>Returns the final payments a second of many owners. They have one input, and are signed before the clock runs.</summary>
    private async Task<double> MeasureBatches(Load load)
    {
        var batches = new PaymentLoad(network, [.. network.Payers.Pay(Batched)], together: 500)
        {
            LookEvery = TimeSpan.FromMilliseconds(20),
        };
        await batches.Run(connections: 4);
        return Batched / batches.Duration.TotalSeconds;
    }

    /// <summary>Returns the rate of a new address. It has <paramref name="coins"/> coins for each signature that it needs.</summary>
    private async Task<double> Measure(Load load, int coins, TimeSpan from, TimeSpan until, Action<string>? reportCoins = null)
    {
        var keys = Enumerable.Range(0, (2 * load.Threshold) - 1).Select(_ => PrivateKey.Generate()).ToList();
        var address = keys[0].Address;
        await Fund(address, coins * load.Threshold);
        if (load.Threshold > 1)
        {
            using var first = new BloomWallet(api, keys[0]);
            await first.ChangeSigners(new SignerSet(load.Threshold, keys.Select(key => key.PublicKey)), keys);
        }

        var client = load.OverOrleans ? await network.Entries[0].Client() : null;
        var apis = Enumerable.Range(0, load.Programs).Select(_ => new NodeApi(api.Address, Deployment.Token, TimeProvider.System)).ToList();
        var wallets = apis.ConvertAll(own => client?.OpenWallet(address, keys) ?? new BloomWallet(own, address, keys));
        var rate = await OneKeyLoad.Measure(wallets, load.Calls, from, until);
        reportCoins?.Invoke(await PayUntilCoinsStay(wallets, address));
        foreach (var owned in (IDisposable[])[.. wallets, .. apis, .. keys]) owned.Dispose();
        return rate;
    }

    /// <summary>Lets each program pay one order at a time while that makes the coins fewer, and describes the result.</summary>
    private async Task<string> PayUntilCoinsStay(List<BloomWallet> wallets, Hash256 address)
    {
        var order = new WalletOrder(new Payee(network.Payers.Address, 1000));
        var first = await CountCoins();
        for (var (orders, coins) = (0, first); ; orders += wallets.Count)
        {
            foreach (var (at, wallet) in wallets.Index()) await wallet.Pay($"after {orders + at}", order);
            (var before, coins) = (coins, await CountCoins());
            if (coins >= before) return $"{first}, and {coins} after {orders} further orders";
        }

        async Task<int> CountCoins() =>
            await api.GetPages($"addresses/{address}/unspent", ApiJson.Default.UnspentPage, page => page.Next, default)
                .Select(page => page.Unspent.Count).SumAsync();
    }

    private Task<Payout> Fund(Hash256 address, int coins) =>
        bank.Pay($"{address}", new WalletOrder(Enumerable.Repeat(new Payee(address, 1000 * Coin / (ulong)coins), coins)));

    private Task<AvailableFacts> ReadFunds(Hash256 address) =>
        api.Get($"addresses/{address}/available", ApiJson.Default.AvailableFacts, default);

    /// <param name="Part">The table.</param>
    /// <param name="OverOrleans">Whether the wallets use one Orleans client, instead of HTTP connections of their own.</param>
    /// <param name="Programs">The wallets that share the address.</param>
    /// <param name="Threshold">The signatures that the address needs.</param>
    /// <param name="Calls">The calls at once.</param>
    private sealed record Load(string Part, bool OverOrleans, int Programs, int Threshold, int Calls)
    {
        public string Title => $"{Part}, {(OverOrleans ? "orleans" : "http")}, "
            + (Threshold > 1 ? "two of three signers" : Programs > 1 ? "four programs" : "one program");
    }
}
