using BloomCoin.Simulation.Finality.Procedures;

namespace BloomCoin.Simulation.Tests;

/// <summary>A short run of <c>./dev simulate procedures</c>. The seeds are fixed, so the results are the same on every machine.</summary>
public sealed class ProceduresTests
{
    public static TheoryData<int> OtherNetworks => [.. Enumerable.Range(0, Procedure.Networks.Count).Except([0, 5])];

    [Theory]
    [InlineData("1-open:Switch")]                                // the lost sealer is still a configured peer
    [InlineData("2-private:RollOut")]                            // the miner has the key before the chain has it
    [InlineData("1-open:Switch,DropKey,HandOver")]               // the key returns to a database that was down meanwhile
    [InlineData("1-open:HandOver,CutSpare,HandOver")]            // the key returns to a standby that is cut off
    [InlineData("3-open:HandOver,HandOver,CutQuorum,Switch")]    // the same, beside a sealer that lacks the key's votes
    [InlineData("1-open:LoseDisk")]                              // the standby only dials in
    [InlineData("1-open:AddSeed,Blackout")]                      // nodes share an address, and the backup has not met the seed
    [InlineData("2-private:Switch,RemoveAddress,BackUp,RestoreOwn@Second")]   // the standby no longer proves its member key
    [InlineData("1-private:Crash@Shop,NewMemberKey@Shop")]       // the node is down when it gets its new key
    [InlineData("1-private:Crash,CutQuorum,LoseDisk")]           // an empty database reaches nobody
    [InlineData("1-open:LoseDisk@Shop,Crash@Spare,Crash@Kiosk,Crash,Crash@Shop,Restart@Spare,Restart@Kiosk,RestoreOwn")]   // unknown shop
    [InlineData("1-open:Crash@Spare,Crash,Restart")]             // nobody resumes a sealer after a crash
    public void A_key_that_moves_neither_contradicts_itself_nor_stops_payments(string name)
    {
        var (result, story) = Tell(Procedure.Parse(name)!);
        Assert.True(result is { HasFailed: false, Case: null }, story);
    }

    [Theory, MemberData(nameof(OtherNetworks)), Trait("Needs", "Time"), Trait("Part", "Shipping")]
    public void The_other_networks_fare_as_well(int number) => Random_sequences_end_well_and_most_are_judged_whole(number);

    [Theory, InlineData(0), InlineData(5), Trait("Needs", "Time")]
    public void Random_sequences_end_well_and_most_are_judged_whole(int number)
    {
        // With an only sealer, a fifth of all sequences meet a case of the fault model, and timing decides which. So it gets more of them.
        var network = Procedure.Networks[number];
        var (count, least) = network.Sealers == 1 ? (20, 13) : (5, 4);
        var results = Enumerable.Range((5 * number) + 1, count).Select(network.Draw).Select(ProceduresScenario.Run).ToList();
        if (results.Find(result => result.HasFailed) is { } failed) Assert.Fail($"{failed.Procedure}:\n{Tell(failed.Procedure).Story}");
        Assert.InRange(results.Count(result => result.Case is null), least, count);
    }

    [Theory, Trait("Needs", "Time")]
    [InlineData("1-open:CutQuorum,Switch,Heal,RestoreOwn", FaultModel.Lost)]
    [InlineData("1-open:Switch,CutSpare,Switch", FaultModel.Unmarked)]
    public void The_cases_of_the_fault_model_do_revert_payments_and_the_rest_of_the_sequence_ends_well(string name, string named)
    {
        var (result, story) = Tell(Procedure.Parse(name)!);
        Assert.True(result is { HasFailed: false, Reverted: > 0 } && result.Case == named, $"{result}\n{story}");
    }

    [Theory]
    [InlineData("1-open:RestoreOwn", nameof(Step.RestoreOwn), null)]
    [InlineData("1-open:CutQuorum,Switch", nameof(Step.Switch), FaultModel.Lost)]
    public void The_result_says_which_losses_the_wait_has_prevented(string name, string step, string? loss)
    {
        var (result, story) = Tell(Procedure.Parse(name)!);
        Assert.False(result.HasFailed, story);
        Assert.Equal(new Danger(Enum.Parse<Step>(step), loss), result.Dangers[0]);
    }

    [Fact]
    public void A_name_repeats_its_sequence()
    {
        var drawn = Procedure.Networks[5].Draw(seed: 7);
        Assert.Equal(drawn.Steps, Procedure.Parse($"{drawn}")!.Steps);
        Assert.Equal($"{drawn}", $"{Procedure.Parse($"{drawn}")}");
        Assert.All(["", "5-open:Switch", "1-open", "1-open:3", "1-open:Switch:soon"], text => Assert.Null(Procedure.Parse(text)));
    }

    private static (RehearsalResult Result, string? Story) Tell(Procedure procedure)
    {
        using var rehearsal = new Rehearsal(procedure, tellsStory: true);
        return (rehearsal.Run(), rehearsal.Story);
    }
}
