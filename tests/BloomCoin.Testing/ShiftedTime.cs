namespace BloomCoin.Testing;

/// <summary>The system clock plus an offset that the test advances. The offset does not affect timers, so the silo keeps running normally.</summary>
public sealed class ShiftedTime : TimeProvider
{
    private long _ahead;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>
    /// New timers take this many times longer. A test sets it when a short deadline of the product must not pass because the machine is busy.
    /// </summary>
    public int TimerFactor { get; set; } = 1;

    /// <summary>How far the machine's clock is wrong. Durations are right all the same.</summary>
    public TimeSpan ClockError { get; set; }

    private TimeSpan Ahead => TimeSpan.FromTicks(Interlocked.Read(ref _ahead));

    public void Advance(TimeSpan by) => Interlocked.Add(ref _ahead, by.Ticks);

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + Ahead + ClockError;

    public override long GetTimestamp() => (System.GetElapsedTime(0) + Ahead).Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, dueTime > TimeSpan.Zero ? dueTime * TimerFactor : dueTime, period);
}
