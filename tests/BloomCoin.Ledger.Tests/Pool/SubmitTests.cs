using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Pool;

/// <summary>spec/chain 7.1, 7.3 and 7.6, and spec/wire-protocol 2: the mempool's validation of transactions.</summary>
public sealed class SubmitTests : IAsyncLifetime
{
    private static readonly Guid Peer = Guid.NewGuid();

    private PoolScene _scene = null!;

    public async ValueTask InitializeAsync() => _scene = await PoolScene.Start();

    public ValueTask DisposeAsync() => _scene.DisposeAsync();

    [Fact]
    public async Task A_valid_transaction_is_stored_announced_and_found()
    {
        var payment = _scene.Pay(1);
        var verdict = Assert.Single(await _scene.Submit(Peer, payment));
        Assert.Equal(new SubmitVerdict(payment.Id, SubmitOutcome.Accepted, 0, "") { IsOrphan = false }, verdict);

        Assert.Equal([payment.Id], await _scene.KeptIds());
        Assert.Equal((Peer, false), ((await _scene.AwaitNews(payment.Id)) is var news ? (news.Source!.Value, news.Again) : default));
        var answer = await _scene.Mempool.Find([.. new byte[32], .. payment.Id.ToArray()], int.MaxValue);
        Assert.Equal(payment.Bytes.ToArray(), Assert.Single(answer.Found.Split()).ToArray());
        Assert.Equal((2, 32), (answer.Answered, answer.Missing.Length));
    }

    [Fact]
    public async Task The_list_contains_fees_and_dependencies()
    {
        var parent = _scene.Pay(1, fee: 1000);
        var child = _scene.Miner.Pay(parent, fee: 5000);
        await _scene.Submit(parent, child);

        var view = await _scene.Mempool.List(10);
        Assert.Equal((2, 300_000_000L), (view.Count, view.MaxBytes));
        Assert.Equal(
            [(child.Id, 5000ul, true), (parent.Id, 1000ul, true)], view.Transactions.Select(one => (one.Txid, one.Fee, one.IsLocal)));
        Assert.Equal([parent.Id], view.Transactions[0].DependsOn);
        Assert.Empty(view.Transactions[1].DependsOn);
        Assert.Single((await _scene.Mempool.List(1)).Transactions);
    }

    [Fact]
    public async Task A_known_transaction_is_reported_as_already_held()
    {
        var payment = _scene.Pay(1);
        Assert.Equal([SubmitOutcome.Accepted, SubmitOutcome.AlreadyHeld], Outcomes(await _scene.Submit(payment, payment)));
        Assert.Equal([SubmitOutcome.AlreadyHeld], Outcomes(await _scene.Submit(Owner.Forge(payment))));
        Assert.Equal(payment.Bytes.ToArray(), (await _scene.Mempool.Find(payment.Id.ToArray(), 1)).Found.Split()[0].ToArray());
    }

