using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

/// <summary>Computes the outputs of a chain from all of its blocks, to compare the stores with.</summary>
internal static class CoinModel
{
    /// <summary>Returns every output that the blocks created, with the height that spends it.</summary>
    public static Dictionary<OutPoint, StoredCoin> Of(IEnumerable<StoredBlock> chain)
    {
        var coins = new Dictionary<OutPoint, StoredCoin>();
        foreach (var block in chain)
        {
            foreach (var transaction in block.Block.Transactions)
            {
                foreach (var input in transaction.Inputs.Where(_ => !transaction.IsCoinbase))
                    coins[input.Spends] = coins[input.Spends] with { SpentHeight = block.Height };
                for (var i = 0; i < transaction.Outputs.Count; i++)
                {
                    var (amount, address) = transaction.Outputs[i];
                    coins.Add(new OutPoint(transaction.Id, (uint)i), new StoredCoin(new Coin(amount, address, block.Height, transaction.IsCoinbase), null));
                }
            }
        }

        return coins;
    }

    public static IEnumerable<OutPoint> Unspent(IEnumerable<StoredBlock> chain) =>
        Of(chain).Where(coin => coin.Value.SpentHeight is null).Select(coin => coin.Key);

    /// <summary>
    /// Compares all queries of a store with the chain that it should contain. <paramref name="others"/> are blocks of other branches.
    /// </summary>
    public static async Task Check(ICoinStore store, IReadOnlyList<StoredBlock> chain, IEnumerable<StoredBlock>? others = null)
    {
        var model = Of(chain);
        Assert.Equal(model.Values.Select(coin => (StoredCoin?)coin), await store.ReadCoins([.. model.Keys]));

        var unspent = model.Where(coin => coin.Value.SpentHeight is null).ToList();
        var supply = await store.ReadSupply();
        Assert.Equal((unspent.Count, unspent.Sum(coin => (long)coin.Value.Coin.Amount)), ((int)supply.Outputs, (long)supply.Total));
        Assert.Equal(Math.Max(0, chain.Count - 1), supply.Height);

        // TestChain spends coinbases at once, so the immature part is tested separately.
        foreach (var (address, coins) in unspent.Select(coin => coin.Value.Coin).GroupBy(coin => coin.Address).ToDictionary(owner => owner.Key))
        {
            var balance = await store.ReadBalance(address);
            Assert.Equal((TestChain.Tip(chain[^1]), coins.Count(), coins.Sum(coin => (long)coin.Amount)), (balance.Tip, (int)balance.Outputs, (long)balance.Total));
        }

        // Block by block, because two branches may contain the same transaction.
        var elsewhere = (others ?? []).SelectMany(block => Of([Unlinked(block)]).Keys).Except(model.Keys).ToList();
        Assert.All(await store.ReadCoins(elsewhere), coin => Assert.Null(coin));
    }

    /// <summary>
    /// Returns the outputs that a block creates. Ignores its inputs, whose outputs may not be on any of the compared chains.
    /// </summary>
    private static StoredBlock Unlinked(StoredBlock block) => block with
    {
        Block = Block.Create(block.Block.Header, block.Block.Certificate, [.. block.Block.Transactions.Where(transaction => transaction.IsCoinbase)]),
    };
}
