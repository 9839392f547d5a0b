namespace BloomCoin.Testing;

/// <summary>The real clock of a machine whose date is set wrong. Its durations and timers are right.</summary>
public sealed class WrongClock(TimeSpan error) : TimeProvider
{
    private long _errorTicks = error.Ticks;

    /// <summary>How far the date is ahead. Changing it is like setting the machine's clock.</summary>
    public TimeSpan Error
    {
        get => TimeSpan.FromTicks(Interlocked.Read(ref _errorTicks));
        set => Interlocked.Exchange(ref _errorTicks, value.Ticks);
    }

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + Error;
}
