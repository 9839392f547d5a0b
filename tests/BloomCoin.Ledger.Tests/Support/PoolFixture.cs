using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>What tests do with a mempool, in a silo or without one. An owner pays with the rewards of the first blocks.</summary>
internal abstract class PoolFixture(ChainParameters network)
{
    public ChainParameters Network => network;

    public Owner Miner { get; } = new("miner");

    /// <summary>The chain that funds the owner: 20 blocks, whose coinbases are mature up to height 14.</summary>
    public PayingBranch Branch => field ??= PayingBranch.FromGenesis(Miner, network).Extend(20);

    /// <summary>The clock of the product's code and timers. It stands still unless the test advances it.</summary>
    public JumpingTime Time { get; } = new(TimeProvider.System.GetUtcNow());

    public FailingMempool Failing { get; } = new();

    public abstract IMempoolGrain Mempool { get; }

    /// <summary>The mempool's store, without the faults of <see cref="Failing"/>.</summary>
    public abstract IMempoolStore Kept { get; }

    protected abstract IEnumerable<TransactionNews> Announcements { get; }

    /// <summary>Returns a signed transaction that spends a mature coinbase.</summary>
    public Transaction Pay(int coinbase, ulong fee = 1000, int outputs = 1) => Miner.Pay(Branch.Coinbase(coinbase), fee, outputs: outputs);

    /// <summary>Submits transactions as a client does, and returns their verdicts.</summary>
    public Task<SubmitVerdict[]> Submit(params Transaction[] transactions) => Submit(null, transactions);

    /// <summary>Submits transactions as a gateway does.</summary>
    public async Task<SubmitVerdict[]> Submit(Guid? source, params Transaction[] transactions) =>
        (await Mempool.Submit(TransactionBatch.Of(transactions.Select(one => one.Bytes)), source)).Verdicts;

    public async Task<Hash256[]> Held() => IdsOf(await Mempool.GetInventory(5000));

    /// <summary>Returns the stored txids, which would survive a crash.</summary>
    public async Task<Hash256[]> KeptIds() => [.. (await Kept.ReadTransactions(0, 5000)).Select(one => one.Id)];

    /// <summary>Asserts that exactly these transactions are in the mempool and in the store.</summary>
    public async Task AssertHeld(params Hash256[] ids)
    {
        Assert.Equal(ids.Order(), (await Held()).Order());
        Assert.Equal(ids.Order(), (await KeptIds()).Order());
    }

    /// <summary>Completes when exactly these transactions are in the mempool and in the store.</summary>
    public Task AwaitHeld(params Hash256[] ids) => Eventually.Passes(() => AssertHeld(ids));

    /// <summary>Returns the first announcement that contains a transaction; null if there is none.</summary>
    public TransactionNews? FindNews(Hash256 id, Func<TransactionNews, bool>? which = null) =>
        Announcements.FirstOrDefault(one => IdsOf(one.Txids).Contains(id) && which?.Invoke(one) != false);

    /// <summary>Waits for an announcement that contains a transaction, and returns it.</summary>
    public async Task<TransactionNews> AwaitNews(Hash256 id, Func<TransactionNews, bool>? which = null)
    {
        await Eventually.True($"{id} is announced", () => FindNews(id, which) is not null);
        return FindNews(id, which)!;
    }

    public static Hash256[] IdsOf(byte[] txids) => [.. txids.Chunk(Hash256.Length).Select(id => new Hash256(id))];
}
