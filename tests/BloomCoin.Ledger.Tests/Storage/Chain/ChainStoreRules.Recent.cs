using BloomCoin.Chain;
using BloomCoin.Ledger.Pool;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

// The memory of recent rows. An edit of the database shows which answers come from there.
public abstract partial class ChainStoreRules
{
    [Theory]
    [InlineData("a new writer"), InlineData("a branch"), InlineData("a score"), InlineData("a failed read"), InlineData("a failed append")]
    [InlineData("another silo's block")]
    public async Task An_input_and_a_claim_are_read_once_while_only_own_appends_votes_and_payments_are_written(string end)
    {
        var chain = TestChain.New(1);
        while (chain.Count < 5) chain.Add(TestChain.Pay(chain[^1], default));
        await Fill(chain[..1]);
        var (epoch, writer, tip) = ((await Votes.TakeOver()).Epoch, await Writers.TakeOver("mempool"), TestChain.Tip(chain[3]));
        Assert.True(await Store.Append(epoch, TestChain.Tip(chain[0]), chain[1..3]));
        var (input, name) = (new OutPoint(chain[1].Transactions[0].Id, 0), UInt128.Zero);
        Assert.Equal((100ul, false), await Read());
        await Execute("""
            UPDATE output SET amount = 7;
            INSERT INTO claim (name, owner_id, height, position) SELECT substr(address, 1, 16), id, 1, 1 FROM owner
            """);

        await Mempool.Change(writer, new MempoolChange([new(0, tip.Hash, DateTimeOffset.UnixEpoch, IsLocal: true, new byte[100])], [], []));
        Assert.True(await Store.Append(epoch, TestChain.Tip(chain[2]), [chain[3]]));
        Assert.NotNull(await Votes.Save(await Votes.ReadFence(), new FinalityWrite("{}", 3, tip.Hash, [CommitsOf(chain[3])])));
        Assert.Equal((100ul, false), await Read());

        if (end == "a new writer") await Votes.TakeOver();
        if (end == "a branch") await Store.StoreBranch([chain[4]]);
        if (end == "a score") await Reputation.SaveScores([new("10.0.0.1", 0.5, DateTimeOffset.UnixEpoch)]);
        if (end == "a failed append") await Assert.ThrowsAsync<ChainStoreException>(() => Store.Append(epoch, tip, [Steal(chain[3])]));
        if (end == "a failed read")
        {
            await Execute("DROP TABLE evidence");
            await Assert.ThrowsAsync<ChainStoreException>(() => Votes.ReadEvidence());
        }

        if (end == "another silo's block")
        {
            var (beside, connections) = OpenBeside();
            await using var _ = connections;
            using var store = beside as IDisposable;
            Assert.True(await beside.Append(tip, [chain[4]]));
        }

        Assert.Equal((7ul, true), await Read());

        async Task<(ulong, bool)> Read()
        {
            var (coins, mayBeClaimed) = await Coins.ReadInputs([input], [name]);
            return (coins[0]!.Value.Coin.Amount, mayBeClaimed);
        }
    }

    /// <summary>Creates a block that spends an output which does not exist.</summary>
    private static StoredBlock Steal(StoredBlock parent) =>
        TestChain.Pay(parent, default, BloomCoin.Chain.Transaction.Create([new(new(parent.Hash, 0), default)], [new(1, default)]));
}
