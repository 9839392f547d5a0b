using System.Diagnostics.CodeAnalysis;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Pool;

/// <summary>The mempool's bounds on memory, time and dependencies.</summary>
internal sealed record MempoolLimits
{
    /// <summary>How long a transaction must have been pending before one with the same claim and a higher fee can replace it.</summary>
    public static readonly TimeSpan ReplaceAfter = TimeSpan.FromMinutes(1);

    /// <summary>The largest transaction that is relayed, in bytes: a TX message carries no more (spec/wire-protocol 2).</summary>
    public const int MaxTransactionLength = Constants.MaxTransactionLength;

    /// <summary>The largest number of unconfirmed ancestors of a new transaction. A block that contains it must contain them too.</summary>
    public const int MaxAncestors = 25;

    /// <summary>The largest number of unconfirmed descendants of a transaction. Its eviction evicts them too.</summary>
    public const int MaxDescendants = 25;

    /// <summary>
    /// The memory for transactions, in bytes as <see cref="PooledTransaction.Cost"/> counts them. Above it, the lowest fee rates are evicted.
    /// </summary>
    public long MaxBytes { get; init; } = 300_000_000;

    /// <summary>The longest time that a transaction may wait for a block before it is removed.</summary>
    public TimeSpan Expiry { get; init; } = TimeSpan.FromDays(14);

    /// <summary>
    /// The mean interval at which unconfirmed transactions of this node's clients are announced again, for peers that connected since. Each interval
    /// varies by up to a quarter.
    /// </summary>
    public TimeSpan AnnounceAgain { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The interval at which the pool removes expired transactions, announces due ones again, and checks for a tip whose notification was lost.
    /// </summary>
    public TimeSpan Upkeep { get; init; } = TimeSpan.FromMinutes(1);
}
