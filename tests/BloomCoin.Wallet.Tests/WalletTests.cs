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
    private readonly MemoryJournal _journal = new();
    private readonly BloomWallet _wallet;

    public WalletTests()
    {
        _node = new ModelNode(_chain) { Seals = true };
        _wallet = Open(_node, _journal);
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
        Assert.Equal((true, "no answer about the receipt"), (first.IsFinal, first.Parts[0].WhyNoReceipt));

        WalletOrder[] others =
            [new(payee with { Amount = 2 }), new(payee with { Reference = null }), new(payee, payee), WalletOrder.All(payee)];
        foreach (var other in others)
            Assert.Equal(
                PaymentFailure.OtherOrder, (await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("refund", other))).Failure);
        using var stranger = PrivateKey.Generate();
        using var wallet = new BloomWallet(_node, stranger, _journal);
        Assert.Contains("another key", (await Assert.ThrowsAsync<PaymentException>(() => wallet.Pay("refund", payee))).Message);
        Assert.Equal([Coin], _chain.PaidTo(TestBlocks.Bob));
    }

    [Fact]
    public async Task After_a_failure_of_the_signer_the_same_id_pays_once()
    {
        using var service = Key.Create(SignatureAlgorithm.Ed25519);
        var (address, requests) = (new Hash256(service.PublicKey.Export(KeyBlobFormat.RawPublicKey)), 0);
        using var key = PrivateKey.FromSigner(address, message =>
            ++requests == 1 ? throw new TimeoutException() : SignatureAlgorithm.Ed25519.Sign(service, message));
        using var wallet = new BloomWallet(_node, key, _journal) { Time = _wallet.Time };
        _chain.Fund(address, 50 * Coin);
        var payee = new Payee(TestBlocks.Bob, Coin);

        Assert.IsType<TimeoutException>((await Assert.ThrowsAsync<SignerException>(() => wallet.Pay("x", payee))).InnerException);
        Assert.Empty(await wallet.ListTransactions("x"));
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
    public async Task A_fixed_fee_below_the_rate_is_refused_before_anything_is_stored(ulong? rate)
    {
        _chain.Fund(_key.Address, 50 * Coin);
        _chain.FeeRate = rate;
        var order = new WalletOrder(new Payee(TestBlocks.Bob, 10)) { Fee = PaymentFee.Fixed(195) };
        var failure = (PaymentException?)await Record.ExceptionAsync(() => _wallet.Pay("x", order));
        Assert.Equal(rate is null ? null : PaymentFailure.Refused, failure?.Failure);
        Assert.Equal(rate is null, (await _journal.Read("x", default)).Count > 0);
    }

    [Fact]
    public async Task An_order_with_a_low_fee_is_not_refused_once_another_call_has_paid_its_id()
    {
        _chain.Fund(_key.Address, 50 * Coin, 50 * Coin);
        _chain.FeeRate = 2;
        var (payee, slow, calls) = (new Payee(TestBlocks.Bob, 10), new ModelNode(_chain), 0);
        slow.Delay = () => ++calls == 2 ? _wallet.Pay("x", payee) : Task.CompletedTask;   // the first call asks for the network
        using var wallet = Open(slow, _journal);
        Assert.True((await wallet.Pay("x", new WalletOrder(payee) { Fee = PaymentFee.Fixed(1) })).IsRepeated);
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
                using var wallet = Open(new ModelNode(chain), new MemoryJournal());
                var (largest, sent) = (await wallet.Sign(order), (await wallet.Send("x", order, TimeSpan.Zero)).Parts[0]);
                Assert.True(sent.Transaction.Inputs.Count <= largest.Transaction.Inputs.Count && sent.Fee <= largest.Fee, $"run {run}");
                chosen.UnionWith(sent.Transaction.Inputs.Select(input => input.Spends));
            }

            Assert.True(run > 0 || chosen.Count > 2, "all wallets choose the same coins");
        }
    }

    [Theory]   // another node still has the first transaction, and a larger coin has arrived since
    [InlineData(Coin, false, false), InlineData(Coin, false, true), InlineData(Coin, true, false)]
    [InlineData((2 * Coin) - 156, false, false), InlineData((2 * Coin) - 156, false, true)]   // no change can pay the higher fee
    public async Task A_stored_payment_whose_fee_has_become_too_low_is_replaced_with_the_same_coins(
        ulong amount, bool paysAll, bool firstWins)
    {
        _chain.Fund(_key.Address, 2 * Coin);
        var order = paysAll ? WalletOrder.All(new Payee(TestBlocks.Bob, 0)) : new WalletOrder(new Payee(TestBlocks.Bob, amount));
        var other = new ModelNode(_chain);
        using (var wallet = Open(other, _journal)) await wallet.Send("x", order, TimeSpan.Zero);
        _chain.Fund(_key.Address, 50 * Coin);
        (_chain.FeeRate, _node.Seals) = (5, false);

        var dearer = (await _wallet.Send("x", order, TimeSpan.Zero)).Parts[0];
        var first = Assert.Single(other.Pool);
        Assert.Equal(first.Inputs[0].Spends, dearer.Transaction.Inputs[0].Spends);
        Assert.Equal(5 * (ulong)dearer.Transaction.Bytes.Length, dearer.Fee);
        (firstWins ? other : _node).Seal();
        Assert.Equal(firstWins ? first.Id : dearer.Transaction.Id, (await _wallet.Pay("x", order)).Parts[0].Transaction.Id);
        other.Seal();
        _node.Seal();
        Assert.Single(_chain.PaidTo(TestBlocks.Bob));
    }

    [Fact]
    public async Task Without_blocks_Send_ends_after_a_minute_and_says_whether_anything_is_undecided()
    {
        _chain.Fund(_key.Address, 50 * Coin);
        var order = new WalletOrder(new Payee(TestBlocks.Bob, Coin));
        using (var wallet = Open(new ModelNode(_chain), _journal)) await wallet.Send("displaced", order, TimeSpan.Zero);
        (_node.Seals, _node.IsChainFull) = (false, true);
        await _wallet.Send("rival", order, TimeSpan.Zero);
        foreach (var (id, isUndecided) in ((string, bool)[])[("new", false), ("displaced", true)])
        {
            var begun = _wallet.Time.GetTimestamp();
            var late = await Assert.ThrowsAsync<PaymentException>(() => _wallet.Send(id, order, TimeSpan.Zero));
            Assert.Equal((PaymentFailure.TimedOut, isUndecided), (late.Failure, late.Undecided is not null));
            Assert.InRange(_wallet.Time.GetElapsedTime(begun).TotalSeconds, 60, 61);
        }
    }

    [Fact]   // also when the first one spends all coins, so that the others find too little
    public async Task Programs_that_pay_the_same_id_at_the_same_time_all_get_the_one_payment()
    {
        _chain.Fund(_key.Address, Coin + 156);
        var payouts = await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            using var wallet = Open(_node, _journal);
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
        using (var wallet = Open(cutOff, _journal)) Assert.Equal(3, (await wallet.Send("payroll", order, TimeSpan.Zero)).Parts.Count);
        await PayRival();

        Assert.True((await _wallet.Pay("payroll", order)).IsFinal);
        Assert.Equal(order.Payees.Select(payee => payee.Amount), _chain.PaidTo(TestBlocks.Bob).Order());
    }

    [Theory, InlineData(false), InlineData(true)]   // another node has never seen the payments whose change it spends
    public async Task A_payment_that_spends_the_change_of_other_ids_is_completed_at_any_node(bool areLost)
    {
        _chain.Fund(_key.Address, 50 * Coin);
        using (var wallet = Open(new ModelNode(_chain), _journal))
        {
            for (var i = 1ul; i <= 3; i++) await wallet.Send($"refund {i}", new WalletOrder(new Payee(TestBlocks.Bob, i)), TimeSpan.Zero);
        }

        if (areLost) await PayRival();
        for (var i = 3ul; i > 0; i--) await _wallet.Pay($"refund {i}", new Payee(TestBlocks.Bob, i));
        Assert.Equal<ulong>([1, 2, 3], _chain.PaidTo(TestBlocks.Bob).Order());
    }

    [Theory, InlineData(1), InlineData(2)]   // the parent, or the grandparent
    public async Task A_payment_whose_ancestor_vanishes_while_it_is_signed_is_completed_after_a_crash(int depth)
    {
        for (var moment = 0; moment < 12; moment++)
        {
            var (chain, journal, calls) = (new ModelChain(), new MemoryJournal(), 0);
            chain.Fund(_key.Address, 50 * Coin);
            var node = new ModelNode(chain);
            using var wallet = Open(node, journal);
            for (var i = 0; i < depth; i++) await wallet.Send($"{i}", new WalletOrder(new Payee(TestBlocks.Alice, Coin)), TimeSpan.Zero);
            node.Disturb = () =>
            {
                if (calls++ == moment) node.Pool.Clear();
                if (journal.Read("x", default) is { Result.Count: > 0 }) throw new OperationCanceledException("killed");
            };
            await Assert.ThrowsAsync<OperationCanceledException>(() => wallet.Pay("x", new Payee(TestBlocks.Bob, Coin)));

            (node.Disturb, node.Seals) = (null, true);
            await wallet.Pay("x", new Payee(TestBlocks.Bob, Coin));
            Assert.Equal([Coin], chain.PaidTo(TestBlocks.Bob));
        }
    }

    [Fact]
    public async Task Pending_change_is_spent_at_a_node_that_never_returns_its_transaction()
    {
        var chain = new ModelChain();
        chain.Fund(_key.Address, 50 * Coin);
        var node = new ModelNode(chain) { CanRead = false };
        using var wallet = Open(node, new MemoryJournal());
        await wallet.Send("first", new WalletOrder(new Payee(TestBlocks.Alice, Coin)), TimeSpan.Zero);
        node.Disturb = () => node.Seals |= node.Pool.Count == 2;

        await wallet.Pay("second", new Payee(TestBlocks.Bob, Coin));

        Assert.Equal([Coin], chain.PaidTo(TestBlocks.Bob));
    }

    [Fact]
    public async Task Under_random_faults_at_three_nodes_that_know_nothing_of_each_other_everybody_is_paid_exactly_once()
    {
        for (var seed = 0; seed < 40; seed++)
        {
            var (random, chain, journal) = (new Random(seed), new ModelChain(), new MemoryJournal());
            chain.Fund(_key.Address, 5 * Coin, 4 * Coin);
            ModelNode[] nodes = [new(chain), new(chain), new(chain)];
            foreach (var node in nodes) node.Disturb = Disturb;

            // Each id is paid by two programs at once.
            await Task.WhenAll(Enumerable.Range(2, 10).Select(i => PayUntilFinal((ulong)i / 2, i)));
            foreach (var node in nodes) node.Seal();
            Assert.Equal<ulong>([1, 2, 3, 4, 5], chain.PaidTo(TestBlocks.Bob).Order());

            async Task PayUntilFinal(ulong amount, int attempt)
            {
                using var wallet = Open(nodes[attempt % nodes.Length], journal);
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

    [Theory, InlineData(null, 196ul), InlineData(7ul, 1372ul), InlineData(0ul, 0ul)]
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
        Assert.Equal((2, 50 * Coin), (paid.Inputs.Count, Assert.Single(paid.Outputs).Amount));
    }

    [Fact]   // a coin of 100 units costs as much as it is worth
    public async Task All_pays_every_coin_that_is_worth_its_fee_in_outputs_that_the_rules_allow()
    {
        _chain.Fund(_key.Address, Constants.MaxAmount, Constants.MaxAmount, 1000, 100, 0);
        var part = (await _wallet.Pay("all", WalletOrder.All(new Payee(TestBlocks.Bob, 0, "closing")))).Parts[0];
        Assert.Equal([Constants.MaxAmount, Constants.MaxAmount, 1000 - 556], _chain.PaidTo(TestBlocks.Bob));
        Assert.Equal((556, 556ul, UInt128.Zero), (part.Transaction.Bytes.Length, part.Fee, part.Change));

        var refusal = await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("rest", WalletOrder.All(new Payee(TestBlocks.Bob, 0))));
        Assert.Equal("all spendable outputs hold 0.00000100 coins, and the fee leaves nothing", refusal.Message);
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
        using var wallet = new BloomWallet(_node, _key, _journal) { Time = time };
        _node.Seals = false;
        _node.Wait = () => _node.Seals = true;
        Assert.True((await wallet.Pay("told", new Payee(TestBlocks.Bob, Coin))).IsFinal);
        Assert.Equal(TimeSpan.FromSeconds(9), time.GetElapsedTime(0));   // only the pauses between the attempts to get a receipt
    }

    [Theory, InlineData(false, 1), InlineData(true, 2)]
    public async Task A_node_that_does_not_wait_or_wrongly_says_final_is_polled_with_pauses(bool saysFinal, int expectedWaits)
    {
        _chain.Fund(_key.Address, 50 * Coin);
        var (waits, calls) = (0, 0);
        _node.Wait = () => ++waits > 0 && saysFinal;
        _node.Disturb = () => _node.Seals = ++calls > 30;
        Assert.True((await _wallet.Pay("polled", new Payee(TestBlocks.Bob, Coin))).IsFinal);
        Assert.Equal(expectedWaits, waits);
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

    [Fact]
    public async Task The_warning_of_a_journal_is_said_once()
    {
        _chain.Fund(_key.Address, 50 * Coin);
        var notes = new List<string>();
        using var wallet = new BloomWallet(_node, _key, new SlowJournal(_journal)) { Time = new SkippingTime(), OnNote = notes.Add };
        foreach (var id in (string[])["a", "b"]) await wallet.Pay(id, new Payee(TestBlocks.Bob, Coin));
        Assert.Single(notes, "it is slow");
    }

    private BloomWallet Open(ModelNode node, IPaymentJournal journal) => new(node, _key, journal) { Time = new SkippingTime() };

    /// <summary>Spends the key's first coin in a final block.</summary>
    private async Task PayRival()
    {
        using var wallet = Open(_node, new MemoryJournal());
        await wallet.Pay("rival", new Payee(TestBlocks.Alice, Coin));
    }

    private sealed class SlowJournal(IPaymentJournal inner) : IPaymentJournal
    {
        public string Warning => "it is slow";

        public Task<IReadOnlyList<string>> Read(string id, CancellationToken cancellation) => inner.Read(id, cancellation);

        public Task<bool> TryAppend(string id, int number, string entry, CancellationToken cancellation) =>
            inner.TryAppend(id, number, entry, cancellation);
    }
}
