using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

// The random chains have outputs of amount 0 too, and spend them, so every use of the models checks these as well.
public abstract partial class ChainStoreRules
{
    /// <summary>Turns all data into rows with an owner, and removes the history, which then follows such rows.</summary>
    internal const string GiveDataOwners = """
        INSERT INTO owner (id, address) SELECT (SELECT max(id) FROM owner) + row_number() OVER (), data
        FROM (SELECT data FROM output WHERE data IS NOT NULL EXCEPT SELECT address FROM owner) AS unknown;
        UPDATE output SET owner_id = (SELECT id FROM owner WHERE address = data), data = NULL WHERE data IS NOT NULL;
        DELETE FROM entry; UPDATE tip SET indexed = NULL
        """;

    [Fact]
    public async Task Marks_and_references_get_no_owner_no_history_and_no_balance()
    {
        var (chain, payer) = (TestChain.New(1), new Hash256(Enumerable.Repeat((byte)7, Hash256.Length).ToArray()));
        chain.Add(TestChain.Pay(chain[^1], payer));
        var coin = new OutPoint(chain[1].Transactions[0].Id, 0);
        var marks = Enumerable.Range(1, 20).Select(name => new Mark((uint)name, 1).ToOutput()).ToList();
        foreach (var mark in marks)
        {
            var payment = Transaction.Create([new(coin, default)], [mark, new(100, payer), new(0, coin.TxId)]);
            chain.Add(TestChain.Pay(chain[^1], payer, payment));
            coin = new OutPoint(payment.Id, 1);
        }

        await Fill(chain);

        Assert.Equal((2, 41), (await CountRows("owner"), await CountRows("entry")));   // the payer and nobody
        foreach (var address in marks.Select(mark => mark.Address).Append(DataOutputs.Nobody))
        {
            Assert.Equal(new AddressBalance(TestChain.Tip(chain[^1]), 0, 0, 0), await Coins.ReadBalance(address));
            Assert.Empty((await Coins.ReadHistory(address, null, 9)).Transactions);
            Assert.Empty(await Coins.ReadLargest(address, null, 9));
        }

        await CoinModel.Check(Coins, chain);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Data_can_pay_for_a_claim_and_is_data_again_when_that_block_is_undone(bool isOneAppend)
    {
        var (chain, owner) = (TestChain.New(1), new Hash256(Enumerable.Repeat((byte)7, Hash256.Length).ToArray()));
        chain.Add(TestChain.Pay(chain[^1], default));
        var maker = Transaction.Create([new(new(chain[1].Transactions[0].Id, 0), default)], [new(100, default), new(0, owner)]);
        var spender = Transaction.Create(
            [new(new(maker.Id, 1), default), new(new(maker.Id, 0), default)], [new Mark(5, 6).ToOutput(), new(100, DataOutputs.Nobody)]);
        chain.Add(TestChain.Pay(chain[^1], default, maker));
        chain.Add(TestChain.Pay(chain[^1], default, spender));
        await Fill(isOneAppend ? chain : chain[..3]);
        if (!isOneAppend) Assert.True(await Store.Append(TestChain.Tip(chain[2]), chain[3..]));

        foreach (var (from, to) in new[] { (3, 3), (3, 2), (2, 3) })
        {
            if (from != to) Assert.Equal(2, await Store.Reorganise(TestChain.Tip(chain[from]), chain[to].Hash, []));
            Assert.Equal([to == 3 ? new TransactionPlace(3, 1) : null], await Coins.ReadClaims([new PayerClaim(owner, 5)]));
            Assert.Empty(await Coins.ReadLargest(owner, null, 9));
            Assert.Equal(to - 2, (await Coins.ReadLargest(DataOutputs.Nobody, null, 9)).Count);
            await CoinModel.Check(Coins, chain[..(to + 1)]);
            await HistoryModel.Check(Coins, chain[..(to + 1)]);
        }
    }

    [Fact]
    public async Task A_block_without_any_amount_counts_in_the_supply_and_in_the_history_of_its_sealer()
    {
        var chain = TestChain.New(1);
        var coinbase = Transaction.CreateCoinbase(1, 0, chain[0].Hash);
        var idle = Transaction.Create([new(new(coinbase.Id, 0), default)], [new(0, coinbase.Id), new(0, coinbase.Id)]);
        var like = TestChain.Pay(chain[0], default).Block;
        chain.Add(TestChain.Link(TestChain.Tip(chain[0]), Block.Create(like.Header, like.Certificate, [coinbase, idle])));
        await Fill(chain);

        Assert.Equal(coinbase.Id, Assert.Single((await Coins.ReadHistory(chain[0].Hash, null, 9)).Transactions).Txid);
        Assert.Equal(idle.Bytes.ToArray(), (await Coins.FindTransaction(idle.Id))!.Bytes);
        await CoinModel.Check(Coins, chain);
    }

    [Fact]
    public async Task Outputs_of_amount_0_that_were_stored_with_an_owner_keep_it_while_new_blocks_spend_and_undo_them()
    {
        var chain = TestChain.New(120, seed: 13);
        await Fill(chain[..60]);
        await Execute(GiveDataOwners);
        await CompleteHistory();
        Assert.True(await Store.Append(TestChain.Tip(chain[59]), chain[60..]));
        await Check(chain, ownedUpTo: 59);

        List<StoredBlock> best = [.. chain[..41], .. TestChain.Extend(TestChain.Tip(chain[40]), 90, 14, CoinModel.Unspent(chain[..41]))];
        Assert.Equal(40, await Store.Reorganise(TestChain.Tip(chain[^1]), best[^1].Hash, best[41..]));
        await Check(best, ownedUpTo: 40);

        async Task Check(List<StoredBlock> blocks, int ownedUpTo)
        {
            Assert.Contains(
                CoinModel.Of(blocks).Values, one => one.Coin.Amount == 0 && one.Coin.Height <= ownedUpTo && one.SpentHeight > ownedUpTo);
            await CoinModel.Check(Coins, blocks, ownedUpTo: ownedUpTo);
            await HistoryModel.Check(Coins, blocks, ownedUpTo: ownedUpTo);
            foreach (var run in blocks.Chunk(25)) Assert.Null(await _storage.Audit.CompareHistory(run, CancellationToken.None));
        }
    }

    private async Task<int> CountRows(string table)
    {
        var (_, connections) = OpenBeside();
        await using var _ = connections;
        await using var command = ((System.Data.Common.DbDataSource)connections).CreateCommand($"SELECT count(*) FROM {table}");
        return (int)(long)(await command.ExecuteScalarAsync())!;
    }
}
