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
    public async Task Funds_are_not_read_while_the_claims_lag_behind_the_tip()
    {
        Assert.Null(await Coins.ReadFunds([new(default, [1])], 1));
        await Fill(TestChain.New(5));
        await Execute("UPDATE tip SET claimed = (SELECT hash FROM header WHERE height = 3)");
        Assert.Null(await Coins.ReadFunds([new(default, [1])], 1));
    }

    [Theory, InlineData("UPDATE body SET bytes = substr(bytes, 1, 1)"), InlineData("DELETE FROM {0}")]
    [InlineData("UPDATE {0} SET position = 1000 - position; UPDATE {0} SET position = 1001 - position")]
    public async Task Claimants_are_found_without_their_blocks_or_else_without_the_history(string change)
    {
        var chain = TestChain.New(60, seed: 5);
        await Fill(chain);
        var coins = CoinModel.Of(chain);
        var claims = chain.SelectMany(block => block.Transactions).Where(one => Mark.Of(one) is not null)
            .Select(one => new PayerClaim(coins[one.Inputs[0].Spends].Coin.Address, Mark.Of(one)!.Value.Name)).Distinct().ToList();
        var before = (await Coins.FindClaimants(claims)).ToHashSet();
        Assert.InRange(before.Count, 2, claims.Count);
        await Execute(change.Replace("{0}", History, StringComparison.Ordinal));
        Assert.Equal(before, [.. await Coins.FindClaimants(claims)]);
    }

    private async Task AssertNoSpareClaims() => Assert.Equal(0, (await _storage.Audit.TakeCensus(CancellationToken.None)).SpareClaims);
}
