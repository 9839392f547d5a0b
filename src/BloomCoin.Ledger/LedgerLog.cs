using BloomCoin.Chain;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger;

/// <summary>The log messages of the ledger. They share the events 2000 to 2999 with the grains, which provide the loggers.</summary>
internal static partial class LedgerLog
{
    [LoggerMessage(2000, LogLevel.Information, "The chain is at height {Height}, {Hash}")]
    public static partial void TipLoaded(this ILogger log, int height, Hash256 hash);

    [LoggerMessage(2001, LogLevel.Information, "Refused {Block}, which breaks rule {Rule}: {Reason}")]
    public static partial void BlockRefused(this ILogger log, string block, int rule, string reason);

    [LoggerMessage(2002, LogLevel.Information, "Stored {Blocks} blocks on a side branch, now at height {Height}, {Hash}")]
    public static partial void BranchStored(this ILogger log, int blocks, int height, Hash256 hash);

    [LoggerMessage(2003, LogLevel.Information, "Reorganised the chain from height {OldHeight}, {OldHash}, to height {Height}, {Hash}; the branches fork after height {Fork}")]
    public static partial void Reorganised(this ILogger log, int oldHeight, Hash256 oldHash, int height, Hash256 hash, int fork);

    [LoggerMessage(2004, LogLevel.Warning, "Another writer moved the tip from height {Height}; the tip was read again")]
    public static partial void TipMovedElsewhere(this ILogger log, int height);

    [LoggerMessage(2007, LogLevel.Error, "The store has lost block {Hash} at height {Height}, which it had acknowledged; the chain continues from height {Left}")]
    public static partial void StoreWentBack(this ILogger log, int height, Hash256 hash, int left);

    [LoggerMessage(2009, LogLevel.Error, "This node stops before height {Height} of the chain that holds block {Hash}: {Reason}. "
        + "The original BloomCoin in Python has no such bound and accepts the block")]
    public static partial void ChainUnsupported(this ILogger log, int height, Hash256? hash, string reason);

    [LoggerMessage(2015, LogLevel.Warning, "Stored {Count} blocks again, which the store had acknowledged and lost; the chain is at height {Height}")]
    public static partial void BlocksStoredAgain(this ILogger log, int count, int height);

    [LoggerMessage(2020, LogLevel.Information, "Syncing from {Peer}, which claims height {Height}")]
    public static partial void SyncStarted(this ILogger log, string peer, uint height);

    [LoggerMessage(2028, LogLevel.Information, "Sync is at height {Height} of at least {Target}, with {Rate:0.#} blocks a second")]
    public static partial void SyncGoesOn(this ILogger log, int height, int target, double rate);

    [LoggerMessage(2021, LogLevel.Information, "Sync from {Peer} ended at height {Height}: {Outcome}")]
    public static partial void SyncEnded(this ILogger log, string peer, int height, string outcome);

    [LoggerMessage(2023, LogLevel.Information, "{Peer} is slow: no {What} after {After}; asking other peers")]
    public static partial void PeerSlow(this ILogger log, string peer, string what, TimeSpan after);

    [LoggerMessage(2024, LogLevel.Debug, "{Peer}: an event could not be reported to its grain, or the peer could not be disconnected")]
    public static partial void VerdictLost(this ILogger log, Exception exception, string peer);

    [LoggerMessage(2025, LogLevel.Debug, "{Peer}: the request for {Count} blocks from height {Start} on failed")]
    public static partial void BlocksLost(this ILogger log, Exception? exception, string peer, int count, int start);

    [LoggerMessage(2026, LogLevel.Information, "{Peer} delivered {Count} of {Asked} blocks from height {Start} on; asking other peers for the rest")]
    public static partial void BlocksMissing(this ILogger log, string peer, int count, int asked, int start);

    [LoggerMessage(2027, LogLevel.Debug, "{Peer} has no better chain: {Detail}")]
    public static partial void NothingToFollow(this ILogger log, string peer, string detail);

    [LoggerMessage(2030, LogLevel.Information, "Loaded {Count} transactions into the mempool, valid after height {Height}")]
    public static partial void MempoolRecovered(this ILogger log, int count, int height);

    [LoggerMessage(2031, LogLevel.Warning, "The mempool could not be brought to the current tip; the attempt is repeated")]
    public static partial void MempoolFellBehind(this ILogger log, Exception exception);

    [LoggerMessage(2032, LogLevel.Information, "Removed {Count} expired transactions from the mempool")]
    public static partial void TransactionsExpired(this ILogger log, int count);

    [LoggerMessage(2033, LogLevel.Debug, "Evicted {Count} transactions with low fee rates from the full mempool; it takes {Bytes} bytes")]
    public static partial void TransactionsEvicted(this ILogger log, int count, long bytes);

    [LoggerMessage(2034, LogLevel.Warning, "Stored {Count} transactions of the mempool again, which the store had acknowledged and lost")]
    public static partial void TransactionsStoredAgain(this ILogger log, int count);

    [LoggerMessage(2041, LogLevel.Information, "{Miner} sealed block {Height}, {Hash}: attempt {Attempt} bloomed in round {Round}, {Transactions} transactions")]
    public static partial void BlockSealed(this ILogger log, string miner, int height, Hash256 hash, int attempt, int round, int transactions);

    [LoggerMessage(2042, LogLevel.Warning, "{Miner} sealed a block at height {Height} that breaks rule {Rule}: {Reason}; the next block will be empty")]
    public static partial void SealedBlockRefused(this ILogger log, string miner, int height, int rule, string reason);

    [LoggerMessage(2043, LogLevel.Warning, "{Miner} was interrupted; it continues in a second")]
    public static partial void MiningInterrupted(this ILogger log, Exception exception, string miner);

    [LoggerMessage(2044, LogLevel.Warning, "The mempool gave {Miner} no transactions; its next block is empty")]
    public static partial void MinesWithoutMempool(this ILogger log, Exception exception, string miner);

    [LoggerMessage(2045, LogLevel.Warning, "{Miner} could not share its phases, and goes on with its own: {Reason}")]
    public static partial void MinesWithoutPhases(this ILogger log, string miner, string reason);
}
