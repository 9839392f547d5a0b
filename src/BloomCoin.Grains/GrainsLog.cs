using BloomCoin.Chain;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains;

/// <summary>The log messages of the grains: events 2000 to 2999.</summary>
internal static partial class GrainsLog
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

    [LoggerMessage(2005, LogLevel.Warning, "Segment {Segment} could not be notified that the chain changed from height {From} on; it will detect the change within seconds")]
    public static partial void SegmentNotTold(this ILogger log, Exception exception, int segment, int from);

    [LoggerMessage(2006, LogLevel.Warning, "The store's tip could not be checked; the check is repeated")]
    public static partial void TipUncertain(this ILogger log, Exception exception);

    [LoggerMessage(2007, LogLevel.Error, "The store has lost block {Hash} at height {Height}, which it had acknowledged; the chain continues from height {Left}")]
    public static partial void StoreWentBack(this ILogger log, int height, Hash256 hash, int left);

    [LoggerMessage(2008, LogLevel.Warning, "{Call} failed because of the store: {Reason}")]
    public static partial void StoreFailed(this ILogger log, string call, string reason);

    [LoggerMessage(2009, LogLevel.Error, "This node stops before height {Height} of the chain that holds block {Hash}: {Reason}. Version 0.1.0 has no such bound and accepts the block")]
    public static partial void ChainUnsupported(this ILogger log, int height, Hash256? hash, string reason);

    [LoggerMessage(2012, LogLevel.Information, "Adding the blocks of an older version to the history of addresses; the node works meanwhile")]
    public static partial void HistoryStarted(this ILogger log);

    [LoggerMessage(2013, LogLevel.Information, "The history of addresses is complete after {Duration}")]
    public static partial void HistoryComplete(this ILogger log, TimeSpan duration);

    [LoggerMessage(2014, LogLevel.Warning, "The history of addresses could not be extended; the attempt is repeated")]
    public static partial void HistoryWaits(this ILogger log, Exception exception);

    [LoggerMessage(2015, LogLevel.Warning, "Stored {Count} blocks again, which the store had acknowledged and lost; the chain is at height {Height}")]
    public static partial void BlocksStoredAgain(this ILogger log, int count, int height);

    [LoggerMessage(2010, LogLevel.Debug, "{Peer}: its gateway is no longer reachable")]
    public static partial void GatewayGone(this ILogger log, Exception exception, string peer);

    [LoggerMessage(2011, LogLevel.Warning, "{Peer}: its record could not be stored; the next write contains it")]
    public static partial void PeerNotStored(this ILogger log, Exception exception, string peer);

    [LoggerMessage(2020, LogLevel.Information, "Syncing from {Peer}, which claims height {Height}")]
    public static partial void SyncStarted(this ILogger log, string peer, uint height);

    [LoggerMessage(2021, LogLevel.Information, "Sync from {Peer} ended at height {Height}: {Outcome}")]
    public static partial void SyncEnded(this ILogger log, string peer, int height, string outcome);

    [LoggerMessage(2022, LogLevel.Error, "The sync failed; it starts again with the next report of a gateway")]
    public static partial void SyncFailed(this ILogger log, Exception exception);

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

    [LoggerMessage(2040, LogLevel.Information, "{Miner} mines for {Address}")]
    public static partial void Mining(this ILogger log, string miner, Hash256 address);

    [LoggerMessage(2041, LogLevel.Information, "{Miner} sealed block {Height}, {Hash}: attempt {Attempt} bloomed in round {Round}, {Transactions} transactions")]
    public static partial void BlockSealed(this ILogger log, string miner, int height, Hash256 hash, int attempt, int round, int transactions);

    [LoggerMessage(2042, LogLevel.Warning, "{Miner} sealed a block at height {Height} that breaks rule {Rule}: {Reason}; the next block will be empty")]
    public static partial void SealedBlockRefused(this ILogger log, string miner, int height, int rule, string reason);

    [LoggerMessage(2043, LogLevel.Warning, "{Miner} was interrupted; it continues in a second")]
    public static partial void MiningInterrupted(this ILogger log, Exception exception, string miner);

    [LoggerMessage(2044, LogLevel.Warning, "The mempool gave {Miner} no transactions; its next block is empty")]
    public static partial void MinesWithoutMempool(this ILogger log, Exception exception, string miner);

    [LoggerMessage(2050, LogLevel.Information, "The address book has {Tried} addresses of nodes that answered, and {New} that were not tried yet")]
    public static partial void AddressesLoaded(this ILogger log, int tried, int @new);

    [LoggerMessage(2051, LogLevel.Warning, "{Count} addresses could not be stored; the attempt is repeated")]
    public static partial void AddressesNotKept(this ILogger log, Exception exception, int count);

    [LoggerMessage(2060, LogLevel.Information, "{Address} is banned until {Until}: {Reason}")]
    public static partial void Banned(this ILogger log, string address, DateTimeOffset until, string reason);

    [LoggerMessage(2061, LogLevel.Warning, "{Address}: its score or ban could not be stored; the attempt is repeated")]
    public static partial void ReputationNotKept(this ILogger log, Exception exception, string address);

    [LoggerMessage(2062, LogLevel.Warning, "Old scores could not be deleted from the store; the attempt is repeated in an hour")]
    public static partial void ScoresNotPruned(this ILogger log, Exception exception);

    [LoggerMessage(2063, LogLevel.Warning, "A gateway does not answer")]
    public static partial void GatewaySilent(this ILogger log, Exception exception);

    [LoggerMessage(2064, LogLevel.Warning, "Stored {Count} changes of the ban list again, which the store had acknowledged and lost")]
    public static partial void BansStoredAgain(this ILogger log, int count);

    [LoggerMessage(2070, LogLevel.Warning, "This activation of {Grain} ends: {Reason}")]
    public static partial void Superseded(this ILogger log, GrainId grain, string reason);

    [LoggerMessage(2071, LogLevel.Error, "The store cannot take a block: {Reason}")]
    public static partial void StoreUnusable(this ILogger log, string reason);

    [LoggerMessage(2072, LogLevel.Information, "The store can take blocks again")]
    public static partial void StoreUsable(this ILogger log);

    [LoggerMessage(2073, LogLevel.Warning, "The primary of the database is now {Server}; before it was {Before}")]
    public static partial void DatabaseMoved(this ILogger log, string before, string? server);

    [LoggerMessage(2080, LogLevel.Warning, "{Condition}: {Text}")]
    public static partial void ConditionBegan(this ILogger log, ConditionKind condition, string text);

    [LoggerMessage(2081, LogLevel.Information, "{Condition} has ended")]
    public static partial void ConditionEnded(this ILogger log, ConditionKind condition);

    [LoggerMessage(2082, LogLevel.Debug, "The conditions of the other silos could not be read; the last ones stay valid")]
    public static partial void ConditionsNotExchanged(this ILogger log, Exception exception);

    [LoggerMessage(2083, LogLevel.Debug, "The state of the chain could not be judged; the attempt is repeated")]
    public static partial void ChainNotWatched(this ILogger log, Exception exception);

    [LoggerMessage(2084, LogLevel.Information, "Nothing waits for a block. The next one is due with the next payment, or at {Latest}")]
    public static partial void ChainIdle(this ILogger log, string latest);
}
