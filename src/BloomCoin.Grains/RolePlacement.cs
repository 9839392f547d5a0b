using System.Diagnostics.Metrics;
using BloomCoin.Peering;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Placement;
using Orleans.Runtime.MembershipService.SiloMetadata;
using Orleans.Runtime.Placement;

namespace BloomCoin.Grains;

/// <summary>The roles of a silo.</summary>
[Flags]
public enum SiloRoles
{
    /// <summary>Holds the sockets of peers. Hosts stateless workers and the grains of its peers, but no other state.</summary>
    Gateway = 1,

    /// <summary>Hosts the grains that hold state.</summary>
    Compute = 2,

    /// <summary>Both roles: a node in one process.</summary>
    All = Gateway | Compute,
}

/// <summary>Places the activations of a grain on silos with the compute role only.</summary>
/// <remarks>Orleans' own metadata filter is not usable here: it compares with the silo of the caller, which is usually a gateway.</remarks>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class OnComputeAttribute() : PlacementFilterAttribute(new ComputeFilter());

/// <inheritdoc cref="OnComputeAttribute"/>
internal sealed class ComputeFilter() : PlacementFilterStrategy(order: 0)
{
    public override void AdditionalInitialize(GrainProperties properties)
    {
    }
}

/// <summary>Selects the live silos that are known to have the compute role. If there are none, the call fails and the caller repeats it.</summary>
internal sealed class ComputeFilterDirector(ISiloMetadataCache metadata) : IPlacementFilterDirector
{
    public IEnumerable<SiloAddress> Filter(PlacementFilterStrategy filterStrategy, PlacementTarget target, IEnumerable<SiloAddress> silos) =>
        silos.Where(silo => metadata.HasRole(silo, SiloRoles.Compute));
}

/// <summary>Publishes the roles of a silo as Orleans silo metadata, which the other silos request when it joins.</summary>
internal static class RoleMetadata
{
    private const string Key = "bloom.roles";

    public static ISiloBuilder UseRoles(this ISiloBuilder silo, SiloRoles roles)
    {
        silo.UseSiloMetadata(new Dictionary<string, string>(StringComparer.Ordinal) { [Key] = $"{roles}" });
        silo.Services.AddPlacementFilter<ComputeFilter, ComputeFilterDirector>(ServiceLifetime.Singleton);
        return silo;
    }

    /// <summary>
    /// Returns whether a silo is known to have a role. False for a silo that has just joined and whose metadata has not arrived yet.
    /// </summary>
    public static bool HasRole(this ISiloMetadataCache cache, SiloAddress silo, SiloRoles role) =>
        cache.RolesOf(silo)?.HasFlag(role) == true;

    /// <summary>Returns the roles of a silo; null until its metadata has arrived.</summary>
    public static SiloRoles? RolesOf(this ISiloMetadataCache cache, SiloAddress silo) =>
        cache.GetSiloMetadata(silo).Metadata.TryGetValue(Key, out var text) && Enum.TryParse<SiloRoles>(text, out var roles) ? roles : null;
}

/// <summary>The metrics of the cluster's membership, as this silo sees it.</summary>
internal sealed class ClusterMetrics
{
    public ClusterMetrics(IMeterFactory meters, ISiloStatusOracle silos, ISiloMetadataCache metadata) => meters.CreateBloomMeter().CreateObservableGauge(
        "bloom.cluster.silos",
        () =>
        {
            var active = silos.GetApproximateSiloStatuses(onlyActive: true).Keys.ToLookup(silo => metadata.RolesOf(silo));
            return Enum.GetValues<SiloRoles>().Select(roles => new Measurement<int>(active[roles].Count(), new KeyValuePair<string, object?>("roles", roles.ToString())));
        },
        "{silo}",
        "Live silos as this one sees them, by role.");
}
