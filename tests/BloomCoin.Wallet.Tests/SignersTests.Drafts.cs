using System.Text;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Tests;

// A signer sees the truth, whatever the author of a draft does.
public sealed partial class SignersTests
{
    /// <summary>A network whose only sealer has the last key.</summary>
    private NetworkDefinition Euro => new("euro", 1_767_225_600, 5, [_keys[8].PublicKey], [], []) { Quorum = 1 };

    [Theory, InlineData("bloom: predecessor 1"), InlineData("bloom: signers 2"), InlineData("bloom:")]
    public async Task No_payment_under_a_reserved_id_is_read(string id)
    {
        await Share(2, 3, 500 * Coin);
        var forged = Rewrite((await Open().Draft("a", new WalletOrder(Bob)))!, file => file with { Id = id });
        Assert.Equal((false, "an id must not begin with bloom:"), (OrderDraft.TryRead(forged.ToBytes(), out _, out var fault), fault));
    }

    [Theory, InlineData(12, true), InlineData(int.MaxValue, false)]   // it lacks the money and the signers
    public async Task A_node_that_is_behind_refuses_no_draft_and_calls_none_stale(int answers, bool catchesUp)
    {
        var (earlier, _) = await _node.GetFunds(Address, [UInt128.Zero], default);
        await Share(2, 3, 500 * Coin);
        var signed = Sign((await Open().Draft("a", new WalletOrder(Bob)))!, 1, 2);
        foreach (var call in (Func<Task>[])[() => Open().Draft("b", new WalletOrder(Bob)), () => Open().Submit(signed)])
        {
            _node.Behind = (earlier, answers);
            var failure = await Record.ExceptionAsync(call);
            Assert.Equal(catchesUp ? (null, null) : (typeof(NodeException), "the node is behind"), (failure?.GetType(), failure?.Message));
        }

        Assert.Equal(catchesUp, _chain.PaidTo(TestBlocks.Bob).Any());
    }

    [Fact]
    public async Task A_change_without_a_number_gets_no_signature_but_one_that_has_its_signatures_is_submitted()
    {
        var network = await ShareWithVotes();
        var file = Rewrite((await Open().DraftSigners(SetOf(2, 2..5)))!, file => file with { Id = "signers-0123" });
        var unsigned = OrderDraft.Of(file);
        Assert.Equal(DraftRules.Unnumbered, unsigned.CheckNetwork(network));
        Assert.Throws<InvalidOperationException>(() => unsigned.Sign(_keys[2]));

        var transaction = unsigned.Content.Steps[0].Transaction;
        await Open().Submit(OrderDraft.Of(file with
        {
            Signatures = [.. _keys[2..4].Select(key => new DraftSignatures($"{key.PublicKey}", [Keyring.SignatureOf(transaction, key)]))],
        }));
        Assert.Equal(SetOf(2, 2..5), _node.Present.Signers);
    }

    [Fact]
    public async Task A_change_that_skips_a_free_number_is_refused_and_after_the_advice_no_dropped_change_can_be_made()
    {
        await Share(2, 3, 500 * Coin);
        var dropped = Sign((await Open().DraftSigners(SetOf(2, 1..5)))!, 1, 2, 4);
        var skipping = Rewrite((await Open().DraftSigners(SetOf(2, 2..4)))!, file => file with { Id = "bloom: signers 3" });
        var signed = Sign(OrderDraft.Of(skipping), 2, 3);

        var refusal = await Assert.ThrowsAsync<PaymentException>(() => Open().Submit(signed));
        Assert.StartsWith("this is change 3, but the number 2 is still free", refusal.Message, StringComparison.Ordinal);
        Assert.Equal((PaymentFailure.Refused, true, SetOf(2, 1..4)), (refusal.Failure, refusal.NeedsNewDraft, _node.Present.Signers));

        await Open().Submit(Sign((await Open().DraftSigners(SetOf(2, 2..4)))!, 2, 3));
        await Open().Submit(Sign((await Open().DraftCancellation("bloom: signers 3"))!, 2, 3));
        foreach (var stale in (OrderDraft[])[dropped, signed]) await Assert.ThrowsAsync<PaymentException>(() => Open().Submit(stale));
        Assert.Equal(SetOf(2, 2..4), _node.Present.Signers);
    }

    [Fact]
    public async Task A_change_that_has_skipped_a_number_is_repeated_and_any_number_can_be_cancelled()
    {
        await Share(2, 3, 500 * Coin);
        var skipping = Rewrite((await Open().DraftSigners(SetOf(2, 2..4)))!, file => file with { Id = "bloom: signers 3" });
        var signed = Sign(OrderDraft.Of(skipping), 2, 3);
        await _node.Submit(signed.Attach(0), default);

        Assert.Equal(OrderState.Paid, (await Open().Submit(signed)).State);
        Assert.Equal(OrderState.Cancelled, (await Open().Submit(Sign((await Open().DraftCancellation("bloom: signers 9"))!, 2, 3))).State);
    }

