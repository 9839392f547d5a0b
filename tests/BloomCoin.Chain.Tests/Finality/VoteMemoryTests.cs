using BloomCoin.Chain.Finality;

namespace BloomCoin.Chain.Tests.Finality;

/// <summary>The table of spec/finality 4. A state is its standing, its cause, and whether its wait has begun with the event.</summary>
public sealed class VoteMemoryTests
{
    private static readonly DateTimeOffset Before = DateTimeOffset.UnixEpoch, Now = Before.AddSeconds(30);

    private static readonly Findings Everything = new()
    {
        Contact = PeerContact.Complete,
        HasChainsOfPeers = true,
        HasTriedLongEnough = true,
        IsInCharge = true,
        FinalWithoutKey = Now,
    };

    private static readonly Findings OfSealer = Everything with { WasSealer = true };

    private static readonly Findings AfterStop =
        new() { Goal = WaitGoal.Operator, HasTriedLongEnough = true, WasStoppedLong = true, LacksConfiguredPeers = true };

    /// <summary>The columns of the table.</summary>
    private static readonly VoteMemory[] States =
    [
        new(null, null, HasTriedNodes: true), new(null, null, HasTriedNodes: false), With(WaitCause.NewKey), With(WaitCause.Restored),
        With(WaitCause.SharedKey),
    ];

    private static readonly Dictionary<string, Func<VoteMemory, VoteMemory>> Events = new()
    {
        ["start"] = memory => memory.StartWithSameKey(Now),
        ["start without key"] = memory => memory.StartWithoutKey(hasVoted: true, Now),
        ["sealer's key comes"] = memory => memory.StartWithNewKey(wasSealer: true, Now),
        ["other key comes"] = memory => memory.StartWithNewKey(wasSealer: false, Now),
        ["store has moved"] = memory => memory.Suspect(WaitCause.Moved, isKeyNew: false, Now),
        ["twin for 20 s"] = memory => memory.Suspect(WaitCause.SharedKey, isKeyNew: false, Now),
        ["own signature"] = memory => memory.SeeOwnSignature(Now),
        ["resume"] = memory => memory.Resume(),
        ["new list"] = memory => memory.SeeFinal(beginsList: true),
        ["nothing"] = Learn(new()),
        ["time is up"] = Learn(new() { HasTriedLongEnough = true }),
        ["some answer"] = Learn(new() { Contact = PeerContact.Partial, Goal = WaitGoal.Chains }),
        ["all answer at once"] = Learn(new() { Contact = PeerContact.Complete, Goal = WaitGoal.Chains }),
        ["all chains"] = Learn(OfSealer with { Goal = WaitGoal.Chains, FinalWithoutKey = null }),
        ["chains, no quorum"] = Learn(OfSealer with { FinalWithoutKey = null }),
        ["a sealer is absent"] = Learn(Everything with { LacksSealers = true, FinalWithoutKey = Before + SealerWait.ClockMargin }),
        ["absent, new block"] = Learn(Everything with { LacksSealers = true }),
        ["absent, permitted"] = memory =>
            memory.PermitFirstStart().Learn(OfSealer with { LacksSealers = true, FinalWithoutKey = null }, Now),
        ["joins a list"] = memory => memory.JoinList(Now),
        ["key was used"] = Learn(OfSealer with { FinalWithoutKey = null, WasKeyUsed = true }),
        ["old final block"] = Learn(new() { FinalWithoutKey = Before + SealerWait.ClockMargin }),
        ["new final block"] = Learn(new() { FinalWithoutKey = Before.AddSeconds(16) }),
        ["twin answers"] = Learn(Everything with { IsKeyConnected = true }),
        ["guarded store"] = Learn(Everything with { AwaitsChain = true }),
        ["only sealer"] = Learn(Everything with { Goal = WaitGoal.Operator }),
        ["first start"] = memory => memory.PermitFirstStart().Learn(Everything with { Goal = WaitGoal.Operator }, Now),
        ["alone after a stop"] = Learn(AfterStop),
        ["becomes only sealer"] = memory => memory.BecomeOnlySealer(Now),
    };

