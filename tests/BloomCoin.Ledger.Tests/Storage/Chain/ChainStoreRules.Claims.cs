using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

// Every use of CoinModel.Check compares the claims too.
public abstract partial class ChainStoreRules
{
    /// <summary>The script that has added the claims to the schema.</summary>
    protected abstract string AddClaims { get; }

    [Fact]
    public async Task Marks_in_blocks_from_before_the_upgrade_are_claims()
    {
        var chain = TestChain.New(600, seed: 4);   // more than one step of the catch-up
        await Fill(chain);
        await Execute("DROP TABLE claim; ALTER TABLE tip DROP COLUMN claimed; CREATE INDEX output_owner ON output (owner_id)");
        await Execute(AddClaims);
        await Reopen();
        await CoinModel.Check(Coins, chain);
        await AssertNoSpareClaims();
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Claims_follow_the_blocks_that_a_silo_without_claims_has_added_and_undone(bool appendsFirst)
    {
        var chain = TestChain.New(60, seed: 5);
        await Fill(chain);
        await Execute("CREATE TABLE old_claim AS SELECT * FROM claim; CREATE TABLE old_tip AS SELECT claimed FROM tip");
        List<StoredBlock> best = [.. chain[..30], .. TestChain.Extend(TestChain.Tip(chain[29]), 40, 6, CoinModel.Unspent(chain[..30]))];
        Assert.Equal(29, await Store.Reorganise(TestChain.Tip(chain[^1]), best[^1].Hash, best[30..]));
        await Execute("DELETE FROM claim; INSERT INTO claim SELECT * FROM old_claim; UPDATE tip SET claimed = (SELECT * FROM old_tip)");
        if (appendsFirst)
        {
            var next = TestChain.Extend(TestChain.Tip(best[^1]), 20, 7, CoinModel.Unspent(best));
            Assert.True(await Store.Append(TestChain.Tip(best[^1]), next));
            best.AddRange(next);
        }

        await CoinModel.Check(Coins, best, others: chain[30..]);
        await AssertNoSpareClaims();
    }

    [Fact]
    public async Task The_oldest_output_has_an_amount_and_is_final_and_is_unknown_while_a_later_block_has_a_payment_of_its_owner()
    {
        var (chain, owner, other) = (TestChain.New(1), new Hash256(Enumerable.Repeat((byte)7, Hash256.Length).ToArray()), default(Hash256));
        chain.Add(TestChain.Pay(chain[^1], other));
        var split = Spend(chain[1].Transactions[0], 0, new(0, owner), new(0, owner), new(1, owner), new(70, owner));
        chain.Add(TestChain.Pay(chain[^1], other, split));
        chain.Add(TestChain.Pay(chain[^1], owner));
        await Fill(chain);
        Assert.Null(await Coins.FindOldest(owner, final: 1));
        Assert.Equal(new OutPoint(split.Id, 2), (await Coins.FindOldest(owner, final: 2))?.Output);
        Assert.Equal(new OutPoint(split.Id, 2), (await Coins.FindOldest(owner, final: 3))?.Output);

        var paying = TestChain.Pay(chain[^1], other, Spend(split, 2, new TransactionOutput(1, owner)));
        Assert.True(await Store.Append(TestChain.Tip(chain[^1]), [paying]));
        Assert.Null(await Coins.FindOldest(owner, final: 3));
        Assert.Equal(new OutPoint(split.Id, 3), (await Coins.FindOldest(owner, final: 4))?.Output);

        static Transaction Spend(Transaction maker, uint index, params TransactionOutput[] outputs) =>
            Transaction.Create([new(new OutPoint(maker.Id, index), default)], outputs);
    }

    [Fact]   // an idle network makes no blocks, so a sealer's key would wait long for a young reward
    public async Task The_oldest_output_is_the_first_that_could_be_spent()
    {
        var (chain, owner) = (TestChain.New(1), new Hash256(Enumerable.Repeat((byte)7, Hash256.Length).ToArray()));
        chain.Add(TestChain.Pay(chain[^1], default));
        chain.Add(TestChain.Pay(chain[^1], owner));
        var gift = Transaction.Create([new(new OutPoint(chain[1].Transactions[0].Id, 0), default)], [new(5, owner)]);
        chain.Add(TestChain.Pay(chain[^1], chain[1].Hash, gift));
        while (chain.Count < 12) chain.Add(TestChain.Empty(chain[^1]));
        await Fill(chain);
        foreach (var final in (int[])[3, 11]) Assert.Equal(gift.Id, (await Coins.FindOldest(owner, final))?.Output.TxId);
        Assert.Null(await Coins.FindOldest(chain[1].Hash, final: 8));
        Assert.NotNull(await Coins.FindOldest(chain[1].Hash, final: 9));   // block 10 may spend the reward of block 3
    }

    private async Task AssertNoSpareClaims() => Assert.Equal(0, (await _storage.Audit.TakeCensus(CancellationToken.None)).SpareClaims);
}
