using BloomCoin.Keys;
using static BloomCoin.Wallet.Tests.Searches;

namespace BloomCoin.Wallet.Tests;

/// <summary>Many calls of one wallet do not hold each other up. All times are simulated.</summary>
public sealed class LoadTests : IDisposable
{
    private const ulong Coin = 100_000_000;

    private static readonly Payee Bob = new(TestBlocks.Bob, 10_000);

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly SimulatedTime _time = new();
    private readonly List<IDisposable> _opened = [];

    private TimeSpan Now => _time.GetElapsedTime(0);

    public void Dispose()
    {
        _opened.ForEach(one => one.Dispose());
        _key.Dispose();
    }

    // One large coin alone, and beside small ones: worth less than their fee, a hundredth of an order, or a third of one.
    [Theory, InlineData(0, 0), InlineData(20, 50), InlineData(950, 50), InlineData(950, 200), InlineData(40, 3500)]
    public void A_key_reaches_its_full_rate_whatever_coins_it_owns(int count, ulong small)
    {
        var (_, wallet) = Open([1000 * Coin, .. Enumerable.Repeat(small, count)], blockMilliseconds: 2000);
        _time.Run(() => ForEach(400, atOnce: 100, number => wallet.Pay($"{number}", Bob)));

        // Each call pays four orders, which are final after two blocks each. With 26 orders a block, they would need 32 s.
        Assert.InRange(Now.TotalSeconds, 0, 16);
    }

    [Fact]
    public void An_estimate_is_what_the_payment_costs_during_a_load_and_after_it()
    {
        var (_, wallet) = Open([1000 * Coin], blockMilliseconds: 2000);
        var fees = new List<UInt128>();
        _time.Run(async () =>
        {
            await Compare("before");
            var load = ForEach(30, atOnce: 30, number => wallet.Pay($"{number}", Bob));
            await Task.Delay(TimeSpan.FromMilliseconds(500), _time);
            await Compare("during");
            await load;
            for (var number = 0; number < 10; number++) await Compare($"after {number}");
        });
        Assert.True(fees[1] > fees[0] && fees[2] > 10 * fees[0] && fees[^1] == fees[0], string.Join(' ', fees));

        async Task Compare(string id)
        {
            fees.Add((await wallet.Estimate(id, new WalletOrder(Bob))).Fee);
            Assert.Equal(fees[^1], (await wallet.Pay(id, Bob)).Parts[0].Fee!.Value);
        }
    }

    [Theory, InlineData("batch"), InlineData("claims"), InlineData("available")]
    public void A_shared_request_that_hangs_holds_up_only_its_own_calls(string route)
    {
        var (network, wallet) = Open(Enumerable.Repeat(Coin, 300));
        var requests = 0;

        // The first calls make requests of their own.
        network.Balancer.Hangs = path => path.Contains(route) && ++requests == (route == "claims" ? 6 : route == "batch" ? 1 : 3);
        _time.Run(async () =>
        {
            var first = ForEach(30, atOnce: 30, number => wallet.Pay($"{number}", Bob));
            await Task.Delay(TimeSpan.FromSeconds(2), _time);
            await ForEach(30, atOnce: 30, number => wallet.Pay($"later {number}", Bob));
            Assert.True(Now < TimeSpan.FromSeconds(5) && !first.IsCompleted, $"{Now}");
            await first;
        });
    }

    [Fact]
    public void An_order_without_money_lets_other_calls_choose_coins_while_a_submission_hangs()
    {
        var (network, wallet) = Open([100 * Coin, Coin]);
        var submissions = 0;
        network.Balancer.Hangs = path => path is ["transactions"] && ++submissions == 1;
        _time.Run(async () =>
        {
            var hanging = wallet.Pay("hangs", Bob with { Amount = 2 * Coin });
            await Task.Delay(TimeSpan.FromSeconds(1), _time);
            var waiting = wallet.Pay("needs its change", Bob with { Amount = 3 * Coin });
            await Task.Delay(TimeSpan.FromSeconds(1), _time);
            await wallet.Pay("small", Bob);
            Assert.InRange(Now.TotalSeconds, 2, 4);
            await Task.WhenAll(hanging, waiting);
        });
    }

    [Fact]
    public void Batches_resume_after_a_refused_one()
    {
        var (network, wallet) = Open(Enumerable.Repeat(Coin, 300));
        _time.Run(async () =>
        {
            network.BatchRefusal = 403;
            await ForEach(50, atOnce: 50, number => wallet.Pay($"{number}", Bob));
            network.BatchRefusal = null;
            await Task.Delay(TimeSpan.FromSeconds(10), _time);
            network.Requests.Clear();
            await ForEach(50, atOnce: 50, number => wallet.Pay($"later {number}", Bob));
        });
        Assert.InRange(network.Requests.Count(route => route == "transactions"), 0, 10);
    }

    [Theory, InlineData(3), InlineData(7), InlineData(15)]   // each fourth round would ask all nodes
    public void A_node_that_was_busy_gets_each_request_only_once(int refusals)
    {
        var (network, wallet) = Open([Coin]);
        var refused = 0;
        network.Balancer.IsBusy = () => network.Requests.Count > 0 && refused++ < refusals;
        _time.Run(() => wallet.Send("x", new WalletOrder(Bob), TimeSpan.Zero));
        Assert.Equal(["network", "available", "transactions"], network.Requests);
        Assert.InRange(Now.TotalSeconds, refusals, refusals + 1);
    }

    [Fact]   // more names than one request can have
    public void Hundreds_of_calls_share_one_list_of_coins_and_find_what_their_ids_have_paid()
    {
        var (network, wallet) = Open(Enumerable.Repeat(Coin, 900));
        _time.Run(async () =>
        {
            await ForEach(150, atOnce: 150, number => wallet.Pay($"{2 * number}", Bob));
            network.Requests.Clear();
            await ForEach(300, atOnce: 300, async number => Assert.Equal(number % 2 == 0, (await wallet.Pay($"{number}", Bob)).IsRepeated));
        });
        Assert.InRange(network.Requests.Count(route => route == "available"), 1, 3);
        Assert.Equal((300, 0), (network.PaidTo(TestBlocks.Bob).Count(), network.Rivals));
    }

    private (LaggingNetwork, BloomWallet) Open(IEnumerable<ulong> coins, int blockMilliseconds = 200)
    {
        var network = new LaggingNetwork(new(1), _time, _key.Address, coins, nodes: 1) { BlockMilliseconds = blockMilliseconds };
        network.Balancer.Waits = true;
        var node = network.Connect();
        var wallet = new BloomWallet(node, _key) { Random = new Random(1) };
        _opened.AddRange([wallet, node]);
        return (network, wallet);
    }
}
