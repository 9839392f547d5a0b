using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

public abstract partial class ChainStoreRules
{
    [Fact]
    public async Task Blocks_and_transactions_of_every_shape_stay_the_same_when_they_are_undone_and_return()
    {
        var chain = TestChain.OfEveryShape();
        var branch = TestChain.Extend(TestChain.Tip(chain[2]), 10, seed: 2, CoinModel.Unspent(chain[..3]));
        await Fill(chain[..3]);
        Assert.True(await Store.Append(TestChain.Tip(chain[2]), chain[3..]));
        await CheckStored(chain, []);

        // The outputs of the branch take the place of those that the undone blocks had.
        await Store.Reorganise(TestChain.Tip(chain[^1]), branch[0].Hash, branch[..1]);
        Assert.True(await Store.Append(TestChain.Tip(branch[0]), branch[1..]));
        await CheckStored([.. chain[..3], .. branch], chain[3..]);

        await Store.Reorganise(TestChain.Tip(branch[^1]), chain[^1].Hash, []);
        await CheckStored(chain, branch);
    }

    [Theory, InlineData("DELETE FROM {0}"), InlineData("UPDATE {0} SET position = 1000 - position")]
    [InlineData("UPDATE {0} SET position = 1000 - position; UPDATE {0} SET position = 1001 - position")]
    public async Task A_transaction_is_found_while_the_history_lacks_its_position_or_has_a_wrong_one(string change)
    {
        var chain = TestChain.OfEveryShape();
        await Fill(chain);
        await Execute(change.Replace("{0}", History, StringComparison.Ordinal));
        await CheckStored(chain, []);
    }

    [Fact]
    public async Task A_transaction_is_found_without_parsing_the_others_of_its_block()
    {
        var chain = TestChain.OfEveryShape();
        await Fill(chain);
        await Execute("UPDATE body SET bytes = substr(bytes, 1, length(bytes) - 1)");   // damages the last transaction of each block
        foreach (var transaction in chain[3].Transactions.SkipLast(1))
            Assert.Equal(transaction.Bytes.ToArray(), (await Coins.FindTransaction(transaction.Id))!.Bytes);
    }

    [Fact]
    public async Task Many_transactions_of_large_and_small_blocks_are_found_at_once_and_again()
    {
        var chain = TestChain.WithLargeBlock();
        await Fill(chain);
        var transactions = chain.SelectMany(block => block.Transactions).Reverse().ToList();
        for (var run = 0; run < 2; run++)
        {
            var found = await Coins.FindTransactions([default, .. transactions.Select(transaction => transaction.Id)]);
            Assert.Equal([null, .. transactions.Select(transaction => transaction.Bytes.ToArray())], found.Select(one => one?.Bytes));
        }
    }

    private async Task CheckStored(List<StoredBlock> best, List<StoredBlock> undone)
    {
        var bytes = await Store.ReadBlocks(TestChain.Hashes([.. best, .. undone]), long.MaxValue);
        Assert.Equal(best.Concat(undone).Select(block => block.Bytes.ToArray()), bytes);
        Assert.Equal(undone.Select(block => block.Bytes.ToArray()), (await Mempool.ReadUndone(100)).Select(block => block.Bytes));
        Assert.Equal(
            best.Select(block => (block.Bytes.Length, block.Transactions.Count, block.Block.Sealer)),
            (await Store.ReadOutlines(0, 100)).Select(block => (block.Length, block.Transactions, block.Sealer)));

        foreach (var block in best)
        {
            foreach (var transaction in block.Transactions)
            {
                var found = (await Coins.FindTransaction(transaction.Id))!;
                Assert.Equal(transaction.Bytes.ToArray(), found.Bytes);
                Assert.Equal((block.Height, block.Hash), (found.Height, BlockHeader.HashOf(found.Header)));
            }
        }

        foreach (var transaction in undone.SelectMany(block => block.Transactions))
            Assert.Null(await Coins.FindTransaction(transaction.Id));
    }
}
