using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

public abstract partial class ChainStoreRules
{
    [Fact, Trait("Needs", "Time")]   // reference-chain-2500.json: utxo_count, utxo_total
    public async Task The_reference_chain_leaves_the_number_and_sum_of_outputs_that_it_documents()
    {
        await Fill(TestChain.Reference);

        var supply = await Coins.ReadSupply();
        Assert.Equal((4153, 1_713_523_837_000ul), (supply.Outputs, supply.Total));
        await CoinModel.Check(Coins, TestChain.Reference);
    }

    [Fact]   // spec/networks 1.6
    public async Task Coins_that_exist_from_the_start_are_spent_in_block_1_and_come_back_when_it_is_undone()
    {
        var (owner, payee, genesis) = (new Hash256([1, .. new byte[31]]), new Hash256([2, .. new byte[31]]), TestChain.New(1)[0]);
        var start = Transaction.Create([new(new OutPoint(genesis.Hash, uint.MaxValue), default)], [new(Constants.MaxAmount, owner), new(5, owner)]);
        var payment = Transaction.Create([new(new OutPoint(start.Id, 0), default)], [new(100, payee), new(Constants.MaxAmount - 100, owner)]);
        genesis = genesis with { GenesisTransaction = start };
        Assert.True(await Store.Append(null, [genesis]));
        var allocation = new AddressPayment(start.Id, new TransactionPlace(0, 0), Constants.MaxAmount + 5, 0, 0) { Balance = Constants.MaxAmount + 5 };
        await Check(genesis, 2, allocation);

        var first = TestChain.Pay(genesis, genesis.Hash, payment);
        Assert.True(await Store.Append(TestChain.Tip(genesis), [first]));
        await Check(first, 2, new(payment.Id, new TransactionPlace(1, 1), Constants.MaxAmount - 100, Constants.MaxAmount, 0) { Balance = Constants.MaxAmount - 95, Other = payee }, allocation);

        var rival = TestChain.Pay(genesis, payee);
        Assert.Equal(0, await Store.Reorganise(TestChain.Tip(first), rival.Hash, [rival]));
        await Check(rival, 2, allocation);
        Assert.Equal([new StoredCoin(new Coin(Constants.MaxAmount, owner, 0, IsCoinbase: false), null)], await Coins.ReadCoins([new OutPoint(start.Id, 0)]));
        Assert.True(await Coins.ExtendHistory());

        async Task Check(StoredBlock tip, int outputs, params AddressPayment[] history)
        {
            Assert.Equal(new AddressBalance(TestChain.Tip(tip), history[0].Balance!.Value, Immature: 0, outputs), await Coins.ReadBalance(owner));
            Assert.Equal(history, (await Coins.ReadHistory(owner, null, 10)).Transactions);
            Assert.Equal((UInt128)Constants.MaxAmount + 5 + (tip.Height == 0 ? 0u : 100u), (await Coins.ReadSupply()).Total);
        }
    }

    [Fact]
    public async Task Outputs_created_and_spent_in_one_batch_are_stored_as_spent()
    {
        var chain = TestChain.New(200, seed: 5);
        await Fill(chain[..3]);
        Assert.True(await Store.Append(TestChain.Tip(chain[2]), chain[3..]));
        await CoinModel.Check(Coins, chain);
    }

    [Fact, Trait("Needs", "Time")]   // spec/chain 8: undone and applied atomically
    public async Task A_reorganisation_restores_the_outputs_of_undone_blocks_and_spends_those_of_the_branch()
    {
        var chain = TestChain.New(60, seed: 3);
        var branch = TestChain.Extend(TestChain.Tip(chain[20]), 300, seed: 4, CoinModel.Unspent(chain[..21]));
        await Fill(chain);
        await Store.StoreBranch(branch);
        await CoinModel.Check(Coins, chain, others: branch);

        await Store.Reorganise(TestChain.Tip(chain[^1]), branch[^1].Hash, []);
        await CoinModel.Check(Coins, [.. chain[..21], .. branch], others: chain[21..]);

        await Store.Reorganise(TestChain.Tip(branch[^1]), chain[^1].Hash, []);
        await CoinModel.Check(Coins, chain, others: branch);
    }

    [Fact]
    public async Task Spending_a_spent_or_missing_output_fails_and_changes_nothing()
    {
        var chain = TestChain.New(30, seed: 3);
        await Fill(chain);
        var tip = TestChain.Tip(chain[^1]);
        var spent = CoinModel.Of(chain).First(coin => coin.Value.SpentHeight is not null).Key;
        foreach (var output in new[] { spent, new OutPoint(tip.Hash, 0) })
        {
            var theft = Transaction.Create([new(output, default)], [new(1, tip.Hash)]);
            await Assert.ThrowsAsync<ChainStoreException>(() => Store.Append(tip, [TestChain.Pay(chain[^1], tip.Hash, theft)]));
        }

        Assert.Equal(tip, await Consistency.Check(Store));
        await CoinModel.Check(Coins, chain);
    }

