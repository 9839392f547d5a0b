using System.Diagnostics.Metrics;
using BloomCoin.Peering;

namespace BloomCoin.Grains.Phases;

/// <summary>The metrics of the merges on this silo.</summary>
internal sealed class PhaseMetrics
{
    private readonly TimeProvider _time;
    private readonly Histogram<long> _size;
    private readonly Histogram<double> _duration;
    private long _batches, _contributions;

    public PhaseMetrics(IMeterFactory meters, TimeProvider time)
    {
        _time = time;
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableCounter("bloom.phases.batches", () => Interlocked.Read(ref _batches), "{batch}",
            "Calls that delivered phases of peers to the grain of a height.");
        meter.CreateObservableCounter("bloom.phases.contributions", () => Interlocked.Read(ref _contributions), "{contribution}",
            "Valid phases of peers that were delivered to the grain of a height.");
        _size = meter.CreateCounts("bloom.phases.batch_size", "{contribution}", "Valid contributions in a batch.");
        _duration = meter.CreateTimes("bloom.phases.merge_duration", "Time to add a batch of contributions and merge its height.");
    }

    /// <summary>Starts the measurement of a batch. Pass the result to <see cref="Merged"/>.</summary>
    public long Begin() => _time.GetTimestamp();

    /// <summary>Records a merged batch.</summary>
    public void Merged(int contributions, long began)
    {
        Interlocked.Increment(ref _batches);
        Interlocked.Add(ref _contributions, contributions);
        _size.Record(contributions);
        _duration.Record(_time.GetElapsedTime(began).TotalSeconds);
    }
}
