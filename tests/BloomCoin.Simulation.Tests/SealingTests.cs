using BloomCoin.Simulation.Sealing;

namespace BloomCoin.Simulation.Tests;

/// <summary>Sealed networks in virtual time. The seed is fixed, so the tolerances hold on every machine.</summary>
[Trait("Needs", "Time")]
public sealed class SealingTests
{
    private const int Seed = 1;

    [Fact]   // docs/internals/simulation.md
    [Trait("Part", "Shipping")]
    public void Sharing_phases_saves_rounds_but_keeps_the_mean_block_time()
    {
        const int FirstRunOfThePage = 1_000_003;
        var sharing = new GossipSetting(Sealers: 3, IsSharing: true).Run(FirstRunOfThePage);
        var alone = new GossipSetting(Sealers: 3, IsSharing: false).Run(FirstRunOfThePage);
        Assert.InRange(sharing.Rounds / (double)sharing.Blooms, 950, 1_170);
        Assert.InRange(alone.Rounds / (double)alone.Blooms, 1_180, 1_400);
        Assert.InRange(sharing.Intervals.Average(), 4.8, 5.2);
        Assert.InRange(alone.Intervals.Average(), 4.8, 5.2);
    }

    [Fact]
    public void The_same_seed_gives_the_same_blocks()
    {
        var setting = new SealingSetting(BlockTime: 5, Sealers: 3, Leaving: 1);
        Assert.Equal(setting.Run(Seed).Blocks, setting.Run(Seed).Blocks);
        Assert.NotEqual(setting.Run(Seed).Blocks, setting.Run(Seed + 1).Blocks);
    }

    [Theory]   // spec/networks 3
    [InlineData(5, 1, 5.0)]
    [InlineData(5, 3, 4.9)]
    [InlineData(5, 7, 4.9)]
    [InlineData(60, 3, 57)]
    public void Blocks_take_as_long_as_the_specification_says(int blockTime, int sealers, double mean)
    {
        var run = new SealingSetting(blockTime, sealers).Run(Seed);
        var times = new Distribution(run.Times(SealingSetting.Settled, SealingSetting.Settled + SealingSetting.Undisturbed));
        Assert.InRange(times.Mean, 0.85 * mean, 1.15 * mean);
    }

    [Theory]   // spec/networks 2.9
    [InlineData(3, null, 0.45, 3)]
    [InlineData(7, null, 0.6, 7)]
    [InlineData(3, 5, 8, 14), Trait("Part", "Shipping")]
    public void Nineteen_of_twenty_payments_are_in_a_block_and_final_in_time(int sealers, int? perSecond, double inBlock, double final)
    {
        var times = new PaymentSetting(sealers, perSecond).Run(Seed);
        Assert.InRange(new Distribution(times.Select(payment => payment.Block)).Quantile(0.95), 0, inBlock);
        Assert.InRange(new Distribution(times.Select(payment => payment.Final)).Quantile(0.95), 0, final);
    }

    [Fact]
    public void A_network_that_loses_a_third_of_its_sealers_goes_on_at_the_same_pace()
    {
        var run = new SealingSetting(BlockTime: 5, Sealers: 7, Leaving: 2).Run(Seed);
        Assert.Equal(run.Left, run.Back);
        Assert.InRange(new Distribution(run.Times(SealingSetting.Departure + 10, SealingSetting.Departure + SealingSetting.Following)).Mean, 4, 6);
    }

    [Theory, InlineData(3, 2), InlineData(7, 4)]
    public void A_network_that_loses_too_many_sealers_stops_until_one_is_back(int sealers, int leaving)
    {
        var run = new SealingSetting(BlockTime: 5, sealers, leaving).Run(Seed);
        Assert.Equal(SealingSetting.Outage.TotalSeconds, run.Back - run.Left, 3);
        var meanwhile = run.Best.Where(block => block.Time > run.Left && block.Time <= run.Back).ToList();
        Assert.InRange(meanwhile.Count, 0, sealers - leaving);
        Assert.True(run.Best.Count > meanwhile.Count + SealingSetting.Departure);
    }
}
