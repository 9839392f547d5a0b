using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Sync;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;

namespace BloomCoin.Grains.Tests.Chain;

/// <summary>The Chain and Sync grains of a sealer call each other. Orleans starts and ends them when silos join or leave.</summary>
/// <remarks>The clock stands still, and calls time out only after a hang, so neither a timer nor a retry resolves a deadlock.</remarks>
[Trait("Needs", "Time")]
public sealed class ActivationTests : IAsyncLifetime, IConfigureGrainContextProvider, IConfigureGrainContext
{
    private static readonly DeactivationReason Duplicate = new(DeactivationReasonCode.DuplicateActivation, "activated elsewhere");

    private readonly ConcurrentDictionary<string, IGrainContext> _activations = [];
    private ChainCluster _cluster = null!;

    private ISyncGrain Sync => _cluster.Grains.GetGrain<ISyncGrain>(0);

    public async ValueTask InitializeAsync()
    {
        var network = Owner.NetworkOf(new Owner("miner")).Definition!;
        network = network with { Changes = [new SealerChange(21, network.Sealers) { Quorum = 1 }] };
        _cluster = await ChainCluster.StartFunded(network: ChainParameters.Sealed(network));
    }

    /// <summary>A silo with a deadlock never stops.</summary>
    public async ValueTask DisposeAsync() => await Task.Run(() => _cluster.DisposeAsync().AsTask()).WaitAsync(Eventually.Limit);

    [Fact]
    public async Task Grains_that_call_each_other_while_they_start_both_answer()
    {
        using var bothCall = new CountdownEvent(2);
        var callers = new ConcurrentDictionary<string, bool>();
        await Restart(silo => silo.AddOutgoingGrainCallFilter(call =>
        {
            if (call.MethodName is nameof(ISyncFeed.GetNews) or nameof(IChainGrain.GetEnd)
                && NameOf(call.SourceContext) is "chain" or "sync" && callers.TryAdd(NameOf(call.SourceContext), true))
            {
                bothCall.Signal();
                bothCall.Wait(Eventually.Limit);
            }

            return call.Invoke();
        }));

        await Task.WhenAll(_cluster.Chain.GetTip(), Sync.GetStatus());

        Assert.True(bothCall.IsSet);
    }

    [Fact]
    public async Task Grains_that_end_while_they_call_each_other_are_soon_replaced()
    {
        TaskCompletionSource chainCalls = new(), syncCalls = new(), haveEnded = new();
        await Restart(silo => silo.AddOutgoingGrainCallFilter(async call =>
        {
            var caller = (NameOf(call.SourceContext), call.MethodName) switch
            {
                ("chain", nameof(ISyncFeed.GetNews)) => chainCalls,
                ("sync", nameof(IChainGrain.GetEnd)) => syncCalls,
                _ => null,
            };
            if (caller?.TrySetResult() == true) await haveEnded.Task;
            await call.Invoke();
        }));
        await _cluster.Chain.GetTip();
        await chainCalls.Task.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);
        var status = Sync.GetStatus();
        await syncCalls.Task.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);

        foreach (var grain in (string[])["chain", "sync"]) _activations[grain].Deactivate(Duplicate, CancellationToken.None);
        haveEnded.SetResult();

        Assert.Equal(20, (await status).Height);
    }

    [Fact]   // the silo would report that tip for ever, while the chain grows on another silo
    public async Task A_chain_that_is_ended_while_it_starts_leaves_no_tip_behind()
    {
        await Restart(answer: method =>
        {
            if (method == nameof(IVoteStore.ReadState)) _activations["chain"].Deactivate(Duplicate, CancellationToken.None);
            return null;
        });

        await Assert.ThrowsAnyAsync<OrleansException>(_cluster.Chain.GetTip);

        await Eventually.True("the silo has no tip of its own", () => _cluster.Local.End is null);
    }

    [Fact]   // after an upgrade that takes minutes, during which other silos join and leave
    public async Task A_chain_that_completes_the_history_of_addresses_can_be_replaced()
    {
        var steps = 0;
        await Restart(answer: method => method == nameof(ICoinStore.ExtendHistory) ? Task.Run(() => ++steps < 0) : null);
        await _cluster.Chain.GetTip();
        await Eventually.True("the history is being extended", () => steps > 10);

        _activations["chain"].Deactivate(Duplicate, CancellationToken.None);

        Assert.Equal(20, (await _cluster.Chain.GetTip()).Height);
    }

    bool IConfigureGrainContextProvider.TryGetConfigurator(
        GrainType grainType, GrainProperties properties, [NotNullWhen(true)] out IConfigureGrainContext? configurator) =>
        (configurator = $"{grainType}" is "chain" or "sync" ? this : null) is not null;

    /// <summary>Delays the start until the first call waits, as a busy processor does.</summary>
    void IConfigureGrainContext.Configure(IGrainContext context)
    {
        _activations[NameOf(context)] = context;
        var waiting = context.GetType().GetProperty("WaitingCount")!;
        context.Scheduler.QueueAction(() => SpinWait.SpinUntil(() => waiting.GetValue(context) is > 0, Eventually.Limit));
    }

    private static string NameOf(IGrainContext? activation) => $"{activation?.GrainId.Type}";

    /// <param name="adjust">Changes the services of the silo.</param>
    /// <param name="answer">Gets the name of each called method of the store, and returns its result; null for the store's own.</param>
    private Task Restart(Action<ISiloBuilder>? adjust = null, Func<string, object?>? answer = null) => _cluster.Restart(silo =>
    {
        // It would start the chain before the test does, and its open call would keep an ended activation alive until the clock moves.
        silo.Services.Remove(silo.Services.Single(service => service.ImplementationType == typeof(AmendmentFollower)));
        silo.Services.AddSingleton<IConfigureGrainContextProvider>(this);
        ImmediateStore.Replace<IChainStore>(silo.Services, answer);
        ImmediateStore.Replace<ICoinStore>(silo.Services, answer);
        ImmediateStore.Replace<IVoteStore>(silo.Services, answer);
        adjust?.Invoke(silo);
    });
}

/// <summary>A store whose tasks are complete at once, as Npgsql's are when the server's answer has arrived already.</summary>
public class ImmediateStore : ReplaceableStore
{
    private Func<string, object?>? _answer;

    public static void Replace<TStore>(IServiceCollection services, Func<string, object?>? answer)
        where TStore : class
    {
        var store = Create<TStore, ImmediateStore>();
        var proxy = (ImmediateStore)(object)store;
        (proxy.Target, proxy._answer) = (services.Last(service => service.ServiceType == typeof(TStore)).ImplementationInstance, answer);
        services.AddSingleton(store);
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (_answer?.Invoke(targetMethod!.Name) is { } answer) return answer;
        var result = Task.Run(() => base.Invoke(targetMethod, args)).Result;
        (result as IAsyncResult)?.AsyncWaitHandle.WaitOne();
        return result;
    }
}
