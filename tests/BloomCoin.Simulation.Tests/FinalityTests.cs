using BloomCoin.Simulation.Finality;
using BloomCoin.Simulation.Finality.Liveness;

namespace BloomCoin.Simulation.Tests;

/// <summary>A short run of <c>./dev simulate finality</c>. The seeds are fixed, so the results are the same on every machine.</summary>
public sealed class FinalityTests
{
    private const int SmallSchedules = 4, LargeSchedules = 1, CombinedSchedules = 30;

    public static TheoryData<string> Faults => [.. FinalitySetting.Whole.Select(setting => setting.Name)];

    [Theory, InlineData("rivals"), InlineData("fast-combined"), InlineData("fast-cartel")]
    public void A_small_network_ends_well(string faults)
    {
        var (result, story) = Tell(FinalitySetting.Whole.Single(setting => setting.Name == faults) with { IsSmall = true }, seed: 1);
        Assert.True(result.IsGood, story);
    }

    [Theory, MemberData(nameof(Faults)), Trait("Needs", "Time")]
    public void Nothing_final_is_undone_and_every_accepted_payment_is_decided(string faults)
    {
        var setting = FinalitySetting.Whole.Single(setting => setting.Name == faults);
        var first = setting.Tactics is Tactics.None or Tactics.All ? 0 : SmallSchedules - 1;   // one tactic varies little
        for (var seed = first; seed < (faults == "combined" ? CombinedSchedules : SmallSchedules + LargeSchedules); seed++)
        {
            var sized = setting with { IsSmall = seed < SmallSchedules };
            if (!FinalityScenario.Run(sized, seed).IsGood) Assert.Fail($"Seed {seed}:\n{Tell(sized, seed).Story}");
        }
    }

    // A seed fixes the faults, the shape and the nodes. Whether they lead to the named situation also depends on the timing of the code.
    [Theory, Trait("Needs", "Time")]
    [InlineData(302000941)]   // only a retired sealer has the stop block
    [InlineData(302000954)]   // a restored sealer knows a node that is shut out
    [InlineData(302001137)]   // the next final block needs new sealers on the backup of another node
    [InlineData(302000921)]   // a restored sealer reaches the others only through a hub
    [InlineData(302001087)]   // the fee rate rises above an accepted payment
    [InlineData(310001189)]   // only a retired sealer has the proof
    [InlineData(323001185)]   // a failover hides a rival of the tip while the peer asks for it
    [InlineData(337001145)]   // a liar is the only link between honest sealers
    [InlineData(372001139, "fast-combined")]   // a retired sealer falls behind, and gets the votes for all blocks that it lacks
    [InlineData(332000999, "fast-cartel")]     // a liar splits the votes on its own removal
    public void A_rare_combination_ends_well(int seed, string faults = "combined")
    {
        var (result, story) = Tell(FinalitySetting.Whole.Single(setting => setting.Name == faults), seed);
        Assert.True(result.IsGood, story);
    }

    [Fact, Trait("Needs", "Time")]
    public void The_payments_of_a_stranger_become_final_beside_a_liar_that_has_drawn_to_hoard()
    {
        var (result, story) = Tell(FinalitySetting.Whole.Single(setting => setting.Name == "fast-improvised"), seed: 1000050);
        Assert.Contains("IMPROVISES on 32 connections beside a mute node, and answers [GetTx, ]", story, StringComparison.Ordinal);
        Assert.Contains("SENDS Mempool of 5000 to BCDE", story, StringComparison.Ordinal);
        Assert.True(result.IsGood, story);
    }

    [Fact, Trait("Needs", "Time")]
    public void Without_rounds_the_rivals_of_one_liar_stop_all_payments()
    {
        var rivals = FinalitySetting.Whole.Single(setting => setting.Name == "rivals");
        var run = FinalityScenario.Run(rivals with { IsSmall = true, Faults = Finality.Faults.OldVoters }, seed: 0);
        Assert.StartsWith("after 20 block times", run.Stuck);
    }

    [Fact, Trait("Needs", "Time")]
    public void A_seed_repeats_its_schedule_whether_or_not_the_story_is_told()
    {
        var setting = FinalitySetting.Whole.Single(setting => setting.Name == "mixed");
        var first = Tell(setting, seed: 1);
        Assert.Equal(first, Tell(setting, seed: 1));
        Assert.Equal(first.Result, FinalityScenario.Run(setting, seed: 1));
        Assert.NotEqual(first.Story, Tell(setting, seed: 2).Story);
        Assert.Contains("is given P1, which spends coin 0", first.Story, StringComparison.Ordinal);
    }

    [Fact, Trait("Needs", "Time")]
    public void A_database_that_goes_back_unnoticed_is_found_to_undo_a_final_block()
    {
        var setting = FinalitySetting.Whole.Single(setting => setting.Name == "copies") with { IsSmall = true, KeepsPlace = true };
        Assert.Contains(
            Enumerable.Range(0, 200).Select(seed => FinalityScenario.Run(setting, seed)),
            run => run.Fault?.Contains("is final on another branch", StringComparison.Ordinal) == true);
    }

    [Theory, InlineData(3), InlineData(7), InlineData(21), Trait("Needs", "Time")]
    public void A_block_is_final_within_two_round_trips_whatever_the_number_of_sealers(int sealers)
    {
        var run = RoundTrips.Measure(sealers, seed: 1);
        Assert.Equal(RoundTrips.Blocks * sealers, run.Times.Count);
        Assert.InRange(new Distribution(run.Times).Quantile(0.5) / run.RoundTrip, 0.1, 2);
    }

    private static (FinalityResult Result, string? Story) Tell(FinalitySetting setting, int seed)
    {
        using var schedule = new NodeSchedule(setting, seed, tellsStory: true);
        return (schedule.Run(), schedule.Story);
    }
}