    [Fact]   // the first seen stays
    public async Task The_second_transaction_that_spends_an_output_is_a_conflict()
    {
        await _scene.Submit(_scene.Pay(1, fee: 1));
        var verdict = Assert.Single(await _scene.Submit(_scene.Pay(1, fee: 100_000)));
        Assert.Equal((SubmitOutcome.Conflict, 0), (verdict.Outcome, verdict.Rule));
        Assert.Contains("which", verdict.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_transaction_whose_parent_is_unknown_has_a_missing_input()
    {
        var parent = _scene.Pay(1);
        var child = _scene.Miner.Pay(parent, fee: 100);
        var early = Assert.Single(await _scene.Submit(child));
        var later = await _scene.Submit(Owner.Forge(_scene.Pay(2)), parent, child, _scene.Pay(1, fee: 7));

        Assert.True(early.HasMissingInput());
        Assert.True((early with { Reason = "in other words" }).HasMissingInput());
        Assert.DoesNotContain(later, verdict => verdict.HasMissingInput());
        Assert.False((early with { RivalHeight = 5 }).HasMissingInput());
    }

    [Fact]   // the parent can follow its child in the batch
    public async Task Parents_and_children_in_one_batch_are_accepted_in_any_order()
    {
        var family = new List<Transaction> { _scene.Pay(1) };
        for (var i = 0; i < 20; i++) family.Add(_scene.Miner.Pay(family[^1], fee: 100));
        var shuffled = family.ToArray();
        new Random(7).Shuffle(shuffled);
        Assert.All(await _scene.Submit(shuffled), verdict => Assert.Equal(SubmitOutcome.Accepted, verdict.Outcome));
        await _scene.AwaitHeld([.. family.Select(one => one.Id)]);
    }

    [Fact]   // the rest of the batch is judged normally
    public async Task A_forged_transaction_is_refused_and_does_not_block_an_honest_one_with_the_same_txid_or_inputs()
    {
        var honest = _scene.Pay(1);
        var rival = _scene.Pay(2, fee: 1);
        var forgedRival = Owner.Forge(_scene.Pay(2, fee: 999));
        var verdicts = await _scene.Submit(Peer, Owner.Forge(honest), forgedRival, _scene.Miner.Pay(forgedRival, 1), honest, rival);
        Assert.All(verdicts[..3], verdict => Assert.Equal(SubmitOutcome.Invalid, verdict.Outcome));
        Assert.All(verdicts[3..], verdict => Assert.Equal(SubmitOutcome.Accepted, verdict.Outcome));
        Assert.Equal(6, verdicts[0].Rule);
        Assert.Contains("does not verify", verdicts[0].Reason, StringComparison.Ordinal);
    }

    [Fact]   // 100 KB take a tenth of a second to verify
    public async Task The_same_bytes_with_an_invalid_signature_are_not_verified_again_even_at_a_new_tip()
    {
        var forged = Owner.Forge(_scene.Pay(1));
        var first = Assert.Single(await _scene.Submit(Peer, forged));
        await _scene.Append(_scene.Branch.Extend(1), _scene.Branch.Height);
        var again = Assert.Single(await _scene.Submit(Peer, forged));
        Assert.Equal((true, SubmitOutcome.Invalid, 6), (first.HasBadSignature, first.Outcome, first.Rule));
        Assert.Equal((true, SubmitOutcome.Invalid, 6), (again.HasBadSignature, again.Outcome, again.Rule));
        Assert.EndsWith("as before", again.Reason, StringComparison.Ordinal);

        var honest = Assert.Single(await _scene.Submit(Peer, _scene.Pay(1)));
        Assert.Equal((false, SubmitOutcome.Accepted), (honest.HasBadSignature, honest.Outcome));
    }

    [Fact]   // otherwise a made-up parent provides any number of outputs whose signatures take time to verify
    public async Task Descendants_of_a_refused_transaction_in_the_batch_are_refused_before_their_signatures_are_verified()
    {
        var madeUp = _scene.Miner.Pay(1000, 0, [Unsigned.Coin(1)], outputs: 2);
        var child = Owner.Forge(_scene.Miner.Pay(madeUp, 0));
        var grandchild = Owner.Forge(_scene.Miner.Pay(child, 0));
        var verdicts = await _scene.Submit(Peer, grandchild, child, madeUp);
        Assert.All(verdicts, verdict => Assert.Equal((SubmitOutcome.Invalid, 6, false), (verdict.Outcome, verdict.Rule, verdict.HasBadSignature)));
    }

    [Fact]   // rules 1, 3 and 6
    public async Task A_transaction_that_breaks_a_rule_is_refused_with_the_number_of_the_rule()
    {
        var spent = _scene.Pay(1);
        await _scene.Append(_scene.Branch.Mine(1, spent), 21);
        var young = _scene.Branch.Coinbase(20);
        OutPoint[] second = [new(_scene.Branch.Coinbase(2).Id, 0)];
        (Transaction Transaction, Rule Rule, string Why)[] cases =
        [
            (_scene.Branch.Coinbase(3), Rule.Transactions, "coinbase"),
            (_scene.Pay(1, fee: 7), Rule.Spending, "spent already"),
            (_scene.Miner.Pay(young, 1), Rule.Spending, "coinbase output after"),
            (_scene.Miner.Pay(young.Outputs[0].Amount, 0, [Unsigned.Coin(5)]), Rule.Spending, "does not exist"),
            (_scene.Miner.Pay(Rewards.At(2) + 1, 0, second), Rule.Spending, "its inputs"),
            (_scene.Miner.Pay(Rewards.At(2), 0, second, lockTime: 23), Rule.Spending, "locked"),
            (_scene.Miner.Pay(Constants.MaxAmount + 1, 0, second), Rule.Transactions, "units"),
            (new Owner("thief").Pay(_scene.Branch.Coinbase(2), 1), Rule.Spending, "does not verify"),
        ];
        var verdicts = await _scene.Submit(Peer, [.. cases.Select(one => one.Transaction)]);
        foreach (var (verdict, expected) in verdicts.Zip(cases))
        {
            Assert.Equal(
                (expected.Transaction.Id, SubmitOutcome.Invalid, (int)expected.Rule), (verdict.Txid!.Value, verdict.Outcome, verdict.Rule));
            Assert.Contains(expected.Why, verdict.Reason, StringComparison.Ordinal);
        }

        Assert.Empty(await _scene.Held());
        Assert.Empty(await _scene.KeptIds());
    }

    [Theory, InlineData(0), InlineData(3), InlineData(57)]   // rule 1
    public async Task Bytes_that_are_not_a_transaction_have_no_txid(int length)
    {
        var report = await _scene.Mempool.Submit(TransactionBatch.Of([new byte[length]]), Peer);
        var verdict = Assert.Single(report.Verdicts);
        Assert.Equal((null, SubmitOutcome.Invalid), (verdict.Txid, verdict.Outcome));
        Assert.NotEmpty(verdict.Reason);
    }

    [Fact]   // spec/wire-protocol 2, TX: at most 100 000 bytes
    public async Task A_transaction_that_is_too_long_for_a_TX_is_refused()
    {
        Assert.Equal([SubmitOutcome.Accepted], Outcomes(await _scene.Submit(_scene.Pay(1, outputs: 2497))));   // 99 996 bytes
        var tooLong = _scene.Pay(2, outputs: 2498);
        var verdict = Assert.Single(await _scene.Submit(tooLong));
        Assert.Equal((tooLong.Id, SubmitOutcome.NotRelayed), (verdict.Txid!.Value, verdict.Outcome));
    }

    [Fact]
    public async Task A_transaction_with_26_unconfirmed_ancestors_is_refused()
    {
        var family = new List<Transaction> { _scene.Pay(1) };
        for (var i = 0; i < 26; i++) family.Add(_scene.Miner.Pay(family[^1], fee: 100));
        var outcomes = Outcomes(await _scene.Submit([.. family]));
        Assert.All(outcomes.Take(26), outcome => Assert.Equal(SubmitOutcome.Accepted, outcome));
        Assert.Equal(SubmitOutcome.NotRelayed, outcomes[26]);
    }

    [Fact]
    public async Task More_than_1000_transactions_in_one_call_throw_an_ArgumentException() =>
        await Assert.ThrowsAnyAsync<ArgumentException>(() => _scene.Submit([.. Enumerable.Repeat(_scene.Pay(1), 1001)]));

    [Fact]   // so the mempool catches up within moments, however many clients repeat their payments
    public async Task Payments_that_arrive_while_the_store_hangs_are_stored_together_afterwards()
    {
        var answers = new TaskCompletionSource();
        _scene.Failing.Held = answers.Task;
        var first = _scene.Submit(_scene.Pay(1));
        await Eventually.True("the first payment is being stored", () => _scene.Failing.Changes == 1);
        var others = Enumerable.Range(2, 10).Select(coinbase => _scene.Submit(_scene.Pay(coinbase))).ToList();
        await AwaitQueue("Client", 10);
        answers.SetResult();

        foreach (var verdicts in await Task.WhenAll([first, .. others])) Assert.Equal([SubmitOutcome.Accepted], Outcomes(verdicts));
        Assert.Equal(2, _scene.Failing.Changes);
        await AwaitQueue("Client", 0);
    }

    [Fact]   // callers repeat the call; neither clients nor peers can take the place of the others
    public async Task While_too_many_batches_wait_further_ones_are_refused_at_once_and_single_payments_and_peers_are_not()
    {
        var answers = new TaskCompletionSource();
        _scene.Failing.Held = answers.Task;
        var first = _scene.Submit(_scene.Pay(1));
        await Eventually.True("the first payment is being stored", () => _scene.Failing.Changes == 1);
        var garbage = TransactionBatch.Of(Enumerable.Repeat<ReadOnlyMemory<byte>>(new byte[1], 1000));
        var waiting = Enumerable.Range(0, SubmitQueue.MaxWaiting / 1000).Select(_ => _scene.Mempool.Submit(garbage, source: null)).ToList();
        await AwaitQueue("Client", SubmitQueue.MaxWaiting);

        await Assert.ThrowsAsync<LimitExceededException>(() => _scene.Submit(_scene.Pay(2), _scene.Pay(4)));
        var single = _scene.Submit(_scene.Pay(2));
        var fromPeer = _scene.Submit(Peer, _scene.Pay(3));
        await AwaitQueue("Peer", 1);
        Assert.Equal(2, _scene.Metrics.Find("bloom.mempool.queue_dropped", "sender=Client"));
        answers.SetResult();
        Assert.Equal([SubmitOutcome.Accepted], Outcomes(await fromPeer));
        Assert.Equal([SubmitOutcome.Accepted], Outcomes(await single));
        await Task.WhenAll([first, .. waiting]);
    }

    private Task AwaitQueue(string sender, int length) =>
        Eventually.Passes(() => Assert.Equal(length, _scene.Metrics.Find("bloom.mempool.queue", $"sender={sender}")));

    private static SubmitOutcome[] Outcomes(IEnumerable<SubmitVerdict> verdicts) => [.. verdicts.Select(verdict => verdict.Outcome)];
}
