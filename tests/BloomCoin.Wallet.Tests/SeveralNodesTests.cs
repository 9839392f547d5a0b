using BloomCoin.Chain;
using BloomCoin.Keys;
using static BloomCoin.Wallet.Tests.Searches;

namespace BloomCoin.Wallet.Tests;

/// <summary>The wallet behind a balancer, whose nodes are a moment behind each other (spec/payments 4).</summary>
public sealed class SeveralNodesTests : IDisposable
{
    private const ulong Coin = 100_000_000;

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);

    public void Dispose() => _key.Dispose();

    [Fact]
    public void One_program_signs_no_rival_and_is_never_refused_and_each_Send_that_returns_is_paid() => Search((random, time) =>
    {
        var (network, orders) = (Create(random, time, losesPayments: false), 40);
        using var node = network.Connect();
        using var wallet = new BloomWallet(node, _key) { Random = new Random(1) };
        time.Run(async () =>
        {
            await ForEach(orders, atOnce: random.GetItems([1, 10, 40], 1)[0], async number =>
            {
                var (id, order, waits) = ($"{number}", new WalletOrder(new Payee(TestBlocks.Bob, (ulong)number)), random.Next(3) == 0);
                var payout = await UntilAnswered(() => waits ? wallet.Pay(id, order) : wallet.Send(id, order, TimeSpan.Zero));
                Assert.True(!waits || payout.Receipt is not null, payout.Parts[0].WhyNoReceipt);
            });
            await Task.Delay(TimeSpan.FromSeconds(30), time);
        });
        Assert.Equal(Amounts(orders), network.PaidTo(TestBlocks.Bob));
        Assert.Equal(0, network.Rivals);
    });

    [Fact]   // each id is paid by two of them at once
    public void Programs_that_are_killed_pay_each_id_once_at_nodes_that_lose_payments() => Search((random, time) =>
    {
        var (network, orders) = (Create(random, time, losesPayments: true), 12);
        using var node = network.Connect();
        BloomWallet[] wallets = [.. Enumerable.Range(0, 3).Select(_ => new BloomWallet(node, _key) { Random = random })];
        time.Run(async () =>
        {
            await ForEach(2 * orders, atOnce: 8, async call =>
            {
                for (var number = (call + 1) / 2; ;)
                {
                    using var kill = new CancellationTokenSource();
                    using var life = time.After(TimeSpan.FromMilliseconds(random.Next(2) == 0 ? random.Next(60) : 60_000), kill.Cancel);
                    var failure = await Record.ExceptionAsync(
                        () => wallets[random.Next(wallets.Length)].Pay($"{number}", new Payee(TestBlocks.Bob, (ulong)number), kill.Token));
                    if (failure is null) return;
                    Assert.True(failure is NodeException or OperationCanceledException, $"{failure}");
                }
            });
            await Task.Delay(TimeSpan.FromSeconds(30), time);
        });
        Assert.Equal(Amounts(orders), network.PaidTo(TestBlocks.Bob));
        Array.ForEach(wallets, wallet => wallet.Dispose());
    });

    [Theory, InlineData(1), InlineData(2400)]   // the small coins are joined first
    public void A_table_of_several_transactions_is_paid_with_all_receipts(int coins)
    {
        var time = new SimulatedTime();
        var network = new LaggingNetwork(new(coins), time, _key.Address, Enumerable.Repeat(2400 * Coin / (ulong)coins, coins))
        {
            LongestLag = 500,
        };
        using var node = network.Connect();
        using var wallet = new BloomWallet(node, _key) { Random = new Random(1) };
        var amounts = Amounts(1100).Select(amount => amount == 1100 ? 2300 * Coin : amount).ToList();
        time.Run(async () =>
        {
            var payout = await wallet.Pay("payroll", new WalletOrder(amounts.Select(one => new Payee(TestBlocks.Bob, one, new('x', 128)))));
            Assert.All(payout.Parts, part => Assert.NotNull(part.Receipt));
        });
        Assert.Equal(amounts, network.PaidTo(TestBlocks.Bob));
        Assert.Equal(0, network.Rivals);
    }

    [Fact]
    public void An_order_that_only_a_spent_coin_could_pay_is_refused_once_the_nodes_agree() => Search((random, time) =>
    {
        var network = new LaggingNetwork(random, time, _key.Address, [10 * Coin]) { LongestLag = 3000 };
        using var node = network.Connect();
        using var wallet = new BloomWallet(node, _key) { Random = random };
        time.Run(async () =>
        {
            await wallet.Send("first", new WalletOrder(new Payee(TestBlocks.Bob, 6 * Coin)), TimeSpan.Zero);
            var refusal = await Assert.ThrowsAsync<PaymentException>(() => wallet.Pay("second", new Payee(TestBlocks.Bob, 5 * Coin)));
            Assert.Equal((PaymentFailure.Refused, 0), (refusal.Failure, network.Rivals));
            Assert.Contains("the balance is 3.9999", refusal.Message, StringComparison.Ordinal);
        });
    });

    [Fact]   // the change is smaller than all coins that a node lists, so no list shows whether its node has that change
    public void An_order_for_nearly_all_of_many_coins_is_paid_after_a_payment_that_nodes_lack() => Search((random, time) =>
    {
        var network = new LaggingNetwork(random, time, _key.Address, Enumerable.Repeat(Coin, 1001)) { LongestLag = 500 };
        using var node = network.Connect();
        using var wallet = new BloomWallet(node, _key) { Random = new Random(1) };
        ulong[] amounts = [Coin / 10, (1000 * Coin) + (Coin / 2)];
        time.Run(async () =>
        {
            await wallet.Send("first", new WalletOrder(new Payee(TestBlocks.Bob, amounts[0])), TimeSpan.Zero);
            await wallet.Pay("second", new Payee(TestBlocks.Bob, amounts[1]));
        });
        Assert.Equal(amounts, network.PaidTo(TestBlocks.Bob));
    }, seeds: 6);

    [Fact]
    public void Orders_that_wait_together_share_one_read_of_the_coins()
    {
        var time = new SimulatedTime();
        var network = new LaggingNetwork(new(1), time, _key.Address, Enumerable.Repeat(Coin, 200));
        using var node = network.Connect();
        using var wallet = new BloomWallet(node, _key) { Random = new Random(1) };
        time.Run(() => ForEach(100, atOnce: 100, number => wallet.Pay($"{number}", new Payee(TestBlocks.Bob, (ulong)number))));
        Assert.Equal(Amounts(100), network.PaidTo(TestBlocks.Bob));
        Assert.InRange(network.Requests.Count(route => route == "available"), 1, 4);
    }

    [Theory, InlineData(null), InlineData(403), InlineData(413)]   // a node without a token, and a proxy, refuse batches
    public void Many_calls_at_once_share_their_requests_and_get_the_receipts_that_the_node_would_give(int? refusal)
    {
        var (time, orders) = (new SimulatedTime(), 400);
        var network = new LaggingNetwork(new(1), time, _key.Address, Enumerable.Repeat(Coin, 900), nodes: 1) { BatchRefusal = refusal };
        PayAtOnce(network, time, orders);
        var requests = network.Requests.CountBy(route => route).ToDictionary();
        Assert.InRange(requests["batch"], 1, refusal is null ? orders / 20 : 2);
        if (refusal is not null) requests.Remove("transactions");
        Assert.All(requests, route => Assert.InRange(route.Value, 0, orders / 8));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void No_receipt_is_made_from_a_block_that_the_receipt_of_the_node_does_not_prove(bool keepsHeader)
    {
        var time = new SimulatedTime();
        var network = new LaggingNetwork(new(1), time, _key.Address, Enumerable.Repeat(Coin, 100), nodes: 1) { AlterBlock = Reverse };
        PayAtOnce(network, time, orders: 40);
        Assert.Contains("raw", network.Requests);

        Block Reverse(Block block)
        {
            List<Transaction> reversed = [.. block.Transactions.Reverse()];
            var root = keepsHeader ? block.Header.MerkleRoot : MerkleRoot.Compute([.. reversed.Select(one => one.Id)], out _);
            return Block.Create(block.Header with { MerkleRoot = root }, block.Certificate, reversed);
        }
    }

    [Fact]   // the later lists of coins do not show the payments that are on their way
    public void Many_calls_split_no_more_coins_than_the_stock_allows()
    {
        var time = new SimulatedTime();
        var network = new LaggingNetwork(new(1), time, _key.Address, Enumerable.Repeat(Coin, 300), nodes: 1);
        var added = 0;
        network.OnSubmission = payment => added += payment.Outputs.Count(output => output.Address == _key.Address) - payment.Inputs.Count;
        using var node = network.Connect();
        using var wallet = new BloomWallet(node, _key) { Random = new Random(1) };
        var order = new WalletOrder(new Payee(TestBlocks.Bob, 1));
        time.Run(() => ForEach(400, atOnce: 400, number => wallet.Send($"{number}", order, TimeSpan.Zero)));
        Assert.InRange(300 + added, 800, 900);
    }

    [Fact]
    public void A_key_with_one_coin_gets_as_many_as_its_load_needs_and_has_one_again_after_it()
    {
        var time = new SimulatedTime();
        var network = new LaggingNetwork(new(1), time, _key.Address, [1000 * Coin], nodes: 1) { BlockMilliseconds = 2000 };
        using var node = network.Connect();
        using var wallet = new BloomWallet(node, _key) { Random = new Random(1) };
        time.Run(async () =>
        {
            await ForEach(400, atOnce: 100, number => wallet.Pay($"{number}", new Payee(TestBlocks.Bob, (ulong)number)));
            Assert.InRange(await CountCoins(), 100, 500);
            for (var number = 401; number <= 420; number++) await wallet.Pay($"{number}", new Payee(TestBlocks.Bob, (ulong)number));
            Assert.Equal(1, await CountCoins());
        });
        Assert.Equal(Amounts(420), network.PaidTo(TestBlocks.Bob));

        async Task<int> CountCoins() => (await new HttpWalletNode(node).GetFunds(_key.Address, [0], default)).Value.Outputs.Count;
    }

    /// <summary>Repeats a call that has found no node, and so has submitted nothing.</summary>
    private static async Task<Payout> UntilAnswered(Func<Task<Payout>> call)
    {
        while (true)
        {
            try
            {
                return await call();
            }
            catch (NodeException failure) when (failure.Message.Contains("reset", StringComparison.Ordinal)
                || failure.Message.Contains("504", StringComparison.Ordinal))
            {
                // 429 and 503 must not end a call
            }
        }
    }

    private void PayAtOnce(LaggingNetwork network, SimulatedTime time, int orders)
    {
        using var node = network.Connect();
        using var wallet = new BloomWallet(node, _key) { Random = new Random(1) };
        network.Balancer.Waits = true;
        time.Run(() => ForEach(orders, atOnce: orders, async number =>
            network.AssertReceipt(await wallet.Pay($"{number}", new Payee(TestBlocks.Bob, (ulong)number)))));
        Assert.Equal(Amounts(orders), network.PaidTo(TestBlocks.Bob));
    }

    private LaggingNetwork Create(Random random, SimulatedTime time, bool losesPayments) =>
        new(random, time, _key.Address, Enumerable.Repeat(Coin, random.GetItems([1, 1, 3, 50], 1)[0]))
        {
            LongestLag = random.GetItems([10, 80, 500, 3000], 1)[0],
            BlockMilliseconds = random.GetItems([200, 2000], 1)[0],
            Balancer = { Failures = random.GetItems([0, 2, 8], 1)[0] },
            NamesCauses = random.Next(2) == 0,
            LosesPayments = losesPayments,
        };
}
