using BloomCoin.Chain.Finality;
using static BloomCoin.Chain.Tests.Finality.DecisionScene;

namespace BloomCoin.Chain.Tests.Finality;

/// <summary>What one step makes of the final block, the anchor and the tip (spec/finality 2 and 5).</summary>
public sealed class DecisionTests
{
    private readonly DecisionScene _node = new();

    [Fact]
    public async Task A_step_without_news_changes_nothing_and_reads_no_block()
    {
        _node.Add("b");
        _node.Prepare("b", "bcd");
        await AssertSettles();
        _node.Commit("b", "bcd");
        await AssertSettles();

        async Task AssertSettles()
        {
            await _node.Step();
            var state = _node.State;
            await _node.Step();
            Assert.Same(state, _node.State);
            Assert.Equal((null, 0, 0), (_node.Last.Dropped, _node.Last.Quorums.Count, _node.Sought.Count));
        }
    }

    [Theory, InlineData("b", "b"), InlineData("bc", "bc"), InlineData("cd", "b")]
    public async Task A_final_block_replaces_an_anchor_that_is_not_above_it(string prepared, string anchor)
    {
        _node.Add(prepared, "b");
        _node.Prepare(prepared, "bcd");
        await _node.Step(mayVote: false);
        var restarted = new DecisionScene();
        restarted.Add(prepared, "b");
        restarted.Voter.Reset(_node.State);
        restarted.Commit("b", "bcd");
        await restarted.Step(mayVote: false);
        Assert.Equal((Id(anchor), Id(anchor), anchor.Length - 1), (restarted.State.Anchor, restarted.Tip, restarted.State.Prepares.Count));
        Assert.Single(restarted.State.Used);
    }

    [Fact]
    public async Task An_anchor_on_the_best_chain_needs_no_choice_and_a_reset_does()
    {
        _node.Add("bc");
        await _node.Step();
        _node.Prepare("b", "bcd");
        await _node.Step();
        Assert.Null(_node.Last.Dropped);
        _node.Voter.Reset(_node.State);
        await _node.Step();
        Assert.NotNull(_node.Last.Dropped);
    }

    [Fact]
    public async Task An_anchor_of_an_own_commit_gets_its_prepares_later_and_not_those_of_a_lower_block()
    {
        _node.Add("bc");
        _node.Commit("bc", "a");
        await _node.Step();
        _node.Prepare("b", "bcd");
        var before = _node.State;
        await _node.Step(mayVote: false);
        Assert.Same(before, _node.State);
        _node.Prepare("bc", "bcd");
        await _node.Step();
        Assert.Single(_node.State.Prepares);
    }

    [Fact]
    public async Task Commits_below_the_final_block_are_kept_once()
    {
        await _node.Finalise("bcd");
        foreach (var expected in (int[])[2, 0])
        {
            Assert.True(_node.Commit("b", "bcd") is { NeedsDecision: true, Relay: [] });
            _node.Commit("bc", "bcd");
            await _node.Step();
            Assert.Equal(expected, _node.Last.Quorums.Count);
        }
    }

    [Fact]
    public async Task A_step_that_votes_keeps_each_new_quorum_once()
    {
        _node.Add("bcd");
        _node.Commit("bc", "bcd");
        _node.Commit("b", "bcd");
        Assert.Equal(("Prepare bcd", 2), (await _node.Step(), _node.Last.Quorums.Count));
    }

    [Theory, InlineData("c", false), InlineData("cd", false), InlineData("cd", true)]
    public async Task Commits_against_the_final_block_halt_the_node_for_good(string rival, bool isIgnored)
    {
        await _node.Finalise("b");
        _node.Add("bcd", isIgnored || rival.Length == 1 ? "" : rival);
        if (isIgnored) _node.Ignored.Add(Id(rival));
        _node.Commit(rival, "bcd");
        _node.Commit("bcd", "bcd");
        Assert.Equal(("", Id("b"), true), (await _node.Step(), _node.State.Final, _node.State.Contradiction?.IsInCharge));

        var first = _node.State.Contradiction;
        _node.Commit("d", "bcd");
        await _node.Step();
        Assert.Same(first, _node.State.Contradiction);
    }

    [Fact]
    public async Task Commits_of_a_retired_list_halt_nothing_and_are_shown_for_a_day()
    {
        _node.Change(2, "abce");
        await _node.Finalise("bc", "bce");
        _node.Add("bce");
        foreach (var (rival, hours, shown) in ((string, int, string)[])[("c", 0, "c"), ("d", 23, "c"), ("d", 1, "d"), ("cb", 0, "cb")])
        {
            _node.Now = _node.Now.AddHours(hours);
            _node.Commit(rival, "bcde");
            await _node.Step();
            var (theirs, _, isInCharge, _) = _node.State.Contradiction!;
            Assert.Equal((Id(shown), shown == "cb"), (BlockId.Of(theirs.Ballot), isInCharge));
            Assert.NotNull(_node.State.OwnPrepare);
        }
    }

    [Theory, InlineData("c", false), InlineData("bd", true)]
    public async Task Only_commits_from_a_parent_on_can_contradict(string rival, bool halts)
    {
        _node.Change(2, "abcd", parent: "b");
        await _node.Finalise("bc");
        _node.Commit(rival, "bcd");
        await _node.Step();
        Assert.Equal(halts, _node.State.Contradiction is not null);
    }

