using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;

namespace BloomCoin.Client;

/// <summary>Lists the node's silos and gateways.</summary>
public interface ISilosClient
{
    /// <summary>Returns the active silos, ordered by name. Values that a silo does not report in time are null.</summary>
    Task<IReadOnlyList<SiloView>> List(CancellationToken cancellation = default);

    /// <summary>Returns the connections and traffic of each gateway, ordered by name. A gateway that does not answer is omitted.</summary>
    Task<IReadOnlyList<GatewayLoad>> ListGateways(CancellationToken cancellation = default);
}

/// <summary>A silo of the node.</summary>
/// <param name="Name">The silo's name, as in <see cref="GatewayLoad.Gateway"/> and <see cref="PeerView.Gateway"/>.</param>
/// <param name="Address">The address at which other silos connect, as address:port.</param>
/// <param name="Started">The time at which it started.</param>
/// <param name="Activations">The number of active grains.</param>
/// <param name="Processor">The processor usage of its machine, [0, 1].</param>
/// <param name="Memory">The memory in use, in bytes.</param>
public sealed record SiloView(string Name, string Address, DateTimeOffset Started, int? Activations, double? Processor, long? Memory);

/// <inheritdoc cref="ISilosClient"/>
internal sealed class SilosClient(IGrainFactory grains, NodeCalls calls, TimeProvider time) : ISilosClient
{
    /// <summary>How long to wait for the figures of one silo, which may have stopped a moment ago.</summary>
    private static readonly TimeSpan FiguresTimeout = TimeSpan.FromSeconds(1);

    private IManagementGrain Management => grains.GetGrain<IManagementGrain>(0);

    public async Task<IReadOnlyList<SiloView>> List(CancellationToken cancellation = default)
    {
        var silos = await calls.Retry(ListActive, cancellation);
        var views = await Task.WhenAll(silos.Select(silo => View(silo, cancellation)));
        return [.. views.OrderBy(silo => silo.Name, StringComparer.Ordinal)];
    }

    public async Task<IReadOnlyList<GatewayLoad>> ListGateways(CancellationToken cancellation = default) =>
        await calls.Retry(() => grains.GetGrain<IPeersGrain>(0).GetLoads(), cancellation);

    /// <summary>Asks the silos. Those of version 0.2.0 and older do not answer, so Orleans reads the list from the database.</summary>
    private async Task<ActiveSilo[]> ListActive()
    {
        if (OptionalGrain.OrNull(() => grains.GetGrain<ISilosGrain>(0)) is { } silos) return await silos.List();
        return Array.ConvertAll(
            await Management.GetDetailedHosts(onlyActive: true),
            silo => new ActiveSilo(silo.SiloAddress, silo.SiloName, new DateTimeOffset(DateTime.SpecifyKind(silo.StartTime, DateTimeKind.Utc))));
    }

    private async Task<SiloView> View(ActiveSilo silo, CancellationToken cancellation)
    {
        var statistics = await Statistics(silo.Address, cancellation);
        var machine = statistics?.EnvironmentStatistics;
        return new SiloView(
            silo.Name,
            silo.Address.Endpoint.ToString(),
            silo.Started,
            statistics?.ActivationCount,
            machine?.FilteredCpuUsagePercentage / 100,
            machine?.FilteredMemoryUsageBytes);
    }

    /// <summary>Returns null for a silo that does not answer, so that the others are still listed.</summary>
    private async Task<SiloRuntimeStatistics?> Statistics(SiloAddress silo, CancellationToken cancellation)
    {
        try
        {
            return (await Management.GetRuntimeStatistics([silo], cancellation).WaitAsync(FiguresTimeout, time, cancellation)) is [var one] ? one : null;
        }
        catch (Exception failure) when (NodeCalls.IsTransient(failure))
        {
            return null;
        }
    }
}

/// <summary>Queries the state of the block download.</summary>
public interface ISyncClient
{
    /// <summary>Returns the progress of the block download from the node's peers.</summary>
    Task<SyncStatus> GetStatus(CancellationToken cancellation = default);
}

/// <inheritdoc cref="ISyncClient"/>
internal sealed class SyncClient(IGrainFactory grains, NodeCalls calls) : ISyncClient
{
    public Task<SyncStatus> GetStatus(CancellationToken cancellation = default) => calls.Retry(() => grains.GetGrain<ISyncGrain>(0).GetStatus(), cancellation);
}
