using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

public abstract partial class ChainStoreRules
{
    private static readonly Hash256 Changer = new([.. Enumerable.Repeat((byte)7, Hash256.Length)]);

    [Fact]
    public async Task Records_of_signers_are_read_at_each_height_and_follow_the_branch_that_another_silo_chooses()
    {
        var chain = TestChain.New(1);
        for (var i = 0; i < 3; i++) chain.Add(TestChain.Pay(chain[^1], Changer));
        await Fill(chain);
        Assert.Null(await ReadThreshold(chain[3]));

        var (beside, connections) = OpenBeside();
        await using var _ = connections;
        chain.Add(TestChain.Pay(chain[^1], default, Change(chain[1], threshold: 1), Change(chain[2], threshold: 3)));
        chain.Add(TestChain.Pay(chain[^1], default, Change(chain[3], threshold: 2)));
        Assert.True(await beside.Append(TestChain.Tip(chain[3]), chain[4..]));
        Assert.Equal([2, 1, null], [await ReadThreshold(chain[5]), await ReadThreshold(chain[4]), await ReadThreshold(chain[3])]);
        var history = (await Coins.ReadHistory(Changer, null, 4)).Transactions;
        Assert.Equal([2, null, 1, null], history.Select(row => row.Signers?.Threshold));

        var rival = TestChain.Pay(chain[3], Changer, Change(chain[3], threshold: 3));
        Assert.Equal(3, await beside.Reorganise(TestChain.Tip(chain[5]), rival.Hash, [rival]));
        var next = TestChain.Empty(rival);
        Assert.True(await Store.Append(TestChain.Tip(rival), [next]));
        Assert.Equal(3, await ReadThreshold(next));
        await Reopen();
        Assert.Equal(3, await ReadThreshold(next));
    }

    [Fact]
    public async Task An_address_without_a_record_costs_no_query_of_signers()
    {
        var chain = TestChain.New(1);
        chain.Add(TestChain.Pay(chain[^1], Changer));
        chain.Add(TestChain.Pay(chain[^1], default, Change(chain[1], threshold: 1)));
        await Fill(chain);
        Assert.Equal(1, await ReadThreshold(chain[2]));

        await Execute("ALTER TABLE signer_record RENAME TO hidden");
        var next = TestChain.Empty(chain[2]);
        Assert.True(await Store.Append(TestChain.Tip(chain[2]), [next]));
        Assert.Empty(await Coins.ReadSignerRecords([chain[2].Hash, next.Hash], next.Height, next.Hash));
        await Assert.ThrowsAsync<ChainStoreException>(() => ReadThreshold(next));
    }

    private static Transaction Change(StoredBlock rewarded, int threshold) => Transaction.Create(
        [new(new OutPoint(rewarded.Transactions[0].Id, 0), default)],
        [new Mark(1, 1).ToOutput(), new(1, Changer), .. SignerRecord.Write(new(threshold, [default, Changer, rewarded.Hash]))]);

    private async Task<int?> ReadThreshold(StoredBlock block) =>
        (await Coins.ReadSignerRecords([Changer], block.Height, block.Hash)).GetValueOrDefault(Changer)?.Signers.Threshold;
}
