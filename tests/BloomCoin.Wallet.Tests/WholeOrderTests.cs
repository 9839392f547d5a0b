using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Tests;

/// <summary>Orders of several parts, pending claims, and the records of earlier keys (spec/payments 4).</summary>
public sealed class WholeOrderTests : IDisposable
{
    private const ulong Coin = 100_000_000;

    private static readonly Payee Bob = new(TestBlocks.Bob, Coin);

    /// <summary>Four parts. An amount names its payee.</summary>
    private static readonly WalletOrder Wages = new(Enumerable.Range(1, 800).Select(number => new Payee(TestBlocks.Bob, (ulong)number)));

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly ModelChain _chain = new();
    private readonly ModelNode _node;
    private readonly BloomWallet _wallet;
    private readonly List<string> _notes = [];

    public WholeOrderTests()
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
    public async Task Each_part_spends_the_change_of_the_one_before_so_one_cancellation_stops_the_rest()
    {
        _chain.Fund(_key.Address, Coin, Coin, Coin, Coin);
        var cutOff = new ModelNode(_chain);
        using var elsewhere = Open(cutOff);
        var parts = (await elsewhere.Send("x", Wages, TimeSpan.Zero)).Parts.Select(part => part.Transaction).ToList();
        Assert.All(parts.Zip(parts.Skip(1)), pair => Assert.Contains(pair.Second.Inputs, input => input.Spends.TxId == pair.First.Id));
        _chain.Add(parts[0]);
        var open = await _wallet.FindOrder("x");
        Assert.Equal((OrderState.Open, 200, 0, 3), (open.State, open.Paid.Count, open.Pending.Count, open.UnsentParts));

        var status = await _wallet.Cancel("x");
        cutOff.Seal();
        Assert.Equal((OrderState.PartlyPaid, 2, 0), (status.State, status.Transactions.Count, status.UnsentParts));
        Assert.Equal(Wages.Payees.Take(200), status.Paid);
        Assert.Equal(Searches.Amounts(200), _chain.PaidTo(TestBlocks.Bob));
        var failure = await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", Wages));
        Assert.Equal((PaymentFailure.Cancelled, 200), (failure.Failure, failure.Payees));
        Assert.Equal(status.Paid, failure.Order!.Paid);
        Assert.EndsWith("200 payees are paid", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_order_with_a_hole_is_described_as_it_is_and_its_rest_pays_everybody_else_once()
    {
        foreach (var number in (int[])[0, 2]) _chain.Add(OldRecords.Marked(NewCoin(_key.Address), "x", number, Wages));
        _chain.Add(OldRecords.Marked(NewCoin(_key.Address), "x", 1, order: null, new TransactionOutput(Coin, _key.Address)));
        Assert.Equal(OrderState.Open, (await _wallet.FindOrder("x")).State);   // the last part can follow the third
        await Assert.ThrowsAsync<PaymentException>(() => _wallet.FindRest("x", Wages, default));

        Assert.Equal([.. Wages.Payees.Take(200), .. Wages.Payees.Take(400..600)], (await _wallet.Cancel("x")).Paid);
        foreach (var payees in (IEnumerable<Payee>[])[Wages.Payees, Wages.Payees.Reverse()])
        {
            if (await _wallet.FindRest("x", new WalletOrder(payees), default) is (var id, { } rest)) await _wallet.Pay(id, rest);
        }

        Assert.Equal(Searches.Amounts(800), _chain.PaidTo(TestBlocks.Bob).Order());
        var corrected = new WalletOrder([new Payee(TestBlocks.Bob, 801), .. Wages.Payees.Skip(1)]);
        var refusal = await Assert.ThrowsAsync<PaymentException>(() => _wallet.FindRest("x", corrected, default));
        Assert.Contains("no such row", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_look_up_a_refusal_and_a_cancellation_include_the_rests_and_a_further_rest_pays_the_others()
    {
        _chain.Fund(_key.Address, Coin, Coin);
        var (first, rest) = (new WalletOrder(Wages.Payees.Take(100)), new WalletOrder(Marks.Sort(Wages.Payees.Skip(100))));
        await _wallet.Pay("x", first);
        _chain.Add(OldRecords.Marked(NewCoin(_key.Address), "x#rest1", 0, rest));
        var open = await _wallet.FindOrder("x");
        Assert.Equal((OrderState.Open, 300, 3, null), (open.State, open.Paid.Count, open.UnsentParts, open.NextRest));
        Assert.Equal("x#rest1", (await _wallet.FindRest("x", Wages, default)).Id);

        var stopped = await _wallet.Cancel("x");
        Assert.Equal((OrderState.PartlyPaid, 300, "x#rest2"), (stopped.State, stopped.Paid.Count, stopped.NextRest));
        var (id, others) = await _wallet.FindRest("x", Wages, default);
        await _wallet.Pay(id, others!);
        Assert.Equal(Searches.Amounts(800), _chain.PaidTo(TestBlocks.Bob).Order());

        var failure = await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", new WalletOrder(Bob)));
        Assert.Equal((OrderState.Paid, 800, "x#rest3"), (failure.Order!.State, failure.Order.Paid.Count, failure.Order.NextRest));
        Assert.EndsWith("800 payees are paid", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rest_that_is_cancelled_before_it_has_begun_ends_the_series_but_readers_go_on()
    {
        _chain.Fund(_key.Address, Coin);
        var table = new WalletOrder(Wages.Payees.Take(3));
        await _wallet.Pay("x", table.Payees[0]);
        Assert.Equal(OrderState.Cancelled, (await _wallet.Cancel((await _wallet.FindOrder("x")).NextRest!)).State);
        var refusal = await Assert.ThrowsAsync<PaymentException>(() => _wallet.FindRest("x", table, default));
        Assert.Equal((OrderState.Paid, null), (refusal.Order!.State, refusal.Order.NextRest));

        await _wallet.Pay("x#rest2", table.Payees[1]);   // as version 0.15.0 does
        Assert.Equal(table.Payees.Take(2), (await _wallet.FindOrder("x")).Paid);
        await Assert.ThrowsAsync<PaymentException>(() => _wallet.FindRest("x", table, default));
        Assert.Null((await _wallet.FindRest("x", new WalletOrder(table.Payees.Take(2)), default)).Order);
    }

    [Fact]
    public void Paying_the_differences_gives_each_address_what_a_changed_table_asks_or_leaves_its_excess()
    {
        var random = new Random(3);
        for (var round = 0; round < 300; round++)
        {
            var (table, paid) = (Draw(), Draw());
            var differences = Rest.Compare(table, paid);
            var missing = differences.Where(one => one.Paid < one.Asked);
            paid.AddRange(missing.Select(one => new Payee(one.Address, (ulong)(one.Asked - one.Paid))));
            Assert.Equal(differences.Where(one => one.Paid > one.Asked).ToHashSet(), Rest.Compare(table, paid).ToHashSet());
            Assert.All(table, row => Assert.True(SumOf(paid, row.Address) >= SumOf(table, row.Address)));
        }

        List<Payee> Draw() =>
        [
            .. Enumerable.Range(0, random.Next(6))
                .Select(_ => new Payee(DoubleSha256.Of([(byte)random.Next(4)]), (ulong)random.Next(1, 4), $"{random.Next(2)}")),
        ];

        static long SumOf(List<Payee> rows, Hash256 address) => rows.Where(row => row.Address == address).Sum(row => (long)row.Amount);
    }

    [Theory, InlineData(1), InlineData(800)]   // the key's only coin is in the pending payment
    public async Task A_pending_order_takes_a_higher_fee(int payees)
    {
        _chain.Fund(_key.Address, Coin);
        var order = new WalletOrder(Wages.Payees.Take(payees));
        _node.Seals = false;
        var cheap = await _wallet.Send("x", order, TimeSpan.Zero);
        var dear = order with { Fee = PaymentFee.PerByte(100) };
        Assert.Equal(cheap.Parts[0].Transaction.Id, (await _wallet.Send("x", dear, TimeSpan.Zero)).Parts[0].Transaction.Id);
        Assert.Contains(_notes, note => note.Contains("replaces after a minute", StringComparison.Ordinal));

        _node.Replaces = true;
        var paid = await _wallet.Send("x", dear, TimeSpan.Zero);
        Assert.Equal(_node.Pool.Select(one => one.Id), paid.Parts.Select(part => part.Transaction.Id));
        Assert.All(_node.Pool, one => Assert.Equal(100ul * (ulong)one.Bytes.Length, _node.FeeOf(one)));
        _node.Seal();
        Assert.Equal(Searches.Amounts(payees), _chain.PaidTo(TestBlocks.Bob));
    }

    [Theory, InlineData(1, true), InlineData(800, true), InlineData(1, false)]
    public async Task A_pending_order_is_cancelled_if_the_mempool_allows_it_and_the_wallet_says_at_once_that_it_is_held(
        int payees, bool allows)
    {
        _chain.Fund(_key.Address, Coin);
        _node.Seals = false;
        await _wallet.Send("x", new WalletOrder(Wages.Payees.Take(payees)), TimeSpan.Zero);
        var waits = 0;
        _node.Wait = () =>
        {
            Assert.Contains(_notes, note => note.Contains("will probably be made", StringComparison.Ordinal));
            (_node.Replaces, _node.Seals) = (allows, ++waits > 100 || _node.Pool.Exists(one => Mark.Of(one)?.Digest == 0));
            return false;
        };
        Assert.Equal(allows ? OrderState.Cancelled : OrderState.Paid, (await _wallet.Cancel("x")).State);
        Assert.Equal(allows ? 0 : payees, _chain.PaidTo(TestBlocks.Bob).Count());
    }

    [Fact]
    public async Task An_empty_key_is_told_how_it_can_cancel()
    {
        Assert.Contains("anybody can send it coins", (await Assert.ThrowsAsync<PaymentException>(() => _wallet.Cancel("x"))).Message);
        _chain.Fund(_key.Address, 1000);
        Assert.Equal(OrderState.Cancelled, (await _wallet.Cancel("x")).State);
        Assert.Contains(_notes, note => note.Contains("no payment with the id x", StringComparison.Ordinal));
    }

    [Fact]
    public async Task No_new_order_has_a_reserved_id_but_one_that_is_paid_stays_paid_and_makes_no_predecessor()
    {
        _chain.Fund(_key.Address, 5 * Coin);
        const string Id = "bloom: predecessor 1";
        await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay($" {Id}", Bob));
        await Assert.ThrowsAsync<PaymentException>(() => _wallet.Cancel(Id));
        _chain.Add(OldRecords.Marked(NewCoin(TestBlocks.Bob), "x", order: null, new TransactionOutput(1, TestBlocks.Alice)));
        _chain.Add(OldRecords.Marked(NewCoin(_key.Address), Id, new WalletOrder(Bob)));
        Assert.True((await _wallet.Pay(Id, Bob)).IsRepeated);
        Assert.False((await _wallet.Pay("x", Bob)).IsRepeated);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_predecessor_counts_up_to_the_move_of_its_coins_or_else_up_to_its_record(bool isMoved)
    {
        var (old, order) = (TestBlocks.Alice, new WalletOrder(Bob));
        _chain.Fund(_key.Address, 50 * Coin);
        _chain.Add(OldRecords.Marked(NewCoin(old), "before", order));
        _chain.Add(OldRecords.Marked(NewCoin(old), "false", order, new TransactionOutput(Coin, old)));
        _chain.Add(OldRecords.Record(NewCoin(_key.Address), 1, old));
        _chain.Add(OldRecords.Marked(NewCoin(old), "between", order));
        if (isMoved) _chain.Add(TestBlocks.Spend(NewCoin(old), Coin, _key.Address));
        _chain.Add(OldRecords.Marked(NewCoin(old), "faked", order, new TransactionOutput(Coin, old)));
        _chain.Add(OldRecords.Marked(NewCoin(old), "blocked", order: null, new TransactionOutput(1, old)));
        _chain.Add(OldRecords.Marked(NewCoin(TestBlocks.Bob), "adopted", order: null, new TransactionOutput(1, old)));
        _chain.Add(OldRecords.Record(NewCoin(old), 1, TestBlocks.Bob));

        Assert.True((await _wallet.Pay("before", order)).IsRepeated);
        Assert.Equal(isMoved, (await _wallet.Pay("between", order)).IsRepeated);
        foreach (var id in (string[])["faked", "blocked", "adopted"]) Assert.False((await _wallet.Pay(id, order)).IsRepeated);
        Assert.Equal(PaymentFailure.OtherOrder, (await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("false", order))).Failure);
    }

    [Theory, InlineData(5, false), InlineData(6, true)]
    public async Task A_record_of_succession_counts_only_below_the_rule_of_signers(int signersFrom, bool counts)
    {
        _chain.Fund(_key.Address, 50 * Coin);
        _chain.Add(OldRecords.Marked(NewCoin(TestBlocks.Alice), "x", new WalletOrder(Bob)));
        _chain.Add(OldRecords.Record(NewCoin(_key.Address), 1, TestBlocks.Alice));   // in block 5
        var node = new SignersNode(_chain, new ModelNode(_chain) { Seals = true }, _key.Address)
        {
            Facts = new("model", "", "", 5, null, [], []) { SignersFrom = signersFrom },
        };
        using var wallet = new BloomWallet(node, _key) { Time = new SkippingTime() };
        Assert.Equal(counts, (await wallet.Pay("x", Bob)).IsRepeated);
    }

    [Theory, InlineData(false), InlineData(true)]   // many tills, or many keys in a row
    public async Task No_number_of_records_stops_a_key(bool inRow)
    {
        var keys = Enumerable.Range(1, 20).Select(number => DoubleSha256.Of([(byte)number])).Append(_key.Address).ToList();
        for (var at = 0; at < 20; at++)
        {
            var heir = inRow ? keys[at + 1] : _key.Address;
            _chain.Add(OldRecords.Marked(NewCoin(keys[at]), $"{at}", new WalletOrder(Bob)));
            _chain.Add(OldRecords.Record(NewCoin(heir), inRow ? 1 : at + 1, keys[at]));
            _chain.Add(TestBlocks.Spend(NewCoin(keys[at]), 2 * Coin, heir));
        }

        foreach (var number in (int[])[0, 19, 20]) Assert.Equal(number < 20, (await _wallet.Pay($"{number}", Bob)).IsRepeated);
    }

    private BloomWallet Open(ModelNode node) => new(node, _key) { Time = new SkippingTime(), OnNote = _notes.Add };

    private OutPoint NewCoin(Hash256 owner)
    {
        _chain.Fund(owner, 2 * Coin);
        return new(_chain.Transactions.GetAt(_chain.Transactions.Count - 1).Key, 0);
    }
}
