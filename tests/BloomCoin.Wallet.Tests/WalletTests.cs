using BloomCoin.Chain;
using BloomCoin.Keys;
using NSec.Cryptography;

namespace BloomCoin.Wallet.Tests;

/// <summary>The wallet library on a network in memory.</summary>
public sealed class WalletTests : IDisposable
{
    private const ulong Coin = 100_000_000;

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly ModelChain _chain = new();
    private readonly ModelNode _node;
    private readonly BloomWallet _wallet;

    public WalletTests()
    {
        _node = new ModelNode(_chain) { Seals = true };
        _wallet = Open(_node);
    }

    public void Dispose()
    {
        _wallet.Dispose();
        _key.Dispose();
    }

    [Fact]
    public async Task The_same_id_pays_nothing_more_and_refuses_another_order()
    {
        _chain.Fund(_key.Address, 50 * Coin);
        var payee = new Payee(TestBlocks.Bob, Coin, "INV-1");
        var first = await _wallet.Pay("refund", payee);
        var again = await _wallet.Pay("refund", new WalletOrder(payee) { Fee = PaymentFee.PerByte(5) });
        Assert.Equal((false, true, first.Parts[0].Transaction.Id), (first.IsRepeated, again.IsRepeated, again.Parts[0].Transaction.Id));
        Assert.Equal((true, "there are no votes"), (first.IsFinal, first.Parts[0].WhyNoReceipt));

        WalletOrder[] others =
            [new(payee with { Amount = 2 }), new(payee with { Reference = null }), new(payee, payee), WalletOrder.All(payee)];
        foreach (var other in others)
            Assert.Equal(
                PaymentFailure.OtherOrder, (await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("refund", other))).Failure);
        Assert.Equal([Coin], _chain.PaidTo(TestBlocks.Bob));
    }

    [Fact]
    public async Task After_a_failure_of_the_signer_the_same_id_pays_once()
    {
        using var service = Key.Create(SignatureAlgorithm.Ed25519);
        var (address, requests) = (new Hash256(service.PublicKey.Export(KeyBlobFormat.RawPublicKey)), 0);
        using var key = PrivateKey.FromSigner(address, message =>
            ++requests == 1 ? throw new TimeoutException() : SignatureAlgorithm.Ed25519.Sign(service, message));
        using var wallet = new BloomWallet(_node, key) { Time = _wallet.Time };
        _chain.Fund(address, 50 * Coin);
        var payee = new Payee(TestBlocks.Bob, Coin);

        Assert.IsType<TimeoutException>((await Assert.ThrowsAsync<SignerException>(() => wallet.Pay("x", payee))).InnerException);
        Assert.Equal(OrderState.Unknown, (await wallet.FindOrder("x")).State);
        Assert.True((await wallet.Pay("x", payee)).IsFinal);
        Assert.Equal([Coin], _chain.PaidTo(TestBlocks.Bob));
    }

    [Fact]
    public async Task An_id_whose_order_was_refused_pays_the_corrected_one_and_then_no_other()
    {
        _chain.Fund(_key.Address, 50 * Coin);
        _chain.FeeRate = 2;
        var wrong = new WalletOrder(new Payee(TestBlocks.Bob, 10), new Payee(TestBlocks.Bob, 10)) { Fee = PaymentFee.PerByte(1) };
        Assert.Equal(PaymentFailure.Refused, (await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", wrong))).Failure);
        Assert.False((await _wallet.Pay("x", new Payee(TestBlocks.Bob, 1))).IsRepeated);
        Assert.True((await _wallet.Pay("x", new Payee(TestBlocks.Bob, 1))).IsRepeated);
        Assert.Equal(PaymentFailure.OtherOrder, (await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", wrong))).Failure);
        Assert.Equal([1ul], _chain.PaidTo(TestBlocks.Bob));
    }

    [Theory, InlineData(null), InlineData(1ul), InlineData(2ul)]   // without a rate, nodes advise the rate 1 and take any fee
    public async Task A_fixed_fee_below_the_rate_is_refused_before_anything_is_signed(ulong? rate)
    {
        _chain.Fund(_key.Address, 50 * Coin);
        _chain.FeeRate = rate;
        var order = new WalletOrder(new Payee(TestBlocks.Bob, 10)) { Fee = PaymentFee.Fixed(235) };
        var failure = (PaymentException?)await Record.ExceptionAsync(() => _wallet.Pay("x", order));
        Assert.Equal(rate is null ? null : PaymentFailure.Refused, failure?.Failure);
        Assert.Equal(rate is null, _chain.PaidTo(TestBlocks.Bob).Any());
    }

    [Fact]
    public async Task Wallets_choose_different_coins_but_need_no_more_inputs_and_no_higher_fee_than_with_the_largest()
    {
        var random = new Random(1);
        for (var run = 0; run < 60; run++)
        {
            var chain = new ModelChain();
            var coins = Enumerable.Range(0, 40).Select(_ => run == 0 ? Coin : (ulong)random.Next(1, 1 << random.Next(8, 20))).ToList();
            chain.Fund(_key.Address, coins);
            var order = new WalletOrder(new Payee(TestBlocks.Bob, run == 0 ? 3 * Coin / 2 : (ulong)random.NextInt64(1, (long)coins.Max())));
            var chosen = new HashSet<OutPoint>();
            for (var program = 0; program < 8; program++)
            {
                using var wallet = Open(new ModelNode(chain));
                var (largest, sent) = (await wallet.Sign(order), (await wallet.Send("x", order, TimeSpan.Zero)).Parts[0]);
                Assert.InRange(sent.Transaction.Inputs.Count, 1, largest.Transaction.Inputs.Count);
                Assert.True(sent.Fee <= largest.Fee + TransactionOutput.Length, $"run {run}");   // the mark
                chosen.UnionWith(sent.Transaction.Inputs.Select(input => input.Spends));
            }

            Assert.True(run > 0 || chosen.Count > 2, "all wallets choose the same coins");
        }
    }

    [Fact]
    public async Task Without_blocks_Send_ends_after_a_minute_and_says_whether_anything_is_undecided()
    {
        _chain.Fund(_key.Address, 50 * Coin);
        (_node.Seals, _node.IsChainFull) = (false, true);
        await _wallet.Send("taken", new WalletOrder(new Payee(TestBlocks.Bob, 1)), TimeSpan.Zero);
        var order = new WalletOrder(new Payee(TestBlocks.Bob, Coin));
        foreach (var (id, isUndecided) in ((string, bool)[])[("new", false), ("taken", true)])
        {
            var begun = _wallet.Time.GetTimestamp();
            var late = await Assert.ThrowsAsync<PaymentException>(() => _wallet.Send(id, order, TimeSpan.Zero));
            Assert.Equal((PaymentFailure.TimedOut, isUndecided), (late.Failure, late.Undecided is not null));
            Assert.InRange(_wallet.Time.GetElapsedTime(begun).TotalSeconds, 60, 61);
        }
    }

    [Theory, InlineData(false), InlineData(true)]   // a node that is cut off has the payment
    public async Task Either_a_payment_or_its_cancellation_is_final_and_everybody_learns_which(bool paymentWins)
    {
        _chain.Fund(_key.Address, 50 * Coin, 50 * Coin);
        var (other, payee) = (new ModelNode(_chain), new Payee(TestBlocks.Bob, Coin));
        using var elsewhere = Open(other);
        await elsewhere.Send("x", new WalletOrder(payee), TimeSpan.Zero);
        Assert.Equal((OrderState.Unknown, OrderState.Open), ((await _wallet.FindOrder("x")).State, (await elsewhere.FindOrder("x")).State));
        if (paymentWins) _node.OnSubmission = _ => other.Seal();

        var expected = paymentWins ? OrderState.Paid : OrderState.Cancelled;
        Assert.Equal(expected, (await _wallet.Cancel("x")).State);
        other.Seal();
        Assert.Equal(expected, (await elsewhere.FindOrder("x")).State);
        var failure = (PaymentException?)await Record.ExceptionAsync(() => _wallet.Pay("x", payee));
        Assert.Equal(paymentWins ? null : PaymentFailure.Cancelled, failure?.Failure);
        Assert.Equal(paymentWins, _chain.PaidTo(TestBlocks.Bob).Any());
    }

    [Fact]
    public async Task A_cancellation_replaces_a_payment_whose_coin_another_call_of_its_wallet_has_taken()
    {
        _chain.Fund(_key.Address, 50 * Coin);
        var order = new WalletOrder(new Payee(TestBlocks.Bob, Coin));
        (_node.Seals, _node.Replaces) = (false, true);
        await _wallet.Send("lost", order, TimeSpan.Zero);
        _node.Pool.Clear();
        using (var other = Open(_node)) await other.Send("x", order, TimeSpan.Zero);
        _node.OnSubmission = _ => _node.Seals = true;
        Assert.Equal(OrderState.Cancelled, (await _wallet.Cancel("x").WaitAsync(Testing.Eventually.Limit)).State);
    }

    [Fact]   // also when the first one spends all coins, so that the others find too little
    public async Task Programs_that_pay_the_same_id_at_the_same_time_all_get_the_one_payment()
    {
        _chain.Fund(_key.Address, Coin + 196);
        var payouts = await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            using var wallet = Open(_node);
            return await wallet.Pay("refund", new Payee(TestBlocks.Bob, Coin));
        }));
        Assert.Single(payouts.Select(payout => payout.Parts[0].Transaction.Id).Distinct());
        Assert.Equal([Coin], _chain.PaidTo(TestBlocks.Bob));
    }

    [Fact]
    public async Task When_a_transaction_of_a_long_table_is_lost_those_that_spend_its_change_are_paid_again_too()
    {
        _chain.Fund(_key.Address, 5000 * Coin);
        var order = new WalletOrder(Enumerable.Range(1, 1100).Select(i => new Payee(TestBlocks.Bob, (ulong)i, new string('x', 128))));
        var cutOff = new ModelNode(_chain);
        using (var wallet = Open(cutOff))
        {
            cutOff.Wait = () => cutOff.Seals = _chain.Transactions.Count == 1;
            cutOff.OnSubmission = _ => cutOff.Seals = false;
            Assert.Equal(28, (await wallet.Send("payroll", order, TimeSpan.Zero)).Parts.Count);
        }

        await PayRival();

        Assert.True((await _wallet.Pay("payroll", order)).IsFinal);
        Assert.Equal(order.Payees.Select(payee => payee.Amount), _chain.PaidTo(TestBlocks.Bob).Order());
    }

    [Theory, InlineData(false), InlineData(true)]   // another node has never seen the payments whose change it spends
    public async Task A_payment_that_spends_the_change_of_other_ids_is_completed_at_any_node(bool areLost)
    {
        _chain.Fund(_key.Address, 50 * Coin);
        using (var wallet = Open(new ModelNode(_chain)))
        {
            for (var i = 1ul; i <= 3; i++) await wallet.Send($"refund {i}", new WalletOrder(new Payee(TestBlocks.Bob, i)), TimeSpan.Zero);
        }

        if (areLost) await PayRival();
        for (var i = 3ul; i > 0; i--) await _wallet.Pay($"refund {i}", new Payee(TestBlocks.Bob, i));
        Assert.Equal<ulong>([1, 2, 3], _chain.PaidTo(TestBlocks.Bob).Order());
    }

    [Fact]
    public async Task Under_random_faults_at_three_nodes_that_know_nothing_of_each_other_everybody_is_paid_exactly_once()
    {
        for (var seed = 0; seed < 40; seed++)
        {
            var (random, chain) = (new Random(seed), new ModelChain());
            chain.Fund(_key.Address, 5 * Coin, 4 * Coin);
            ModelNode[] nodes = [new(chain), new(chain), new(chain)];
            foreach (var node in nodes) node.Disturb = Disturb;

            // Each id is paid by two programs at once.
            await Task.WhenAll(Enumerable.Range(2, 10).Select(i => PayUntilFinal((ulong)i / 2, i)));
            foreach (var node in nodes) node.Seal();
            Assert.Equal<ulong>([1, 2, 3, 4, 5], chain.PaidTo(TestBlocks.Bob).Order());

            async Task PayUntilFinal(ulong amount, int attempt)
            {
                using var wallet = Open(nodes[attempt % nodes.Length]);
                var failure = await Record.ExceptionAsync(() => wallet.Pay($"order {amount}", new Payee(TestBlocks.Bob, amount)));
                if (failure is null) return;
                Assert.True(
                    attempt < 1000 && failure is NodeException or PaymentException or OperationCanceledException,
                    $"seed {seed}: {failure}");
                await PayUntilFinal(amount, attempt + 1);
            }

            void Disturb()
            {
                var chance = random.Next(100);
                if (chance < 2) nodes[random.Next(nodes.Length)].Seal();
                else if (chance < 3) nodes[random.Next(nodes.Length)].Pool.Clear();
                else if (chance < 5) throw new OperationCanceledException("killed");
                else if (chance < 9) throw new NodeException("no answer");
            }
        }
    }

    [Theory, InlineData(null, 236ul), InlineData(7ul, 1652ul), InlineData(0ul, 0ul)]
    public async Task The_fee_is_that_of_the_network(ulong? rate, ulong fee)
    {
        _chain.FeeRate = rate;
        _chain.Fund(_key.Address, 50 * Coin);
        Assert.Equal(fee, (await _wallet.Pay("one", new Payee(TestBlocks.Bob, Coin))).Parts[0].Fee);
    }

    [Fact]
    public async Task Without_fees_whoever_has_50_can_pay_50()
    {
        _chain.FeeRate = 0;
        _chain.Fund(_key.Address, 20 * Coin, 0, 30 * Coin);
        var paid = (await _wallet.Pay("one", new Payee(TestBlocks.Bob, 50 * Coin))).Parts[0].Transaction;
        Assert.Equal((2, 50 * Coin), (paid.Inputs.Count, paid.Outputs[^1].Amount));
    }

    [Fact]   // a coin of 100 units costs as much as it is worth
    public async Task All_pays_every_coin_that_is_worth_its_fee_in_outputs_that_the_rules_allow()
    {
        _chain.Fund(_key.Address, Constants.MaxAmount, Constants.MaxAmount, 1000, 100, 0);
        var part = (await _wallet.Pay("all", WalletOrder.All(new Payee(TestBlocks.Bob, 0, "closing")))).Parts[0];
        Assert.Equal([Constants.MaxAmount, Constants.MaxAmount, 1000 - 596], _chain.PaidTo(TestBlocks.Bob));
        Assert.Equal((596, 596ul, UInt128.Zero), (part.Transaction.Bytes.Length, part.Fee, part.Change));

        var refusal = await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("rest", WalletOrder.All(new Payee(TestBlocks.Bob, 0))));
        Assert.Equal("the balance is 0.000001 EUR, and the fee leaves nothing", refusal.Message);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Small_coins_are_joined_by_themselves_for_the_estimated_fee(bool paysAll)
    {
        _chain.Fund(_key.Address, Enumerable.Repeat(Coin, 2400));
        var payee = new Payee(TestBlocks.Bob, 2300 * Coin);
        var order = paysAll ? WalletOrder.All(payee) : new WalletOrder(payee);
        var estimate = await _wallet.Estimate("large", order);
        await _wallet.Pay("large", order);

        var fees = _chain.Transactions.Values.Skip(1).Select(_node.FeeOf).ToList();
        Assert.Equal((3, estimate.Fee), (fees.Count, fees.Aggregate((sum, fee) => sum + fee)));
        Assert.Equal(paysAll ? (2400 * Coin) - estimate.Fee : payee.Amount, Assert.Single(_chain.PaidTo(TestBlocks.Bob)));
    }

    [Fact]
    public async Task Who_cannot_pay_the_fees_of_all_transactions_neither_joins_nor_pays()
    {
        _chain.Fund(_key.Address, Enumerable.Repeat(Coin, 2400));
        var refusal = await Assert.ThrowsAsync<PaymentException>(
            () => _wallet.Pay("large", new Payee(TestBlocks.Bob, (2400 * Coin) - 150_000)));
        Assert.Equal((PaymentFailure.Refused, 0), (refusal.Failure, refusal.Payees));
        Assert.Empty(_node.Pool);
    }

    [Fact]
    public async Task An_amount_that_no_output_can_have_is_refused_for_every_payee()
    {
        _chain.Fund(_key.Address, 50 * Coin);
        var order = new WalletOrder(new Payee(TestBlocks.Bob, Coin), new Payee(TestBlocks.Bob, 0));
        Assert.Equal("the amount is zero", (await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("two", order))).Message);
    }

    [Fact]
    public async Task A_node_that_tells_of_finality_is_not_polled()
    {
        _chain.Fund(_key.Address, 50 * Coin);
        var time = new SkippingTime();
        using var wallet = new BloomWallet(_node, _key) { Time = time };
        _node.Seals = false;
        _node.Wait = () => _node.Seals = true;
        Assert.True((await wallet.Pay("told", new Payee(TestBlocks.Bob, Coin))).IsFinal);
        Assert.Equal(TimeSpan.Zero, time.GetElapsedTime(0));
    }

    [Fact]
    public async Task A_node_that_does_not_wait_is_polled_with_pauses()
    {
        _chain.Fund(_key.Address, 50 * Coin);
        var waits = 0;
        _node.Seals = false;
        _node.Wait = () => _node.Seals = ++waits > 10;
        Assert.True((await _wallet.Pay("polled", new Payee(TestBlocks.Bob, Coin))).IsFinal);
        Assert.InRange(_wallet.Time.GetElapsedTime(0).TotalMilliseconds, 9 * 20, 1000);
    }

    [Fact]
    public async Task A_wait_that_a_stopping_node_ends_is_repeated()
    {
        _chain.Fund(_key.Address, 50 * Coin);
        var waits = 0;
        _node.Seals = false;
        _node.Wait = () => ++waits < 3
            ? throw new NodeException("the node is stopping") { Status = System.Net.HttpStatusCode.ServiceUnavailable }
            : _node.Seals = true;
        Assert.True((await _wallet.Pay("repeated", new Payee(TestBlocks.Bob, Coin))).IsFinal);
        Assert.Equal(3, waits);
    }

    private BloomWallet Open(ModelNode node, PrivateKey? key = null) => new(node, key ?? _key) { Time = new SkippingTime() };

    /// <summary>Spends the key's first coin in a final block.</summary>
    private async Task PayRival()
    {
        using var wallet = Open(_node);
        await wallet.Pay("rival", new Payee(TestBlocks.Alice, Coin));
    }
}