    [Theory, InlineData(1u), InlineData(1u << 20), InlineData(uint.MaxValue - 1)]   // outputs are numbered across transactions
    public async Task A_position_beyond_the_outputs_of_a_transaction_is_not_that_of_another_one(uint position)
    {
        var chain = TestChain.New(1);
        while (chain.Count < 4) chain.Add(TestChain.Pay(chain[^1], chain[0].Hash));
        await Fill(chain);
        var beyond = new OutPoint(chain[1].Block.Transactions[0].Id, position);

        Assert.Equal([null], await Coins.ReadCoins([beyond]));
        var theft = TestChain.Pay(chain[^1], default, Transaction.Create([new(beyond, default)], [new(1, default)]));
        await Assert.ThrowsAsync<ChainStoreException>(() => Store.Append(TestChain.Tip(chain[^1]), [theft]));
        await CoinModel.Check(Coins, chain);
    }

    [Fact]   // rule 6: a coinbase output is spendable at least 7 blocks after its own
    public async Task A_balance_shows_what_the_next_block_may_not_spend_yet()
    {
        var chain = TestChain.New(1);
        var owner = new Hash256(Enumerable.Repeat((byte)7, Hash256.Length).ToArray());
        for (var height = 1; height <= 10; height++) chain.Add(TestChain.Pay(chain[^1], owner));
        await Fill(chain);

        // The next block is 11: it may spend the coinbases of heights 1 to 4.
        Assert.Equal(new AddressBalance(TestChain.Tip(chain[^1]), 1000, 600, 10), await Coins.ReadBalance(owner));
        Assert.Equal(new AddressBalance(TestChain.Tip(chain[^1]), 0, 0, 0), await Coins.ReadBalance(chain[3].Hash));
    }

    [Theory, InlineData(1), InlineData(3), InlineData(1000)]
    public async Task Unspent_outputs_of_an_address_are_read_in_pages_without_gaps(int page)
    {
        var chain = TestChain.New(1);
        var owner = new Hash256(Enumerable.Repeat((byte)7, Hash256.Length).ToArray());
        for (var height = 1; height <= 8; height++) chain.Add(TestChain.Pay(chain[^1], owner));
        var split = Transaction.Create([new(new OutPoint(chain[1].Block.Transactions[0].Id, 0), default)], [new(30, owner), new(70, owner)]);
        chain.Add(TestChain.Pay(chain[^1], chain[1].Hash, split));
        await Fill(chain);

        var listed = new List<Unspent>();
        for (var last = page; last == page;)
        {
            var next = await Coins.ReadUnspent(owner, listed.Count == 0 ? null : listed[^1].Output, page);
            listed.AddRange(next);
            last = next.Count;
        }

        var expected = CoinModel.Of(chain).Where(coin => coin.Value.Coin.Address == owner && coin.Value.SpentHeight is null);
        Assert.Equal(expected.Select(coin => Listed(coin.Key, coin.Value.Coin)).ToHashSet(), listed.ToHashSet());
        Assert.Equal(9, listed.Count);
        Assert.Equal(listed.OrderByDescending(coin => coin.Amount), listed);
    }

    [Theory, InlineData(1), InlineData(7), InlineData(1000)]
    public async Task The_largest_unspent_outputs_of_an_address_come_first_and_in_pages_without_gaps(int page)
    {
        var chain = TestChain.New(300, seed: 2);
        await Fill(chain);
        var unspent = CoinModel.Of(chain).Where(coin => coin.Value is { SpentHeight: null, Coin.Amount: > 0 })
            .GroupBy(coin => coin.Value.Coin.Address).MaxBy(owner => owner.Count())!;
        var listed = new List<Unspent>();
        for (var last = page; last == page;)
        {
            var next = await Coins.ReadLargest(unspent.Key, listed.Count == 0 ? null : listed[^1], page);
            listed.AddRange(next);
            last = next.Count;
        }

        Assert.True(listed.Count > 10);
        Assert.Equal(unspent.Select(coin => Listed(coin.Key, coin.Value.Coin)).ToHashSet(), listed.ToHashSet());
        Assert.Equal(unspent.Select(coin => coin.Value.Coin.Amount).OrderDescending(), listed.Select(coin => coin.Amount));
    }

    private static Unspent Listed(OutPoint output, Coin coin) => new(output, coin.Amount, coin.Height, coin.IsCoinbase);

    [Fact]
    public async Task A_branch_is_found_with_the_last_block_that_it_shares_with_the_best_chain()
    {
        var chain = TestChain.New(10);
        var branch = TestChain.Extend(chain[3], 4, seed: 2);
        await Fill(chain);
        await Store.StoreBranch(branch);

        var found = await Store.FindBranch(branch[2].Hash);
        Assert.Equal(3, found!.ForkHeight);
        Assert.Equal(TestChain.Hashes(branch[..3]), found.Blocks);
        var best = await Store.FindBranch(chain[6].Hash);
        Assert.Equal((6, 0), (best!.ForkHeight, best.Blocks.Count));
        Assert.Null(await Store.FindBranch(TestChain.Extend(chain[3], 1, seed: 9)[0].Hash));
    }
}