    [Fact]
    public async Task Above_a_missing_block_and_the_tip_nothing_is_looked_for_and_the_highest_block_is_wanted()
    {
        _node.Commit("b", "bcd");
        _node.Commit("bc", "bcd");
        _node.Prepare("bcd", "bcd");
        _node.Prepare("bc", "bcd");
        await _node.Step();
        Assert.Equal(Id("bcd"), _node.Voter.Wanted);
        Assert.False(_node.Sought.Overlaps([Id("bc").Hash, Id("bcd").Hash]));
    }

    [Theory, InlineData("", "c"), InlineData("cd", "cd")]
    public async Task A_missing_block_hides_none_at_its_own_height_or_up_to_the_tip(string tip, string prepared)
    {
        _node.Add(tip, prepared);
        _node.Commit("b", "bcd");
        _node.Prepare(prepared, "bcd");
        await _node.Step(mayVote: false);
        Assert.Equal((Id(prepared), Id("b")), (_node.State.Anchor, _node.Voter.Wanted));
    }

    [Theory, InlineData("b", 1), InlineData("bcd", 2), InlineData("bd", 1), InlineData("cd", 0)]
    public async Task A_parent_becomes_final_and_votes_begin_with_the_next_step(string parent, int staysFinal)
    {
        await _node.Finalise("bc");
        _node.Add("bc", parent + "ae");
        _node.Change(parent.Length + 1, "abce", parent);
        Assert.Equal(("", Id(parent), staysFinal), (await _node.Step(), _node.State.Final, _node.Last.StaysFinal));
        Assert.Equal($"Prepare {parent}ae", await _node.Step());
    }

    [Fact]
    public async Task A_node_that_lacks_the_parent_only_fetches_it_and_then_leaves_its_chain()
    {
        await _node.Finalise("b");
        _node.Add("bc");
        _node.Change(4, "abce", parent: "cdb");
        Assert.Equal(("", Id("cdb"), false), (await _node.Step(), _node.Voter.Wanted, _node.Voter.Follows(_node.Network)));
        Assert.Equal(BranchStanding.Side, await _node.Voter.Judge(_node.Network, _node, Id("")));

        _node.Add("bc", "cdb");
        await _node.Step();
        Assert.Equal((Id("cdb"), true), (_node.Tip, _node.Voter.Follows(_node.Network)));
        Assert.Equal(BranchStanding.Ignored, await _node.Voter.Judge(_node.Network, _node, Id("")));
    }

    [Fact]
    public async Task Nothing_is_decided_under_a_definition_that_drops_a_used_list()
    {
        await _node.Finalise("b");
        _node.Network = _node.Network with { Quorum = 4 };
        _node.Add("bc");
        Assert.Equal(("", false), (await _node.Step(), _node.Voter.Follows(_node.Network)));
    }

    [Fact]
    public async Task Commits_that_a_late_definition_does_not_fit_are_remembered_while_it_holds()
    {
        var first = _node.Network;
        await _node.Finalise("bc");
        _node.Change(2, "abce");
        await _node.Finalise("bce", "bce");
        await _node.Step();
        Assert.Equal(2, _node.State.Misfit?.Height);

        _node.Network = first;
        _node.Change(3, "abce");
        _node.Voter.Reset(_node.State with { Used = [] });
        await _node.Step();
        Assert.Null(_node.State.Misfit);
    }

    [Fact]
    public async Task Prepares_that_a_late_definition_does_not_fit_get_no_commit_and_are_forgotten_with_their_branch()
    {
        _node.Add("bc");
        _node.Prepare("bc", "bcd");
        await _node.Step(mayVote: false);
        _node.Change(2, "abce");
        Assert.Equal(("Prepare bc", 2), (await _node.Step(), _node.State.Misfit?.Height));
        await _node.Finalise("c");
        await _node.Step();
        Assert.Null(_node.State.Misfit);
    }

    [Theory]
    [InlineData(1, VoteScope.Window, false, true), InlineData(1, VoteScope.Window + 1, false, false)]
    [InlineData(1, VoteScope.Window + 1, true, true), InlineData(2, 2, false, false), InlineData(9, 2, false, false)]
    [InlineData(1, 0, false, true)]
    public async Task Before_any_vote_or_parent_only_the_end_of_a_chain_is_chosen_again(int from, int tip, bool hasParent, bool isLeft)
    {
        _node.Network = _node.Network with { Quorum = null };
        _node.Change(from, "abcd", hasParent ? "" : null);
        _node.Add(Turns("bcd", tip), Turns("cdb", tip + 1));
        await _node.Step();
        Assert.Equal(isLeft ? tip + 1 : tip, _node.Tip.Height);
        Assert.NotNull(_node.Last.Dropped);
    }

    [Fact]
    public async Task A_tip_that_the_clock_has_not_reached_is_left_until_it_has()
    {
        _node.Add("bc");
        await _node.Step();
        foreach (var minutes in (int[])[1, 2])
        {
            _node.Now = DateTimeOffset.UnixEpoch.AddMinutes(minutes);
            await _node.Step();
            Assert.Equal((minutes, 2 - minutes), (_node.Tip.Height, _node.Voter.Early.Count));
        }

        await _node.Step();
        Assert.Null(_node.Last.Dropped);
    }
}
