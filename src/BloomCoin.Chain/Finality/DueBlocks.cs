namespace BloomCoin.Chain.Finality;

/// <summary>How finality changes when a block is due (spec/finality 2).</summary>
internal static class DueBlocks
{
    /// <summary>The longest pause before a block, in seconds.</summary>
    public const int MaxPause = 60;

    /// <summary>The idle time, in seconds, while a sealer that waits asks for a block. Its request is noticed for less than that.</summary>
    public const uint RequestedIdleTime = 10;

    /// <summary>Returns the number of blocks above the final one, at heights with a quorum.</summary>
    public static int CountOpen(NetworkDefinition network, int finalHeight, int tipHeight) =>
        SealerSchedule.Of(network).FirstHeight is { } first ? Math.Max(0, tipHeight - Math.Max(finalHeight, first - 1)) : 0;

    /// <summary>
    /// Returns how long the tip must have been the tip before a sealer seals on it: a second for each block that is not final. A sealer
    /// commits only while it has prepared no higher block, so votes that are always a block late would otherwise never make one final.
    /// </summary>
    /// <param name="open">The number of these blocks, or the <see cref="Round.Number"/> if that is less.</param>
    public static TimeSpan GetPause(int open) => TimeSpan.FromSeconds(Math.Min(MaxPause, open));
}
