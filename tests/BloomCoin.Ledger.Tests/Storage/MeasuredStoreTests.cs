using System.Diagnostics.Metrics;
using System.Reflection;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Storage;

/// <summary>A measured store behaves exactly like the store behind it, and every one of its methods is measured.</summary>
public sealed class MeasuredStoreTests : IDisposable
{
    private readonly TestMeters _meters = new();
    private readonly StoreMetrics _metrics;

    public MeasuredStoreTests() => _metrics = new StoreMetrics(_meters, TimeProvider.System);

    public static TheoryData<Type, string> Stores => new()
    {
        { typeof(IChainStore), "Chain" },
        { typeof(ICoinStore), "Coins" },
        { typeof(IMempoolStore), "Mempool" },
        { typeof(IReputationStore), "Reputation" },
        { typeof(IAddressStore), "Addresses" },
        { typeof(IWriterStore), "Writers" },
    };

    [Theory, MemberData(nameof(Stores))]
    public async Task Every_call_is_forwarded_unchanged_and_timed_under_its_name(Type store, string label)
    {
        var inner = (RecordingStore)DispatchProxy.Create(store, typeof(RecordingStore));
        var outer = typeof(StoreMetrics).GetMethod(nameof(StoreMetrics.Measure))!.MakeGenericMethod(store).Invoke(_metrics, [Enum.Parse<StoreKind>(label), inner])!;
        foreach (var method in store.GetMethods())
        {
            var timed = new List<string>();
            using var listener = Listen(timed);
            object?[] arguments = [.. method.GetParameters().Select(ArgumentFor)];
            await (Task)method.Invoke(outer, arguments)!;
            Assert.Equal(method.Name, inner.Last.Method);
            Assert.Equal(arguments, inner.Last.Arguments);
            Assert.Equal([$"store={label},operation={method.Name}"], timed);
        }
    }

    [Fact]
    public async Task A_call_returns_the_result_of_the_store()
    {
        var (inner, store) = MeasuredChain();
        inner.Result = new[] { 3, -1 };
        Assert.Same(inner.Result, await store.Locate([], CancellationToken.None));
    }

    [Fact]
    public async Task A_failed_call_throws_the_stores_own_exception_and_is_counted()
    {
        var (inner, store) = MeasuredChain();
        inner.Failure = new StorageException("the disk is full");
        Assert.Same(inner.Failure, await Assert.ThrowsAsync<StorageException>(() => store.ReadTip(CancellationToken.None)));
        Assert.Equal(1, ShownMetrics.Of(_meters).Find("bloom.store.errors", "store=Chain"));

        inner.Failure = new OperationCanceledException();   // the caller gave up: not a failure of the store
        await Assert.ThrowsAsync<OperationCanceledException>(() => store.ReadTip(CancellationToken.None));
        Assert.Equal(1, ShownMetrics.Of(_meters).Find("bloom.store.errors", "store=Chain"));
        Assert.Equal(0, ShownMetrics.Of(_meters).Find("bloom.store.errors", "store=Coins"));
    }

    [Fact]
    public async Task An_exception_thrown_before_the_first_await_keeps_its_type_and_stack()
    {
        var (inner, store) = MeasuredChain();
        inner.Failure = new InvalidOperationException("an append needs a block");
        inner.ThrowsAtOnce = true;
        var thrown = await Assert.ThrowsAsync<InvalidOperationException>(() => store.Append(null, [], CancellationToken.None));
        Assert.Same(inner.Failure, thrown);
        Assert.Contains(nameof(RecordingStore), thrown.StackTrace, StringComparison.Ordinal);
    }

    public void Dispose() => _meters.Dispose();

    private (RecordingStore Inner, IChainStore Store) MeasuredChain()
    {
        var chain = DispatchProxy.Create<IChainStore, RecordingStore>();
        return ((RecordingStore)(object)chain, _metrics.Measure(StoreKind.Chain, chain));
    }

    private MeterListener Listen(List<string> timed)
    {
        var meter = _meters.Create(new MeterOptions("BloomCoin"));
        var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, reading) =>
        {
            if (instrument.Meter == meter) reading.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, _, labels, _) => timed.Add(string.Join(',', labels.ToArray().Select(label => $"{label.Key}={label.Value}"))));
        listener.Start();
        return listener;
    }

    private static object? ArgumentFor(ParameterInfo parameter) =>
        parameter.ParameterType == typeof(int) ? 7 : parameter.ParameterType.IsValueType ? Activator.CreateInstance(parameter.ParameterType) : null;
}

/// <summary>Implements any store: records the last call, and returns <see cref="Result"/> or fails.</summary>
public class RecordingStore : DispatchProxy
{
    public (string Method, object?[] Arguments) Last { get; private set; }

    /// <summary>The result of every call; null for the default value of the method's type.</summary>
    public object? Result { get; set; }

    public Exception? Failure { get; set; }

    /// <summary>Whether a failing call throws <see cref="Failure"/> instead of returning a failed task.</summary>
    public bool ThrowsAtOnce { get; set; }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        Last = (targetMethod!.Name, args!);
        if (ThrowsAtOnce) throw Failure!;
        var type = targetMethod.ReturnType.IsGenericType ? targetMethod.ReturnType.GetGenericArguments()[0] : typeof(bool);
        var result = Result ?? (type.IsValueType ? Activator.CreateInstance(type) : null);
        var (name, argument) = Failure is null ? (nameof(Task.FromResult), result) : (nameof(Task.FromException), Failure);
        return typeof(Task).GetMethods().Single(method => method.Name == name && method.IsGenericMethod).MakeGenericMethod(type).Invoke(null, [argument]);
    }
}