    [Theory]
    //                                 Votes             Tries             Tries NewKey      Waits Restored    Paused
    [InlineData("start              ", "Tries          ", "Tries          ", "Tries NewKey!  ", "Waits Restored!", "Paused!")]
    [InlineData("start without key  ", "Waits UsedKey! ", "Waits UsedKey! ", "Waits UsedKey! ", "Waits Restored ", "Waits UsedKey!")]
    [InlineData("sealer's key comes ", "Waits UsedKey! ", "Waits UsedKey! ", "Waits UsedKey! ", "Waits Restored!", "Waits UsedKey!")]
    [InlineData("other key comes    ", "Tries NewKey!  ", "Tries NewKey!  ", "Tries NewKey!  ", "Waits Restored!", "Tries NewKey!")]
    [InlineData("store has moved    ", "Waits Moved!   ", "Waits Moved!   ", "Waits Moved!   ", "Waits Moved!   ", "Paused")]
    [InlineData("twin for 20 s      ", "Paused!        ", "Paused!        ", "Paused!        ", "Paused!        ", "Paused")]
    [InlineData("own signature      ", "Waits UsedKey! ", "Waits UsedKey! ", "Waits UsedKey! ", "Waits Restored ", "Paused")]
    [InlineData("resume             ", "Votes          ", "Tries          ", "Votes          ", "Votes          ", "Votes")]
    [InlineData("new list           ", "Tries          ", "Tries          ", "Tries NewKey   ", "Waits Restored ", "Paused")]
    [InlineData("nothing            ", "Votes          ", "Tries          ", "Tries NewKey   ", "Waits Restored ", "Paused")]
    [InlineData("time is up         ", "Votes          ", "Votes          ", "Tries NewKey   ", "Waits Restored ", "Paused")]
    [InlineData("some answer        ", "Votes          ", "Tries          ", "Votes          ", "Waits Restored ", "Paused")]
    [InlineData("all answer at once ", "Votes          ", "Votes          ", "Votes          ", "Waits Restored ", "Paused")]
    [InlineData("all chains         ", "Votes          ", "Votes          ", "Votes          ", "Votes          ", "Paused")]
    [InlineData("chains, no quorum  ", "Votes          ", "Votes          ", "Votes          ", "Waits Restored ", "Paused")]
    [InlineData("a sealer is absent ", "Votes          ", "Votes          ", "Tries NewKey   ", "Waits Restored ", "Paused")]
    [InlineData("absent, new block  ", "Votes          ", "Votes          ", "Votes          ", "Votes          ", "Paused")]
    [InlineData("absent, permitted  ", "Votes          ", "Votes          ", "Votes          ", "Waits Restored ", "Paused")]
    [InlineData("joins a list       ", "Tries NewKey!  ", "Tries NewKey!  ", "Tries NewKey   ", "Waits Restored ", "Paused")]
    [InlineData("key was used       ", "Votes          ", "Votes          ", "Waits UsedKey  ", "Waits Restored ", "Paused")]
    [InlineData("old final block    ", "Votes          ", "Tries          ", "Tries NewKey   ", "Waits Restored ", "Paused")]
    [InlineData("new final block    ", "Votes          ", "Tries          ", "Tries NewKey   ", "Votes          ", "Paused")]
    [InlineData("twin answers       ", "Votes          ", "Tries          ", "Tries NewKey   ", "Waits Restored ", "Paused")]
    [InlineData("guarded store      ", "Votes          ", "Votes          ", "Tries NewKey   ", "Waits Restored ", "Paused")]
    [InlineData("only sealer        ", "Votes          ", "Votes          ", "Waits UsedKey  ", "Waits Restored ", "Paused")]
    [InlineData("first start        ", "Votes          ", "Votes          ", "Votes          ", "Waits Restored ", "Paused")]
    [InlineData("alone after a stop ", "Votes          ", "Waits UsedKey! ", "Waits UsedKey  ", "Waits Restored ", "Paused")]
    [InlineData("becomes only sealer", "Waits UsedKey! ", "Waits UsedKey! ", "Tries NewKey   ", "Waits Restored ", "Paused")]
    public void Each_event_leads_from_each_state_to_its_cell(string happens, params string[] cells) =>
        Assert.Equal(cells.Select(cell => cell.Trim()), States.Select(state => Describe(Events[happens.Trim()](state))));

    [Theory]
    [InlineData(true, false, false, true, Standing.Votes)]
    [InlineData(false, false, false, true, Standing.Waits)]
    [InlineData(true, true, false, true, Standing.Waits)]
    [InlineData(true, false, true, true, Standing.Waits)]
    [InlineData(true, false, false, false, Standing.Waits)]
    internal void Only_an_unused_key_in_its_first_term_needs_no_final_block(
        bool isKeyNew, bool wasSealer, bool wasUsed, bool hasChains, Standing after)
    {
        var memory = States[0].Suspect(WaitCause.Restored, isKeyNew, Now);
        var found = new Findings { IsInCharge = true, WasSealer = wasSealer, WasKeyUsed = wasUsed, HasChainsOfPeers = hasChains };
        Assert.Equal(after, memory.Learn(found, Now).Standing);
    }

