using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

/// <summary>Computes the transactions of each address from all blocks of a chain, to compare the stores with.</summary>
internal static class HistoryModel
{
    /// <summary>Returns the transactions of each address, newest first.</summary>
    public static Dictionary<Hash256, List<AddressPayment>> Of(IReadOnlyList<StoredBlock> chain, int ownedUpTo = -1)
    {
        var coins = CoinModel.Of(chain);
        var entries = new Dictionary<(Hash256 Address, TransactionPlace Place), AddressPayment>();
        foreach (var block in chain)
        {
            foreach (var (position, transaction) in block.Block.Transactions.Index())
            {
                if (transaction.IsCoinbase) Add(transaction.Outputs[0].Address, 0, 0);
                foreach (var output in transaction.Outputs.Where(output => output.Amount > 0 || block.Height <= ownedUpTo))
                    Add(output.Address, output.Amount, 0);
                foreach (var coin in transaction.Inputs.Where(_ => !transaction.IsCoinbase).Select(input => coins[input.Spends].Coin))
                {
                    if (coin.Amount > 0 || coin.Height <= ownedUpTo) Add(coin.Address, 0, coin.Amount);
                }

                void Add(Hash256 address, ulong received, ulong sent)
                {
                    var place = new TransactionPlace(block.Height, position);
                    var old = entries.GetValueOrDefault((address, place)) ?? new AddressPayment(transaction.Id, place, 0, 0, block.Block.Header.Timestamp);
                    entries[(address, place)] = old with { Received = old.Received + received, Sent = old.Sent + sent };
                }
            }
        }

        var sides = entries.Where(entry => entry.Value.Received + entry.Value.Sent > 0).ToLookup(entry => (entry.Key.Place, IsPayer: entry.Value.Sent > 0), entry => entry.Key.Address);
        return entries.GroupBy(entry => entry.Key.Address).ToDictionary(address => address.Key, address => Balanced(address.Select(entry =>
        {
            var others = sides[(entry.Key.Place, entry.Value.Sent == 0)].Order().ToList();
            return entry.Value with { Other = others.Count > 0 ? others[0] : null, HasOthers = others.Count > 1 };
        })));
    }

    /// <summary>Adds the balance after each transaction, and returns the newest first.</summary>
    private static List<AddressPayment> Balanced(IEnumerable<AddressPayment> entries)
    {
        var (balanced, balance) = (new List<AddressPayment>(), UInt128.Zero);
        foreach (var entry in entries.OrderBy(entry => (entry.Place.Height, entry.Place.Position)))
        {
            balance = balance + entry.Received - entry.Sent;
            balanced.Insert(0, entry with { Balance = balance });
        }

        return balanced;
    }

    /// <summary>Compares the history of every address, and the payments of every block, with the chain that a store should contain.</summary>
    /// <param name="store">The store.</param>
    /// <param name="chain">Its best chain.</param>
    /// <param name="others">Blocks of other branches, whose transactions must not appear.</param>
    /// <param name="ownedUpTo">The height up to which outputs of amount 0 are stored with an owner.</param>
    public static async Task Check(
        ICoinStore store, IReadOnlyList<StoredBlock> chain, IEnumerable<StoredBlock>? others = null, int ownedUpTo = -1)
    {
        var model = Of(chain, ownedUpTo);
        foreach (var (address, expected) in model)
        {
            var found = await store.ReadHistory(address, null, int.MaxValue);
            Assert.Equal(chain.Count - 1, found.IndexedHeight);
            Assert.Equal(expected, found.Transactions);
        }

        var elsewhere = (others ?? []).Concat(chain).SelectMany(block => block.Transactions)
            .SelectMany(one => one.Outputs).Select(one => one.Address);
        foreach (var address in elsewhere.Distinct().Where(address => !model.ContainsKey(address)).Take(100))
            Assert.Empty((await store.ReadHistory(address, null, int.MaxValue)).Transactions);

        var payments = model.SelectMany(address => address.Value
            .Where(entry => entry is { Sent: 0, Received: > 0, Place.Position: > 0 })
            .Select(entry => new BlockPayment(entry.Txid, entry.Place.Height, address.Key, entry.Received, entry.Timestamp)));
        Assert.Equal(payments.ToHashSet(), (await store.ReadPayments(0, chain.Count, int.MaxValue)).ToHashSet());
    }
}
