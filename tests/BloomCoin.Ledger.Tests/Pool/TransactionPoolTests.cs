using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Pool;

/// <summary>spec/wire-protocol 5 and the bounds of the pool.</summary>
public sealed class TransactionPoolTests
{
    private const long Plenty = 300_000_000;

    [Fact]   // the first seen stays, even if the second pays more
    public void The_second_transaction_that_spends_an_output_is_refused_as_a_conflict()
    {
        var pool = new TransactionPool(Plenty);
        Add(pool, Unsigned.Paying(1, Unsigned.Coin(1)));
        Assert.Equal(SubmitOutcome.Conflict, Add(pool, Unsigned.Paying(1000, Unsigned.Coin(1), Unsigned.Coin(2))));
        Assert.Equal(SubmitOutcome.Accepted, Add(pool, Unsigned.Paying(1000, Unsigned.Coin(2))));
    }

    [Fact]   // the rates are compared exactly, without rounding
    public void Transactions_are_ordered_by_exact_fee_rate_and_then_by_arrival()
    {
        var pool = new TransactionPool(Plenty);
        var first = Unsigned.Paying(ulong.MaxValue - 1, Unsigned.Coin(1));
        var better = Unsigned.Paying(ulong.MaxValue, Unsigned.Coin(2));
        var longer = Unsigned.Paying(ulong.MaxValue, [Unsigned.Coin(3)], outputs: 2);
        var same = Unsigned.Paying(ulong.MaxValue, Unsigned.Coin(4));
        foreach (var entry in new[] { longer, first, better, same }) Add(pool, entry);
        Assert.Equal([better, same, first, longer], pool.BestFirst);
    }

    [Fact]   // 25 ancestors are accepted, 26 are not
    public void A_chain_of_unconfirmed_transactions_ends_at_25_ancestors()
    {
        var pool = new TransactionPool(Plenty);
        var last = Unsigned.Paying(10, Unsigned.Coin(0));
        Add(pool, last);
        for (var depth = 1; depth <= 25; depth++)
        {
            last = Unsigned.Paying(10, Unsigned.Output(last));
            Assert.Equal(SubmitOutcome.Accepted, Add(pool, last));
        }

        Assert.Equal(SubmitOutcome.NotRelayed, Add(pool, Unsigned.Paying(1_000_000, Unsigned.Output(last))));
        Assert.Empty(last.Children);
        Assert.Equal(SubmitOutcome.Accepted, Add(pool, Unsigned.Paying(10, Unsigned.Output(last)), isNew: false));
    }

    [Fact]   // 25 descendants are accepted, 26 are not
    public void A_transaction_has_at_most_25_unconfirmed_descendants()
    {
        var pool = new TransactionPool(Plenty);
        var root = Unsigned.Paying(10, [Unsigned.Coin(0)], outputs: 30);
        Add(pool, root);
        for (var child = 0u; child < 25; child++)
            Assert.Equal(SubmitOutcome.Accepted, Add(pool, Unsigned.Paying(10, Unsigned.Output(root, child))));
        Assert.Equal(SubmitOutcome.NotRelayed, Add(pool, Unsigned.Paying(1_000_000, Unsigned.Output(root, 25))));
        Assert.Equal(25, root.Children.Count);
    }

    [Fact]   // a wallet can spend all of them in one payment, and the rest after the next block
    public void The_available_outputs_of_an_address_can_be_spent_together()
    {
        var pool = new TransactionPool(Plenty);
        var alice = new Hash256([.. Enumerable.Repeat((byte)1, Hash256.Length)]);
        var last = Unsigned.Paying(10, [Unsigned.Coin(0)], outputs: 2, to: alice);   // a chain, whose end has 24 ancestors
        Add(pool, last);
        for (var depth = 1; depth <= 24; depth++) Add(pool, last = Unsigned.Paying(10, [Unsigned.Output(last, 1)], outputs: 2, to: alice));
        for (var coin = 1; coin <= 30; coin++) Add(pool, Unsigned.Paying(10, [Unsigned.Coin(coin)], outputs: 3, to: alice));
        Add(pool, Unsigned.Paying(10, [Unsigned.Coin(40)], outputs: 5));   // another address

        var (available, waiting) = pool.FindUnspent(alice);
        Assert.Equal(25, available.DistinctBy(one => one.Maker).Count());
        Assert.Equal(available.OrderByDescending(one => one.Amount).Select(one => one.Amount), available.Select(one => one.Amount));
        Assert.Equal((24ul * 1) + 1 + 2 + (30 * 6), available.Aggregate(waiting, (sum, one) => sum + one.Amount));
        Assert.Equal(SubmitOutcome.Accepted, Add(pool, Unsigned.Paying(10, [.. available.Select(one => one.Output)])));
    }

