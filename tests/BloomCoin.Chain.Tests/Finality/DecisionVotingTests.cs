using BloomCoin.Chain.Finality;
using static BloomCoin.Chain.Tests.Finality.DecisionScene;

namespace BloomCoin.Chain.Tests.Finality;

/// <summary>What the sealer a signs in one step (spec/finality 2.2 and 2.4).</summary>
public sealed class DecisionVotingTests
{
    private readonly DecisionScene _node = new();

    [Theory, InlineData('a', "Prepare b"), InlineData('e', ""), InlineData(null, "")]
    public async Task Only_a_sealer_votes(char? key, string votes)
    {
        var node = new DecisionScene(key);
        node.Add("b");
        Assert.Equal(votes, await node.Step());
    }

    [Fact]
    public async Task Own_votes_count_in_the_step_that_casts_them()
    {
        _node.Add("b");
        _node.Prepare("b", "bc");
        _node.Commit("b", "bc");
        Assert.Equal(("Prepare b, Commit b", Id("b")), (await _node.Step(), _node.State.Final));
        Assert.Empty(_node.State.Prepares);
    }

    [Fact]
    public async Task A_final_block_gets_no_vote() => Assert.Equal("", await _node.Finalise("b"));

    [Fact]
    public async Task A_forgotten_prepare_counts_and_the_step_that_finds_it_casts_no_vote()
    {
        _node.Add("bcd");
        _node.Prepare("cd", "a");
        _node.Prepare("c", "a");
        Assert.Equal(("", true, 2), (await _node.Step(), _node.Last.HasFoundOwnVote, _node.State.OwnPrepare?.Ballot.Height));
        Assert.Equal("Prepare bcd", await _node.Step());
    }

    [Fact]
    public async Task An_own_vote_below_the_final_block_or_under_a_replaced_list_is_not_adopted()
    {
        await _node.Finalise("bc");
        _node.Commit("b", "abc");
        _node.Prepare("bcd", "a");
        _node.Change(3, "abce");
        await _node.Step();
        Assert.False(_node.Last.HasFoundOwnVote);
    }

