using BloomCoin.Chain;

namespace BloomCoin.Wallet.Tests;

// A key that was replaced stays without power.
public sealed partial class SignersTests
{
    [Fact]
    public async Task A_new_key_ends_the_power_of_a_key_that_a_thief_has_added_whatever_ids_the_thief_has_used_up()
    {
        _chain.Fund(Address, 50 * Coin);
        var (owner, thief) = (Open(_keys[0]), Open(_keys[1]));
        await owner.ChangeSigners(SetOf(1, 0..2), _keys);
        foreach (var number in Enumerable.Range(2, 30)) await thief.Cancel($"bloom: signers {number}");
        Assert.Equal(32, await owner.FindNextChange());

        using var next = _keys[2].For(Address);
        Hash256[] further = [];
        await owner.Rekey(next, isGenerated: false, keys => Task.FromResult(further = keys), default);
        Assert.Equal([_keys[1].PublicKey], further);
        Assert.Equal(SignerSet.Of(next.PublicKey), _node.Present.Signers);
        Assert.True((await Assert.ThrowsAsync<PaymentException>(() => thief.Pay("loot", Bob))).LacksSigners);
    }

    [Fact]
    public async Task A_new_key_was_never_used_and_neither_key_is_that_of_a_node()
    {
        _chain.Fund(Address, 50 * Coin);
        await Open(_keys[0]).Rekey(_keys[1].For(Address));
        await Open(_keys[1]).Rekey(_keys[2].For(Address));
        _chain.Fund(_keys[3].Address, Coin);
        _chain.Add(TestBlocks.Spend(new(_chain.Transactions.Keys.Last(), 0), Coin, TestBlocks.Bob));
        _node.Facts = new("model", "", "", 5, Sealers(1, 2), [Sealers(2, 4), Sealers(100, 5)], []) { Members = [$"{_keys[6].PublicKey}"] };
        var (wallet, count) = (Open(_keys[2]), _chain.Transactions.Count);

        foreach (var (key, text) in ((int, string)[])
            [(0, "before"), (1, "before"), (3, "its own address"), (4, "sealer"), (5, "sealer"), (6, "member")])
            Assert.Contains(text, (await Assert.ThrowsAsync<PaymentException>(() => wallet.Rekey(_keys[key].For(Address)))).Message);
        Assert.Equal(count, _chain.Transactions.Count);

        await wallet.Rekey(_keys[7].For(Address));   // the old key is no longer a sealer's
        _node.Facts = _node.Facts with { Members = [$"{_keys[7].PublicKey}"] };
        var refusal = await Assert.ThrowsAsync<PaymentException>(() => Open(_keys[7]).Rekey(_keys[8].For(Address)));
        Assert.Contains("amendment", refusal.Message);

        SealersFacts Sealers(int height, int key) => new(height, [$"{_keys[key].PublicKey}"], 1);
    }

    [Theory, InlineData(3), InlineData(4)]   // a key that stays, and an added one
    public async Task An_address_whose_key_was_replaced_is_no_signer(int replaced)
    {
        var wallet = await Share(2, 3, 500 * Coin);
        var next = SetOf(2, 2..5);
        _node.Others[_keys[replaced].PublicKey] = SetOf(1, 8..9);
        foreach (var attempt in (Func<Task>[])[() => wallet.DraftSigners(next), () => wallet.ChangeSigners(next, _keys)])
            Assert.Contains($"whose key is {_keys[8].PublicKey}", (await Assert.ThrowsAsync<PaymentException>(attempt)).Message);
        await Assert.ThrowsAsync<PaymentException>(() => wallet.DraftSigners(SetOf(2, 0..3)));   // the address itself
        var refusal = await Assert.ThrowsAsync<PaymentException>(() => Open(_keys[1]).Rekey(_keys[7].For(Address)));
        Assert.Contains("bloom signers", refusal.Message);
    }

    [Fact]
    public async Task A_dropped_change_dies_with_the_next_one_although_its_coins_and_its_signatures_are_good()
    {
        await Share(2, 3, 500 * Coin);
        var dropped = Sign((await Open().DraftSigners(SetOf(1, 1..4)))!, 1, 2);
        _chain.Fund(Address, 900 * Coin, 900 * Coin);
        var made = Sign((await Open().DraftSigners(SetOf(2, 1..3)))!, 1, 2);
        Assert.Equal(("bloom: signers 2", 2, 2), (dropped.Id, dropped.ChangeNumber, made.ChangeNumber));
        await Open().Submit(made);

        Assert.DoesNotContain(dropped.Attach(0).Inputs, input => _chain.Spent.Contains(input.Spends));
        var signatures = _keys[1..3].ToDictionary(
            key => key.PublicKey, key => Signing.Keyring.SignatureOf(dropped.Content.Steps[0].Transaction, key));
        var relabelled = _node.Present.Signers.Attach(dropped.Content.Steps[0].Transaction, Address, signatures);
        Assert.NotNull((await Assert.ThrowsAsync<NodeException>(() => _node.Submit(relabelled, default))).Rival);
        Assert.Equal(PaymentFailure.OtherOrder, (await Assert.ThrowsAsync<PaymentException>(() => Open().Submit(dropped))).Failure);
    }

    [Fact]
    public async Task A_cancelled_change_can_be_proposed_again_and_no_payment_has_the_id_of_a_change()
    {
        var wallet = await Share(2, 3, 500 * Coin);
        var first = (await Open().DraftSigners(SetOf(2, 2..5)))!;
        await Assert.ThrowsAsync<PaymentException>(() => wallet.Pay(first.Id, Bob));
        await Assert.ThrowsAsync<PaymentException>(() => wallet.Draft(first.Id, new WalletOrder(Bob)));
        Assert.Equal(OrderState.Cancelled, (await Open().Submit(Sign((await Open().DraftCancellation(first.Id))!, 1, 2))).State);

        var second = Sign((await Open().DraftSigners(SetOf(2, 2..5)))!, 2, 3, 4);
        await Open().Submit(second);
        Assert.Equal((3, SetOf(2, 2..5)), (second.ChangeNumber, _node.Present.Signers));
    }

    [Fact]
    public async Task A_change_waits_for_the_number_that_a_pending_cancellation_takes()
    {
        await Share(2, 3, 500 * Coin);
        _model.Seals = false;
        await _node.Submit(Sign((await Open().DraftCancellation("bloom: signers 2"))!, 1, 2).Attach(0), default);
        using var wallet = new BloomWallet(_node, Address, []) { Time = new SkippingTime(), OnNote = _ => _model.Seals = true };
        Assert.Equal(3, (await wallet.DraftSigners(SetOf(2, 2..5)))!.ChangeNumber);
    }
}
