using BloomCoin.Abstractions;
using BloomCoin.Grains.Health;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Grains.Tests.Placement;

/// <summary>A cluster that only reads becomes a sealer: for a while, only its youngest silo has the key.</summary>
[Trait("Needs", "Time")]
public sealed class SealerKeyRolloutTests
{
    [Fact]
    public async Task The_grains_that_need_the_key_go_to_its_silo_and_a_rollout_that_never_ends_is_reported()
    {
        using var key = PrivateKey.Generate();
        await using var cluster = await ChainCluster.Start();
        var (old, management) = (cluster.Silos.Single(), cluster.Grains.GetGrain<IManagementGrain>(0));
        var miner = cluster.Grains.GetGrain<IMinerGrain>(MinerName.Of(0));
        await miner.Stop();   // activates it on the silo without a key

        var keyed = await cluster.Add(key);
        Assert.Contains("no key", (await Assert.ThrowsAsync<InvalidOperationException>(miner.Mine)).Message, StringComparison.Ordinal);
        await miner.Stop();   // after GetState, the new activation would end at once
        await cluster.Chain.GetTip();
        Assert.Equal(keyed.SiloAddress, await management.GetActivationAddress(miner));
        Assert.Equal(keyed.SiloAddress, await management.GetActivationAddress(cluster.Chain));

        Assert.Null(Difference());
        cluster.Time.Advance(SiloKeysWatch.Rollout);
        Assert.Contains($"({key.Address} at {keyed.Name}; none at {old.Name})", Difference(), StringComparison.Ordinal);
        await cluster.Stop(old);
        await Eventually.Passes(() => Assert.Null(Difference()));

        string? Difference()
        {
            keyed.ServiceProvider.GetServices<IHostedService>().OfType<SiloKeysWatch>().Single().Check();
            var conditions = keyed.ServiceProvider.GetRequiredService<SiloConditions>().Active;
            return conditions.SingleOrDefault(condition => condition.Kind == ConditionKind.SiloKeysDiffer)?.Text;
        }
    }
}
