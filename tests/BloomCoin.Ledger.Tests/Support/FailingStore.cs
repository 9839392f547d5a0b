using System.Collections.Concurrent;
using System.Reflection;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>A real store whose writes fail on request, before or after their commit, as after the loss of a database.</summary>
public class FailingStore : DispatchProxy
{
    private FailingStore? _switch;
    private object? _store;

    /// <summary>Makes writes fail without a commit.</summary>
    public bool IsBroken { get; set; }

    /// <summary>Makes writes fail after their commit, as when the connection is lost before the acknowledgement.</summary>
    public bool LosesAnswers { get; set; }

    /// <summary>Writes begin when this task has completed. If it fails, they fail too, however late they arrive.</summary>
    public Task Held { get; set; } = Task.CompletedTask;

    /// <summary>The stores that have taken over after a failover; none before it.</summary>
    public IReadOnlyList<object> Standby { get; set; } = [];

    /// <summary>What happens before the next call of a method that returns bytes, by its name.</summary>
    public ConcurrentDictionary<string, Func<Task>> Before { get; } = new();

    /// <summary>The names of the called methods.</summary>
    public ConcurrentQueue<string> Calls { get; } = new();

    /// <summary>Receives the name of each called method, in the context of the caller.</summary>
    public Action<string>? OnCall { get; init; }

    /// <summary>Returns a store that fails as this object says.</summary>
    public T Around<T>(T store)
        where T : class
    {
        var proxy = Create<T, FailingStore>();
        var self = (FailingStore)(object)proxy;
        (self._store, self._switch) = (store, this);
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        _switch!.Calls.Enqueue(targetMethod!.Name);
        _switch.OnCall?.Invoke(targetMethod.Name);
        if (_switch.Before.TryRemove(targetMethod.Name, out var before)) return After(before, targetMethod, args);
        var isWrite = targetMethod.Name is nameof(IChainStore.Append) or nameof(IChainStore.StoreBranch) or nameof(IChainStore.Reorganise);
        if (isWrite && _switch.IsBroken) throw WentAway();
        if (targetMethod.Name == nameof(IChainStore.Append) && !_switch.Held.IsCompletedSuccessfully) return Hold(targetMethod, args);
        var result = targetMethod.Invoke(StoreOf(targetMethod), args);
        return !isWrite || !_switch.LosesAnswers ? result : result switch
        {
            Task<bool> append => Lose(append),
            Task<int?> reorganise => Lose(reorganise),
            _ => LoseAny((Task)result!),
        };
    }

    private object? StoreOf(MethodInfo method) => _switch!.Standby.FirstOrDefault(method.DeclaringType!.IsInstanceOfType) ?? _store;

    private async Task<byte[]> After(Func<Task> before, MethodInfo read, object?[]? args)
    {
        await Task.Run(before);
        return await (Task<byte[]>)read.Invoke(StoreOf(read), args)!;
    }

    private async Task<bool> Hold(MethodInfo append, object?[]? args)
    {
        await _switch!.Held;
        return await (Task<bool>)append.Invoke(StoreOf(append), args)!;
    }

    private static async Task<T> Lose<T>(Task<T> write)
    {
        await write;
        throw WentAway();
    }

    private static async Task LoseAny(Task write)
    {
        await write;
        throw WentAway();
    }

    private static ChainStoreException WentAway() => new("the database went away", isTransient: true, new IOException());
}
