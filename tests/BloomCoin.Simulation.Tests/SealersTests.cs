using BloomCoin.Simulation.Finality.Sizes;

namespace BloomCoin.Simulation.Tests;

/// <summary>Many sealers in virtual time. <c>./dev simulate sealers</c> prints the figures.</summary>
[Trait("Needs", "Time")]
public sealed class SealersTests
{
    [Fact]
    public void Sixteen_sealers_keep_their_pace_without_five_which_then_get_their_turns_back_without_a_fork() =>
        Assert.Equal(0, RunWell("16-killed-back").Orphans);

    [Fact]
    public void Distant_sealers_receive_few_more_votes_than_they_need() => RunWell("7-far");

    [Theory, Trait("Part", "Shipping")]
    [InlineData("100-killed"), InlineData("31-killed"), InlineData("16-cut"), InlineData("16-far"), InlineData("16-sparse-killed")]
    [InlineData("7-heavy-paused"), InlineData("7-blooms-killed-back"), InlineData("10-killed-back")]
    public void The_network_keeps_its_promises(string network) => RunWell(network);

    [Fact, Trait("Part", "Shipping")]
    public void A_killed_sealer_that_returns_orphans_no_block() => Assert.Equal(0, RunWell("4-killed-back").Orphans);

    [Theory, Trait("Part", "Shipping"), InlineData("7-paused-back", 2), InlineData("4-outpost-killed-back", 1)]
    public void Sealers_that_return_orphan_few_blocks(string network, int most) => Assert.InRange(RunWell(network).Orphans, 0, most);

    [Fact, Trait("Part", "Sweeps")]   // about one run in four has an orphan
    public void Two_paused_sealers_that_return_orphan_at_most_two_blocks() =>
        Assert.All(Enumerable.Range(1, 5), seed => Assert.InRange(RunWell("7-paused-back", seed).Orphans, 0, 2));

    [Fact, Trait("Part", "Sweeps")]   // about one return in fifteen orphans a block, so a single seed would pass or fail by chance
    public void A_distant_sealer_that_returns_seldom_orphans_a_block()
    {
        var orphans = Enumerable.Range(1, 20).Select(seed => RunWell("4-outpost-killed-back", seed).Orphans).ToList();
        Assert.All(orphans, count => Assert.InRange(count, 0, 1));
        Assert.InRange(orphans.Sum(), 0, 5);
    }

    [Theory, InlineData(""), InlineData("3"), InlineData("101"), InlineData("16-"), InlineData("16-dead"), InlineData("killed-16")]
    public void A_wrong_name_is_no_network(string name) => Assert.Null(SizeSetting.Parse(name));

    private static SizeResult RunWell(string network, int seed = 1)
    {
        var result = SealersScenario.Run(network, seed);
        Assert.False(result.FindBroken().Any(), $"{string.Join("; ", result.FindBroken())}: {result}");
        return result;
    }
}
