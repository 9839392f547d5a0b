using BloomCoin.Chain;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains;

/// <summary>The log messages of the grains: events 2000 to 2999.</summary>
internal static partial class GrainsLog
{
    [LoggerMessage(2005, LogLevel.Warning, "Segment {Segment} could not be notified that the chain changed from height {From} on; it will detect the change within seconds")]
    public static partial void SegmentNotTold(this ILogger log, Exception exception, int segment, int from);

    [LoggerMessage(2008, LogLevel.Warning, "{Call} failed because of the store: {Reason}")]
    public static partial void StoreFailed(this ILogger log, string call, string reason);

    [LoggerMessage(2012, LogLevel.Information, "Adding the blocks of an older version to the history of addresses; the node works meanwhile")]
    public static partial void HistoryStarted(this ILogger log);

    [LoggerMessage(2013, LogLevel.Information, "The history of addresses is complete after {Duration}")]
    public static partial void HistoryComplete(this ILogger log, TimeSpan duration);

    [LoggerMessage(2014, LogLevel.Warning, "The history of addresses could not be extended; the attempt is repeated")]
    public static partial void HistoryWaits(this ILogger log, Exception exception);

    [LoggerMessage(2010, LogLevel.Debug, "{Peer}: its gateway is no longer reachable")]
    public static partial void GatewayGone(this ILogger log, Exception exception, string peer);

    [LoggerMessage(2011, LogLevel.Warning, "{Peer}: its record could not be stored; the next write contains it")]
    public static partial void PeerNotStored(this ILogger log, Exception exception, string peer);

    [LoggerMessage(2022, LogLevel.Error, "The sync failed; it starts again with the next report of a gateway")]
    public static partial void SyncFailed(this ILogger log, Exception exception);

    [LoggerMessage(2035, LogLevel.Information, "Gateway {Silo} did not check its signatures ({Reason}); it gets none for {Seconds} s")]
    public static partial void GatewayCheckedNothing(this ILogger log, SiloAddress silo, string reason, double seconds);

    [LoggerMessage(2040, LogLevel.Information, "{Miner} mines for {Address}")]
    public static partial void Mining(this ILogger log, string miner, Hash256 address);

    [LoggerMessage(2050, LogLevel.Information, "The address book has {Tried} addresses of nodes that answered, and {New} that were not tried yet")]
    public static partial void AddressesLoaded(this ILogger log, int tried, int @new);

    [LoggerMessage(2051, LogLevel.Warning, "{Count} addresses could not be stored; the attempt is repeated")]
    public static partial void AddressesNotKept(this ILogger log, Exception exception, int count);

    [LoggerMessage(2060, LogLevel.Information, "{Address} is banned until {Until}: {Reason}")]
    public static partial void Banned(this ILogger log, string address, DateTimeOffset until, string reason);

    [LoggerMessage(2061, LogLevel.Warning, "{Address}: its ban could not be stored; the attempt is repeated")]
    public static partial void BanNotStored(this ILogger log, Exception exception, string address);

    [LoggerMessage(2065, LogLevel.Warning, "{Count} scores could not be stored; the attempt is repeated")]
    public static partial void ScoresNotStored(this ILogger log, Exception exception, int count);

    [LoggerMessage(2062, LogLevel.Warning, "Old scores could not be deleted from the store; the attempt is repeated in an hour")]
    public static partial void ScoresNotPruned(this ILogger log, Exception exception);

    [LoggerMessage(2063, LogLevel.Warning, "A gateway does not answer")]
    public static partial void GatewaySilent(this ILogger log, Exception exception);

    [LoggerMessage(2239, LogLevel.Warning, "The gateway of this silo has failed to process a notification")]
    public static partial void PushFailed(this ILogger log, Exception exception);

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

    [LoggerMessage(2106, LogLevel.Warning, "An operator has ended the sealer's wait")]
    public static partial void SealerResumed(this ILogger log);

    [LoggerMessage(2110, LogLevel.Warning, "An operator has declared the node {Node} lost; the sealer does not wait for its chain")]
    public static partial void NodeDeclaredLost(this ILogger log, string node);

    [LoggerMessage(2230, LogLevel.Warning, "An operator has declared the absent nodes at {Host} lost; the sealer does not wait for them")]
    public static partial void NodesDeclaredLost(this ILogger log, string host);

    [LoggerMessage(2231, LogLevel.Information, "An operator has dropped {Count} of the known nodes, by the name {Name}")]
    public static partial void NodesForgotten(this ILogger log, int count, string name);

    [LoggerMessage(2108, LogLevel.Information, "The sealer has approved the amendment {Id}")]
    public static partial void AmendmentApproved(this ILogger log, Hash256 id);

    [LoggerMessage(2120, LogLevel.Debug, "The chain does not answer about amendments; this silo asks again")]
    public static partial void AmendmentsNotFollowed(this ILogger log, Exception exception);

    [LoggerMessage(2121, LogLevel.Warning, "Final blocks cannot be read for waiting requests; this silo tries again: {Reason}")]
    public static partial void FinalBlocksNotRead(this ILogger log, string reason);

    [LoggerMessage(2122, LogLevel.Debug, "The event log does not answer; waiting requests learn of final blocks from the store")]
    public static partial void EventsNotFollowed(this ILogger log, Exception exception);
}
