using System.Diagnostics.Metrics;
using BloomCoin.Peering;

namespace BloomCoin.Grains.Health;

/// <summary>The size of the store, its growth and the free space, in bytes. The host measures them, and metrics show them.</summary>
public sealed class StoreSpace
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1), Shortest = TimeSpan.FromMinutes(10);

    private readonly TimeProvider _time;
    private readonly Queue<(long At, long Size)> _lastDay = [];
    private volatile Figures? _figures;

    public StoreSpace(IMeterFactory meters, TimeProvider time)
    {
        _time = time;
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableGauge("bloom.store.size", () => IfKnown(Size), "By",
            "Size of the database, read once a minute; on PostgreSQL without the write-ahead log.");
        meter.CreateObservableGauge("bloom.store.free", () => IfKnown(Free), "By",
            "Free space on SQLite's disk. On PostgreSQL, what is left of Bloom:Storage:CapacityGiB; absent without that setting.");

        static IEnumerable<Measurement<long>> IfKnown(long? bytes) => bytes is { } known ? [new(known)] : [];
    }

    /// <summary>Null until it was measured.</summary>
    public long? Size => _figures?.Size;

    /// <summary>Null on PostgreSQL, unless its capacity is configured.</summary>
    public long? Free => _figures?.Free;

    /// <summary>The pace of the last day, or since the process started; null in its first ten minutes.</summary>
    public long? GrowthPerDay => _figures?.GrowthPerDay;

    /// <summary>Records a measurement. Calls must not overlap.</summary>
    public void Record(long size, long? free)
    {
        _lastDay.Enqueue((_time.GetTimestamp(), size));
        while (_time.GetElapsedTime(_lastDay.Peek().At) > Day) _lastDay.Dequeue();
        var (grown, elapsed) = (size - _lastDay.Peek().Size, _time.GetElapsedTime(_lastDay.Peek().At));
        _figures = new Figures(size, free, elapsed < Shortest ? null : (long)(grown * (Day / elapsed)));
    }

    private sealed record Figures(long Size, long? Free, long? GrowthPerDay);
}
