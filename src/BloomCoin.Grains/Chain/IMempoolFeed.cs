using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Grains.Chain;

/// <summary>What other grains and the services of silos ask of the Mempool grain. Key: 0.</summary>
[Alias("mempool.feed.v1"), SilosOnly]
internal interface IMempoolFeed : IGrainWithIntegerKey
{
    /// <summary>
    /// Returns when the end of the chain has changed, or whether payments wait; otherwise after two seconds. Each miner has one such call
    /// open.
    /// </summary>
    /// <param name="known">The <see cref="MiningWork.Version"/> of the last answer; null for an answer at once.</param>
    [Alias("work")]
    Task<MiningWork> WaitForWork(Guid? known);

    /// <summary>Returns when the pool has followed all blocks that are stored now.</summary>
    [Alias("follow")]
    Task FollowStore();

    /// <summary>Returns the pending transactions that claim some of these names for a payer.</summary>
    [Alias("claims")]
    Task<FoundClaim[]> FindClaims(Hash256 payer, UInt128[] names);

    /// <inheritdoc cref="Ledger.Pool.Mempool.LookUp"/>
    [Alias("look-up")]
    Task<PendingPayer?[]> LookUp(int height, PayerQuestion[] questions);

    /// <inheritdoc cref="Ledger.Pool.Mempool.SubmitSingles"/>
    [Alias("singles")]
    Task<SubmitReport> SubmitSingles(TransactionBatch transactions);
}