    [Fact]
    public async Task An_absurd_fee_a_payee_without_a_key_and_a_false_name_are_neither_written_nor_signed()
    {
        var network = await ShareWithVotes();
        var (fee, nobody) = (PaymentFee.PerByte(1001), new Payee(default, 1));
        foreach (var write in (Func<Task>[])
        [
            () => Open().DraftCancellation("a", fee), () => Open().Draft("a", new WalletOrder(Bob) { Fee = fee }),
            () => Open().Draft("a", new WalletOrder(nobody)),
        ])
            Assert.Contains("cannot be written", (await Assert.ThrowsAsync<PaymentException>(write)).Message);

        var honest = (await Open().Draft("a", new WalletOrder(Bob with { Reference = null })))!;
        Assert.Null(honest.CheckNetwork(network));
        Assert.Contains("another name", OrderDraft.Of(Rewrite(honest, file => file with { Network = "test" })).CheckNetwork(network));
        Assert.StartsWith($"{nobody.Address}", Check(nobody.Address, Coin));
        Assert.StartsWith("its fee is 0.99", Check(Bob.Address, Coin / 100));

        string? Check(Hash256 payee, ulong amount) =>
            OrderDraft.Of(Rewrite(honest, file => file with { Payees = [new($"{payee}", amount)] })).CheckNetwork(network);
    }

