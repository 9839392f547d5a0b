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
    /// Up to the height <paramref name="ownedUpTo"/>, outputs of amount 0 are stored with an owner.
    /// </summary>
    public static async Task Check(
        ICoinStore store, IReadOnlyList<StoredBlock> chain, IEnumerable<StoredBlock>? others = null, int ownedUpTo = -1)
    {
        var model = Of(chain);
        Assert.Equal(model.Values.Select(coin => (StoredCoin?)coin), await store.ReadCoins([.. model.Keys]));
        Assert.Equal(model.Values.Select(coin => (StoredCoin?)coin), (await store.ReadInputs([.. model.Keys], [])).Coins);

        var unspent = model.Where(coin => coin.Value.SpentHeight is null).ToList();
        var supply = await store.ReadSupply();
        Assert.Equal((unspent.Count, unspent.Sum(coin => (long)coin.Value.Coin.Amount)), ((int)supply.Outputs, (long)supply.Total));
        Assert.Equal(Math.Max(0, chain.Count - 1), supply.Height);

        // TestChain spends coinbases at once, so the immature part is tested separately.
        foreach (var (address, coins) in unspent.Select(coin => coin.Value.Coin).GroupBy(coin => coin.Address).ToDictionary(owner => owner.Key))
        {
            var (balance, owned) = (await store.ReadBalance(address), coins.Count(coin => coin.Amount > 0 || coin.Height <= ownedUpTo));
            Assert.Equal(
                (TestChain.Tip(chain[^1]), owned, coins.Sum(coin => (long)coin.Amount)),
                (balance.Tip, (int)balance.Outputs, (long)balance.Total));
        }

        await CheckClaims(store, chain, model, others ?? []);

        // Block by block, because two branches may contain the same transaction.
        var elsewhere = (others ?? []).SelectMany(block => Of([Unlinked(block)]).Keys).Except(model.Keys).ToList();
        Assert.All(await store.ReadCoins(elsewhere), coin => Assert.Null(coin));
        Assert.All((await store.ReadInputs(elsewhere, [])).Coins, coin => Assert.Null(coin));
    }

    /// <summary>Asks for every name of any branch together with every payer.</summary>
    private static async Task CheckClaims(
        ICoinStore store, IReadOnlyList<StoredBlock> chain, Dictionary<OutPoint, StoredCoin> coins, IEnumerable<StoredBlock> others)
    {
        var first = new Dictionary<PayerClaim, (TransactionPlace Place, StoredClaim Found)>();
        foreach (var block in chain)
        {
            foreach (var (position, transaction) in block.Transactions.Index())
            {
                if (Mark.Of(transaction) is not { } mark) continue;
                var claim = new PayerClaim(coins[transaction.Inputs[0].Spends].Coin.Address, mark.Name);
                first.TryAdd(claim, (new(block.Height, position), new(mark, transaction.Id, block.Height, block.Hash)));
            }
        }

        var marked = chain.Concat(others).SelectMany(block => block.Transactions).Where(one => Mark.Of(one) is not null).ToList();
        var payers = coins.Values.CountBy(coin => coin.Coin.Address).Where(owner => owner.Value > 1).Select(owner => owner.Key).Take(20);
        var asked = marked.Select(one => Mark.Of(one)!.Value.Name).Distinct()
            .SelectMany(name => payers.Select(payer => new PayerClaim(payer, name))).Union(first.Keys).ToList();
        Assert.Equal(
            asked.Select(claim => first.TryGetValue(claim, out var one) ? one.Place : (TransactionPlace?)null),
            await store.ReadClaims(asked));
        Assert.Equal(first.Values.Select(one => one.Found).ToHashSet(), [.. await store.FindClaimants(asked)]);
        if (await store.TryFindClaimants([.. asked, .. asked.Take(1)]) is { } indexed)
        {
            Assert.Equal(first.Keys.ToHashSet(), [.. indexed.Keys]);
            Assert.All(indexed.Where(one => one.Value is not null), one => Assert.Equal(first[one.Key].Found, one.Value));
        }

        foreach (var name in asked.Select(claim => claim.Name).Distinct().Take(20))
            Assert.True((await store.ReadInputs([], [name])).MayBeClaimed || first.Keys.All(claim => claim.Name != name));
        if (chain.Count > 0) await CheckFunds(store, TestChain.Tip(chain[^1]), [.. asked.Take(40)], first.ContainsKey);
    }

    /// <summary>Asks for an unknown payer, and for the payer of each claim with no name, with that one, and with one more.</summary>
    private static async Task CheckFunds(ICoinStore store, ChainTip tip, PayerClaim[] claims, Predicate<PayerClaim> isClaimed)
    {
        const int Count = 3;
        PayerNames[] payers =
        [
            new(tip.Hash, [1]),
            .. claims.SelectMany(one => (PayerNames[])[new(one.Payer, []), new(one.Payer, [one.Name]), new(one.Payer, [1, one.Name])]),
        ];
        await store.ReadClaims([new(tip.Hash, 1)]);   // completes the table
        var funds = await store.ReadFunds(payers, Count);
        Assert.Equal((tip, payers.Length), (funds!.Tip, funds.Payers.Length));
        Assert.Equal(
            payers.Select(one => one.Names.Distinct().Count(name => isClaimed(new(one.Payer, name)))),
            funds.Payers.Select(one => one.Claimed));
        foreach (var same in payers.Zip(funds.Payers).GroupBy(one => one.First.Payer, one => one.Second))
        {
            var amounts = (await store.ReadLargest(same.Key, after: null, Count)).Select(coin => coin.Amount);
            var coins = await store.ReadCoins([.. same.First().Largest.Select(coin => coin.Output)]);
            Assert.All(same, one => Assert.Equal(amounts, one.Largest.Select(coin => coin.Amount)));
            Assert.Equal(
                same.First().Largest.Select(one => (StoredCoin?)new(new(one.Amount, same.Key, one.Height, one.IsCoinbase), null)), coins);
        }
    }

    /// <summary>
    /// Returns the outputs that a block creates. Ignores its inputs, whose outputs may not be on any of the compared chains.
    /// </summary>
    private static StoredBlock Unlinked(StoredBlock block) => block with
    {
        Block = Block.Create(block.Block.Header, block.Block.Certificate, [.. block.Block.Transactions.Where(transaction => transaction.IsCoinbase)]),
    };
}
