using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Ledger.Replica;

/// <summary>The log messages of the replica, among the events of <see cref="LedgerLog"/>.</summary>
internal static partial class ReplicaLog
{
    [LoggerMessage(2006, LogLevel.Warning, "The store's tip could not be checked; the check is repeated")]
    public static partial void TipUncertain(this ILogger log, Exception exception);

    [LoggerMessage(2083, LogLevel.Debug, "The state of the chain could not be judged; the attempt is repeated")]
    public static partial void ChainNotWatched(this ILogger log, Exception exception);

    [LoggerMessage(2084, LogLevel.Information, "Nothing waits for a block. The next one is due with the next payment, or at {Latest}")]
    public static partial void ChainIdle(this ILogger log, string latest);

    [LoggerMessage(2100, LogLevel.Debug, "Block {Height}, {Hash}, is final")]
    public static partial void BlockFinal(this ILogger log, int height, Hash256 hash);

    [LoggerMessage(2101, LogLevel.Warning, "The sealer may have forgotten what it has signed ({Cause}); it neither seals nor votes")]
    public static partial void SealerWaits(this ILogger log, WaitCause cause);

    [LoggerMessage(2102, LogLevel.Information, "The sealer's wait is over")]
    public static partial void SealerGoesOn(this ILogger log);

    [LoggerMessage(2103, LogLevel.Critical,
        "A quorum has committed block {Height}, {Hash}, against the final one; both were signed by: {Keys}")]
    public static partial void FinalContradicted(this ILogger log, int height, Hash256 hash, string keys);

    [LoggerMessage(2104, LogLevel.Warning, "The votes start anew at height {Height}, because the definition has an entry with parent")]
    public static partial void VotesRestarted(this ILogger log, int height);

    [LoggerMessage(2105, LogLevel.Critical, "The definition's parent has UNDONE THE FINAL BLOCKS {From} to {To}: check their payments")]
    public static partial void FinalUndone(this ILogger log, int from, int to);

    [LoggerMessage(2107, LogLevel.Warning, "Finality could not take its next step, and tries again in a second: {Reason}")]
    public static partial void FinalityDelayed(this ILogger log, string reason);

    [LoggerMessage(2109, LogLevel.Information, "The network has adopted the amendment {Id}, which holds from height {Height} on")]
    public static partial void AmendmentAdopted(this ILogger log, Hash256 id, int height);

    [LoggerMessage(2111, LogLevel.Information, "This node's ID is {Id}")]
    public static partial void HasNodeId(this ILogger log, Hash256 id);
}
