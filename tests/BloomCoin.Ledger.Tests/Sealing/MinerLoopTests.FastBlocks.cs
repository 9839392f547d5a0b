using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Replica;

namespace BloomCoin.Ledger.Tests.Sealing;

// spec/fast-blocks 2
public sealed partial class MinerLoopTests
{
    private static NetworkDefinition Fast => Network.Definition! with { BlockTime = 5, Quorum = 1, MinBlockTimeMs = 200 };

    [Fact]
    public async Task While_payments_wait_fast_blocks_keep_their_pace_and_their_phases_and_share_them_once()
    {
        await using var miner = await StartPaid(Fast);
        miner.Run(TimeSpan.FromSeconds(20));

        var blocks = miner.Chain.Blocks;
        Assert.InRange(blocks.Count, 79, 100);   // the test's clock moves in steps
        Assert.InRange(blocks[^1].Header.Timestamp - Fast.GenesisTime, 19u, 20u);
        Assert.All(blocks, block => Assert.Equal(Constants.EasiestDifficulty, block.Header.Difficulty));
        Assert.Equal(7u, blocks.Select(block => block.Certificate.BloomEnd).Order().ElementAt(blocks.Count / 2));
        Assert.Equal(Enumerable.Range(2, 70), miner.Chain.Shared.Where(height => height is >= 2 and < 72));
    }

    [Fact]
    public async Task The_phases_of_a_fast_block_leave_a_quarter_of_the_spacing_to_the_votes_on_its_parent()
    {
        await using var miner = await StartPaid(Fast with { MinBlockTimeMs = 1000 });
        miner.RunUntil(() => miner.State.Height == 3);
        var begun = miner.Time.GetTimestamp();
        miner.RunUntil(() => miner.Chain.Shared.Contains(3));
        Assert.InRange(miner.Time.GetElapsedTime(begun).TotalMilliseconds, 250, 300);
    }

    [Theory, InlineData(0, 18, 20), InlineData(300, 26, 29), InlineData(5_000, 36, 40)]
    public async Task The_time_in_which_the_parent_was_stored_counts_for_up_to_half_of_the_spacing(int age, int fewest, int most)
    {
        await using var miner = await StartPaid(Fast with { MinBlockTimeMs = 1000 });
        miner.Chain.TipAge = TimeSpan.FromMilliseconds(age);
        miner.Run(TimeSpan.FromSeconds(20));
        Assert.InRange(miner.Chain.Blocks.Count, fewest, most);
    }

    [Theory, InlineData(true, 1000), InlineData(false, 900)]
    public async Task A_sealer_begins_early_by_the_time_of_its_last_block_unless_it_follows_itself(bool followsItself, int wait)
    {
        await using var miner = await StartPaid(Fast with { MinBlockTimeMs = 1000 });
        var (chain, selections) = (miner.Chain, miner.Chain.Selections);
        (chain.Sealers, chain.MempoolAnswers) = ([followsItself ? Miner.Key.Address : default], new());
        miner.RunUntil(() => chain.Selections > selections);
        miner.Run(TimeSpan.FromMilliseconds(100));
        chain.MempoolAnswers.SetResult();

        var stored = miner.Time.GetTimestamp();
        miner.RunUntil(() => chain.Selections > selections + 1);
        Assert.InRange(miner.Time.GetElapsedTime(stored).TotalMilliseconds, wait, wait + 50);
    }

    [Fact]
    public async Task A_fast_block_begins_from_the_merge_of_its_parent_if_that_is_more_coherent()
    {
        await using var miner = await StartPaid(Fast);
        miner.Run(TimeSpan.FromSeconds(0.35));
        miner.OnMerged(new MergedPhases(2, Contributors: 3, 1, new byte[PhaseContribution.PhasesLength]));
        miner.Run(TimeSpan.FromSeconds(1));
        Assert.InRange(miner.Chain.Blocks[1].Certificate.R(0), 0, 0.95);
        Assert.InRange(miner.Chain.Blocks[2].Certificate.R(0), 0.95, 1);
    }

    [Fact]
    public async Task A_fast_block_waits_for_the_votes_on_its_parent_until_the_pause_is_over()
    {
        await using var miner = await StartPaid(Fast);
        miner.Chain.IsFinal = false;
        miner.Run(TimeSpan.FromSeconds(1.1));
        Assert.Single(miner.Chain.Blocks);
        miner.Run(TimeSpan.FromSeconds(1));
        Assert.Equal(2, miner.Chain.Blocks.Count);
    }

    [Fact]
    public async Task Without_payments_blocks_begin_from_random_phases_and_are_fast_only_until_a_planned_change()
    {
        await using var miner = new SimulatedMiner(ChainParameters.Sealed(Fast with { Changes = [new(10, Fast.Sealers) { FeeRate = 1 }] }));
        miner.Chain.IsFinal = true;
        miner.Run(TimeSpan.FromSeconds(6));
        Assert.Equal(10, miner.Chain.Blocks.Count);
        miner.Run(TimeSpan.FromSeconds(60));
        Assert.InRange(miner.Chain.Blocks.Count, 15, 22);
        Assert.All(miner.Chain.Blocks, block => Assert.True(block.Certificate.BloomStart > 10));
    }

    [Fact]
    public void The_node_warns_a_year_before_the_heights_run_out()
    {
        const int Day = 5 * 86_400;
        Assert.Null(ChainWatch.DescribeLastHeights(Fast, int.MaxValue - (366 * Day)));
        Assert.Contains("in 364 days", ChainWatch.DescribeLastHeights(Fast, int.MaxValue - (364 * Day) - 1));
    }

    private static async Task<SimulatedMiner> StartPaid(NetworkDefinition network)
    {
        var miner = new SimulatedMiner(ChainParameters.Sealed(network));
        await Task.Run(() => (miner.Chain.IsFinal, miner.Chain.Waiting) = (true, [miner.Chain.Payment]));
        return miner;
    }
}
