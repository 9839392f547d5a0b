using BloomCoin.Abstractions;
using BloomCoin.Grains.Access;
using BloomCoin.Grains.Hosting;
using Orleans.Concurrency;
using Orleans.Runtime.MembershipService.SiloMetadata;

namespace BloomCoin.Grains.Workers;

/// <inheritdoc cref="ISilosGrain"/>
[StatelessWorker(1)]   // answers from memory, so more activations would gain nothing
internal sealed class SilosGrain(IClusterMembershipService membership, ISiloMetadataCache metadata, ClientNetwork network)
    : Grain, ISilosGrain
{
    /// <summary>The zero of <see cref="SiloAddress.Generation"/>, which counts the seconds until a silo started.</summary>
    private static readonly DateTimeOffset FirstGeneration = new(2022, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public Task<ActiveSilo[]> List() => Task.FromResult<ActiveSilo[]>(
    [
        .. from silo in membership.CurrentSnapshot.Members.Values
           where silo.Status == SiloStatus.Active
           select new ActiveSilo(silo.SiloAddress, silo.Name, FirstGeneration.AddSeconds(silo.SiloAddress.Generation))
           {
               Roles = metadata.RolesOf(silo.SiloAddress)?.ToString(),
           },
    ]);

    public Task<SiloNetwork> GetNetwork() => Task.FromResult(network.Own with { Members = [.. membership.CurrentSnapshot.Members.Keys] });
}
