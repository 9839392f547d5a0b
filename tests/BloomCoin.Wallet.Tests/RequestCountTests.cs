using BloomCoin.Keys;
using BloomCoin.Wallet.Reading;
using BloomCoin.Wallet.Sharing;
using static BloomCoin.Wallet.Tests.Searches;

namespace BloomCoin.Wallet.Tests;

/// <summary>The requests of the calls that pay nothing new, and of those that wait long. All times are simulated.</summary>
public sealed class RequestCountTests : IDisposable
{
    private const ulong Coin = 100_000_000;

    private static readonly Payee Bob = new(TestBlocks.Bob, 10_000), TooMuch = Bob with { Amount = 1000 * Coin };

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly SimulatedTime _time = new();
    private readonly List<IDisposable> _opened = [];

    public void Dispose()
    {
        _opened.ForEach(one => one.Dispose());
        _key.Dispose();
    }

    [Fact]
    public void A_repeat_and_FindOrder_make_two_requests_each()
    {
        var (network, wallet) = Open();
        _time.Run(async () =>
        {
            await wallet.Pay("x", Bob);
            network.Requests.Clear();
            var repeat = await wallet.Pay("x", Bob);
            Assert.True(repeat is { IsRepeated: true, IsFinal: true, Parts: [{ Fee: not null }] });
            network.AssertReceipt(repeat);
            Assert.Equal(OrderState.Paid, (await wallet.FindOrder("x")).State);
        });
        Assert.Equal(["available", "final", "claims", "raw"], network.Requests);
    }

    [Fact]
    public void After_a_repeat_no_coins_are_read_for_a_paid_id_until_several_new_orders_have_come()
    {
        var (network, wallet) = Open();
        _time.Run(async () =>
        {
            await wallet.Pay("x", Bob);
            await wallet.Pay("x", Bob);
            network.Requests.Clear();
            network.AssertReceipt(await wallet.Pay("x", Bob));
            Assert.Equal(["claims", "final"], network.Requests);
            for (var number = 0; number <= RecentRepeats.NewInARow; number++)
            {
                network.Requests.Clear();
                Assert.False((await wallet.Pay($"new {number}", Bob)).IsRepeated);
                Assert.Equal(number < RecentRepeats.NewInARow ? "claims" : "available", network.Requests.First());
            }
        });
    }

    [Fact]
    public void An_estimate_makes_two_requests_and_a_cancellation_two_more_than_an_order()
    {
        var (network, wallet) = Open();
        _time.Run(async () =>
        {
            await wallet.Estimate("x", new WalletOrder(Bob));
            Assert.Equal(["network", "claims", "available"], network.Requests);
            network.Requests.Clear();
            Assert.Equal(OrderState.Cancelled, (await wallet.Cancel("x")).State);
        });
        Assert.Equal(["claims", "available", "transactions", "transaction", "claims"], network.Requests);
    }

    [Fact]
    public void A_repeat_is_paid_although_the_request_with_the_receipt_fails()
    {
        var (network, wallet) = Open();
        network.Balancer.Hangs = path => path[^1] == "final";
        _time.Run(async () =>
        {
            await wallet.Pay("x", Bob);
            network.AssertReceipt(await wallet.Pay("x", Bob));
        });
    }

    [Fact]
    public void Many_calls_of_FindOrder_share_their_requests_and_each_finds_its_own_rest()
    {
        var (network, wallet) = Open();
        _time.Run(async () =>
        {
            foreach (var id in (string[])["7", "8", "8#rest1", "9#rest1"]) await wallet.Pay(id, Bob);
            network.Requests.Clear();
            await ForEach(100, atOnce: 100, async number =>
                Assert.Equal(number == 7 ? 1 : number == 8 ? 2 : 0, (await wallet.FindOrder($"{number}")).Paid.Count));
        });
        Assert.InRange(network.Requests.Count(route => route == "claims"), 1, 12);
    }

    [Fact]
    public void The_wait_at_the_node_grows_while_no_block_comes()
    {
        var (network, wallet) = Open(blockMilliseconds: 6000);
        _time.Run(async () =>
        {
            await Task.Delay(TimeSpan.FromSeconds(3), _time);
            await wallet.Pay("x", Bob);
        });
        Assert.Equal([1, 2, 4, 4], network.Balancer.AskedWaits);
    }

