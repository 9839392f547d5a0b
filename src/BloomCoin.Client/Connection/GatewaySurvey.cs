using Microsoft.Extensions.DependencyInjection;
using Orleans.Messaging;

namespace BloomCoin.Client.Connection;

/// <summary>Connects to every listed gateway, so that the guard knows them all, and refuses all calls during a conflict.</summary>
/// <remarks>Orleans starts with the first gateway that answers, and may never again dial one that was down.</remarks>
/// <param name="guard">Learns the network of each new connection.</param>
/// <param name="orleans">The services of the Orleans client.</param>
internal sealed class GatewaySurvey(NetworkGuard guard, IServiceProvider orleans)
    : ILifecycleParticipant<IClusterClientLifecycle>, IOutgoingGrainCallFilter, IDisposable
{
    /// <summary>Orleans has no public way to dial a given gateway. Without this type, a gateway is checked at its first call.</summary>
    private static readonly Type? Connections =
        typeof(IGatewayListProvider).Assembly.GetType("Orleans.Runtime.Messaging.ConnectionManager");

    private readonly PeriodicTimer _timer = new(TimeSpan.FromSeconds(10), TimeProvider.System);
    private readonly TaskCompletionSource _firstSurvey = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Participate(IClusterClientLifecycle lifecycle) =>
        lifecycle.Subscribe<GatewaySurvey>(ServiceLifecycleStage.First, Start, _ =>
        {
            Dispose();
            return Task.CompletedTask;
        });

    public Task Invoke(IOutgoingGrainCallContext context) =>
        SystemTargetGrainId.TryParse(context.TargetId, out var target) ? CallForOrleans(context, target) : Call(context);

    public void Dispose()
    {
        _timer.Dispose();
        _firstSurvey.TrySetResult();
    }

    /// <summary>Passes Orleans' own calls, without which its start never ends.</summary>
    private async Task CallForOrleans(IOutgoingGrainCallContext context, SystemTargetGrainId target)
    {
        // Orleans would ask a refused gateway for its grains through another gateway, and wait for the whole timeout of a call.
        if (context.InterfaceMethod.DeclaringType!.Name == "IClusterManifestSystemTarget") await Dial(target.GetSiloAddress());
        await context.Invoke();
    }

    private async Task Call(IOutgoingGrainCallContext context)
    {
        await _firstSurvey.Task;
        guard.ThrowIfConflict();
        try
        {
            await context.Invoke();
        }
        catch (Exception lost) when (NodeCalls.IsTransient(lost) && guard.Conflict is { } conflict)
        {
            throw new NodeUnreachableException(conflict, lost);
        }
    }

    private async Task Start(CancellationToken cancellation)
    {
        await Survey().WaitAsync(cancellation);
        _firstSurvey.TrySetResult();
        var waitsForNode = orleans.GetService<IClientConnectionRetryFilter>() is SeparateConnection;
        if (!waitsForNode) guard.ThrowIfConflict();
        Repeat().Ignore();
    }

    private async Task Repeat()
    {
        while (await _timer.WaitForNextTickAsync()) await Survey();
    }

    /// <summary>Never fails: Orleans reports a list or a gateway that does not answer.</summary>
    private async Task Survey() => await DialAll().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task DialAll()
    {
        var listed = await orleans.GetRequiredService<IGatewayListProvider>().GetGateways();
        var gateways = listed.Select(gateway => gateway.ToGatewayAddress()).OfType<SiloAddress>().ToList();
        guard.KeepOnly(gateways.Select(gateway => gateway.Endpoint));
        await Task.WhenAll(gateways.Select(Dial));
    }

    /// <summary>Completes at once for a gateway that has a connection.</summary>
    private Task Dial(SiloAddress gateway) =>
        Connections?.GetMethod("GetConnection")?.Invoke(orleans.GetRequiredService(Connections), [gateway]) is { } connecting
            ? (Task)connecting.GetType().GetMethod(nameof(ValueTask.AsTask))!.Invoke(connecting, null)!
            : Task.CompletedTask;
}
