using System.Diagnostics.Metrics;
using BloomCoin.Peering;

namespace BloomCoin.Grains.Health;

/// <summary>The size of the store, its growth and the free space, in bytes. The host measures them, and metrics show them.</summary>
public sealed class StoreSpace
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1), Shortest = TimeSpan.FromMinutes(10);

    /// <summary>The shortest time whose growth is a forecast. A burst of payments or a short sync is none.</summary>
    private static readonly TimeSpan Lasting = TimeSpan.FromHours(6);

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

    /// <summary>Says how the disk runs short; null while the database can still grow for a week, and by a quarter.</summary>
    /// <param name="backupReserve">What a backup needs on the same disk beside a copy of the database; null if it needs nothing.</param>
    public string? DescribeShortage(long? backupReserve)
    {
        if (_figures is not { Free: { } free, Size: var size } figures) return null;

        // Each byte of growth takes one from the disk, and another from the room for the copy.
        var room = backupReserve is { } reserve ? (free - size - reserve) / 2 : free;
        var week = figures.IsLasting ? 7 * figures.GrowthPerDay ?? 0 : 0;
        if (room >= Math.Max(size / 4, week)) return null;
        if (room < 0) return $"the disk lacks {(-2 * room) >> 20} MiB for the copy that bloom backup makes: enlarge the disk";
        var end = backupReserve is null ? "the disk is full" : "the disk has no room for bloom backup";
        var days = week > 0 ? $", in about {7 * room / week} days" : "";
        return $"{end} when the database has grown by {room >> 20} MiB{days}: enlarge the disk";
    }

    /// <summary>Records a measurement. Calls must not overlap.</summary>
    public void Record(long size, long? free)
    {
        _lastDay.Enqueue((_time.GetTimestamp(), size));
        while (_time.GetElapsedTime(_lastDay.Peek().At) > Day) _lastDay.Dequeue();
        var (grown, elapsed) = (size - _lastDay.Peek().Size, _time.GetElapsedTime(_lastDay.Peek().At));
        _figures = new Figures(size, free, elapsed < Shortest ? null : (long)(grown * (Day / elapsed)), elapsed >= Lasting);
    }

    private sealed record Figures(long Size, long? Free, long? GrowthPerDay, bool IsLasting);
}
