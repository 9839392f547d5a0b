using System.ComponentModel;

namespace BloomCoin.Chain;

/// <summary>The pace of a network: the one place that converts between numbers of blocks and times.</summary>
/// <param name="blockTime">The mean time between two blocks, in seconds.</param>
/// <param name="minBlockTimeMs">The milliseconds between two blocks while payments wait; null without fast blocks.</param>
/// <param name="idleTime">The seconds between two blocks while there is nothing to confirm; null if blocks never pause.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly struct BlockPace(uint blockTime, uint? minBlockTimeMs, uint? idleTime)
{
    /// <summary>The time between two blocks while payments keep coming.</summary>
    public TimeSpan Busy => TimeSpan.FromMilliseconds(minBlockTimeMs ?? (blockTime * 1000L));

    /// <summary>The time between two blocks while there is no payment.</summary>
    public TimeSpan Idle => TimeSpan.FromSeconds(idleTime ?? blockTime);

    /// <summary>How long a block or its votes may be due before the chain counts as standing still: ten block times.</summary>
    public TimeSpan Overdue => TimeSpan.FromSeconds(10L * blockTime);

    /// <summary>Returns the most heights that the chain grows in some seconds. Without fast blocks, each block takes a second.</summary>
    public int MostHeights(int seconds) => (int)Math.Ceiling(seconds * 1000.0 / (minBlockTimeMs ?? 1000));
}
