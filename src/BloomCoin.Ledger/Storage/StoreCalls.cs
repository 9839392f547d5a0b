using System.Data.Common;
using System.Reflection;

namespace BloomCoin.Ledger.Storage;

/// <summary>Finds the node's own calls of the database that keep failing or waiting, whatever the cause. Thread-safe.</summary>
/// <remarks>Time is counted in calls of <see cref="Check"/>, so that a pause of the process does not count as a wait.</remarks>
public sealed class StoreCalls
{
    /// <summary>The checks for which an operation may fail or wait, and after which one that nobody repeats is forgotten.</summary>
    internal const int Tolerated = 3, Remembered = 15;

    private readonly Lock _lock = new();
    private readonly LinkedList<(Operation Operation, long Since)> _running = [];
    private readonly Dictionary<Operation, (long Since, long Last, string Cause)> _failing = [];
    private long _checks;

    /// <summary>The damage that a call or a backup has found since the process started; null if none has.</summary>
    public string? Damage { get; set; }

    /// <summary>Returns an object that forwards all calls to <paramref name="store"/>, and tracks them.</summary>
    public TStore Watch<TStore>(string name, TStore store)
        where TStore : class
    {
        var watched = DispatchProxy.Create<TStore, WatchedStore>();
        ((WatchedStore)(object)watched).Target = (store, name, this);
        return watched;
    }

    /// <summary>Describes an operation that has failed or waited for several checks; null if there is none.</summary>
    public string? Check()
    {
        using var locked = _lock.EnterScope();
        _checks++;
        foreach (var (operation, (since, last, cause)) in _failing)
        {
            if (_checks - last > Remembered) _failing.Remove(operation);
            else if (last - since >= Tolerated) return $"{operation} keeps failing: {cause}";
        }

        return _running.First?.Value is { } oldest && _checks - oldest.Since > Tolerated
            ? $"{oldest.Operation} keeps waiting for the database"
            : null;
    }

    /// <summary>Forgets the failures so far, because an outage of the whole database explains them.</summary>
    public void Forget()
    {
        lock (_lock) _failing.Clear();
    }

    /// <summary>Records how a call ends. Of a query of a client or a peer, only damage counts. Never fails.</summary>
    internal async Task Track(string store, string method, Task call)
    {
        var operation = new Operation(store, method);
        LinkedListNode<(Operation, long Since)>? own = null;
        if (!ReaderQueue.IsReader && method != nameof(IChainStore.ProbeWrite))
        {
            lock (_lock) own = _running.AddLast((operation, _checks));
        }

        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var failure = call.Exception?.InnerException;
        if (failure is ChainStoreException { IsDamage: true }) Damage ??= failure.Message;
        if (own is null) return;

        using var locked = _lock.EnterScope();
        _running.Remove(own);
        if (call.IsCompletedSuccessfully) _failing.Remove(operation);
        if (failure is not (ChainStoreException or DbException)) return;
        _failing[operation] = (_failing.TryGetValue(operation, out var before) ? before.Since : own.Value.Since, _checks, failure.Message);
    }

    private readonly record struct Operation(string Store, string Method)
    {
        public override string ToString() => $"{Store}.{Method}";
    }
}

/// <summary>The proxy of <see cref="StoreCalls.Watch"/>. Not sealed, because <see cref="DispatchProxy"/> derives from it.</summary>
internal class WatchedStore : DispatchProxy
{
    public (object Store, string Name, StoreCalls Calls) Target { get; set; }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var result = targetMethod!.Invoke(Target.Store, BindingFlags.DoNotWrapExceptions, null, args, null);
        if (result is Task call) _ = Target.Calls.Track(Target.Name, targetMethod.Name, call);
        return result;
    }
}
