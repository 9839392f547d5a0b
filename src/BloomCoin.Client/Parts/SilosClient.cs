using System.ComponentModel;
using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;

namespace BloomCoin.Client;

/// <summary>Lists the node's silos and gateways.</summary>
public interface ISilosClient
{
    /// <summary>Returns the active silos, ordered by name. Values that a silo does not report in time are null.</summary>
    Task<IReadOnlyList<SiloView>> List(CancellationToken cancellation = default);

    /// <summary>Returns the connections and traffic of each gateway, ordered by name. A gateway that does not answer is omitted.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<IReadOnlyList<GatewayLoad>> ListGateways(CancellationToken cancellation = default);
}

/// <summary>A silo of the node.</summary>
/// <param name="Name">The silo's name, as in <see cref="GatewayLoad.Gateway"/> and <see cref="PeerView.Gateway"/>.</param>
/// <param name="Address">The address at which other silos connect, as address:port.</param>
/// <param name="Started">The time at which it started.</param>
/// <param name="Activations">The number of active grains.</param>
/// <param name="Processor">The processor usage of its machine, [0, 1].</param>
/// <param name="Memory">The memory in use, in bytes.</param>
public sealed record SiloView(string Name, string Address, DateTimeOffset Started, int? Activations, double? Processor, long? Memory)
{
    /// <summary>Gateway, Compute or All; null if they are unknown.</summary>
    public string? Roles { get; init; }

    /// <summary>The number of the node's active grains by their kind, such as Peer or PhaseHeight.</summary>
    public IReadOnlyDictionary<string, int>? Grains { get; init; }
}

/// <inheritdoc cref="ISilosClient"/>
internal sealed class SilosClient(IGrainFactory grains, NodeCalls calls, TimeProvider time) : ISilosClient
{
    /// <summary>How long to wait for the figures of one silo, which may have stopped a moment ago.</summary>
    private static readonly TimeSpan FiguresTimeout = TimeSpan.FromSeconds(1);

    private IManagementGrain Management => grains.GetGrain<IManagementGrain>(0);

    public async Task<IReadOnlyList<SiloView>> List(CancellationToken cancellation = default)
    {
        var silos = await calls.Retry(() => grains.GetGrain<ISilosGrain>(0).List(), cancellation);
        var views = await Task.WhenAll(silos.Select(silo => View(silo, cancellation)));
        return views.OrderBy(silo => silo.Name, StringComparer.Ordinal).ToArray();   // Orleans cannot send what [.. views] makes
    }

    public async Task<IReadOnlyList<GatewayLoad>> ListGateways(CancellationToken cancellation = default) =>
        await calls.Retry(() => grains.GetGrain<IPeersGrain>(0).GetLoads(), cancellation);

    /// <summary>Leaves out the figures of a silo that does not answer, so that the others are still listed.</summary>
    private async Task<SiloView> View(ActiveSilo silo, CancellationToken cancellation)
    {
        var view = new SiloView(silo.Name, silo.Address.Endpoint.ToString(), silo.Started, null, null, null) { Roles = silo.Roles };
        try
        {
            return await AddFigures(view, silo.Address, cancellation).WaitAsync(FiguresTimeout, time, cancellation);
        }
        catch (Exception failure) when (NodeCalls.IsTransient(failure))
        {
            return view;
        }
    }

    private async Task<SiloView> AddFigures(SiloView view, SiloAddress silo, CancellationToken cancellation)
    {
        if (await Management.GetRuntimeStatistics([silo], cancellation) is not [var statistics]) return view;
        var kinds = from kind in await Management.GetSimpleGrainStatistics([silo], cancellation)
                    let type = kind.GrainType.Split(',')[0]
                    where kind.ActivationCount > 0 && type.StartsWith("BloomCoin.", StringComparison.Ordinal)
                    select KeyValuePair.Create(type.Split('.')[^1].Replace("Grain", "", StringComparison.Ordinal), kind.ActivationCount);
        return view with
        {
            Activations = statistics.ActivationCount,
            Processor = statistics.EnvironmentStatistics.FilteredCpuUsagePercentage / 100,
            Memory = statistics.EnvironmentStatistics.FilteredMemoryUsageBytes,
            Grains = kinds.ToDictionary(StringComparer.Ordinal),
        };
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
