namespace BloomCoin.Peering;

/// <summary>Timers count whole milliseconds and round down, so a loop that waits for a deadline would wake early and spin.</summary>
public static class TimerDelay
{
    /// <summary>Rounds a delay up to whole milliseconds, and to at least one.</summary>
    public static TimeSpan RoundUp(TimeSpan delay) => TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(delay.TotalMilliseconds)));
}
