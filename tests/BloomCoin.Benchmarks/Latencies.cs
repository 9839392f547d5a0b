using System.Diagnostics;
using System.Globalization;

namespace BloomCoin.Benchmarks;

/// <summary>A thread-safe list of latencies with a fixed capacity, so that adding one allocates nothing.</summary>
internal sealed class Latencies(int capacity)
{
    private readonly long[] _ticks = new long[capacity];
    private int _count;

    private int Count => Math.Min(Volatile.Read(ref _count), capacity);

    /// <summary>Adds a latency from two timestamps. It is ignored when the list is full.</summary>
    public void Add(long from, long to)
    {
        var index = Interlocked.Increment(ref _count) - 1;
        if (index < capacity) _ticks[index] = to - from;
    }

    /// <summary>Returns a quantile in milliseconds, such as the median for 0.5; NaN if the list is empty.</summary>
    public double Quantile(double part)
    {
        var sorted = _ticks.AsSpan(0, Count).ToArray();
        if (sorted.Length == 0) return double.NaN;
        Array.Sort(sorted);
        return Stopwatch.GetElapsedTime(0, sorted[Math.Min(sorted.Length - 1, (int)(sorted.Length * part))]).TotalMilliseconds;
    }

    /// <summary>Returns p50, p99 and the maximum as cells of a table.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Quantile(0.5):0.00} | {Quantile(0.99):0.00} | {Quantile(1):0.00}");
}
