using BloomCoin.Chain;
using BloomCoin.Ledger.Tests.Pool;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Signing;

/// <summary>spec/chain 4.6 and 4.7 in the mempool and the chain's writer. The rule begins at height 22.</summary>
public sealed class SignerChangeTests : IAsyncLifetime
{
    private static readonly Guid Peer = Guid.NewGuid();

    private static readonly SignerSet First = Keyring.SetOf(1, 0), Second = Keyring.SetOf(1, 1), Pair = Keyring.SetOf(2, 0, 1, 2);

    private PoolScene _scene = null!;

    private PayingBranch Branch => _scene.Branch;

    public async ValueTask InitializeAsync()
    {
        var sealer = new Owner("miner");
        _scene = await PoolScene.Start(ChainParameters.Sealed(
            Owner.NetworkOf(sealer).Definition! with { Changes = [new(22, [sealer.Address]) { AddsSigners = true }] }));
    }

    public ValueTask DisposeAsync() => _scene.DisposeAsync();

    [Fact]
    public async Task A_record_from_before_the_rule_is_not_relayed_and_means_nothing()
    {
        var early = Spend(1, signers: null, sets: First);
        Assert.Equal(SubmitOutcome.NotRelayed, (await Submit(early)).Outcome);
        await _scene.Append(Branch.Mine(1, early).Extend(1), 21);
        Assert.True((await Submit(Spend(2, First))).HasWrongSigners);
        Assert.Equal(SubmitOutcome.Accepted, (await Submit(Spend(2, signers: null))).Outcome);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Pending_payments_of_a_replaced_key_leave_and_nobody_is_blamed_for_them(bool getsBlocks)
    {
        await Set(First);
        _scene.GetsBlocks = getsBlocks;
        var (stale, change) = (Spend(2, First), Spend(3, First, sets: Second));
        await _scene.Submit(stale, change);
        Assert.Equal(Second, (await _scene.Mempool.GetFunds(_scene.Miner.Address, [])).Signers);
        Assert.Equal(SubmitOutcome.Conflict, (await Submit(Spend(4, First, sets: Pair))).Outcome);
        Assert.True(await Submit(Spend(2, Second, name: 9)) is { HasWrongSigners: true, HasBadSignature: false });

        await _scene.Append(Branch.Mine(1, change), 23);
        await _scene.AwaitHeld();
        foreach (var replaced in (Transaction[])[stale, Spend(2, signers: null)])
            Assert.True(await Submit(replaced) is { HasWrongSigners: true, HasBadSignature: false, RivalHeight: null });
        Assert.Equal(stale.Id.ToArray(), await _scene.Mempool.FindUnknown(stale.Id.ToArray()));
        Assert.Equal(SubmitOutcome.Accepted, (await Submit(Spend(2, Second))).Outcome);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_record_lets_the_mempool_check_only_the_payments_that_spend_from_its_address(bool getsBlocks)
    {
        var (other, miner) = (new Owner("other"), _scene.Miner);
        var gift = miner.Key.Sign(Transaction.Create(
            [new(new(Branch.Coinbase(1).Id, 0), default)], [.. Enumerable.Repeat(new TransactionOutput(5000, other.Address), 3)]));
        await _scene.Append(Branch.Mine(1, gift), 21);
        _scene.GetsBlocks = getsBlocks;
        var unrelated = Spend(2, signers: null);
        await Submit(unrelated);
        _scene.Reads.Calls.Clear();
        await _scene.Append(Branch.Mine(1, SetOther(0, new(1, [other.Address]))), 22);
        await _scene.AssertHeld(unrelated.Id);
        Assert.DoesNotContain(nameof(ICoinStore.ReadSignerRecords), _scene.Reads.Calls);

        Assert.Equal(SubmitOutcome.Accepted, (await Submit(other.Pay(gift, fee: 1000, output: 1))).Outcome);
        await _scene.Append(Branch.Mine(1, SetOther(2, First)), 23);
        await _scene.AwaitHeld(unrelated.Id);

        Transaction SetOther(uint output, SignerSet signers) => other.Key.Sign(Transaction.Create(
            [new(new(gift.Id, output), default)],
            [new Mark(output, 1).ToOutput(), new(1000, other.Address), .. SignerRecord.Write(signers)]));
    }

    [Fact]
    public async Task A_pending_payment_stays_if_its_key_still_signs_and_a_forged_own_signature_is_still_blamed()
    {
        await _scene.Append(Branch.Extend(1), 21);
        var payment = Spend(2, signers: null);
        await Submit(payment);
        await _scene.Append(Branch.Mine(1, Spend(1, signers: null, sets: new(1, [_scene.Miner.Address, .. First.Keys]))), 22);
        await _scene.AssertHeld(payment.Id);
        Assert.True((await Submit(Owner.Forge(Spend(3, signers: null)))).HasBadSignature);
    }

    [Fact]
    public async Task A_block_with_a_signature_that_the_mempool_has_verified_under_earlier_signers_is_refused()
    {
        await Set(First);
        var stale = Spend(2, First);
        Assert.Equal(SubmitOutcome.Accepted, (await Submit(stale)).Outcome);
        var report = await _scene.Chain.Writer.Append(Branch.Mine(1, Spend(3, First, sets: Second)).Mine(1, stale).Batch(23));
        Assert.Equal((1, RefusalKind.Invalid), (report.Accepted, report.Refusal?.Kind));

        // The hash of a block covers no signature.
        await _scene.Append(Branch.ForkAt(23).Mine(1, Spend(2, Second)), 24);
    }

    [Fact]
    public async Task A_reorganisation_that_undoes_a_change_removes_the_payments_of_the_new_key()
    {
        await Set(First);
        var (fork, change) = (Branch.ForkAt(22), Spend(2, First, sets: Second));
        await _scene.Append(Branch.Mine(1, change).Mine(1, Spend(3, Second)), 23);
        await Submit(Spend(4, Second));
        await _scene.Append(fork.Extend(3, nonce: 2), 23);
        await _scene.AwaitHeld(change.Id);
    }

    [Fact]
    public async Task A_writer_that_has_read_the_signers_of_another_branch_does_not_refuse_a_valid_block()
    {
        await Set(First);
        var fork = Branch.ForkAt(21).Mine(2, Spend(1, signers: null, sets: Second)).Extend(2);
        using var other = await _scene.Chain.OpenAnother();
        Assert.Null((await other.Append(fork.Batch(22))).Refusal);
        Assert.Null((await _scene.Chain.Writer.Append(Branch.Mine(1, Spend(1, First, name: 5, after: 22)).Batch(23))).Refusal);
    }

    [Theory, InlineData(1, false), InlineData(2, true)]
    public async Task Only_a_rival_with_enough_signers_contests_a_payment_even_if_its_parent_is_unknown(int keys, bool isContested)
    {
        await Set(Pair);
        var payment = Spend(2, Pair);
        await Submit(payment);
        var rival = Transaction.Create([.. payment.Inputs, new(new OutPoint(Branch.Tip, 0), default)], payment.Outputs);
        await Submit(Keyring.Sign(rival, _scene.Miner.Address, Pair, [Pair.Keys[0], Pair.Keys[keys - 1]]));
        Assert.Equal([isContested], await _scene.Mempool.FindContested([payment.Id]));
    }

    [Fact]
    public async Task Two_valid_signatures_of_one_signer_count_once()
    {
        await Set(Keyring.SetOf(1, 0, 1, 2));
        var twice = Keyring.Sign(Spend(2, Pair), _scene.Miner.Address, Pair, [Pair.Keys[0], Pair.Keys[0]]);
        Assert.Equal(SubmitOutcome.Accepted, (await Submit(twice)).Outcome);
        await _scene.Append(Branch.Mine(1, Spend(5, Keyring.SetOf(1, 0, 1, 2), sets: Pair)), 23);
        await _scene.AwaitHeld();
        Assert.Contains("needs the signatures of 2 of 3 keys", (await Submit(twice)).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task First_signers_spend_their_allocation_and_can_be_replaced()
    {
        var address = Pair.DeriveAddress();
        await using var scene = await PoolScene.Start(ChainParameters.Sealed(Owner.NetworkOf(_scene.Miner).Definition! with
        {
            HasSigners = true,
            Allocations = [new(5000, address), new(5000, address)],
            FirstSigners = new Dictionary<Hash256, SignerSet> { [address] = Pair },
        }));
        var unsigned = Transaction.Create(
            [.. Enumerable.Range(0, 2).Select(index =>
                new TransactionInput(new(scene.Network.GenesisTransaction!.Id, (uint)index), default))],
            [new Mark(1, 1).ToOutput(), new(9000, address), .. SignerRecord.Write(Second)]);
        var change = Keyring.Sign(unsigned, address, Pair, [Pair.Keys[0], Pair.Keys[2]]);
        var verdicts = await scene.Submit(Keyring.Sign(unsigned, address, Pair, [Pair.Keys[0]]), change);
        Assert.Equal([SubmitOutcome.Invalid, SubmitOutcome.Accepted], verdicts.Select(verdict => verdict.Outcome));

        await scene.Append(scene.Branch.Mine(1, change), 21);
        var next = Transaction.Create([new(new(change.Id, 1), default)], [new(8000, address)]);
        Assert.Equal(SubmitOutcome.Accepted, (await scene.Submit(Keyring.Sign(next, address, Second, Second.Keys)))[0].Outcome);
    }

    private Task Set(SignerSet signers) => _scene.Append(Branch.Extend(1).Mine(1, Spend(1, signers: null, sets: signers)), 21);

    private async Task<SubmitVerdict> Submit(Transaction transaction) => (await _scene.Submit(Peer, transaction))[0];

    /// <summary>Spends the rewards from a height on, one for each signature, or else the change of the payment in a block.</summary>
    private Transaction Spend(int coinbase, SignerSet? signers, SignerSet? sets = null, uint? name = null, int? after = null)
    {
        var address = _scene.Miner.Address;
        var coins = after is null
            ? Enumerable.Range(coinbase, signers?.Threshold ?? 1).Select(height => new OutPoint(Branch.Coinbase(height).Id, 0))
            : [new OutPoint(Branch.Payments.Last().Id, 1)];
        var unsigned = Transaction.Create(
            [.. coins.Select(coin => new TransactionInput(coin, default))],
            [new Mark(name ?? (uint)coinbase, 1).ToOutput(), new(1000, address), .. sets is null ? [] : SignerRecord.Write(sets)]);
        return signers is null
            ? _scene.Miner.Key.Sign(unsigned)
            : Keyring.Sign(unsigned, address, signers, [.. signers.Keys.Take(signers.Threshold)]);
    }
}
