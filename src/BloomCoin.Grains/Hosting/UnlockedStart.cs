using System.Diagnostics.CodeAnalysis;
using Orleans.Metadata;

namespace BloomCoin.Grains.Hosting;

/// <summary>Makes each activation yield once before the grain's own code runs.</summary>
/// <remarks>
/// Orleans 10.4 holds the lock of a new activation until its first incomplete task, which can be as late as a grain call in its first
/// request or timer. A call on the same silo needs the lock of its target. Two grains that start together and call each other, as Chain
/// and Sync do, would therefore deadlock, and no time limit ends that.
/// </remarks>
internal sealed class UnlockedStart : IConfigureGrainContextProvider, IConfigureGrainContext, ILifecycleObserver
{
    /// <remarks>Stateless workers have no lifecycle to join, and a call reaches them without their lock.</remarks>
    public bool TryGetConfigurator(
        GrainType grainType, GrainProperties properties, [NotNullWhen(true)] out IConfigureGrainContext? configurator)
    {
        var placement = properties.Properties.GetValueOrDefault(WellKnownGrainTypeProperties.PlacementStrategy);
        configurator = placement == "StatelessWorkerPlacement" ? null : this;
        return configurator is not null;
    }

    public void Configure(IGrainContext context) =>
        context.ObservableLifecycle.Subscribe(nameof(UnlockedStart), GrainLifecycleStage.First, this);

    public async Task OnStart(CancellationToken cancellationToken = default) => await Task.Yield();

    public Task OnStop(CancellationToken cancellationToken = default) => Task.CompletedTask;
}
