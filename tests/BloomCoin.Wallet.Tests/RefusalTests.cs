using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Tests;

/// <summary>Payments, estimates and drafts refuse for the same reasons, and each reason is true.</summary>
public sealed class RefusalTests : IDisposable
{
    private const ulong Coin = 100_000_000;

    private static readonly WalletOrder Order = new(new Payee(TestBlocks.Bob, 6 * Coin));

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly ModelChain _chain = new();
    private readonly ModelNode _node;
    private readonly BloomWallet _wallet;

    public RefusalTests()
    {
        _node = new ModelNode(_chain) { Seals = true };
        _wallet = Open(_node);
    }

    public void Dispose()
    {
        _wallet.Dispose();
        _key.Dispose();
    }

    // The requests are for the network, the claim and the coins.
    [Theory, InlineData(2, false), InlineData(3, false), InlineData(2, true), InlineData(3, true)]
    public async Task An_order_that_another_program_pays_before_any_request_counts_as_paid(int request, bool isDraft)
    {
        _chain.Fund(_key.Address, 10 * Coin);
        using var other = Open(new ModelNode(_chain) { Seals = true });
        var requests = 0;
        _node.Delay = () => ++requests == request ? other.Pay("x", Order) : Task.CompletedTask;
        if (isDraft) Assert.Null(await _wallet.Draft("x", Order));
        else Assert.True(await _wallet.Estimate("x", Order) is { Payees: [], Refusal: null });
    }