    [Theory, InlineData(1, 2.5), InlineData(1, 6), InlineData(20, 2.5), InlineData(20, 6)]
    public void No_wait_outlasts_the_limit_of_its_caller_even_behind_the_waits_of_other_calls(int calls, double seconds)
    {
        var (_, wallet) = Open(blockMilliseconds: 30_000);
        _time.Run(async () =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), _time);
            var others = Task.WhenAll(Enumerable.Range(1, calls - 1).Select(number => wallet.Pay($"{number}", Bob)));
            await Task.Delay(TimeSpan.FromSeconds(8), _time);
            var begun = _time.GetTimestamp();
            Assert.False((await wallet.Send("x", new WalletOrder(Bob), TimeSpan.FromSeconds(seconds))).IsFinal);
            Assert.InRange(_time.GetElapsedTime(begun).TotalSeconds, seconds, seconds + 1.1);   // the last pause
            await others;
        });
    }

    [Fact]
    public void Calls_share_the_explanation_of_a_wait_for_a_second()
    {
        var (shared, node) = (new SharedTrouble(), new ModelNode(new()) { Trouble = "no quorum" });
        _time.Run(async () =>
        {
            Assert.Equal("no quorum", await shared.Find(node, _time, CancellationToken.None));
            node.Trouble = null;
            Assert.Equal("no quorum", await shared.Find(node, _time, CancellationToken.None));
            await Task.Delay(TimeSpan.FromSeconds(1), _time);
            Assert.Null(await shared.Find(node, _time, CancellationToken.None));
        });
    }

    [Theory, InlineData(1, true, 0, 3), InlineData(1, false, 0, 9), InlineData(2, true, 0, 9), InlineData(1, true, 61, 9)]
    public void A_refusal_is_checked_less_only_while_one_process_has_given_all_recent_answers(int nodes, bool hasMark, int idle, int asked)
    {
        var (network, wallet) = Open(nodes);
        (network.Balancer.Turn, network.Nodes[0].HasMark) = (0, hasMark);
        _time.Run(async () =>
        {
            Assert.Equal(9, await CountRefusal());
            await Meet(wallet);
            await Task.Delay(TimeSpan.FromSeconds(idle), _time);
            Assert.Equal(asked, await CountRefusal());
        });

        async Task<int> CountRefusal()
        {
            network.Requests.Clear();
            Assert.Equal(PaymentFailure.Refused, (await Assert.ThrowsAsync<PaymentException>(() => wallet.Pay("x", TooMuch))).Failure);
            return network.Requests.Count(route => route == "available");
        }
    }

    // The stale nodes lack the deposit. From turn 1 on, they get three requests in a row.
    [Theory, InlineData(0, true), InlineData(1, true), InlineData(0, false), InlineData(1, false)]
    public void A_balancer_that_gains_stale_nodes_refuses_no_order_that_the_money_covers(int turn, bool hasMark)
    {
        var (network, wallet) = Open(nodes: 4);
        using var poor = TestBlocks.VectorKey(1);
        using var connection = network.Connect();
        using var payee = new BloomWallet(connection, poor) { Random = new Random(1) };
        network.Balancer.Members = 1;
        foreach (var stale in network.Nodes.Skip(1))
        {
            stale.Suffer(NodeFault.CutOff);
            stale.HasMark = hasMark;
        }

        _time.Run(async () =>
        {
            await wallet.Pay("deposit", new Payee(poor.Address, Coin / 2));
            await Meet(payee);
            (network.Balancer.Members, network.Balancer.Turn) = (4, turn);
            Assert.Null((await payee.Estimate("x", new WalletOrder(Bob))).Refusal);
            Assert.True((await payee.Pay("x", Bob)).IsFinal);
        });
    }

    /// <summary>Gets enough answers to take a node for the only one.</summary>
    private static async Task Meet(BloomWallet wallet)
    {
        for (var answers = 0; answers < AnsweringProcess.InARow; answers++) await wallet.FindOrder("none");
    }

    private (LaggingNetwork, BloomWallet) Open(int nodes = 1, int blockMilliseconds = 200)
    {
        var coins = Enumerable.Repeat(Coin, 30);
        var network = new LaggingNetwork(new(1), _time, _key.Address, coins, nodes) { BlockMilliseconds = blockMilliseconds };
        (network.Balancer.Waits, network.Balancer.WaitsLong) = (true, true);
        var node = network.Connect();
        var wallet = new BloomWallet(node, _key) { Random = new Random(1) };
        _opened.AddRange([wallet, node]);
        return (network, wallet);
    }
}