    [Fact]
    public async Task A_forgotten_commit_holds_the_sealer_until_it_has_the_block_and_then_binds_it()
    {
        _node.Add("bcd");
        _node.Prepare("b", "bcd");
        _node.Commit("cd", "a");
        await _node.Step();
        Assert.Equal(("", Id("cd")), (await _node.Step(), _node.Voter.Wanted));

        _node.Add("bcd", "cd");
        Assert.Equal(("Prepare cd", Id("cd"), 0), (await _node.Step(), _node.State.Anchor, _node.State.Prepares.Count));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_forgotten_commit_beside_the_final_block_binds_nobody(bool isStored)
    {
        await _node.Finalise("b");
        _node.Add("bc", isStored ? "cd" : "");
        if (!isStored) _node.Ignored.Add(Id("cd"));
        _node.Commit("cd", "a");
        await _node.Step();
        Assert.Equal(("Prepare bc", null), (await _node.Step(), _node.Voter.Wanted));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_stored_vote_fixes_its_own_list_and_no_other(bool fits)
    {
        var first = _node.Network;
        _node.Change(2, "abce");
        _node.Add("bc");
        await _node.Step();
        Assert.NotNull(_node.State.FindFault(first));
        _node.Voter.Reset(_node.State with { Used = [] });
        _node.Network = first;
        _node.Change(2, fits ? "abce" : "abcf");
        await _node.Step();
        Assert.Equal(fits, _node.State.FindFault(first) is not null);
    }

    [Fact]
    public async Task A_stored_commit_does_not_bind_a_node_without_the_key()
    {
        _node.Commit("cd", "a");
        await _node.Step();
        var keyless = new DecisionScene(key: null);
        keyless.Voter.Reset(_node.State);
        keyless.Add("bcd", "cd");
        await keyless.Step();
        Assert.Equal(Id("bcd"), keyless.Tip);
    }

    [Fact]
    public async Task A_vote_fixes_no_late_entry_that_ends_with_the_final_block()
    {
        await _node.Finalise("bc");
        _node.Change(2, "abce");
        _node.Change(3, "abcf");
        _node.Add("bcf");
        await _node.Step();
        Assert.Equal([1, 3], _node.State.Used.Select(term => term.From));
    }

    [Fact]
    public async Task In_the_first_two_rounds_the_sealer_prefers_its_own_tip()
    {
        _node.Add("b");
        await _node.Step(0);
        _node.Add("bc", "cd");
        _node.Prepare("cd", "cd");
        Assert.Equal("Prepare bc", await _node.Step(0));
    }

    [Fact]
    public async Task A_round_without_a_leader_begins_at_once()
    {
        _node.Add("bcd");
        Assert.Equal("Prepare bc", await _node.Step(0));
    }

    [Theory, InlineData("bcdb", 2.25, "bcd"), InlineData("bcdbc", 1.5, "bcdb")]
    public async Task The_leader_prepares_after_two_steps_of_its_round_and_the_others_after_three(string tip, double seconds, string block)
    {
        _node.Add(tip);
        Assert.Equal(("", "", $"Prepare {block}"), (await _node.Step(0), await _node.Step(seconds - 0.01), await _node.Step(seconds)));
    }

    [Fact]
    public async Task A_round_prepares_nothing_below_the_anchor()
    {
        _node.Add("bcd");
        _node.Commit("bcd", "a");
        await _node.Step(0);
        Assert.Equal("Prepare bcd", await _node.Step(0));
    }

    [Theory, InlineData(0.74, true), InlineData(0.75, false)]
    public async Task Once_a_round_is_open_no_lower_block_is_committed(double seconds, bool commits)
    {
        _node.Add("bcdb");
        await _node.Step(0);
        _node.Prepare("b", "bcd");
        await _node.Step(seconds);
        Assert.Equal(commits, _node.State.OwnCommit is not null);
    }

    [Fact]
    public async Task A_stored_anchor_at_the_height_of_an_open_round_is_committed()
    {
        var earlier = new DecisionScene();
        foreach (var node in (DecisionScene[])[earlier, _node]) node.Add("bcdb");
        earlier.Prepare("bcd", "bcd");
        await earlier.Step(mayVote: false);
        _node.Voter.Reset(earlier.State);
        await _node.Step(0, mayVote: false);
        Assert.Equal("Commit bcd", await _node.Step(1));
    }

    [Theory, InlineData("c", ""), InlineData("cd", "Prepare cdb, Commit cdb")]
    public async Task A_sealer_leaves_its_commit_only_for_a_prepared_block_that_is_at_least_as_high(string prepared, string votes)
    {
        _node.Add("bc");
        _node.Prepare("bc", "bc");
        Assert.Equal("Prepare bc, Commit bc", await _node.Step(0));
        _node.Add("bc", "cdb");
        _node.Prepare(prepared, "bcd");
        Assert.Equal(("", Id("bc")), (await _node.Step(0), _node.State.Anchor));
        _node.Prepare("cdb", "cd");
        Assert.Equal(votes, await _node.Step(0));
    }

    [Fact]
    public async Task A_sealer_follows_no_prepares_beside_the_final_block()
    {
        await _node.Finalise("b");
        _node.Add("bc", "cdb");
        _node.Prepare("cdb", "bcd");
        Assert.Equal(("Prepare bc", Id("b")), (await _node.Step(0), _node.State.Anchor));
    }

    [Theory]
    [InlineData("c", 2, false, false)]   // against the spacing
    [InlineData("cdb", VoteScope.Window, false, true)]
    [InlineData("cdb", VoteScope.Window + 1, false, false)]
    [InlineData("cdb", VoteScope.Window + 1, true, true)]
    public async Task A_sealer_follows_others_to_a_side_branch_that_is_valid_and_short(string turns, int height, bool isBest, bool follows)
    {
        var block = Turns(turns, height);
        _node.Add("b");
        await _node.Step(0);
        _node.Add(isBest ? block : "b", block);
        _node.Prepare(block, "cd");
        Assert.Equal(follows ? $"Prepare {block}, Commit {block}" : "", await _node.Step(0));
    }
}