    [Theory, InlineData("x", 1ul, "the fee is too low"), InlineData("bloom: x", 2ul, "an id must not begin")]
    public async Task An_estimate_has_the_refusal_of_the_payment(string id, ulong rate, string reason)
    {
        _chain.Fund(_key.Address, 10 * Coin);
        _chain.FeeRate = 2;
        var order = Order with { Fee = PaymentFee.PerByte(rate) };
        var refusal = await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay(id, order));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(refusal.Message, (await _wallet.Estimate(id, order)).Refusal);
    }

    [Fact]   // the second transaction spends more coins, and so is longer
    public async Task A_fixed_fee_that_is_too_low_for_a_later_transaction_pays_nobody()
    {
        _chain.Fund(_key.Address, Enumerable.Repeat(Coin, 210));
        _chain.FeeRate = 1;
        var payees = Enumerable.Range(0, 400).Select(row => new Payee(TestBlocks.Bob, row < 200 ? 1 : Coin));
        await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", new WalletOrder(payees) { Fee = PaymentFee.Fixed(10_000) }));
        Assert.Empty(_chain.PaidTo(TestBlocks.Bob));
    }

    [Fact]
    public async Task An_estimate_counts_the_money_for_which_a_payment_waits()
    {
        _chain.Fund(_key.Address, 10 * Coin);
        (_node.Seals, _node.IsChainFull) = (false, true);
        await _wallet.Send("before", new WalletOrder(new Payee(TestBlocks.Alice, Coin)), TimeSpan.Zero);
        var estimate = await _wallet.Estimate("x", Order);
        Assert.Null(estimate.Refusal);
        Assert.NotNull((await _wallet.Estimate("x", new WalletOrder(new Payee(TestBlocks.Bob, 9 * Coin)))).Refusal);

        _node.Seal();
        _node.Seals = true;
        Assert.Equal(estimate.Fee, (await _wallet.Pay("x", Order)).Parts[0].Fee!.Value);
    }

    [Fact]   // each node always lacks one of the latest payments
    public void An_order_for_nearly_all_coins_is_paid_under_a_steady_load()
    {
        var time = new SimulatedTime();
        var network = new LaggingNetwork(new(1), time, _key.Address, Enumerable.Repeat(Coin, 20), nodes: 3)
        {
            BlockMilliseconds = 200,
            LongestLag = 500,
        };
        using var node = network.Connect();
        using var wallet = new BloomWallet(node, _key) { Random = new Random(1) };
        var (small, load) = (new WalletOrder(new Payee(TestBlocks.Alice, 1)), new List<Task>());
        time.Run(async () =>
        {
            for (Task? large = null; large?.IsCompletedSuccessfully != true;)
            {
                load.Add(wallet.Send($"{load.Count}", small, TimeSpan.Zero));
                if (load.Count == 60) large = wallet.Pay("large", new Payee(TestBlocks.Bob, (20 * Coin) - (Coin / 100)));
                await Task.Delay(TimeSpan.FromMilliseconds(25), time);
                Assert.InRange(time.GetElapsedTime(0).TotalSeconds, 0, 20);
            }

            await Task.WhenAll(load);
            await Task.Delay(TimeSpan.FromSeconds(30), time);
        });
        Assert.Equal(load.Count, network.PaidTo(TestBlocks.Alice).Count());
    }

    [Fact]
    public void Only_orders_of_less_than_half_the_amount_yield_and_only_for_a_while()
    {
        var time = new SimulatedTime();
        var (precedence, large, other) = (new Precedence(time), new OrderFacts(new("large")), new OrderFacts(new("other")));
        time.Run(async () =>
        {
            Assert.False(precedence.Enter(other, 10) || precedence.Enter(large, 100) || precedence.MustYield(1));
            await Task.Delay(Precedence.Grace, time);
            Assert.Equal((true, false), (precedence.Enter(large, 100), precedence.Enter(other, 10)));
            Assert.Equal((true, false), (precedence.MustYield(49), precedence.MustYield(50)));
            await Task.Delay(Precedence.Turn, time);
            Assert.False(precedence.MustYield(1));
            await Task.Delay(Precedence.Grace, time);
            precedence.Leave(other);
            Assert.True(precedence.MustYield(1));
            precedence.Leave(large);
            Assert.False(precedence.MustYield(1));
        });
    }

    [Theory, InlineData(1, true), InlineData(Coin, false)]
    public async Task A_cancellation_advises_sending_coins_only_if_coins_are_missing(ulong balance, bool advises)
    {
        _chain.Fund(_key.Address, balance);
        _chain.FeeRate = 2;
        var refusal = await Assert.ThrowsAsync<PaymentException>(() => _wallet.Cancel("x", PaymentFee.PerByte(1)));
        Assert.Equal(advises, refusal.Message.Contains("send it coins", StringComparison.Ordinal));
    }

    [Theory, InlineData("pay"), InlineData("all"), InlineData("cancel"), InlineData("draft"), InlineData("sign")]
    public async Task A_refusal_for_lack_of_money_names_the_least_payment_that_ends_it(string kind)
    {
        _chain.Fund(_key.Address, kind is "all" or "cancel" ? [50] : [50, Coin, Coin]);   // 50 units are less than the fee for them
        var order = kind == "all" ? WalletOrder.All(Order.Payees[0]) : Order;
        Func<Task> call = kind switch
        {
            "cancel" => () => _wallet.Cancel("x"),
            "draft" => () => _wallet.Draft("x", order),
            "sign" => () => _wallet.Sign(order),
            _ => () => _wallet.Pay("x", order),
        };
        var refusal = await Assert.ThrowsAsync<PaymentException>(call);
        Assert.Equal(PaymentFailure.Refused, refusal.Failure);
        if (kind is "pay" or "all") Assert.Equal(refusal.MissingAmount, (await _wallet.Estimate("x", order)).MissingAmount);

        _chain.Fund(_key.Address, (ulong)refusal.MissingAmount!.Value - 1);
        await Assert.ThrowsAsync<PaymentException>(call);
        _chain.Transactions.RemoveAt(1);
        _chain.Fund(_key.Address, (ulong)refusal.MissingAmount.Value);
        await call();
    }

    [Theory, InlineData("pay", 8_140_000), InlineData("draft", 10_130_000), InlineData("sign", 10_130_000)]
    public async Task The_missing_amount_of_more_coins_than_a_transaction_spends_is_enough(string kind, ulong most)
    {
        _chain.Fund(_key.Address, Enumerable.Repeat(10_000ul, 1200));
        var order = new WalletOrder(new Payee(TestBlocks.Bob, 20_000_000));
        Func<Task> call = kind switch
        {
            "draft" => () => _wallet.Draft("x", order),
            "sign" => () => _wallet.Sign(order),
            _ => () => _wallet.Pay("x", order),
        };
        var missing = (ulong)(await Assert.ThrowsAsync<PaymentException>(call)).MissingAmount!.Value;
        Assert.InRange(missing, 8_000_000ul, most);
        _chain.Fund(_key.Address, missing);
        await call();
    }

    [Fact]
    public void The_missing_amount_pays_the_joins_of_any_coins_and_exceeds_the_need_only_by_fees() => Searches.Search((random, time) =>
    {
        var (chain, fee) = (new ModelChain(), random.GetItems([PaymentFee.PerByte(0), PaymentFee.PerByte(2), PaymentFee.Fixed(900)], 1)[0]);
        var node = new ModelNode(chain)
        {
            Seals = true,
            CountsUnlisted = random.Next(4) > 0,
            BlockTime = random.Next(2) == 0 ? TimeSpan.FromSeconds(1) : null,
        };

        // The coins beyond the node's list may be as large as the listed ones, or not worth their fee.
        var (large, small) = (random.Next(250, 20_000), random.GetItems([2, 300, 20_000], 1)[0]);
        List<ulong> coins =
        [
            .. Enumerable.Range(0, random.Next(900, 1100)).Select(_ => (ulong)random.Next(large, 2 * large)),
            .. Enumerable.Range(0, random.Next(1500)).Select(_ => (ulong)random.Next(1, small)),
        ];
        chain.Fund(_key.Address, coins);
        var (total, payees) = (coins.Aggregate((sum, coin) => sum + coin), random.GetItems([1, 1, 450], 1)[0]);
        var amount = ((total + (ulong)random.Next(1 << random.Next(24))) / (ulong)payees) + 1;
        var order = new WalletOrder(Enumerable.Repeat(new Payee(TestBlocks.Bob, amount), payees)) { Fee = fee };
        using var wallet = new BloomWallet(node, _key) { Time = time };

        time.Run(async () =>
        {
            var missing = (ulong)(await Assert.ThrowsAsync<PaymentException>(() => wallet.Pay("x", order))).MissingAmount!.Value;
            chain.Fund(_key.Address, missing);
            Assert.True((await wallet.Pay("x", order)).IsFinal);
            var fees = (fee.For(0) * 40) + fee.For(110 * (coins.Count + payees)) + 2;   // a part keeps a unit for the next one
            if (node.CountsUnlisted) Assert.InRange(total + missing - (amount * (ulong)payees), 0ul, (ulong)fees);
        });
    }, seeds: 40);

    [Fact]
    public async Task The_missing_amount_of_a_begun_table_is_that_of_all_rows_that_are_left()
    {
        _chain.Fund(_key.Address, 600 * Coin, Coin);
        var table = new WalletOrder(Enumerable.Repeat(new Payee(TestBlocks.Bob, Coin), 600));
        var first = (await _wallet.Draft("x", table))!.Sign(_key).Attach(0);
        await _node.Submit(first, default);
        await _wallet.Pay("the change", WalletOrder.All(new Payee(TestBlocks.Alice, 1)));

        var refusal = await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", table));
        Assert.InRange(refusal.MissingAmount!.Value, 400 * Coin, 401 * Coin);
        _chain.Fund(_key.Address, (ulong)refusal.MissingAmount.Value);
        Assert.True((await _wallet.Pay("x", table)).IsFinal);
    }

    [Theory, InlineData(true, 2), InlineData(false, 9)]
    public async Task A_refusal_is_confirmed_once_by_each_node_that_may_answer(bool isOneNode, int lookUps)
    {
        await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("learns the network", Order));
        var requests = 0;
        (_node.IsOneNode, _node.Delay) = (isOneNode, () => Task.FromResult(++requests));
        await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", Order));
        Assert.Equal(lookUps, requests);
    }

    [Fact]
    public async Task An_only_node_that_is_behind_proves_no_lack_of_money()
    {
        _chain.Fund(_key.Address, 1);
        (_node.IsOneNode, _node.Trouble) = (true, "the node is 5 blocks behind");
        Assert.Equal(_node.Trouble, (await Assert.ThrowsAsync<NodeException>(() => _wallet.Pay("x", Order))).Message);
    }

    [Theory, InlineData(0, 2, true), InlineData(1, 1, true), InlineData(1, 2, false)]
    public async Task No_other_refusal_has_a_missing_amount(ulong amount, ulong rate, bool mayPay)
    {
        _chain.Fund(_key.Address, Coin);
        (_chain.FeeRate, _node.MayPay) = (2, mayPay);
        var order = new WalletOrder(new Payee(TestBlocks.Bob, amount)) { Fee = PaymentFee.PerByte(rate) };
        Assert.Null((await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", order))).MissingAmount);
    }

    [Fact]
    public async Task After_refused_splits_a_payment_joins_no_coins()
    {
        _chain.Fund(_key.Address, Enumerable.Repeat(Coin, 40));
        var payee = new Payee(TestBlocks.Bob, 1);
        _node.Seals = false;
        await _wallet.Send("held", new WalletOrder(payee), TimeSpan.Zero);
        var crowd = Enumerable.Range(0, 8).Select(_ => _wallet.Pay("held", payee)).ToList();
        _node.MayPay = false;
        await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", payee));

        (_node.MayPay, _node.Seals) = (true, true);
        await Task.WhenAll(crowd);
        Assert.Single((await _wallet.Pay("x", payee)).Parts[0].Transaction.Inputs);
    }

    private BloomWallet Open(ModelNode node) => new(node, _key) { Time = new SkippingTime() };
}
