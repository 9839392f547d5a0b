using BloomCoin.Simulation.Attacks;
using BloomCoin.Simulation.Network;
using BloomCoin.Simulation.Propagation;

namespace BloomCoin.Simulation.Tests;

/// <summary>Hostile nodes in simulated networks (docs/internals/simulation.md). The seed is fixed, so the limits hold on every machine.</summary>
[Trait("Needs", "Time")]
public sealed class AttackTests
{
    private const int Seed = 1;

    /// <summary>200 nodes that nobody attacks.</summary>
    private static readonly Lazy<PropagationRun[]> Calm = new(() => new PropagationSetting(200).Run(3, Seed));

    [Theory, InlineData(Attack.Withholding, 2), InlineData(Attack.Flooding, 3), InlineData(Attack.Advertising, 2)]
    public void A_fifth_of_hostile_nodes_cannot_keep_a_block_from_honest_ones(Attack attack, double slower)
    {
        const int nodes = 200;
        var disturbed = new PropagationSetting(nodes, Attack: attack, Hostile: 0.2).Run(3, Seed);
        Assert.All(disturbed, run => Assert.Equal(nodes * 8 / 10, run.Times.Length));
        Assert.InRange(disturbed.Average(run => run.Until(0.95)), 0, slower * Calm.Value.Average(run => run.Until(0.95)));
    }

    [Fact]
    public void Withheld_transactions_reach_every_honest_node_soon() =>   // each node waits 2 s for a peer, and asks it last from then on
        Assert.All(new PropagationSetting(50, Attack: Attack.Withholding, Hostile: 0.2, IsOfPayments: true).Run(5, Seed), run => Assert.InRange(run.Until(1), 0, 15_000));

    [Theory]   // spec/wire-protocol 6.2, 7.1
    [InlineData(Attack.Withholding, 30, 60, false)]
    [InlineData(Attack.Forging, 0, 2, true)]
    public void Nodes_soon_disconnect_peers_that_break_rules_and_no_others(Attack attack, double earliest, double latest, bool isBanned)
    {
        var run = new DisconnectionSetting(attack, Nodes: 50).Run(Seed);
        Assert.InRange(new Distribution(run.Lasted).Quantile(0.5), earliest, latest);
        Assert.Equal(isBanned, run.Banned > 1);
        Assert.Equal(0, run.Mistakes);
    }

    [Fact, Trait("Part", "Shipping")]
    public void An_attacker_with_few_networks_cannot_isolate_a_node() =>
        Assert.InRange(new EclipseSetting(Networks: 8).Run(Seed).Hostile, 0, 7);

    [Fact]
    public void The_halves_of_a_network_agree_soon_after_a_partition()
    {
        var run = new PartitionSetting(50, Sealers: 7, TimeSpan.FromMinutes(1)).Run(Seed);
        Assert.InRange(run.Longer, 5, 20);
        Assert.InRange(run.Shorter, 0, 4);   // three of seven sealers stop by themselves
        Assert.NotNull(run.Agreement);
        Assert.InRange(run.Undone, 0, run.Shorter + 1);
    }
}
