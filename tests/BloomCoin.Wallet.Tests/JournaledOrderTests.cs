using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Tests;

/// <summary>Ids that a wallet without marks has paid or begun.</summary>
public sealed class JournaledOrderTests : IDisposable
{
    private static readonly Payee Bob = new(TestBlocks.Bob, 1000, "INV-1");

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly ModelChain _chain = new();
    private readonly MemoryJournal _journal = new();
    private readonly ModelNode _node, _other;
    private readonly BloomWallet _wallet;

    public JournaledOrderTests()
    {
        _chain.Fund(_key.Address, 1_000_000);
        (_node, _other) = (new(_chain) { Seals = true }, new(_chain));
        _wallet = new BloomWallet(_node, _key, _journal) { Time = new SkippingTime() };
    }

    public void Dispose()
    {
        _wallet.Dispose();
        _key.Dispose();
    }

    [Theory]
    [InlineData("x", "x"), InlineData("INV-7\r", "INV-7"), InlineData("INV-7\n", "INV-7"), InlineData("\ufeffINV-7\r", "INV-7")]
    [InlineData(" INV-7", " INV-7"), InlineData("tr\ufffdger", "träger"), InlineData("tra\u0308ger", "träger")]
    public async Task An_id_with_stored_bytes_is_finished_with_them_in_any_spelling(string stored, string corrected)
    {
        var signed = await Begin(stored, new(Bob));
        Assert.Equal(OrderState.Open, (await _wallet.FindOrder(corrected)).State);
        foreach (var id in (string[])[stored, corrected]) Assert.Equal(signed.Id, (await _wallet.Pay(id, Bob)).Parts[0].Transaction.Id);
        Assert.Equal(OrderState.Paid, (await _wallet.FindOrder(corrected)).State);
        Assert.Equal(OrderState.Paid, (await _wallet.Cancel(corrected)).State);
        Assert.Single(await _journal.Read(stored, default));
        Assert.Equal([Bob.Amount], _chain.PaidTo(Bob.Address));
    }

    [Fact]
    public async Task An_id_with_stored_bytes_refuses_another_order_and_another_key()
    {
        await Begin("x", new(Bob));
        var other = await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", Bob with { Amount = 2 }));
        Assert.Equal(PaymentFailure.OtherOrder, other.Failure);
        using var stranger = PrivateKey.Generate();
        using var wallet = new BloomWallet(_node, stranger, _journal);
        Assert.Contains("another key", (await Assert.ThrowsAsync<PaymentException>(() => wallet.Pay("x", Bob))).Message);
    }

    [Fact]
    public async Task A_new_id_gets_its_entry_before_anything_is_submitted_and_a_question_writes_nothing()
    {
        await _wallet.Estimate("x", new(Bob));
        await _wallet.FindOrder("x");
        Assert.Empty(await _journal.Read("x", default));
        _node.OnSubmission = _ => Assert.Equal(["marked"], _journal.Read("x", default).Result);
        await _wallet.Pay("x", Bob);
        Assert.True((await _wallet.Pay("x", Bob)).IsRepeated);
        Assert.Equal(["marked"], await _journal.Read("x", default));
    }

    [Fact]
    public async Task Bytes_that_another_wallet_stores_between_the_read_and_the_entry_are_the_only_payment()
    {
        using var wallet = new BloomWallet(_node, _key, new RacedJournal(_journal, () => Begin("x", new(Bob)))) { Time = _wallet.Time };
        Assert.Null(Mark.Of((await wallet.Pay("x", Bob)).Parts[0].Transaction));
        Assert.Equal([Bob.Amount], _chain.PaidTo(Bob.Address));
    }

    [Theory, InlineData(false), InlineData(true)]   // the node has never seen the payment whose change the stored one spends
    public async Task Stored_bytes_follow_their_parent_and_are_paid_with_a_mark_if_that_is_lost(bool isLost)
    {
        var parent = await Begin("parent", new(new Payee(_key.Address, 600_000)));
        await Begin("x", new(Bob), parent: parent);
        if (isLost) await _wallet.Pay("rival", new Payee(_key.Address, 5));
        Assert.Equal(isLost, Mark.Of((await _wallet.Pay("x", Bob)).Parts[0].Transaction) is not null);
        _other.Seal();
        Assert.Equal([Bob.Amount], _chain.PaidTo(Bob.Address));
    }

