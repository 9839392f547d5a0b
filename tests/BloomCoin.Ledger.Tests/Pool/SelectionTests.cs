using BloomCoin.Chain;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Pool;

/// <summary>spec/chain 8: undone blocks can return very long chains of transactions, and the selection among them must stay cheap.</summary>
public sealed class SelectionTests
{
    private const int Length = 20_000;

    /// <summary>The size of each test transaction in a block's list, in bytes.</summary>
    private const int Listed = sizeof(uint) + 156;

    [Theory]
    [InlineData(0, Length), InlineData(1, Length), InlineData(-1, Length)]
    [InlineData(0, Length / 2), InlineData(1, Length / 2), InlineData(-1, Length / 2)]
    [Trait("Needs", "Time")]
    public void A_long_chain_is_selected_from_its_start_in_linear_time(int rise, int fitting)
    {
        var pool = new TransactionPool(long.MaxValue);
        var chain = AddChain(pool, Unsigned.Coin(0), Length, place => (ulong)(Length + (rise * place)));

        var selection = new Selection(pool.BestFirst);
        Assert.Equal(chain.Take(fitting), selection.Take((long)fitting * Listed));
        Assert.InRange(selection.Steps, 1, 4 * Length);
    }

    [Fact]   // the highest fee rates depend on two chains that fit only separately
    public void Failed_searches_are_bounded_and_the_block_is_still_filled()
    {
        var pool = new TransactionPool(long.MaxValue);
        var sides = Enumerable.Range(0, 2).Select(side => AddChain(pool, Unsigned.Coin(side), 1000, _ => 10)).ToList();
        var ends = sides.Select(side => Unsigned.Paying(10, [Unsigned.Output(side[^1])], outputs: 2000)).ToList();
        foreach (var end in ends) Add(pool, end);
        for (var i = 0u; i < 2000; i++) Add(pool, Unsigned.Paying(1000, Unsigned.Output(ends[0], i), Unsigned.Output(ends[1], i)));

        var room = ends[0].Length + sizeof(uint) + (1500 * Listed);
        var selection = new Selection(pool.BestFirst);
        var chosen = selection.Take(room).ToList();
        Assert.InRange(selection.Steps, 1, 10 * pool.Count);
        Assert.InRange(chosen.Sum(one => one.Length + sizeof(uint)), room - Listed, room);
        CheckOrder(chosen);
    }

    [Fact]   // a package that fits is found although one with a higher fee rate does not fit
    public void A_package_that_does_not_fit_does_not_exclude_others()
    {
        var pool = new TransactionPool(long.MaxValue);
        var large = Unsigned.Paying(1, [Unsigned.Coin(0)], outputs: 100);
        var best = Unsigned.Paying(100_000, Unsigned.Output(large));
        var small = Unsigned.Paying(1, Unsigned.Coin(1));
        var good = Unsigned.Paying(50_000, Unsigned.Output(small));
        foreach (var entry in new[] { large, best, small, good }) Add(pool, entry);
        Assert.Equal([small, good], pool.SelectForBlock(large.Length));
        Assert.Equal([large, best, small, good], pool.ParentsFirst);
    }

    [Fact]   // spec/networks 6: otherwise the miner's own block would be refused
    public void The_signed_bytes_of_a_selection_stay_within_the_limit_of_a_block()
    {
        var pool = new TransactionPool(long.MaxValue);
        for (var i = 0; i < 5; i++) Add(pool, Unsigned.Paying(1_000_000, [.. Enumerable.Range(i * 900, 900).Select(Unsigned.Coin)]));
        for (var i = 0; i < 100; i++) Add(pool, Unsigned.Paying(1, Unsigned.Coin(10_000 + i)));

        var chosen = pool.SelectForBlock(BlockTemplate.MaxTransactionBytes).ToList();
        Assert.InRange(chosen.Sum(one => (long)one.Transaction.Inputs.Count * one.Transaction.SigningLength), 1, Constants.MaxSignedBytes);
        Assert.Equal((2, 100), (chosen.Count(one => one.Fee > 1), chosen.Count(one => one.Fee == 1)));
        Assert.Equal(105, pool.ParentsFirst.Count());
    }

    private static List<PooledTransaction> AddChain(TransactionPool pool, OutPoint from, int length, Func<int, ulong> fee)
    {
        var chain = new List<PooledTransaction>();
        for (var place = 0; place < length; place++)
        {
            chain.Add(Unsigned.Paying(fee(place), place == 0 ? from : Unsigned.Output(chain[^1])));
            Add(pool, chain[^1]);
        }

        return chain;
    }

    private static void Add(TransactionPool pool, PooledTransaction returned) => Assert.True(pool.TryAdd(returned, isNew: false, [], out _));

    private static void CheckOrder(List<PooledTransaction> chosen)
    {
        var before = new HashSet<PooledTransaction>();
        foreach (var one in chosen)
        {
            Assert.All(one.Parents, parent => Assert.Contains(parent, before));
            Assert.True(before.Add(one));
        }
    }
}
