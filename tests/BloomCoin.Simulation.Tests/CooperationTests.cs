using BloomCoin.Simulation.Cooperation;

namespace BloomCoin.Simulation.Tests;

/// <summary>Miners that share phases against miners that do not (docs/internals/simulation.md). The seed is fixed, so the limits hold on every machine.</summary>
[Trait("Needs", "Time"), Trait("Part", "Shipping")]
public sealed class CooperationTests
{
    private const int Seed = 1;

    [Fact]
    public void Miners_that_share_win_most_blocks_also_beside_nodes_that_send_false_phases() =>
        Assert.InRange(new CooperationSetting(50, new(), 0.2).Run(50, Seed).Share, 0.85, 1);

    [Fact]   // the interval of the original design
    public void Sharing_every_ten_seconds_gains_little() =>
        Assert.InRange(new CooperationSetting(20, new() { GossipInterval = TimeSpan.FromSeconds(10) }).Run(50, Seed).Share, 0.3, 0.8);
}
