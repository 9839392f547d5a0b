using System.Collections.Concurrent;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>Counts the calls to a cluster's grains by interface, and can delay them.</summary>
internal sealed class GrainCalls : IIncomingGrainCallFilter
{
    private readonly ConcurrentDictionary<Type, int> _counts = new();
    private readonly ConcurrentDictionary<Type, Task> _holds = new();

    public int Of<TGrain>() where TGrain : IGrain => _counts.GetValueOrDefault(typeof(TGrain));

    /// <summary>Delays the calls of an interface until a task has ended.</summary>
    public void Hold<TGrain>(Task until) where TGrain : IGrain => _holds[typeof(TGrain)] = until;

    public async Task Invoke(IIncomingGrainCallContext context)
    {
        if (context.InterfaceMethod.DeclaringType is { } called)
        {
            _counts.AddOrUpdate(called, 1, (_, count) => count + 1);
            await _holds.GetValueOrDefault(called, Task.CompletedTask);
        }

        await context.Invoke();
    }
}
