using System.Diagnostics.Metrics;

namespace BloomCoin.Ledger;

/// <summary>The state of a grain that exists once in the cluster, for the metrics and other readers on the silo that currently hosts it.</summary>
/// <remarks>Other silos report no value at all, not even the last known one.</remarks>
/// <typeparam name="T">The state. It is read on other threads than the grain's, and must allow that.</typeparam>
internal sealed class HeldHere<T>
{
    private Func<T>? _read;

    /// <summary>The state; the default value if the grain is not on this silo.</summary>
    public T? Value => Volatile.Read(ref _read) is { } read ? read() : default;

    /// <summary>Starts to report the grain's state.</summary>
    /// <remarks>Dispose the result with the grain. Orleans skips OnDeactivateAsync for a duplicate that it ends during its start.</remarks>
    public IDisposable Show(Func<T> read)
    {
        Volatile.Write(ref _read, read);
        return new Holding(this, read);
    }

    /// <summary>Returns one measurement, or none if the grain is not on this silo.</summary>
    public IEnumerable<Measurement<TValue>> Measure<TValue>(Func<T, TValue> of)
        where TValue : struct => Measure(of, []);

    /// <summary>Returns one measurement with labels, or none if the grain is not on this silo.</summary>
    public IEnumerable<Measurement<TValue>> Measure<TValue>(Func<T, TValue> of, params KeyValuePair<string, object?>[] labels)
        where TValue : struct => Volatile.Read(ref _read) is { } read ? [new Measurement<TValue>(of(read()), labels)] : [];

    /// <summary>Stops the report, unless a newer activation has started its own before the old one ended.</summary>
    private sealed class Holding(HeldHere<T> shown, Func<T> read) : IDisposable
    {
        public void Dispose() => Interlocked.CompareExchange(ref shown._read, null, read);
    }
}
