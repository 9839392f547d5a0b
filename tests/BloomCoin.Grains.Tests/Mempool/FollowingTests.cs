using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Mempool;

/// <summary>spec/chain 8: confirmed transactions leave the mempool, and those of undone blocks return to it.</summary>
public sealed class FollowingTests : IAsyncLifetime
{
    private ChainCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await ChainCluster.StartFunded();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_block_removes_its_transactions_and_their_descendants_stay()
    {
        var parent = _cluster.Pay(1);
        var child = _cluster.Miner.Pay(parent, 500);
        await _cluster.Submit(parent, child, _cluster.Pay(2));
        await _cluster.Append(_cluster.Branch.Mine(1, parent, _cluster.Pay(2)), 21);
        await _cluster.Mempool.OnTip();

        await _cluster.AwaitHeld(child.Id);
        Assert.Empty((await _cluster.Mempool.List(10)).Transactions[0].DependsOn);
    }

    [Fact]
    public async Task A_block_removes_conflicting_transactions_with_their_descendants()
    {
        var rival = _cluster.Pay(1, fee: 5000);
        await _cluster.Submit(rival, _cluster.Miner.Pay(rival, 100), _cluster.Pay(2));
        await _cluster.Append(_cluster.Branch.Mine(1, _cluster.Pay(1, fee: 1)), 21);
        await _cluster.Mempool.OnTip();
        await _cluster.AwaitHeld(_cluster.Pay(2).Id);
    }

    [Theory, InlineData(false), InlineData(true)]
    [Trait("Needs", "Time")]
    public async Task The_transactions_of_a_long_block_leave_the_store_in_parts_unless_it_is_undone_meanwhile(bool isUndone)
    {
        var divided = _cluster.Pay(1, outputs: Ledger.Pool.Mempool.DeletedAtOnce + 5);
        await _cluster.Append(_cluster.Branch.Mine(1, divided), 21);
        var fork = _cluster.Branch.ForkAt(21);
        Transaction[] payments = [.. Enumerable.Range(0, divided.Outputs.Count).Select(output => _cluster.Miner.Pay(divided, 1, output))];
        await _cluster.Submit(payments);
        var (store, changes) = (new TaskCompletionSource(), _cluster.Failing.Changes);
        _cluster.Failing.Held = store.Task;

        await _cluster.Append(_cluster.Branch.Mine(1, payments), 22);
        await Eventually.True("the first part waits for the store", () => _cluster.Failing.Changes > changes);
        if (isUndone) await _cluster.Append(fork.Extend(2, nonce: 2), 22);
        var following = _cluster.Mempool.OnTip();
        Assert.Empty(await _cluster.Held());
        store.SetResult();

        await following;
        await _cluster.Mempool.OnTip();   // its turn comes after that of the second part
        await _cluster.AwaitHeld(isUndone ? [.. payments.Select(payment => payment.Id)] : []);
    }

    [Fact]
    public async Task The_pool_gets_new_blocks_from_the_chain_and_does_not_read_them_again()
    {
        await _cluster.Submit(_cluster.Pay(1), _cluster.Pay(2));
        var before = _cluster.StoreCalls.Count;
        await _cluster.Append(_cluster.Branch.Mine(1, _cluster.Pay(1)), 21);
        await _cluster.AwaitHeld(_cluster.Pay(2).Id);
        Assert.DoesNotContain(_cluster.StoreCalls.Skip(before), call => call is "ReadBlocks" or "ReadHeaders" or "ReadUndone");
    }

    [Fact, Trait("Needs", "Time")]
    public async Task The_silo_has_the_tip_while_it_hosts_the_chain()
    {
        await _cluster.Append(_cluster.Branch.Mine(1, _cluster.Pay(1)), 21);
        var tip = await _cluster.Chain.GetTip();
        Assert.Equal(tip, _cluster.Local.End?.Tip);

        var stopped = _cluster.Local;
        await _cluster.Restart();
        Assert.Null(stopped.End);
    }

    [Fact, Trait("Needs", "Time")]   // a notification can be lost; the next submission catches up
    public async Task The_next_submission_catches_up_with_a_tip_whose_notification_was_lost()
    {
        await _cluster.Submit(_cluster.Pay(1));
        await _cluster.Append(_cluster.Branch.Mine(1, _cluster.Pay(1)), 21);
        var verdict = Assert.Single(await _cluster.Submit(_cluster.Pay(1)));
        Assert.Equal(SubmitOutcome.Confirmed, verdict.Outcome);
        await _cluster.AwaitHeld();
    }

