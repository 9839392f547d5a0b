using System.Security.Cryptography;
using BloomCoin.Benchmarks.Payments;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Wallet;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>Measures the orders a second that separate wallets pay with <c>Pay</c>, and the processor time of each part.</summary>
/// <remarks>
/// A fixed number of callers each begin an order when their last one has its receipt. The ways take turns with a
/// <see cref="PlainLedger"/> on the same PostgreSQL, because the speed of a machine drifts.
/// </remarks>
internal sealed class OrdersBenchmark(Deployment network, PlainLedger? plain)
{
    private const int Callers = 200, Turns = 5, WarmingTurns = 4;

    private const string Plain = "plain ledger", Aged = "aged", Slow = "slow", Inputs = "inputs";

    private static readonly TimeSpan TurnTime = TimeSpan.FromSeconds(4);

    private readonly int _turns = int.TryParse(Environment.GetEnvironmentVariable("BLOOM_BENCH_TURNS"), out var set) ? set : Turns;

    private int _orders;

    private int Warming => Math.Min(WarmingTurns, _turns);

    /// <summary>BLOOM_BENCH_NETWORKS selects among the networks.</summary>
    public static async Task Run()
    {
        Console.WriteLine(
            "| network | work | a second, median | lowest, highest | in the first turn | median wait | processor time for each, ms "
            + "| relative to the plain ledger | the parts |");
        Console.WriteLine("|---|---|---|---|---|---|---|---|---|");
        (string, int, int)[] networks =
            [("cluster", 1, 1), ("gateways", 1, 2), ("four", 4, 2), ("sqlite", 1, 0), (Slow, 1, 1), (Inputs, 1, 1), (Aged, 1, 1)];
        foreach (var (name, sealers, gateways) in networks)
        {
            if (!RowFilter.HasNetwork(name)) continue;
            var plan = new NetworkPlan(sealers, MinBlockTimeMs: 200) { Gateways = gateways };
            if (name == Slow) plan = plan with { MinBlockTimeMs = null, BlockTime = 5 };
            await using var network = await (gateways > 0
                ? Deployment.OnPostgreSql(plan, Deployment.Untrusting)
                : Deployment.OnSqlite(plan, Deployment.Untrusting));
            using var plain = network.Database is { } server ? await PlainLedger.Start(await server.CreateDatabase()) : null;
            var benchmark = new OrdersBenchmark(network, plain);
            await (name == Aged ? benchmark.MeasureAged() : name == Inputs ? benchmark.MeasureInputs() : benchmark.Measure(name));
        }

        Console.WriteLine();
    }

    /// <summary>
    /// Lets each account pay once, with a coin from anywhere in a long chain, and repeats the orders of that chain in a random order. No
    /// cache has that coin, its source or the order's block.
    /// </summary>
    private async Task MeasureAged()
    {
        const int Accounts = 50_000, Step = 50_000;
        var payments = int.TryParse(Environment.GetEnvironmentVariable("BLOOM_BENCH_PAYMENTS"), out var count) ? count : 1_000_000;
        var (apart, next, keys) = (payments / Accounts, -1, network.Payers.Keys);
        var accounts = Enumerable.Range(0, Accounts).Select(AddressOf).ToList();
        await network.DivideCoins(Step);
        foreach (var numbers in Enumerable.Range(0, payments).Chunk(Step))
            await new PaymentLoad(network, Array.ConvertAll(numbers, Fill), together: 500).Run(connections: 2);

        using var api = OpenApi(0);
        var wallets = keys.Select(key => new BloomWallet(api, key)).ToList();
        await Compare(Aged, Warming, [("Pay over HTTP", PayOnce), (Plain, plain!.Pay)]);
        await Compare(Aged, warming: 1,
        [
            ("a repeated id, in a random order",
                _ => AtRandom((wallet, old) => Pay(wallet, $"old {old}", OldPayee(old), isRepeated: true))),
            ("FindOrder, in a random order", _ => AtRandom((wallet, old) => Find(wallet, $"old {old}"))),
            (Plain, plain.Pay),
        ]);

        Transaction Fill(int number) => network.Payers.Pay(number % keys.Count, $"old {number}", OldPayee(number));

        Payee OldPayee(int number) => new(
            number % apart == 0 ? accounts[number / apart % Accounts]
                : keys[(number + 1 + (number % (keys.Count - 1))) % keys.Count].Address,
            1000 + (ulong)(number % 9973));

        Task AtRandom(Func<BloomWallet, int, Task> call)
        {
            var old = RandomNumberGenerator.GetInt32(payments);
            return call(wallets[old % keys.Count], old);
        }

        async Task PayOnce(int number)
        {
            using var key = KeyOf((int)(Interlocked.Increment(ref next) * 7919L % Accounts));   // a prime scatters the accounts
            using var wallet = new BloomWallet(api, key);
            await Pay([wallet], number);
        }

        static Hash256 AddressOf(int account)
        {
            using var key = KeyOf(account);
            return key.Address;
        }

        static PrivateKey KeyOf(int account) => PrivateKey.FromSeed(DoubleSha256.Of(BitConverter.GetBytes(account)).ToArray());
    }

