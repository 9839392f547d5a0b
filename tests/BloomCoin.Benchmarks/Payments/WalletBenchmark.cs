using System.Diagnostics;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Wallet;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>Measures what one key can pay until it is final, at one sealer.</summary>
/// <remarks>
/// BLOOM_BENCH_PARTS selects "http", with fast blocks, or "orleans", with blocks of 2 s. BLOOM_BENCH_BASELINE names the BloomCoin.Node.dll
/// of an earlier release, whose wallet then pays at the same node. The baseline of joining is an order with a fixed fee, for which the
/// wallet joins 999 coins at a time, as 0.5.0 did.
/// </remarks>
internal static class WalletBenchmark
{
    private const ulong Coin = Constants.UnitsPerBloom;

    private static readonly int Orders = Sizes.Limit(200, 2), Payees = Sizes.Payments(2000), SmallCoins = Sizes.Coins(60_000);

    public static async Task Run()
    {
        if (RowFilter.HasPart("http")) await OverHttp();
        if (RowFilter.HasPart("orleans")) await ThroughOrleans();
    }

    private static async Task OverHttp()
    {
        await using var network = await Deployment.OnSqlite(new(Sealers: 1, MinBlockTimeMs: 200));
        var node = new Uri(network.Entries[0].Api(""), "/");
        var baseline = Environment.GetEnvironmentVariable("BLOOM_BENCH_BASELINE") is { } program
            ? OneKeyLoad.WithLibrariesIn(Path.GetDirectoryName(Path.GetFullPath(program))!)
            : null;
        using var api = new NodeApi(node, Deployment.Token, TimeProvider.System);
        using var funding = new BloomWallet(api, network.Payers.Treasury);
        var orders = Sizes.Limit(400, 2);
        await Compare(programs: 1, coins: 200, Sizes.Limit(2 * OneKeyLoad.AtOnce, 1));   // compiles the node and both wallets
        Console.WriteLine($"| programs | coins | orders a second, of {orders} with {OneKeyLoad.AtOnce} at a time | baseline | ratio |");
        Console.WriteLine("|---|---|---|---|---|");
        foreach (var (programs, coins) in Sizes.Cases((1, 1), (1, 200), (1, Sizes.Coins(30_000)), (4, 1), (4, 200)))
        {
            var (rate, former) = await Compare(programs, coins, orders);
            Console.WriteLine($"| {programs} | {coins} | {rate:0} | {former:0} | {rate / former:0.00} |");
        }

        Console.WriteLine();

        // Each order turns one coin into one coin, so both wallets find the same number.
        async Task<(double Rate, double? Baseline)> Compare(int programs, int coins, int count)
        {
            using var key = PrivateKey.Generate();
            var file = Path.Combine(Path.GetDirectoryName(network.NetworkFile)!, $"{key.Address}.key");
            KeyFile.Create(file, key);
            await funding.Pay($"{key.Address}", new WalletOrder(Enumerable.Repeat(new Payee(key.Address, Coin), coins)));
            double? former = baseline is null ? null : await baseline(node, Deployment.Token, file, count, programs);
            return (await OneKeyLoad.Measure(node, Deployment.Token, file, count, programs), former);
        }
    }

    private static async Task ThroughOrleans()
    {
        await using var network = await Deployment.OnSqlite(new(Sealers: 1));
        var (node, treasury) = (await network.Entries[0].Client(), network.Payers.Treasury);
        using var supplier = PrivateKey.Generate();
        var small = new Payee(supplier.Address, 1000);
        var single = Enumerable.Repeat(new WalletOrder(small), Orders).ToList();
        Console.WriteLine("| load | result |\n|---|---|");
        foreach (var coins in Sizes.Cases(1, Orders))
            Console.WriteLine($"| {Orders} orders, coins: {coins} | {Orders / await Time(coins, single):0} payees a second |");
        var forMany = await Time(coins: 1, [new(Enumerable.Repeat(small, Payees))]);
        Console.WriteLine($"| 1 order for {Payees} | {Payees / forMany:0} payees a second |");

        var large = new WalletOrder(small with { Amount = (ulong)(SmallCoins - 100) * Coin });
        var parallel = await Time(SmallCoins, [large]);
        var chained = await Time(SmallCoins, [large with { Fee = PaymentFee.Fixed(Payment.MaxLength) }]);
        Console.WriteLine($"| {SmallCoins} coins | {parallel:0.0} s; with large joins {chained:0.0} s; ratio {chained / parallel:0.0} |");

        // Returns the seconds in which a new key with some coins pays all orders at once.
        async Task<double> Time(int coins, List<WalletOrder> orders)
        {
            using var key = PrivateKey.Generate();
            using var funding = node.OpenWallet(treasury);
            await funding.Pay($"{key.Address}", new WalletOrder(Enumerable.Repeat(new Payee(key.Address, Coin), coins)));
            using var wallet = node.OpenWallet(key);
            var watch = Stopwatch.StartNew();
            await Task.WhenAll(orders.Select((order, number) => wallet.Pay($"{number}", order)));
            return watch.Elapsed.TotalSeconds;
        }
    }
}