    [Theory, InlineData(59, Standing.Waits), InlineData(60, Standing.Votes)]
    internal void Without_votes_a_wait_lasts_at_most_a_minute(int seconds, Standing after) => Assert.Equal(
        after, With(WaitCause.Restored).Learn(new() { Goal = WaitGoal.ChainsOrTimeout }, Before.AddSeconds(seconds)).Standing);

    [Fact]
    public void A_wait_that_ends_at_a_stop_block_goes_on_under_the_new_list_and_not_after_another_final_block()
    {
        var suspended = With(WaitCause.Restored).Learn(OfSealer with { Goal = WaitGoal.Chains, HasStopBlock = true }, Now);
        Assert.Equal("Votes", Describe(suspended));
        Assert.Equal("Waits Restored", Describe(suspended.SeeFinal(beginsList: true)));
        Assert.Equal("Waits Restored!", Describe(suspended.StartWithSameKey(Now).SeeFinal(beginsList: true)));
        Assert.Equal("Tries", Describe(suspended.SeeFinal(beginsList: false).SeeFinal(beginsList: true)));
    }

    [Fact]
    public void A_key_is_new_until_it_has_voted_with_the_store_and_goes_on_only_when_it_is_in_charge()
    {
        VoteMemory[] started =
            [States[0].StartWithoutKey(hasVoted: true, Now), States[0].StartWithoutKey(false, Now), States[3].StartWithNewKey(false, Now)];
        Assert.Equal([Standing.Waits, Standing.Votes, Standing.Votes], started.Select(memory => memory.Learn(Everything, Now).Standing));
        Assert.All(started, memory => Assert.Equal(memory, memory.Learn(Everything with { IsInCharge = false }, Now)));
        Assert.DoesNotContain(started, memory => memory.HasTriedNodes);
    }

    [Theory]
    [InlineData(WaitCause.Restored, WaitGoal.Chains, Standing.Waits), InlineData(WaitCause.NewKey, WaitGoal.FinalBlock, Standing.Tries)]
    [InlineData(WaitCause.NewKey, WaitGoal.ChainsOrTimeout, Standing.Votes)]
    internal void Time_alone_ends_a_wait_only_without_votes(WaitCause cause, WaitGoal goal, Standing after) =>
        Assert.Equal(after, With(cause).Learn(new() { Goal = goal }, Before.AddDays(30)).Standing);

    [Theory, InlineData(true), InlineData(false)]
    public void Only_a_wait_that_the_chains_of_others_end_is_suspended_and_only_at_a_stop_block(bool hasStopBlock)
    {
        var found = Everything with { HasStopBlock = hasStopBlock };
        Assert.Null(With(WaitCause.NewKey).Learn(found, Now).Suspended);
        Assert.Null(With(WaitCause.Restored).Learn(found, Now).Suspended);
        Assert.Equal(hasStopBlock, States[3].StartWithNewKey(wasSealer: false, Now).Learn(found, Now).Suspended is not null);
    }

    [Fact]
    public void Answers_end_the_wait_after_a_long_stop_unless_anything_else_has_happened()
    {
        var (stopped, answered) = (States[1].Learn(AfterStop, Now), Everything with { Goal = WaitGoal.Operator });
        Assert.Equal(Standing.Votes, stopped.StartWithSameKey(Now).Learn(answered, Now).Standing);

        Findings[] incomplete =
            [answered with { LacksConfiguredPeers = true }, answered with { LacksBlocks = true }, answered with { Contact = default }];
        Assert.All(incomplete, found => Assert.Equal(stopped, stopped.Learn(found, Now.AddDays(30))));
        string[] causes = ["start without key", "sealer's key comes", "other key comes", "store has moved", "own signature"];
        Assert.All(causes, cause => Assert.Equal(Standing.Waits, Events[cause](stopped).Learn(answered, Now.AddDays(30)).Standing));
    }

    private static VoteMemory With(WaitCause cause) => new(new SealerWait(cause, Before), null, HasTriedNodes: false);

    private static Func<VoteMemory, VoteMemory> Learn(Findings found) => memory => memory.Learn(found, Now);

    private static string Describe(VoteMemory memory) => memory.Standing
        + (memory.Wait is { Cause: not WaitCause.SharedKey and var cause } ? $" {cause}" : "") + (memory.Wait?.Since == Now ? "!" : "");
}
