using System.Collections.Frozen;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace BloomCoin.Peering;

/// <summary>The meter and the activity source that all projects of the node share.</summary>
/// <remarks>The prefix of an instrument's name says which part it measures: <c>bloom.gateway.</c>, <c>bloom.chain.</c>, <c>bloom.store.</c> and so on.</remarks>
public static class Instrumentation
{
    /// <summary>The name of both the meter and the activity source.</summary>
    public const string Name = "BloomCoin";

    /// <summary>Creates the node's spans. Allocates nothing while no exporter listens.</summary>
    public static readonly ActivitySource Source = new(Name);

    /// <summary>Returns the silo's meter; one factory always returns the same.</summary>
    public static Meter CreateBloomMeter(this IMeterFactory meters) => meters.Create(Name);

    /// <summary>
    /// Starts a new trace, even if the caller has a current activity. Long-running loops use it: a peer's message does not belong to the
    /// call that happened to start the loop. Call it in an async method, which restores the caller's activity when it returns.
    /// </summary>
    /// <returns>Null while no exporter listens.</returns>
    public static Activity? StartTrace(string name, ActivityKind kind = ActivityKind.Internal)
    {
        if (!Source.HasListeners()) return null;
        Activity.Current = null;
        return Source.StartActivity(name, kind);
    }

    /// <summary>Marks a span as failed. Records the exception's type only, because its message may quote a peer's input.</summary>
    public static void Fail(this Activity? activity, Exception exception) => activity?.SetStatus(ActivityStatusCode.Error, exception.GetType().Name);
}

/// <summary>Counters with one label whose values are those of an enum. All of them report from the start, with 0.</summary>
/// <remarks>
/// Remote input can therefore never create a time series: values outside the enum are not counted. Counting takes no lock and allocates
/// nothing.
/// </remarks>
/// <typeparam name="TKind">The enum.</typeparam>
/// <param name="label">The name of the label.</param>
/// <param name="left">Values to leave out because they are never counted.</param>
public sealed class KindCounts<TKind>(string label, params TKind[] left)
    where TKind : struct, Enum
{
    private static readonly TKind[] Kinds = Enum.GetValues<TKind>();

    private static readonly FrozenDictionary<TKind, int> Places = Kinds.Select((kind, place) => KeyValuePair.Create(kind, place)).ToFrozenDictionary();

    private readonly long[] _counts = new long[Kinds.Length];

    /// <summary>Adds to a counter. Ignores values outside the enum, which a newer silo may send.</summary>
    public void Add(TKind kind, long count = 1)
    {
        if (Places.TryGetValue(kind, out var place)) Interlocked.Add(ref _counts[place], count);
    }

    /// <summary>The current count of a value.</summary>
    public long this[TKind kind] => Interlocked.Read(ref _counts[Places[kind]]);

    /// <summary>Returns one measurement for each value.</summary>
    /// <param name="more">Further labels for all measurements.</param>
    public IEnumerable<Measurement<long>> Measure(params KeyValuePair<string, object?>[] more) =>
        from kind in Kinds
        where !left.Contains(kind)
        select new Measurement<long>(this[kind], [new(label, kind.ToString()), .. more]);
}

/// <summary>Creates histograms with the same buckets for the same unit.</summary>
public static class Histograms
{
    /// <summary>Buckets for durations, from 0.1 ms (a cached read) to 30 s (a statement that times out).</summary>
    private static readonly double[] Seconds = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];

    /// <summary>Buckets for sizes of batches and depths of reorganisations.</summary>
    private static readonly long[] Counts = [1, 2, 3, 5, 10, 25, 50, 75, 100, 250, 500];

    /// <summary>Creates a histogram of durations, in seconds.</summary>
    public static Histogram<double> CreateTimes(this Meter meter, string name, string description) =>
        meter.CreateHistogram(name, "s", description, advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = Seconds });

    /// <summary>Creates a histogram of whole numbers.</summary>
    public static Histogram<long> CreateCounts(this Meter meter, string name, string unit, string description) =>
        meter.CreateHistogram(name, unit, description, advice: new InstrumentAdvice<long> { HistogramBucketBoundaries = Counts });
}
