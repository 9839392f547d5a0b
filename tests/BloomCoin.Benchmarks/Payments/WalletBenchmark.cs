using System.Diagnostics;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Wallet;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>Measures what one key can pay through Orleans, until it is final, at one sealer with blocks of 2 s.</summary>
/// <remarks>The baseline of joining is an order with a fixed fee, for which the wallet joins 999 coins at a time, as 0.5.0 did.</remarks>
internal static class WalletBenchmark
{
    private const ulong Coin = Constants.UnitsPerBloom;

    private static readonly int Orders = Sizes.Limit(200, 2), Payees = Sizes.Payments(2000), SmallCoins = Sizes.Coins(60_000);

    public static async Task Run()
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
            using var funding = node.OpenWallet(treasury, new MemoryJournal());
            await funding.Pay("coins", new WalletOrder(Enumerable.Repeat(new Payee(key.Address, Coin), coins)));
            using var wallet = node.OpenWallet(key, new MemoryJournal());
            var watch = Stopwatch.StartNew();
            await Task.WhenAll(orders.Select((order, number) => wallet.Pay($"{number}", order)));
            return watch.Elapsed.TotalSeconds;
        }
    }
}
