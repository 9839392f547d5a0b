using System.Globalization;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

public abstract partial class ChainStoreRules
{
    /// <summary>The table with the rows of the history.</summary>
    protected virtual string History => "history";

    /// <summary>Removes what version 7 of the schema did not have from the rows above a height, as if a silo of that version had written them.</summary>
    protected Task WriteAsOlder(int above) => Execute(string.Create(CultureInfo.InvariantCulture,
        $"UPDATE {History} SET balance = NULL, outputs = NULL, supply = NULL, supply_outputs = NULL WHERE height > {above}"));

    [Fact, Trait("Needs", "Time")]
    public async Task The_history_of_every_address_in_the_reference_chain_is_complete()
    {
        await Fill(TestChain.Reference);
        await HistoryModel.Check(Coins, TestChain.Reference);
    }

    [Theory, InlineData(1), InlineData(3), InlineData(1000)]
    public async Task The_transactions_of_an_address_are_read_in_pages_without_gaps(int page)
    {
        var chain = TestChain.New(60, seed: 2);
        await Fill(chain);
        var (owner, expected) = HistoryModel.Of(chain).MaxBy(address => address.Value.Count);
        Assert.True(expected.Count > 10);

        var listed = new List<AddressPayment>();
        for (var last = page; last == page;)
        {
            var next = (await Coins.ReadHistory(owner, listed.Count == 0 ? null : listed[^1].Place, page)).Transactions;
            listed.AddRange(next);
            last = next.Length;
        }

        Assert.Equal(expected, listed);
    }

    [Fact, Trait("Needs", "Time")]   // an upgrade from schema version 6
    public async Task The_history_of_an_older_chain_is_added_in_steps_while_blocks_arrive_and_are_undone()
    {
        var chain = TestChain.New(700, seed: 6);
        await Fill(chain[..600]);
        await Execute($"DELETE FROM {History}; UPDATE tip SET indexed = NULL");
        await Reopen();

        Assert.False(await Coins.ExtendHistory());
        Assert.InRange((await Coins.ReadHistory(default, null, 1)).IndexedHeight, 0, 598);
        await Reopen();   // a crash between two steps

        Assert.True(await Store.Append(TestChain.Tip(chain[599]), chain[600..]));
        var branch = TestChain.Extend(TestChain.Tip(chain[100]), 700, seed: 7, CoinModel.Unspent(chain[..101]));
        Assert.Equal(100, await Store.Reorganise(TestChain.Tip(chain[^1]), branch[^1].Hash, branch));

        await CompleteHistory();
        await HistoryModel.Check(Coins, [.. chain[..101], .. branch], others: chain[101..]);
    }

    [Fact, Trait("Needs", "Time")]   // an upgrade from schema version 7
    public async Task Balances_are_right_while_they_are_added_to_the_history_of_an_older_version()
    {
        var chain = TestChain.New(700, seed: 10);
        await Fill(chain[..600]);
        await WriteAsOlder(above: -1);
        await CoinModel.Check(Coins, chain[..600]);

        Assert.False(await Coins.ExtendHistory());
        await CoinModel.Check(Coins, chain[..600]);
        Assert.Equal(599, (await Coins.ReadHistory(default, null, 1)).IndexedHeight);
        Assert.True(await Store.Append(TestChain.Tip(chain[599]), chain[600..]));   // cannot know balances yet
        await CoinModel.Check(Coins, chain);

        await CompleteHistory();
        await CoinModel.Check(Coins, chain);
        await HistoryModel.Check(Coins, chain);
    }

    [Fact]   // the older silo returns to a tip whose balances were known, and its rows lack them
    public async Task Balances_are_added_again_after_an_older_silo_has_left_a_branch_and_come_back()
    {
        var chain = TestChain.New(60, seed: 11);
        var branch = TestChain.Extend(TestChain.Tip(chain[40]), 5, seed: 12, CoinModel.Unspent(chain[..41]));
        await Fill(chain);
        await Store.Reorganise(TestChain.Tip(chain[^1]), branch[^1].Hash, branch);
        await Store.Reorganise(TestChain.Tip(branch[^1]), chain[^1].Hash, []);
        await WriteAsOlder(above: 40);

        Assert.True(await Coins.ExtendHistory());
        await HistoryModel.Check(Coins, chain, others: branch);
    }

    [Fact]   // mainnet allows blocks without transactions
    public async Task Blocks_without_transactions_do_not_stop_the_completion()
    {
        var chain = new List<StoredBlock>(TestChain.New(1));
        while (chain.Count < 600) chain.Add(TestChain.Empty(chain[^1]));
        chain.Add(TestChain.Pay(chain[^1], chain[0].Hash));
        await Fill(chain);
        await WriteAsOlder(above: -1);

        await CompleteHistory();
        await HistoryModel.Check(Coins, chain);
    }

    [Fact]   // a network that creates coins for ever reaches 2^64 units
    public async Task Balances_and_the_supply_can_exceed_64_bits()
    {
        var chain = TestChain.New(1);
        var owner = new Hash256(Enumerable.Repeat((byte)7, Hash256.Length).ToArray());
        chain.Add(TestChain.Pay(chain[^1], chain[0].Hash));
        for (var block = 0; block < 9; block++)
        {
            var outputs = Enumerable.Repeat(new TransactionOutput(Constants.MaxAmount, owner), 1000).ToList();
            chain.Add(TestChain.Pay(chain[^1], chain[0].Hash, Transaction.Create([new(new OutPoint(chain[^1].Block.Transactions[0].Id, 0), default)], outputs)));
        }

        await Fill(chain);
        var total = (UInt128)Constants.MaxAmount * 9000;
        Assert.True(total > ulong.MaxValue);
        Assert.Equal(new AddressBalance(TestChain.Tip(chain[^1]), total, 0, 9000), await Coins.ReadBalance(owner));
        Assert.Equal(ulong.MaxValue, (await Coins.ReadSupply()).Total);   // all that clients can be told

        await WriteAsOlder(above: -1);
        Assert.Equal((total, ulong.MaxValue), ((await Coins.ReadBalance(owner)).Total, (await Coins.ReadSupply()).Total));
        await CompleteHistory();
        Assert.Equal(total, (await Coins.ReadHistory(owner, null, 1)).Transactions[0].Balance);
    }

    private async Task CompleteHistory()
    {
        for (var steps = 1; !await Coins.ExtendHistory(); steps++) Assert.True(steps < 20, "the history does not become complete");
    }

    [Fact]   // during an upgrade, a silo of an older version may still write
    public async Task The_history_recovers_after_a_program_without_it_has_reorganised_the_chain()
    {
        var chain = TestChain.New(30, seed: 8);
        var branch = TestChain.Extend(TestChain.Tip(chain[20]), 20, seed: 9, CoinModel.Unspent(chain[..21]));
        await Fill(chain);
        await Execute($"CREATE TABLE kept AS SELECT * FROM {History}; CREATE TABLE reach AS SELECT indexed FROM tip");
        await Store.Reorganise(TestChain.Tip(chain[^1]), branch[^1].Hash, branch);
        await Execute($"DELETE FROM {History}; INSERT INTO {History} SELECT * FROM kept; UPDATE tip SET indexed = (SELECT indexed FROM reach)");

        Assert.True(await Coins.ExtendHistory());
        await HistoryModel.Check(Coins, [.. chain[..21], .. branch], others: chain[21..]);
    }
}
