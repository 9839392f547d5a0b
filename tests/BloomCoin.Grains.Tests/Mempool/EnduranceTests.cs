using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Mempool;

/// <summary>The mempool over time: restarts, expiry, repeated announcements, eviction and orphans.</summary>
[Trait("Needs", "Time")]
public sealed class EnduranceTests
{
    private static readonly MempoolLimits Beating = new() { Upkeep = TimeSpan.FromMilliseconds(20) };

    [Fact]   // acknowledged transactions survive the process
    public async Task Accepted_transactions_that_are_still_valid_survive_a_restart()
    {
        await using var cluster = await ChainCluster.StartFunded();
        var parent = cluster.Pay(1);
        var child = cluster.Miner.Pay(parent, 10);
        await cluster.Submit(parent, child);
        await cluster.Submit(Guid.NewGuid(), cluster.Pay(2));

        // The chain advances while the mempool is down, as in a cluster.
        await cluster.Append(cluster.Branch.Mine(1, cluster.Pay(2, fee: 1)), 21);
        await cluster.Restart();
        await cluster.AwaitHeld(parent.Id, child.Id);
        Assert.All((await cluster.Mempool.List(10)).Transactions, one => Assert.True(one.IsLocal));
    }

    [Fact]   // more than one page, with parents on an earlier page than their children
    public async Task A_restart_loads_the_transactions_page_by_page()
    {
        await using var cluster = await ChainCluster.StartFunded();
        var families = Enumerable.Range(1, 13).Select(coinbase => cluster.Pay(coinbase, outputs: 25)).ToList();
        var children = families.SelectMany(
            parent => Enumerable.Range(0, 25).Select(output => cluster.Miner.Pay(parent, 100, output))).ToList();
        Transaction[] all = [.. families, .. children];
        Assert.True(all.Length > Recovery.PageSize);
        Assert.All(await cluster.Submit(all), verdict => Assert.Equal(SubmitOutcome.Accepted, verdict.Outcome));
        await cluster.Restart();
        await cluster.AwaitHeld([.. all.Select(one => one.Id)]);
    }

    [Fact]   // a failed write throws at the caller, and nothing of it remains in the pool
    public async Task A_submission_that_cannot_be_stored_fails_and_one_whose_acknowledgement_was_lost_is_held_afterwards()
    {
        await using var cluster = await ChainCluster.StartFunded(Beating);
        await cluster.Submit(cluster.Pay(1));
        cluster.Failing.IsBroken = true;
        await Assert.ThrowsAnyAsync<Exception>(() => cluster.Submit(cluster.Pay(2)));
        cluster.Failing.IsBroken = false;
        await cluster.AwaitHeld(cluster.Pay(1).Id);

        cluster.Failing.LosesAnswers = true;
        await Assert.ThrowsAnyAsync<Exception>(() => cluster.Submit(cluster.Pay(3)));
        cluster.Failing.LosesAnswers = false;
        await cluster.PassTime(() => cluster.AssertHeld(cluster.Pay(1).Id, cluster.Pay(3).Id));
        Assert.Equal(SubmitOutcome.Accepted, (await cluster.Submit(cluster.Pay(2)))[0].Outcome);
    }

    [Fact]   // after 14 days, with its descendants
    public async Task Expired_transactions_are_removed()
    {
        await using var cluster = await ChainCluster.StartFunded(Beating);
        var old = cluster.Pay(1);
        await cluster.Submit(old);
        cluster.Time.Advance(TimeSpan.FromDays(13));
        await cluster.Submit(cluster.Miner.Pay(old, 5), cluster.Pay(2));
        await cluster.AwaitHeld(old.Id, cluster.Miner.Pay(old, 5).Id, cluster.Pay(2).Id);
        cluster.Time.Advance(TimeSpan.FromDays(1));
        await cluster.PassTime(() => cluster.AssertHeld(cluster.Pay(2).Id));
    }

    [Fact]
    public async Task Transactions_that_expired_while_the_node_was_down_are_removed_at_startup()
    {
        await using var cluster = await ChainCluster.StartFunded();
        await cluster.Submit(cluster.Pay(1));
        cluster.Time.Advance(TimeSpan.FromDays(14));
        await cluster.Restart();
        await cluster.AwaitHeld();
        await Eventually.Passes(
            () => Assert.Contains("Removed 1 expired transactions from the mempool", cluster.Log.Select(line => line.Text)));
    }

    [Fact]   // only those of this node's clients; other nodes announce their own
    public async Task A_clients_transaction_is_announced_again_until_it_is_confirmed()
    {
        await using var cluster = await ChainCluster.StartFunded(Beating);
        var (local, foreign) = (cluster.Pay(1), cluster.Pay(2));
        await cluster.Submit(local);
        await cluster.Submit(Guid.NewGuid(), foreign);
        for (var round = 0; round < 2; round++)
        {
            cluster.Peers.Transactions.Clear();
            cluster.Time.Advance(TimeSpan.FromMinutes(12.5));
            await cluster.PassTime(() => Assert.NotNull(cluster.FindNews(local.Id, one => one.Again)));
            var news = cluster.FindNews(local.Id, one => one.Again)!;
            Assert.Equal((null, local.Id), (news.Source, Assert.Single(ChainCluster.IdsOf(news.Txids))));
        }
    }