    /// <summary>Pays orders that need three coins each, to an address that pays nothing back.</summary>
    private async Task MeasureInputs()
    {
        const int Coins = 100;
        await network.DivideCoins(Coins * Payers.Count);
        using var api = OpenApi(0);
        var wallets = network.Payers.Keys.Select(key => new BloomWallet(api, key)).ToList();
        using var sink = PrivateKey.Generate();
        var payee = new Payee(sink.Address, Constants.MaxAmount / Coins / Payers.Count / 10 * 29);
        await Compare(Inputs, warming: 2,
        [
            ("Pay with 3 of up to 100 coins", n => Pay(wallets[n % wallets.Count], $"{n}", payee, isRepeated: false)),
            (Plain, plain!.Pay),
        ]);
    }

    private async Task Measure(string name)
    {
        await network.DivideCoins(Payers.Count);
        var (keys, client) = (network.Payers.Keys, await network.Entries[0].Client());
        var apis = network.Entries.Select((_, at) => OpenApi(at)).ToList();
        var overHttp = keys.Select((key, at) => new BloomWallet(apis[at % apis.Count], key)).ToList();
        var overOrleans = keys.Select(key => client.OpenWallet(key)).ToList();
        var paid = new List<int>();
        (string, Func<int, Task>)[] floor = plain is null ? [] : [(Plain, plain.Pay)];
        await Compare(name, Warming, [("Pay over HTTP", PayOverHttp), ("Pay over Orleans", n => Pay(overOrleans, n)), .. floor]);
        if (name == "cluster")
        {
            await Compare(name, warming: 1,
            [
                ("a repeated id over HTTP", n => Pay(overHttp, Old(n), isRepeated: true)),
                ("a repeated id over Orleans", n => Pay(overOrleans, Old(n), isRepeated: true)),
                ("FindOrder over HTTP", n => Find(overHttp[Old(n) % keys.Count], $"{Old(n)}")),
                ("FindOrder over Orleans", n => Find(overOrleans[Old(n) % keys.Count], $"{Old(n)}")),
                ("a refusal over HTTP", n => Overdraw(overHttp[n % keys.Count], n)),
                ("a refusal over Orleans", n => Overdraw(overOrleans[n % keys.Count], n)),
                ("a job that is half paid", n => n % 2 == 0 ? Pay(overHttp, n) : Pay(overHttp, Old(n), isRepeated: true)),
                ("Estimate", n => overHttp[n % keys.Count].Estimate($"{n}", new WalletOrder(PayeeOf(n)))),
                ("Cancel", n => overHttp[n % keys.Count].Cancel($"{n}")),
                .. floor,
            ]);
        }

        foreach (var owned in (IDisposable[])[.. overHttp, .. overOrleans, .. apis]) owned.Dispose();

        int Old(int number) => paid[number % paid.Count];

        async Task PayOverHttp(int number)
        {
            await Pay(overHttp, number);
            lock (paid) paid.Add(number);
        }
    }

    private NodeApi OpenApi(int entry) => new(new(network.Entries[entry].Api(""), "/"), Deployment.Token, TimeProvider.System);