    [Theory]
    [InlineData("BANK-1\ufe0f", @"BANK-1\ufe0f"), InlineData("\u0412ANK-1", @"\u0412ANK-1"), InlineData("BANK\u20101", @"BANK\u20101")]
    [InlineData("BANK\u2800-1", @"BANK\u2800-1"), InlineData("BANK\u001b-1", @"BANK\u001b-1")]
    public async Task A_signer_is_told_of_a_deceptive_id_and_of_repeated_rows(string id, string escaped)
    {
        await Share(2, 3, 500 * Coin);
        Assert.Empty((await Open().Draft("BANK-1 ~", new WalletOrder(Bob, Bob with { Reference = "INV-2" })))!.Remarks);
        Assert.Collection(
            (await Open().Draft(id, new WalletOrder(Bob, Bob with { Amount = 1 }, Bob)))!.Remarks,
            remark => Assert.EndsWith(escaped, remark, StringComparison.Ordinal),
            remark => Assert.EndsWith($"{Bob.Address} 1.00000000 2 times", remark, StringComparison.Ordinal));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_draft_continues_an_order_only_with_the_receipt_of_the_part_before(bool cancels)
    {
        var network = await ShareWithVotes();
        var (begun, second) = await BeginTable(cancels);
        Assert.Equal((1, null), (second.FirstPart, second.CheckNetwork(network)));

        // An id that is paid with one part, and one whose first part another payer has paid.
        var paid = (await Open(_keys[1..3]).Pay("paid", Table(200))).Parts[0].Transaction.Id;
        var (own, foreign) = (await _node.GetReceipt(begun, withSource: true, default), await PayFirstPartAsStranger());
        var whole = await _node.GetReceipt(paid, withSource: true, default);
        foreach (var forge in (Func<DraftFile, DraftFile>[])
        [
            file => file with { Previous = null }, file => file with { Previous = own with { Source = null } },
            file => file with { Previous = own with { Votes = [] } }, file => file with { Previous = foreign },
            file => file with { Id = "paid" }, file => file with { Id = "paid", Previous = whole },
        ])
            Assert.StartsWith("it continues an order, but", OrderDraft.Of(Rewrite(second, forge)).CheckNetwork(network));

        async Task<Receipt> PayFirstPartAsStranger()
        {
            _chain.Fund(TestBlocks.Alice, Coin);
            _chain.Add(Transaction.Create([new(new(_chain.Transactions.Keys.Last(), 0), default)], _chain.Transactions[begun].Outputs));
            return await _node.GetReceipt(_chain.Transactions.Keys.Last(), withSource: true, default);
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task After_a_repair_or_with_other_sealers_an_order_is_begun_or_cancelled_but_not_continued(bool isRepair)
    {
        await ShareWithVotes();
        var (_, rest) = await BeginTable(cancels: false);
        var entry = isRepair
            ? new SealerChange(1000, [_keys[8].PublicKey]) { Quorum = 1, Parent = TestBlocks.Alice }
            : new SealerChange(1000, [_keys[7].PublicKey]) { Quorum = 1 };
        var later = ChainParameters.Sealed(Euro with { Changes = [entry] });

        Assert.Contains("cancel the id", rest.CheckNetwork(later));
        Assert.Null((await Open().DraftCancellation("wages"))!.CheckNetwork(later));
        Assert.Null((await Open().Draft("correction", Table(3)))!.CheckNetwork(later));
        Assert.Null((await Open().DraftSigners(SetOf(2, 2..5)))!.CheckNetwork(later));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_draft_begins_with_a_coin_that_has_a_receipt(bool paysAll)
    {
        var (network, order) = (await ShareWithVotes(), new WalletOrder([Bob], paysAll));
        _chain.Fund(TestBlocks.Alice, 1);
        _node.VotesFrom = _chain.Transactions.Count;
        Assert.Contains("one unit", (await Assert.ThrowsAsync<PaymentException>(() => Open().Draft("a", order))).Message);

        _chain.Fund(Address, 1);
        var draft = (await Open().Draft("a", order))!;
        Assert.Null(draft.CheckNetwork(network));
        Assert.Equal(OrderState.Paid, (await Open().Submit(Sign(draft, 1, 2))).State);
    }

    [Fact]
    public async Task Only_a_definition_without_votes_excuses_a_receipt()
    {
        var network = await ShareWithVotes();
        var bare = Rewrite((await Open().Draft("a", new WalletOrder(Bob)))!, file => file with { Receipt = null });
        Assert.StartsWith("it has no receipt", OrderDraft.Of(bare).FindFault(network));

        var plain = ChainParameters.Sealed(Euro with { Quorum = null });
        var draft = OrderDraft.Of(Rewrite(OrderDraft.Of(bare), file => file with { Genesis = $"{plain.GenesisHash}" }));
        Assert.Null(draft.FindFault(plain));
        Assert.StartsWith("it has no receipt", draft.CheckNetwork(plain));
    }

    [Fact]
    public async Task A_cancellation_in_a_draft_stops_the_open_rest_of_its_id_and_its_result_has_all_who_are_paid()
    {
        var wallet = await Share(2, 3, 500 * Coin);
        var late = Sign((await Open().DraftCancellation("wages"))!, 1, 2);
        await wallet.Pay("wages", Bob);
        await _node.Submit(Sign((await Open().Draft("wages#rest1", Table(250)))!, 1, 2).Attach(0), default);

        var draft = Sign((await Open().DraftCancellation("wages"))!, 1, 2);
        Assert.Equal(("wages#rest1", OrderState.Open), (draft.Id, (await Open().Submit(late)).State));
        await Open().Submit(draft);
        var status = await Open().Submit(late);
        Assert.Equal((OrderState.PartlyPaid, 201), (status.State, status.Paid.Count));
    }

    [Theory, InlineData("utf-8"), InlineData("utf-16"), InlineData("utf-16BE")]
    public async Task A_draft_is_read_in_the_encoding_of_its_byte_order_mark(string name)
    {
        await ShareWithVotes();
        var (draft, encoding) = (Sign((await Open().Draft("Zoë", Table(3000)))!, 1), Encoding.GetEncoding(name));
        byte[] file = [.. encoding.Preamble, .. encoding.GetBytes(Encoding.UTF8.GetString(draft.Bytes.Span))];
        Assert.True(OrderDraft.TryRead(file, out var read, out var fault), fault);
        Assert.Equal(draft.Bytes.ToArray(), read.Bytes.ToArray());
    }

    /// <summary>Changes the fields of a draft with one transaction, and makes the transaction do what they say.</summary>
    private static DraftFile Rewrite(OrderDraft draft, Func<DraftFile, DraftFile> change)
    {
        using var bytes = new MemoryStream(draft.Bytes.ToArray());
        var (file, plain) = (change(DraftFile.Parse(bytes)), draft.Content.Steps.Single().Transaction);
        var order = file.Payees.Count == 0 ? DraftContent.OwnOrder(draft.Payer)
            : new WalletOrder(file.Payees.Select(payee => new Payee(Hash256.Parse(payee.Address), payee.Amount, payee.Reference)));
        var part = draft.Cancels ? DraftContent.Cancellation(file.Id, file.FirstPart, draft.Payer)
            : Marks.Split(file.Id, order, Enumerable.Range(0, order.Payees.Count))[file.FirstPart];
        TransactionOutput[] start = [part.Mark.ToOutput(), .. part.Payees.SelectMany(payee => payee.ToOutputs())];
        var made = Transaction.Create(plain.Inputs, [.. start, .. plain.Outputs.Skip(start.Length)], version: file.ComputeVersion());
        return file with { Transactions = [made.Bytes.ToArray()] };
    }

    private async Task<ChainParameters> ShareWithVotes()
    {
        _node.Votes = (ChainParameters.Sealed(Euro), [_keys[8]]);
        await Share(2, 3, 500 * Coin);
        return _node.Votes.Value.Network;
    }

    /// <summary>Pays the first of a table's two parts. Returns its txid, and a new draft that pays or cancels the second one.</summary>
    private async Task<(Hash256 Paid, OrderDraft Next)> BeginTable(bool cancels)
    {
        var first = Sign((await Open().Draft("wages", Table(250)))!, 1, 2);
        await _node.Submit(first.Attach(0), default);
        return (first.Transactions[0], (await (cancels ? Open().DraftCancellation("wages") : Open().Draft("wages", Table(250))))!);
    }
}
