using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;

namespace BloomCoin.Ledger.Sealing;

/// <summary>Decides when the next block of a sealed network is due (spec/networks 2.9).</summary>
internal static class BlockDemand
{
    /// <summary>
    /// Returns the time until the next block is due; zero if it is. Without an idle time it always is. Otherwise it is due at once when
    /// there is a payment or an amendment to confirm, and soon when a block is not final. Block 1 of several sealers is due at once,
    /// because all but one of them wait for it (spec/finality 4.5).
    /// </summary>
    /// <param name="network">The definition of the network.</param>
    /// <param name="end">The end of the chain.</param>
    /// <param name="hasPayments">Whether a payment waits that the next block could take.</param>
    /// <param name="now">The current time.</param>
    public static TimeSpan UntilDue(NetworkDefinition network, ChainEnd end, bool hasPayments, DateTimeOffset now)
    {
        if (network.IdleTime is not { } idle || hasPayments || end.Approved is not null || !IsFinal(network, end)) return TimeSpan.Zero;
        if (end.Tip.Height == 0 && network.Sealers.Count > 1) return TimeSpan.Zero;
        var left = DateTimeOffset.FromUnixTimeSeconds(end.Timestamp + GetInterval(network, end, idle)) - now;

        // A block that is long overdue at a start can mean a clock that is ahead, and no other sealer would refuse its date.
        if (end is { IsClockNew: true, IsBlockRequested: false } && left < -SealerClock.Probation) return SealerClock.Probation;
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    /// <summary>
    /// Returns the time until a sealer makes the next block. Before a change of the definition it does not pause, or the change would come
    /// many times later than planned. These blocks are not due: the other sealers may not have the file yet, which is no stall.
    /// </summary>
    /// <inheritdoc cref="UntilDue"/>
    public static TimeSpan UntilNext(NetworkDefinition network, ChainEnd end, bool hasPayments, DateTimeOffset now)
    {
        var due = UntilDue(network, end, hasPayments, now);
        if (!IsChangeNear(network, end)) return due;
        if (network.MinBlockTimeMs is not null) return TimeSpan.Zero;   // the spacing sets the pace
        var planned = DateTimeOffset.FromUnixTimeSeconds((long)end.Timestamp + network.BlockTime) - now;
        return planned < TimeSpan.Zero ? TimeSpan.Zero : planned < due ? planned : due;
    }

    /// <summary>Returns whether the next block follows its parent after the short time of fast blocks.</summary>
    public static bool IsFast(NetworkDefinition network, ChainEnd end, bool hasPayments) =>
        network.MinBlockTimeMs is not null && (hasPayments || IsChangeNear(network, end));

    /// <summary>Returns how long the tip must have been the tip before a sealer seals on it, whatever makes a block due.</summary>
    public static TimeSpan GetPause(NetworkDefinition network, ChainEnd end) =>
        DueBlocks.GetPause(Math.Min(DueBlocks.CountOpen(network, end.FinalHeight ?? 0, end.Tip.Height), end.RoundNumber ?? int.MaxValue));

    /// <summary>Returns whether blocks must not pause, because a change is planned. Without a quorum, they must still slow down.</summary>
    private static bool IsChangeNear(NetworkDefinition network, ChainEnd end) =>
        network.Changes.FirstOrDefault(change => change.Height > end.Tip.Height) is { } next
        && (next.Height - 1 - end.Tip.Height) * network.BusyBlockTime.TotalSeconds <= NetworkDefinition.MaxNotice
        && GetPause(network, end) == TimeSpan.Zero;

    /// <summary>
    /// Returns the seconds between the tip and the next empty block. After a split vote only a new block makes the tip final. The interval
    /// doubles with each block that is not final, so sealers without a quorum soon return to the idle time (spec/finality 2.3).
    /// </summary>
    private static long GetInterval(NetworkDefinition network, ChainEnd end, uint idle) =>
        DueBlocks.CountOpen(network, end.FinalHeight ?? 0, end.Tip.Height) is var open and > 0
            ? (long)Math.Min(idle, Math.ScaleB(network.BlockTime, open))
            : end.IsBlockRequested ? Math.Min(idle, DueBlocks.RequestedIdleTime) : idle;

    /// <summary>
    /// Returns whether the last block with a payment or an amendment is final, and the new sealers have shown that they work.
    /// </summary>
    private static bool IsFinal(NetworkDefinition network, ChainEnd end)
    {
        if (end.IsStopped || (network.Amendments is [.., var last] && last.Height == end.Tip.Height)) return false;
        if (end.BlocksSincePayment is not { } since) return true;
        var height = end.Tip.Height - since;
        return since < end.Sealers.Length
            ? Confirming.IsFinal(network, height, end.Sealers[^(since + 1)..], end.FinalHeight ?? 0)
            : network.QuorumAt(height) is null ? since >= SealedRules.OthersBetween(network.SealersAt(height).Count)
            : height <= end.FinalHeight;
    }
}