    private async Task Compare(string title, int warming, (string Name, Func<int, Task> Work)[] ways)
    {
        var results = ways.ToDictionary(way => way.Name, _ => new List<Turn>());
        for (var turn = 0; turn < warming + _turns; turn++)
        {
            foreach (var (name, work) in ways) results[name].Add(await RunTurn(work, isPlain: name == Plain));
        }

        foreach (var (name, all) in results)
        {
            var own = all[warming..];
            var ratio = results.TryGetValue(Plain, out var floor)
                ? $"{Median(own.Zip(floor[warming..], (turn, bare) => turn.Cost / bare.Cost)):0.0}"
                : "-";
            var parts = own[0].Parts.Keys.Select(part => $"{part} {Median(own.Select(turn => turn.Parts[part])):0.00}");
            Console.WriteLine(
                $"| {title} | {name} | {Median(own.Select(turn => turn.Rate)):0} "
                + $"| {own.Min(turn => turn.Rate):0}, {own.Max(turn => turn.Rate):0} "
                + $"| {all[0].Rate:0} | {Median(own.Select(turn => turn.Wait)):0} ms | {Median(own.Select(turn => turn.Cost)):0.00} "
                + $"| {ratio} | {string.Join(", ", parts)} |");
        }
    }

    private async Task<Turn> RunTurn(Func<int, Task> work, bool isPlain)
    {
        var before = await ReadCpu();
        var (waits, seconds) =
            await CompletedWork.Repeat(Enumerable.Range(0, Callers), _ => work(Interlocked.Increment(ref _orders)), TurnTime);
        var parts = (await ReadCpu()).Zip(before, (now, then) => (now.Name, Ms: (now.Cpu - then.Cpu).TotalMilliseconds / waits.Count))
            .Where(part => part.Name is "PostgreSQL" or "callers" || isPlain == (part.Name == Plain))
            .GroupBy(part => part.Name).ToDictionary(part => part.Key, part => part.Sum(one => one.Ms));
        return new(waits.Count / seconds, Median(waits.Select(wait => wait.TotalMilliseconds)), parts);

        async Task<(string Name, TimeSpan Cpu)[]> ReadCpu() =>
            [.. await network.ReadCpu(), ("callers", Environment.CpuUsage.TotalTime), (Plain, plain?.Cpu ?? TimeSpan.Zero)];
    }

    private Payee PayeeOf(int number) => new(network.Payers.Keys[(number + 1) % Payers.Count].Address, 100);

    private Task Pay(List<BloomWallet> wallets, int number, bool isRepeated = false) =>
        Pay(wallets[number % wallets.Count], $"{number}", PayeeOf(number), isRepeated);

    private static async Task Pay(BloomWallet wallet, string id, Payee payee, bool isRepeated)
    {
        var payout = await wallet.Pay(id, payee);
        if (payout is not { IsFinal: true, Parts: [{ Receipt: not null }] } || payout.IsRepeated != isRepeated)
            throw new InvalidOperationException($"order {id} was not paid once, with a receipt");
    }

    private static async Task Find(BloomWallet wallet, string id)
    {
        if ((await wallet.FindOrder(id)).State != OrderState.Paid) throw new InvalidOperationException($"order {id} was not found");
    }

    private async Task Overdraw(BloomWallet wallet, int number)
    {
        try
        {
            await wallet.Pay($"{number}", new WalletOrder(new Payee(network.Payers.Keys[0].Address, Constants.MaxAmount)));
        }
        catch (PaymentException refusal) when (refusal.Failure == PaymentFailure.Refused)
        {
            return;
        }

        throw new InvalidOperationException($"order {number} was paid without the money");
    }

    private static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToList();
        return sorted[sorted.Count / 2];
    }

    /// <param name="Rate">The calls a second.</param>
    /// <param name="Wait">The median time of a call, in milliseconds.</param>
    /// <param name="Parts">The processor time of each kind of process for one call, in milliseconds.</param>
    private sealed record Turn(double Rate, double Wait, Dictionary<string, double> Parts)
    {
        /// <summary>The processor time without that of the callers.</summary>
        public double Cost => Parts.Where(part => part.Key != "callers").Sum(part => part.Value);
    }
}