    [Fact]
    public async Task A_full_mempool_evicts_the_lowest_fee_rate_from_memory_and_store()
    {
        var cost = new PooledTransaction(new Owner("x").Pay(100, 1, [Unsigned.Coin(1)]), 1, default, isLocal: false).Cost;
        await using var cluster = await ChainCluster.StartFunded(new MempoolLimits { MaxBytes = 3 * cost });
        await cluster.Submit(cluster.Pay(1, fee: 10), cluster.Pay(2, fee: 20), cluster.Pay(3, fee: 30));
        var verdicts = await cluster.Submit(
            cluster.Pay(4, fee: 5), cluster.Pay(5, fee: 25), cluster.Pay(6, fee: 40), cluster.Pay(7, fee: 50));
        Assert.Equal(
            [SubmitOutcome.FeeTooLow, SubmitOutcome.FeeTooLow, SubmitOutcome.Accepted, SubmitOutcome.Accepted],
            verdicts.Select(one => one.Outcome));
        await cluster.AwaitHeld(cluster.Pay(3, fee: 30).Id, cluster.Pay(6, fee: 40).Id, cluster.Pay(7, fee: 50).Id);
        await cluster.Restart();
        await cluster.AwaitHeld(cluster.Pay(3, fee: 30).Id, cluster.Pay(6, fee: 40).Id, cluster.Pay(7, fee: 50).Id);
    }

    [Fact]
    public async Task An_orphan_from_a_peer_is_accepted_when_its_parent_arrives()
    {
        await using var cluster = await ChainCluster.StartFunded();
        var parent = cluster.Pay(1);
        var child = cluster.Miner.Pay(parent, 10);
        var grandchild = cluster.Miner.Pay(child, 10);
        var verdicts = await cluster.Submit(Guid.NewGuid(), grandchild, child);
        Assert.All(verdicts, verdict => Assert.Equal(SubmitOutcome.Invalid, verdict.Outcome));
        Assert.Empty(await cluster.Held());
        Assert.Single(await cluster.Submit(Guid.NewGuid(), parent));
        await cluster.AwaitHeld(parent.Id, child.Id, grandchild.Id);
        await cluster.AwaitNews(grandchild.Id);
    }

    [Fact]   // one parent is not enough
    public async Task An_orphan_of_two_parents_waits_for_both()
    {
        await using var cluster = await ChainCluster.StartFunded();
        var (one, other) = (cluster.Pay(1), cluster.Pay(2));
        var child = cluster.Miner.Pay(
            one.Outputs[0].Amount + other.Outputs[0].Amount, 10, [new OutPoint(one.Id, 0), new OutPoint(other.Id, 0)]);
        await cluster.Submit(Guid.NewGuid(), child);
        await cluster.Submit(Guid.NewGuid(), one);
        await cluster.AwaitHeld(one.Id);
        await cluster.Submit(Guid.NewGuid(), other);
        await cluster.AwaitHeld(one.Id, other.Id, child.Id);
    }

    [Fact]   // a receiver can judge them in this order without waiting
    public async Task The_inventory_lists_parents_before_children_with_higher_fee_rates()
    {
        await using var cluster = await ChainCluster.StartFunded();
        var parent = cluster.Pay(1, fee: 1);
        var child = cluster.Miner.Pay(parent, 5000);
        var best = cluster.Pay(2, fee: 9000);
        await cluster.Submit(child, best, parent);
        Assert.Equal([best.Id, parent.Id, child.Id], await cluster.Held());
        var news = ChainCluster.IdsOf((await cluster.AwaitNews(child.Id)).Txids);
        Assert.True(Array.IndexOf(news, parent.Id) < Array.IndexOf(news, child.Id));
    }

    [Fact]   // the client gets the refusal and can try again
    public async Task An_orphan_from_a_client_breaks_rule_6_and_is_not_stored()
    {
        await using var cluster = await ChainCluster.StartFunded();
        var parent = cluster.Pay(1);
        var verdict = Assert.Single(await cluster.Submit(cluster.Miner.Pay(parent, 10)));
        Assert.Equal((SubmitOutcome.Invalid, 6), (verdict.Outcome, verdict.Rule));
        await cluster.Submit(parent);
        await cluster.AwaitHeld(parent.Id);
    }

    [Fact]
    public void Orphans_and_refused_transactions_are_bounded()
    {
        var orphans = new OrphanTransactions();
        var refused = new RefusedTransactions();
        var owner = new Owner("flood");
        for (var i = 0; i < 300; i++)
            orphans.Add(CandidateTransaction.ReadNew(owner.Pay(9, 1, [Unsigned.Coin(i)]).Bytes, default, isLocal: false));
        Assert.Equal(OrphanTransactions.Limit, orphans.Count);

        Hash256 first = default;
        for (var i = 0; i <= RefusedTransactions.Limit; i++)
        {
            var candidate = CandidateTransaction.ReadNew(Unsigned.Paying(1, Unsigned.Coin(i)).Transaction.Bytes, default, isLocal: false);
            candidate.Refuse(new PoolRefusal(SubmitOutcome.FeeTooLow, ""));
            refused.Remember(candidate);
            if (i == 0) first = candidate.Transaction!.Id;
            else Assert.True(refused.Contains(candidate.Transaction!.Id));
        }

        Assert.False(refused.Contains(first));
    }
}
