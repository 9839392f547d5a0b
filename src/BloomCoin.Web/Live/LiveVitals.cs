using BloomCoin.Abstractions;

namespace BloomCoin.Web.Live;

/// <summary><see cref="Vitals"/> in the live view, with durations in seconds.</summary>
internal sealed record LiveVitals(double? UntilFinal, IReadOnlyList<LiveVitals.Sealer> Sealers, long? Size, long? Free, long? Growth)
{
    public static LiveVitals Unknown { get; } = new(null, [], null, null, null);

    /// <inheritdoc cref="Vitals.Recent"/>
    public Period? Recent { get; init; }

    /// <inheritdoc cref="Vitals.Periods"/>
    public IReadOnlyList<Period>? Periods { get; init; }

    public static LiveVitals Of(Vitals vitals) => new(
        vitals.TimeUntilFinal?.TotalSeconds,
        [.. vitals.Sealers.Select(one => new Sealer($"{one.Key}", one.LastHeight, one.LastTime, one.VoteDelay?.TotalSeconds, one.Missed))],
        vitals.StoreSize, vitals.StoreFree, vitals.StoreGrowth)
    {
        Recent = vitals.Recent is { } recent ? Period.Of(recent) : null,
        Periods = vitals.Periods?.Select(Period.Of).ToList(),
    };

    /// <inheritdoc cref="SealerVitals" path="/summary"/>
    internal sealed record Sealer(string Key, int? Height, DateTimeOffset? Time, double? Delay, double? Missed);

    /// <inheritdoc cref="FlowPeriod" path="/summary"/>
    internal sealed record Period(DateTimeOffset Start, double Length, int Blocks, int Payments, double? Median, double? Slowest)
    {
        public static Period Of(FlowPeriod one) => new(
            one.Start, Math.Round(one.Length.TotalSeconds, 3), one.Blocks, one.Payments,
            one.Median?.TotalSeconds, one.Slowest?.TotalSeconds);
    }
}

/// <summary>Reads the vitals for the live view. Not thread-safe.</summary>
internal sealed class VitalsPoll(IGrainFactory grains, TimeProvider time)
{
    /// <summary>The longest wait for an answer, and the pause after a failure.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    private long? _failed;

    public async Task<LiveVitals> Read(CancellationToken stopping)
    {
        if (_failed is { } then && time.GetElapsedTime(then) < Pause) return LiveVitals.Unknown;
        try
        {
            return LiveVitals.Of(await grains.GetGrain<IVitalsGrain>(0).GetVitals().WaitAsync(Pause, time, stopping));
        }
        catch (Exception failure) when (!stopping.IsCancellationRequested && failure is not OutOfMemoryException)
        {
            _failed = time.GetTimestamp();
            return LiveVitals.Unknown;   // the health checks say why
        }
    }
}