    [Fact, Trait("Needs", "Time")]   // users repeat a payment that had no answer; told of a double spend, they would pay twice
    public async Task A_confirmed_transaction_that_is_sent_again_is_reported_with_the_height_of_its_block()
    {
        var (payment, rival) = (_cluster.Pay(1), _cluster.Pay(1, fee: 77));
        await _cluster.Append(_cluster.Branch.Mine(1, payment), 21);
        await _cluster.Append(_cluster.Branch.Mine(1, _cluster.Miner.Pay(payment, 5)), 22);   // its own output is already spent
        var verdicts = await _cluster.Submit(payment, rival, Owner.Forge(payment));
        Assert.Equal(new SubmitVerdict(payment.Id, SubmitOutcome.Confirmed, 0, "", Height: 21), verdicts[0]);
        Assert.Equal((SubmitOutcome.Invalid, 6), (verdicts[1].Outcome, verdicts[1].Rule));
        Assert.Equal(verdicts[0], verdicts[2]);
        await _cluster.AwaitHeld();
    }

    [Fact, Trait("Needs", "Time")]   // a peer can send a confirmed transaction with its child: only the child is accepted
    public async Task A_child_is_accepted_together_with_its_confirmed_parent()
    {
        var parent = _cluster.Pay(1);
        var child = _cluster.Miner.Pay(parent, 5);
        await _cluster.Append(_cluster.Branch.Mine(1, parent), 21);
        var verdicts = await _cluster.Submit(Guid.NewGuid(), parent, child);
        Assert.Equal([SubmitOutcome.Confirmed, SubmitOutcome.Accepted], verdicts.Select(verdict => verdict.Outcome));
        await _cluster.AwaitHeld(child.Id);
    }

    [Fact, Trait("Needs", "Time")]   // more blocks than are read one by one, so all transactions are judged again
    public async Task After_many_blocks_at_once_the_transactions_that_are_still_valid_remain()
    {
        var left = _cluster.Pay(3);
        await _cluster.Submit(_cluster.Pay(1), _cluster.Pay(2, fee: 9), left);
        _cluster.Branch.Mine(1, _cluster.Pay(1), _cluster.Pay(2, fee: 1)).Extend(ConnectedBlocks.MaxBlocks);
        await _cluster.Append(_cluster.Branch, 21);
        await _cluster.Mempool.OnTip();
        await _cluster.AwaitHeld(left.Id);
    }

    [Fact]   // no transaction of a valid branch is lost
    public async Task Transactions_of_undone_blocks_come_back_with_their_children_and_the_new_branch_wins()
    {
        var fork = _cluster.Branch.ForkAt(20);
        var (onBoth, undone, rival) = (_cluster.Pay(1), _cluster.Pay(2), _cluster.Pay(3, fee: 7));
        var undoneChild = _cluster.Miner.Pay(undone, 50);
        await _cluster.Append(_cluster.Branch.Mine(1, onBoth, undone).Mine(1, undoneChild, rival), 21);
        var held = _cluster.Miner.Pay(undoneChild, 60);
        Assert.Equal(SubmitOutcome.Accepted, (await _cluster.Submit(held))[0].Outcome);

        await _cluster.Append(fork.Mine(2, onBoth, _cluster.Pay(3, fee: 8)).Extend(2, nonce: 2), 21);
        await _cluster.Mempool.OnTip();
        await _cluster.AwaitHeld(undone.Id, undoneChild.Id, held.Id);
        await Eventually.True("the store has the returned transactions", async () => await _cluster.Kept.ReadUndone(10) is []);
        Assert.Equal([undone.Id], (await _cluster.Mempool.List(10)).Transactions.Single(one => one.Txid == undoneChild.Id).DependsOn);
    }

    [Fact, Trait("Needs", "Time")]   // payments wait meanwhile, so the work must not grow with the pool
    public async Task A_reorganisation_judges_only_the_transactions_of_the_undone_blocks()
    {
        var divided = _cluster.Pay(1, outputs: (2 * Recovery.PageSize) + 1);
        await _cluster.Append(_cluster.Branch.Mine(1, divided), 21);
        var (fork, undone) = (_cluster.Branch.ForkAt(21), _cluster.Pay(2));
        await _cluster.Append(_cluster.Branch.Mine(1, undone), 22);
        Transaction[] waiting = [.. Enumerable.Range(0, divided.Outputs.Count).Select(output => _cluster.Miner.Pay(divided, 1, output))];
        await _cluster.Submit(waiting);
        var before = _cluster.StoreCalls.Count;

        await _cluster.Append(fork.Extend(2, nonce: 2), 22);

        await _cluster.AwaitHeld([undone.Id, .. waiting.Select(payment => payment.Id)]);
        Assert.DoesNotContain("ReadTransactions", _cluster.StoreCalls.Skip(before));
        Assert.Single(_cluster.StoreCalls.Skip(before), "ReadInputs");
    }

