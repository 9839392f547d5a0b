using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Sealing;

/// <summary>Decides whether a sealed chain is idle, works or stands still. Everything that people and alerts see follows it.</summary>
internal sealed class PaceWatch(TimeProvider time)
{
    private Hash256 _tip;

    /// <summary>Since when a block is due on this tip; null while none is.</summary>
    private long? _dueSince;

    private int? _final;

    /// <summary>Since when blocks wait for votes, and none has become final; null while none waits.</summary>
    private long? _openSince;

    /// <summary>Whether a block has been due for too long at the last judgement.</summary>
    public bool LacksBlocks { get; private set; }

    /// <summary>Whether blocks have waited for votes for too long at the last judgement.</summary>
    public bool LacksVotes { get; private set; }

    /// <summary>Judges the chain. Call it every two seconds.</summary>
    /// <param name="network">The definition of the network.</param>
    /// <param name="end">The end of the chain.</param>
    /// <param name="hasPayments">Returns whether payments wait for a block.</param>
    /// <param name="isSyncing">Returns whether the node downloads blocks. It cannot know then whether newer ones exist.</param>
    public async Task<ChainPace> Judge(NetworkDefinition network, ChainEnd end, Func<Task<bool>> hasPayments, Func<Task<bool>> isSyncing)
    {
        var now = time.GetUtcNow();
        var left = BlockDemand.UntilDue(network, end, hasPayments: false, now);
        var isBetweenFastBlocks = network.MinBlockTimeMs is not null && end.Tip.Hash != _tip && end.BlocksSincePayment == 0;
        var isIdle = left > TimeSpan.Zero && !isBetweenFastBlocks && !await hasPayments();
        if (isIdle || end.Tip.Hash != _tip) (_tip, _dueSince) = (end.Tip.Hash, null);
        if (!isIdle) _dueSince ??= time.GetTimestamp();

        var pause = BlockDemand.GetPause(network, end);
        if (pause == TimeSpan.Zero || end.FinalHeight != _final) (_final, _openSince) = (end.FinalHeight, null);
        if (pause > TimeSpan.Zero) _openSince ??= time.GetTimestamp();

        var (blocks, votes) = (HasPassed(_dueSince, LongestWait(network) + pause), HasPassed(_openSince, LongestWait(network)));
        (LacksBlocks, LacksVotes) = (blocks || votes) && await isSyncing() ? (false, false) : (blocks, votes);
        return LacksBlocks || LacksVotes ? new ChainPace(PaceState.Stalled)
            : isIdle && pause == TimeSpan.Zero ? new ChainPace(PaceState.Idle, now + left)
            : new ChainPace(PaceState.Working);

        bool HasPassed(long? since, TimeSpan longest) => since is { } start && time.GetElapsedTime(start) > longest;
    }

    /// <summary>Returns how long a block may be due before the chain stands still.</summary>
    public static TimeSpan LongestWait(NetworkDefinition network) => network.GetPace().Overdue;
}
