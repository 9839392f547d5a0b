using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Cli.Tests.Proxies;

/// <summary>The clock for pauses: each is over at once.</summary>
internal sealed class PauseClock : TimeProvider
{
    private long _ticks;

    public ConcurrentQueue<TimeSpan> Pauses { get; } = new();

    /// <summary>What the shortest pause counts as, so that a minute has few attempts.</summary>
    public TimeSpan Shortest { get; set; } = TimeSpan.FromSeconds(10);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _ticks);

    public override DateTimeOffset GetUtcNow() => new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Pauses.Enqueue(dueTime);
        Interlocked.Add(ref _ticks, Math.Max(dueTime.Ticks, Shortest.Ticks));
        return base.CreateTimer(callback, state, TimeSpan.FromMilliseconds(1), period);
    }
}

/// <summary>The clock for time limits. It passes only while the proxy is silent, so a slow machine reaches no limit.</summary>
internal sealed class LimitClock : FakeTimeProvider
{
    /// <summary>A longer limit never passes, so a reader that relies on one hangs.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, dueTime > Longest ? Timeout.InfiniteTimeSpan : dueTime, period);

    /// <summary>Lets the time pass until the reader gives up, and then throws.</summary>
    public async Task BeSilent(CancellationToken cancellation)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        while (await pace.WaitForNextTickAsync(cancellation))
        {
            lock (_lock) Advance(TimeSpan.FromSeconds(15));
        }
    }
}
