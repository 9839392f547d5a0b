using BloomCoin.Chain;
using BloomCoin.Grains.Access;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Placement;
using Orleans.Runtime.MembershipService.SiloMetadata;
using Orleans.Runtime.Placement;

namespace BloomCoin.Grains.Hosting;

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
/// <remarks>
/// Chain, Mempool and Miner start on the oldest of them, so that they hand each other blocks in memory. So do Sync and EventLog, so that a
/// payment depends on no other compute silo. A silo that joins is younger, and when the oldest ends, all move to the next one. They also
/// work apart, as they may be after an upgrade. While only some silos have the sealer's key, as in the rollout that adds it, the oldest of
/// those is chosen: blocks and votes need the key.
/// </remarks>
internal sealed class ComputeFilterDirector(ISiloMetadataCache metadata) : IPlacementFilterDirector
{
    private static readonly GrainType[] Together = Array.ConvertAll(["chain", "mempool", "miner", "sync", "eventlog"], GrainType.Create);

    public IEnumerable<SiloAddress> Filter(PlacementFilterStrategy filterStrategy, PlacementTarget target, IEnumerable<SiloAddress> silos)
    {
        SingletonKeys.Check(target.GrainIdentity);
        var compute = silos.Where(silo => metadata.HasRole(silo, SiloRoles.Compute));
        return Together.Contains(target.GrainIdentity.Type)
            ? compute.OrderByDescending(metadata.HasSealerKey).ThenBy(silo => silo.Generation).ThenBy(silo => silo).Take(1)
            : compute;
    }
}

/// <summary>Publishes a silo's roles, sealer and shared settings as silo metadata, which the others request when it joins.</summary>
internal static class RoleMetadata
{
    private const string Key = "bloom.roles", SealerKey = "bloom.sealer", NoSealer = "none";

    public static ISiloBuilder UseRoles(
        this ISiloBuilder silo, SiloRoles roles, Hash256? sealer, IEnumerable<KeyValuePair<string, string>> shared)
    {
        silo.UseSiloMetadata(new Dictionary<string, string>(shared, StringComparer.Ordinal)
        {
            [Key] = $"{roles}",
            [SealerKey] = sealer?.ToString() ?? NoSealer,
        });
        silo.Services.AddPlacementFilter<ComputeFilter, ComputeFilterDirector>(ServiceLifetime.Singleton);
        return silo;
    }

    /// <summary>
    /// Returns whether a silo is known to have a role. False for a silo that has just joined and whose metadata has not arrived yet.
    /// </summary>
    public static bool HasRole(this ISiloMetadataCache cache, SiloAddress silo, SiloRoles role) =>
        cache.RolesOf(silo)?.HasFlag(role) == true;

    /// <summary>Returns the address with which a silo seals, or "none". Null until its metadata has arrived.</summary>
    public static string? SealerOf(this ISiloMetadataCache cache, SiloAddress silo) =>
        cache.GetSiloMetadata(silo).Metadata.GetValueOrDefault(SealerKey);

    /// <summary>Returns the shared settings of a silo; none until its metadata has arrived.</summary>
    public static IEnumerable<KeyValuePair<string, string>> SettingsOf(this ISiloMetadataCache cache, SiloAddress silo) =>
        cache.GetSiloMetadata(silo).Metadata.Where(entry => entry.Key.StartsWith("Bloom:", StringComparison.Ordinal));

    public static bool HasSealerKey(this ISiloMetadataCache cache, SiloAddress silo) => cache.SealerOf(silo) is not (null or NoSealer);

    /// <summary>Returns the roles of a silo; null until its metadata has arrived.</summary>
    public static SiloRoles? RolesOf(this ISiloMetadataCache cache, SiloAddress silo) =>
        cache.GetSiloMetadata(silo).Metadata.TryGetValue(Key, out var text) && Enum.TryParse<SiloRoles>(text, out var roles) ? roles : null;
}
