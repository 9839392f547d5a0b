using BloomCoin.Chain.Finality;
using static BloomCoin.Chain.Tests.Finality.DecisionScene;

namespace BloomCoin.Chain.Tests.Finality;

/// <summary>What the sealer a does with votes and blocks between two steps.</summary>
public sealed class VoterTests
{
    private readonly DecisionScene _node = new();

    [Fact]
    public void Only_new_votes_are_relayed_and_only_a_quorum_or_an_own_vote_needs_a_step()
    {
        (string Block, string Keys)[] messages = [("b", "e"), ("b", "b"), ("b", "bc"), ("b", "bcd"), ("b", "bcd"), ("c", "a")];
        var counts = Array.ConvertAll(messages, message => _node.Commit(message.Block, message.Keys));
        Assert.Equal(
            [(0, false), (1, false), (1, false), (3, true), (0, false), (1, true)],
            counts.Select(count => (count.Relay.Sum(votes => votes.Votes.Count), count.NeedsDecision)));
    }

    [Theory]
    [InlineData('a', "bc", "bc", true), InlineData(null, "bc", "bc", false), InlineData('a', "b", "bc", false)]
    [InlineData('a', "bc", "b", false)]
    public async Task From_the_second_round_on_each_prepare_may_move_a_sealers_round(char? key, string tip, string block, bool matters)
    {
        var node = new DecisionScene(key);
        node.Add(tip);
        await node.Step(0);
        Assert.Equal((matters, false), (node.Prepare(block, "b").NeedsDecision, node.Commit(block, "b").NeedsDecision));
    }

    [Theory, InlineData("bc", BranchStanding.Competes), InlineData("bb", BranchStanding.Side), InlineData("c", BranchStanding.Side)]
    internal async Task Only_a_valid_branch_with_the_anchor_competes(string parent, BranchStanding standing)
    {
        _node.Add("bc", "bb", "c");
        _node.Prepare("b", "bcd");
        await _node.Step(mayVote: false);
        Assert.Equal(standing, await _node.Voter.Judge(_node.Network, _node, Id(parent)));
    }

    [Fact]
    public async Task A_block_is_named_if_it_is_wanted_or_has_the_vote_of_another_key()
    {
        _node.Prepare("b", "b");
        _node.Prepare("c", "d");
        _node.Commit("a", "a");
        await _node.Step();
        Assert.Equal([true, false, true], "abc".Select(sealer => _node.Voter.Names(Id($"{sealer}"), Key(sealer))));
    }

    [Fact]
    public async Task The_greeting_has_the_stored_quorums_and_the_newest_votes_that_they_lack()
    {
        await _node.Finalise("b");
        _node.Add("bc");
        _node.Prepare("bc", "bc");
        await _node.Step();
        Assert.Equal(["Commit 1 by 3", "Commit 2 by 1", "Prepare 2 by 3"], Greet());
        _node.Prepare("bc", "d");
        Assert.Contains("Prepare 2 by 4", Greet(), StringComparer.Ordinal);

        IEnumerable<string> Greet() => _node.Voter.GetGreeting()
            .Select(votes => $"{votes.Ballot.Kind} {votes.Ballot.Height} by {votes.Votes.Count}").Order(StringComparer.Ordinal);
    }

    [Fact]
    public async Task Own_votes_take_no_place_of_a_quorum_and_are_forgotten_with_their_final_block()
    {
        for (var i = 0; i < VotePool.MaxQuorums; i++) _node.Prepare(Turns("bcd", 2 + i), "bcd");
        _node.Add("b");
        await _node.Step();
        Assert.Equal((3 * VotePool.MaxQuorums) + 1, _node.Voter.Votes);

        _node.Add(Turns("bcd", 50));
        await _node.Step();
        await _node.Finalise(Turns("bcd", 50));
        await _node.Step();
        Assert.Equal(0, _node.Voter.Votes);
    }
}
