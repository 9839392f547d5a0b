using System.Diagnostics;
using BloomCoin.Benchmarks.Payments;
using BloomCoin.Keys;
using BloomCoin.Wallet;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>Finds the highest load of a network in which one of four sealers is a cluster with 1, 2 or 8 gateways.</summary>
/// <remarks>
/// Each payer has a wallet of its own at one of the gateways, which looks its id and coins up, submits, and waits for finality. The load
/// rises until fewer than 99 % of the orders are final within a second, twice in a row: a higher load makes .NET compile further methods.
/// </remarks>
internal sealed class ClusterPaymentsBenchmark(Deployment network, List<BloomWallet> wallets)
{
    private const int FirstRate = 50;

    private const double Rise = 1.25;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(1), Warmup = Sizes.Seconds(120), Step = Sizes.Seconds(6);

    private int _orders;

    public static async Task Run()
    {
        Console.WriteLine("| gateways | highest load, orders a second | its median until final | cores at the next step, busiest first |");
        Console.WriteLine("|---|---|---|---|");
        foreach (var gateways in Sizes.Series(1, 2, 8))
        {
            var plan = new NetworkPlan(Sizes.Nodes(4, needed: 2), MinBlockTimeMs: 200) { Gateways = gateways };
            await using var network = await Deployment.OnPostgreSql(plan, Deployment.Untrusting);
            await network.DivideCoins(Payers.Count);
            var apis = network.Entries.Select(entry => new NodeApi(new(entry.Api(""), "/"), Deployment.Token, TimeProvider.System))
                .ToList();
            var wallets = network.Payers.Keys.Select((key, at) => new BloomWallet(apis[at % apis.Count], key)).ToList();
            Console.WriteLine($"| {gateways} | {await new ClusterPaymentsBenchmark(network, wallets).FindHighestLoad()} |");
            foreach (var owned in (IDisposable[])[.. wallets, .. apis]) owned.Dispose();
        }

        Console.WriteLine();
    }

    private async Task<string> FindHighestLoad()
    {
        // A cluster that has just started is slow, and an overload would outlast the warm-up.
        foreach (var rate in Sizes.Series(FirstRate / 5, FirstRate / 2, FirstRate)) await Pay(Sizes.Rate(rate), Warmup / 3);
        for (var (rate, held, misses) = (Sizes.Rate(FirstRate), "none | -", 0); ;)
        {
            var (before, watch) = (await ReadCpu(), Stopwatch.StartNew());
            var delays = await Pay(rate, Step);
            var cores = (await ReadCpu()).Zip(before, (now, then) => (now.Name, Cores: (now.Cpu - then.Cpu) / watch.Elapsed));
            var holds = delays[delays.Length * 99 / 100] <= Bound;
            await Console.Error.WriteLineAsync($"{rate} a second: median {delays[delays.Length / 2]}, longest {delays[^1]}");
            misses = holds ? 0 : misses + 1;
            if (holds) (held, rate) = ($"{rate} | {delays[delays.Length / 2].TotalMilliseconds:0} ms", (int)(rate * Rise));
            if (misses < 2 && !Sizes.IsSmoke) continue;
            var parts = cores.GroupBy(one => one.Name, one => one.Cores).OrderByDescending(part => part.Sum());
            return $"{held} | {string.Join(", ", parts.Select(part => $"{part.Count()} x {part.Key} {part.Sum():0.00}"))}";
        }

        async Task<(string Name, TimeSpan Cpu)[]> ReadCpu() => [.. await network.ReadCpu(), ("payers", Environment.CpuUsage.TotalTime)];
    }

    /// <summary>Begins orders at a rate, whether or not earlier ones have ended. Returns how long each has taken, sorted.</summary>
    private async Task<TimeSpan[]> Pay(int rate, TimeSpan duration)
    {
        var (watch, orders) = (Stopwatch.StartNew(), new List<Task<TimeSpan>>());
        for (var due = TimeSpan.Zero; due < duration; due += TimeSpan.FromSeconds(1.0 / rate))
        {
            if (due - watch.Elapsed is { Ticks: > 0 } pause) await Task.Delay(pause, TimeProvider.System);
            orders.Add(PayOne(_orders++, due));
        }

        return [.. (await Task.WhenAll(orders)).Order()];

        async Task<TimeSpan> PayOne(int number, TimeSpan due)
        {
            var payee = new Payee(network.Payers.Keys[(number + 1) % wallets.Count].Address, 1000);
            await wallets[number % wallets.Count].Send($"{number}", new WalletOrder(payee), Timeout.InfiniteTimeSpan);
            return watch.Elapsed - due;
        }
    }
}