    [Fact]   // otherwise the payment would be refused, although the money is there
    public void Outputs_at_the_end_of_a_full_chain_wait_for_the_next_block()
    {
        var pool = new TransactionPool(Plenty);
        List<PooledTransaction> chain = [Unsigned.Paying(10, Unsigned.Coin(0))];
        for (var depth = 1; depth <= 25; depth++) chain.Add(Unsigned.Paying(10, Unsigned.Output(chain[^1])));
        foreach (var one in chain) Assert.Equal(SubmitOutcome.Accepted, Add(pool, one));
        Assert.Equal((0, 1ul), (pool.FindUnspent(default).Available.Count, pool.FindUnspent(default).Waiting));

        pool.Confirm(chain[0].Id);
        Assert.Equal((1, 0ul), (pool.FindUnspent(default).Available.Count, pool.FindUnspent(default).Waiting));
    }

    [Fact]
    public void The_lowest_fee_rate_is_evicted_with_its_descendants()
    {
        var low = Unsigned.Paying(1, Unsigned.Coin(0));
        var child = Unsigned.Paying(900, Unsigned.Output(low));
        var middle = Unsigned.Paying(500, Unsigned.Coin(1));
        var pool = new TransactionPool(low.Cost * 3);
        foreach (var entry in new[] { low, child, middle }) Assert.Equal(SubmitOutcome.Accepted, Add(pool, entry));

        var evicted = new List<PooledTransaction>();
        Assert.True(pool.TryAdd(Unsigned.Paying(600, Unsigned.Coin(2)), isNew: true, evicted, out _));
        Assert.Equivalent(new[] { low.Id, child.Id }, evicted.Select(one => one.Id));
        Assert.Equal(2, pool.Count);
    }

    [Fact]   // also if it would evict its own parent
    public void A_new_transaction_with_the_lowest_fee_rate_is_refused_and_nothing_changes()
    {
        var low = Unsigned.Paying(100, Unsigned.Coin(0));
        var pool = new TransactionPool(low.Cost * 2);
        Add(pool, low);
        Add(pool, Unsigned.Paying(500, Unsigned.Coin(1)));

        Assert.Equal(SubmitOutcome.FeeTooLow, Add(pool, Unsigned.Paying(100, Unsigned.Coin(2))));
        Assert.Equal(SubmitOutcome.FeeTooLow, Add(pool, Unsigned.Paying(1000, Unsigned.Output(low))));
        Assert.Equal((2, low.Cost * 2), (pool.Count, pool.Bytes));
        Assert.Empty(low.Children);
    }

    [Fact]   // spec/chain 8: a transaction of an undone block can return after those that spend its outputs
    public void A_returning_parent_is_linked_to_its_children()
    {
        var pool = new TransactionPool(Plenty);
        var parent = Unsigned.Paying(10, Unsigned.Coin(0));
        var child = Unsigned.Paying(10, Unsigned.Output(parent));
        Add(pool, child);
        Assert.Empty(child.Parents);
        Add(pool, parent, isNew: false);
        Assert.Equal([parent], child.Parents);
        Assert.Equal([parent, child], pool.SelectForBlock(10_000));
    }

    [Fact]
    public void Descendants_of_a_confirmed_transaction_stay_and_those_of_an_invalid_one_are_removed()
    {
        var pool = new TransactionPool(Plenty);
        var parent = Unsigned.Paying(10, [Unsigned.Coin(0)], outputs: 2);
        var child = Unsigned.Paying(10, Unsigned.Output(parent));
        var grandchild = Unsigned.Paying(10, Unsigned.Output(child));
        foreach (var entry in new[] { parent, child, grandchild }) Add(pool, entry);

        Assert.True(pool.Confirm(parent.Id));
        Assert.False(pool.Confirm(parent.Id));
        Assert.Equal((2, 0), (pool.Count, child.Parents.Count));
        Assert.Equal(2, pool.Remove(child.Id).Count);
        Assert.Equal((0, 0L), (pool.Count, pool.Bytes));
    }

    [Fact]
    public void Outputs_of_transactions_in_the_pool_can_be_spent_in_the_next_block()
    {
        var pool = new TransactionPool(Plenty);
        var held = Unsigned.Paying(10, [Unsigned.Coin(0)], outputs: 2);
        Add(pool, held);
        Assert.True(pool.TryFindOutput(Unsigned.Output(held, 1), 7, out var found));
        Assert.Equal(CoinState.Unspent(new Coin(2, default, 7, IsCoinbase: false)), found);
        Assert.True(pool.TryFindOutput(Unsigned.Output(held, 2), 7, out var beyond));
        Assert.Equal(CoinStatus.Missing, beyond.Status);
        Assert.False(pool.TryFindOutput(Unsigned.Coin(0), 7, out _));
    }

    private static SubmitOutcome Add(TransactionPool pool, PooledTransaction entry, bool isNew = true) =>
        pool.TryAdd(entry, isNew, [], out var refusal) ? SubmitOutcome.Accepted : refusal.Outcome;
}
