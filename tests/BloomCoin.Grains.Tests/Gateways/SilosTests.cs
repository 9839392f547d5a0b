using BloomCoin.Abstractions;
using BloomCoin.Grains.Tests.Support;

namespace BloomCoin.Grains.Tests.Gateways;

/// <summary>The list of silos, which comes from memory and must say the same as Orleans' membership table.</summary>
[Trait("Needs", "Time")]
public sealed class SilosTests
{
    [Fact]
    public async Task The_silos_know_each_other_without_the_membership_table()
    {
        await using var cluster = await ChainCluster.Start(count: 2);
        var table = (await cluster.Grains.GetGrain<IManagementGrain>(0).GetDetailedHosts(onlyActive: true)).OrderBy(silo => silo.SiloName).ToList();
        var known = (await cluster.Grains.GetGrain<ISilosGrain>(0).List()).OrderBy(silo => silo.Name).ToList();

        Assert.Equal(table.Select(silo => (silo.SiloAddress, silo.SiloName)), known.Select(silo => (silo.Address, silo.Name)));
        // Silos that start in one process within a second are numbered as if they had started in the seconds after it.
        foreach (var (silo, entry) in known.Zip(table))
            Assert.InRange(silo.Started.UtcDateTime, entry.StartTime.AddMinutes(-1), entry.StartTime.AddHours(1));
    }
}