    [Fact]   // another node still has the bytes, and a larger coin has arrived since
    public async Task Stored_bytes_whose_fee_has_become_too_low_lose_their_coin_before_the_order_is_paid_again()
    {
        await Begin("x", new(Bob));
        _chain.Fund(_key.Address, 50_000_000);
        _chain.FeeRate = 5;
        Assert.NotNull(Mark.Of((await _wallet.Pay("x", Bob)).Parts[0].Transaction));
        _other.Seal();
        Assert.Equal([Bob.Amount], _chain.PaidTo(Bob.Address));
    }

    [Fact]
    public async Task Stored_bytes_that_the_node_refuses_without_a_proof_are_not_signed_again()
    {
        await Begin("unknown parent", new(new Payee(_key.Address, 600_000)));
        var signed = await Begin("x", new(Bob));
        var failure = await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay("x", Bob));
        Assert.Equal((PaymentFailure.Vanished, signed.Id), (failure.Failure, failure.Undecided));
        Assert.Empty(_chain.PaidTo(Bob.Address));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_rest_of_a_table_that_was_begun_is_paid_with_marks_or_cancelled(bool cancels)
    {
        var order = new WalletOrder(Enumerable.Range(1, 5).Select(amount => Bob with { Amount = (ulong)amount }));
        await Begin("x", order, count: 2);
        _other.Seal();
        Assert.Equal(OrderState.Open, (await _wallet.FindOrder("x")).State);
        if (cancels) await _wallet.Cancel("x");
        else Assert.Equal([(0, 2), (2, 3)], (await _wallet.Pay("x", order)).Parts.Select(part => (part.First, part.Count)));
        Assert.Equal(cancels ? OrderState.PartlyPaid : OrderState.Paid, (await _wallet.FindOrder("x")).State);
        Assert.Equal(Searches.Amounts(cancels ? 2 : 5), _chain.PaidTo(Bob.Address));
    }

    [Fact]
    public async Task The_warning_of_a_journal_is_said_once()
    {
        var notes = new List<string>();
        using var wallet = new BloomWallet(_node, _key, new RacedJournal(_journal, null)) { Time = _wallet.Time, OnNote = notes.Add };
        foreach (var id in (string[])["a", "b"]) await wallet.Pay(id, Bob);
        Assert.Single(notes, "it is slow");
    }

    /// <summary>Stores a transaction for the first payees as a wallet without marks does, and gives it to the other node.</summary>
    private async Task<Transaction> Begin(string id, WalletOrder order, int count = 1, Transaction? parent = null)
    {
        using var wallet = new BloomWallet(_other, _key);
        var signed = (await wallet.Sign(new WalletOrder(order.Payees.Take(count)))).Transaction;
        var entry = $"payees {Convert.ToHexStringLower(Marks.HashOf(order.Payees, paysAll: false))};payer {_key.Address};"
            + $"network {TestBlocks.Genesis.Hash};{(parent is null ? "" : $"parent {Hex(parent)};")}0 {count} {Hex(signed)}";
        Assert.True(await _journal.TryAppend(id, 0, entry, default));
        await _other.Submit(signed, default);
        return signed;

        static string Hex(Transaction transaction) => Convert.ToHexStringLower(transaction.Bytes.Span);
    }

    private sealed class RacedJournal(IPaymentJournal inner, Func<Task>? beforeAppend) : IPaymentJournal
    {
        public string Warning => "it is slow";

        public Task<IReadOnlyList<string>> Read(string id, CancellationToken cancellation) => inner.Read(id, cancellation);

        public async Task<bool> TryAppend(string id, int number, string entry, CancellationToken cancellation)
        {
            if (beforeAppend is not null) await beforeAppend();
            return await inner.TryAppend(id, number, entry, cancellation);
        }
    }
}