    [Theory, InlineData(false), InlineData(true)]   // the same miner has the same coinbase on both branches
    [Trait("Needs", "Time")]
    public async Task Transactions_leave_the_pool_when_a_reorganisation_takes_the_outputs_that_they_spend(bool isSameMiner)
    {
        var fork = _cluster.Branch.ForkAt(20, isSameMiner ? null : new Owner("other"));
        var (beaten, onBoth) = (_cluster.Pay(1), _cluster.Pay(2));
        await _cluster.Append(_cluster.Branch.Mine(1, beaten, onBoth).Extend(Constants.CoinbaseMaturity), 21);
        var (ofBeaten, ofCoinbase, stays) = (_cluster.Miner.Pay(beaten, 5), _cluster.Pay(21), _cluster.Miner.Pay(onBoth, 5));
        var verdicts = await _cluster.Submit(ofBeaten, _cluster.Miner.Pay(ofBeaten, 5), ofCoinbase, stays);
        Assert.All(verdicts, verdict => Assert.Equal(SubmitOutcome.Accepted, verdict.Outcome));

        await _cluster.Append(fork.Mine(2, _cluster.Pay(1, fee: 8), onBoth).Extend(Constants.CoinbaseMaturity + 1, nonce: 2), 21);

        await _cluster.AwaitHeld(isSameMiner ? [stays.Id, ofCoinbase.Id] : [stays.Id]);
        Assert.Equal(21, (await _cluster.Submit(ofBeaten))[0].RivalHeight);
    }

    [Theory, InlineData(20), InlineData(125 - ConnectedBlocks.MaxBlocks)]   // rule 6 is checked at the new height, which is lower here
    [Trait("Needs", "Time")]
    public async Task Transactions_that_a_reorganisation_makes_immature_or_locked_are_removed(int fork)
    {
        await _cluster.Append(_cluster.Branch.Extend(106), 21);                                // 126
        var heavier = _cluster.Branch.ForkAt(fork).Extend(125 - fork, nonce: 2, seconds: 1);   // 125, after the retarget at 123
        var stays = _cluster.Pay(1);
        var immature = _cluster.Pay(120);
        var locked = _cluster.Miner.Pay(Rewards.At(2), 5, [new OutPoint(_cluster.Branch.Coinbase(2).Id, 0)], lockTime: 127);
        Assert.All(await _cluster.Submit(stays, immature, locked), verdict => Assert.Equal(SubmitOutcome.Accepted, verdict.Outcome));

        await _cluster.Append(heavier, 21);
        Assert.Equal(125, (await _cluster.Chain.GetTip()).Height);
        await _cluster.Mempool.OnTip();
        await _cluster.AwaitHeld(stays.Id);
    }

    [Fact]   // the store lists undone blocks until their transactions are stored, so a crash in between loses none
    [Trait("Needs", "Time")]
    public async Task Undone_blocks_are_returned_at_the_next_start_when_the_first_try_failed()
    {
        var fork = _cluster.Branch.ForkAt(20);
        var undone = _cluster.Pay(2);
        await _cluster.Append(_cluster.Branch.Mine(1, undone), 21);
        await _cluster.Submit(_cluster.Pay(1));
        _cluster.Failing.IsBroken = true;
        await _cluster.Append(fork.Extend(2, nonce: 2), 21);
        await Assert.ThrowsAnyAsync<Exception>(() => _cluster.Submit(_cluster.Pay(3)));
        Assert.Single(await _cluster.Kept.ReadUndone(10));

        _cluster.Failing.IsBroken = false;
        await _cluster.Restart();
        await _cluster.AwaitHeld(undone.Id, _cluster.Pay(1).Id);
        await Eventually.Passes(async () => Assert.Empty(await _cluster.Kept.ReadUndone(10)));
    }

    [Fact]   // a refused transaction can be valid after the next block
    public async Task A_refused_transaction_is_not_requested_until_the_next_tip()
    {
        var locked = _cluster.Miner.Pay(Rewards.At(2), 5, [new OutPoint(_cluster.Branch.Coinbase(2).Id, 0)], lockTime: 22);
        var orphan = _cluster.Miner.Pay(_cluster.Pay(5), 1);
        var forged = Owner.Forge(_cluster.Pay(6));
        await _cluster.Submit(Guid.NewGuid(), locked, orphan, forged);
        byte[] asked = [.. locked.Id.ToArray(), .. orphan.Id.ToArray(), .. forged.Id.ToArray()];
        Assert.Equal([orphan.Id, forged.Id], ChainCluster.IdsOf(await _cluster.Mempool.FindUnknown(asked)));

        await _cluster.Append(_cluster.Branch.Mine(1), 21);
        await _cluster.Mempool.OnTip();
        await Eventually.Passes(async () => Assert.Equal(asked.Length, (await _cluster.Mempool.FindUnknown(asked)).Length));
        Assert.Equal(SubmitOutcome.Accepted, (await _cluster.Submit(locked))[0].Outcome);
        Assert.Equal([orphan.Id, forged.Id], ChainCluster.IdsOf(await _cluster.Mempool.FindUnknown(asked)));
    }
}
