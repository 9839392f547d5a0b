using BloomCoin.Abstractions;
using BloomCoin.Grains.Tests.Support;

namespace BloomCoin.Grains.Tests;

public sealed class SteadyClockTests
{
    /// <summary>More than the 15 minutes after which Orleans deactivates an idle grain.</summary>
    private static readonly TimeSpan Correction = TimeSpan.FromHours(-1);

    [Fact]
    public async Task Grains_are_activated_after_the_clock_was_set_back_by_an_hour()
    {
        await using var cluster = await ChainCluster.Start();
        cluster.Time.Error = Correction;
        Assert.Null((await cluster.Grains.GetGrain<IReputationGrain>("ip:20.0.0.1").GetReputation()).Ban);
    }
}
