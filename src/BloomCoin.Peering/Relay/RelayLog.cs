using Microsoft.Extensions.Logging;

namespace BloomCoin.Peering.Relay;

/// <summary>The log messages of the relays. Their numbers are among those of the gateway.</summary>
public static partial class RelayLog
{
    [LoggerMessage(3018, LogLevel.Debug, "{Peer}: ignored a block that was not requested, {Reason}")]
    public static partial void UnaskedBlockLeft(this ILogger log, string peer, string reason);

    [LoggerMessage(3019, LogLevel.Warning, "A block that was not requested could not be validated")]
    public static partial void UnaskedBlockFailed(this ILogger log, Exception exception);

    [LoggerMessage(3030, LogLevel.Debug, "The mempool validated {Count} transactions and accepted {Accepted}")]
    public static partial void TransactionsJudged(this ILogger log, int count, int accepted);

    [LoggerMessage(3031, LogLevel.Information, "Dropped {Dropped} transactions of peers because {MaxWaiting} others wait for the mempool")]
    public static partial void TransactionsDropped(this ILogger log, long dropped, int maxWaiting);

    [LoggerMessage(3032, LogLevel.Warning, "The mempool cannot be reached; its transactions are requested again")]
    public static partial void MempoolUnavailable(this ILogger log, Exception exception);

    [LoggerMessage(3200, LogLevel.Debug, "The chain does not answer about votes; peers repeat them")]
    public static partial void VotesUnavailable(this ILogger log, Exception exception);

    [LoggerMessage(3201, LogLevel.Debug, "The chain does not answer about amendments; peers repeat them")]
    public static partial void AmendmentsUnavailable(this ILogger log, Exception exception);
}
