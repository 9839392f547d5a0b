namespace BloomCoin.Node.Tests.Cluster;

/// <summary>A clock on which a pause ends as soon as something else has happened.</summary>
internal sealed class SkippedPauses(DateTimeOffset now, Func<Task> meanwhile) : TimeProvider
{
    private DateTimeOffset _now = now;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => _now;

    public override long GetTimestamp() => _now.UtcTicks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        _now += dueTime;
        _ = meanwhile().ContinueWith(_ => callback(state), TaskScheduler.Default);
        return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }
}
