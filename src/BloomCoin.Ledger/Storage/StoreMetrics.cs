using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Reflection;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Storage;

/// <summary>
/// Measures and traces the calls of the stores: their duration, how many fail, and a span for each while a listener collects traces.
/// </summary>
/// <remarks>Labels are the store and the name of the interface's method. Stored data never appears in them.</remarks>
public sealed class StoreMetrics
{
    private readonly TimeProvider _time;
    private readonly Histogram<double> _duration;
    private readonly KindCounts<StoreKind> _errors = new("store");

    public StoreMetrics(IMeterFactory meters, TimeProvider time)
    {
        _time = time;
        var meter = meters.CreateBloomMeter();
        _duration = meter.CreateTimes("bloom.store.duration",
            "Duration of the store's calls, including those that fail. Labels: store, operation.");
        meter.CreateObservableCounter("bloom.store.errors", () => _errors.Measure(), "{call}",
            "Failed calls of the store. Cancelled calls do not count. Labels: store.");
    }

    /// <summary>The calls that keep failing or waiting.</summary>
    public StoreCalls Calls { get; } = new();

    /// <summary>Returns a store that forwards every call to <paramref name="store"/> and measures it.</summary>
    /// <typeparam name="TStore">
    /// The store's interface. All its methods return <see cref="Task"/> or <see cref="Task{TResult}"/>.
    /// </typeparam>
    /// <param name="kind">The value of the label "store".</param>
    /// <param name="store">The store to measure.</param>
    public TStore Measure<TStore>(StoreKind kind, TStore store)
        where TStore : class
    {
        var measured = DispatchProxy.Create<TStore, MeasuredStore>();
        ((MeasuredStore)(object)measured).Forward(store, kind, this);
        return measured;
    }

    /// <summary>Runs one call. The span starts before the call, so that the database driver's own spans become its children.</summary>
    internal async Task<T> Run<T>(StoreKind kind, string operation, Func<Task> call)
    {
        var source = Instrumentation.Source;
        using var span = source.HasListeners() ? source.StartActivity($"bloom.store {kind}.{operation}", ActivityKind.Client) : null;
        var start = _time.GetTimestamp();
        try
        {
            var running = call();
            _ = Calls.Track(kind.ToString(), operation, running);
            if (running is Task<T> withResult) return await withResult;
            await running;
            return default!;
        }
        catch (Exception exception)
        {
            span.Fail(exception);
            if (exception is not OperationCanceledException) _errors.Add(kind);
            throw;
        }
        finally
        {
            _duration.Record(_time.GetElapsedTime(start).TotalSeconds, new("store", kind.ToString()), new("operation", operation));
        }
    }
}

/// <summary>The stores as the label "store" names them.</summary>
public enum StoreKind
{
    Chain,
    Coins,
    Mempool,
    Reputation,
    Addresses,
    Writers,
    Votes,
}

/// <summary>Implements any store interface by forwarding its calls through <see cref="StoreMetrics.Run"/>.</summary>
/// <remarks>
/// Reflection adds about 0.3 µs to a call. The class cannot be sealed, because <see cref="DispatchProxy"/> derives from it.
/// </remarks>
internal class MeasuredStore : DispatchProxy
{
    private static readonly MethodInfo RunMethod = typeof(StoreMetrics).GetMethod(nameof(StoreMetrics.Run), BindingFlags.Instance | BindingFlags.NonPublic)!;

    private readonly ConcurrentDictionary<MethodInfo, Runner> _runners = new();

    private object _store = null!;
    private StoreKind _kind;
    private StoreMetrics _metrics = null!;

    /// <summary><see cref="StoreMetrics.Run"/> for the result type of one method.</summary>
    private delegate Task Runner(StoreKind kind, string operation, Func<Task> call);

    public void Forward(object store, StoreKind kind, StoreMetrics metrics) => (_store, _kind, _metrics) = (store, kind, metrics);

    protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var method = targetMethod!;
        var run = _runners.GetOrAdd(method, RunnerFor);
        return run(_kind, method.Name, () => (Task)method.Invoke(_store, BindingFlags.DoNotWrapExceptions, null, args, null)!);
    }

    private Runner RunnerFor(MethodInfo method)
    {
        var result = method.ReturnType.IsGenericType ? method.ReturnType.GenericTypeArguments[0] : typeof(bool);
        return RunMethod.MakeGenericMethod(result).CreateDelegate<Runner>(_metrics);
    }
}
