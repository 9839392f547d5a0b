using BloomCoin.Simulation.Finality;
using BloomCoin.Simulation.Finality.Procedures;

namespace BloomCoin.Simulation.Tests;

/// <summary>A short run of <c>./dev simulate procedures</c>. The seeds are fixed, so the results are the same on every machine.</summary>
public sealed class ProceduresTests
{
    public static TheoryData<int> Networks => [.. Enumerable.Range(0, Procedure.Networks.Count)];

    [Theory]
    [InlineData("1-open:Switch")]                                // the lost sealer is still a configured peer
    [InlineData("2-private:RollOut")]                            // the miner has the key before the chain has it
    [InlineData("1-open:Switch,DropKey,HandOver")]               // the key returns to a database that was down meanwhile
    [InlineData("1-open:HandOver,CutSpare,HandOver")]            // the key returns to a standby that is cut off
    [InlineData("3-open:HandOver,HandOver,CutQuorum,Switch")]    // the same, beside a sealer that lacks the key's votes
    public void A_key_that_moves_neither_contradicts_itself_nor_stops_payments(string name)
    {
        var (result, story) = Tell(Procedure.Parse(name)!);
        Assert.True(result is { IsHarmed: false, Case: null }, story);
    }

    [Theory, MemberData(nameof(Networks)), Trait("Needs", "Time")]
    public void Each_step_and_some_long_sequences_end_well(int number)
    {
        var network = Procedure.Networks[number];
        foreach (var procedure in network.Extend(1).Concat(Enumerable.Range(1, 3).Select(seed => network.Draw((10 * number) + seed))))
        {
            if (ProceduresScenario.Run(procedure).HasFailed) Assert.Fail($"{procedure}:\n{Tell(procedure).Story}");
        }
    }

    [Theory, Trait("Needs", "Time")]
    [InlineData("1-open:CutQuorum,Switch", FaultModel.Lost)]
    [InlineData("1-private:LoseDisk", FaultModel.Empty)]
    [InlineData("1-open:Switch,CutQuorum,Switch", FaultModel.Unmarked)]
    public void The_cases_of_the_fault_model_do_revert_payments(string name, string named)
    {
        var (result, story) = Tell(Procedure.Parse(name)!);
        Assert.True(result.Case == named && result.Fault?.EndsWith(Judge.Conflict, StringComparison.Ordinal) == true, story);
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
