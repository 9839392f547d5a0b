using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using static BloomCoin.Chain.Finality.VoteKind;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>spec/finality 2.4 with four sealers. The node is a; d leads round 3, whose step is 0.75 s, and a leads round 4.</summary>
public sealed class RoundTests : IAsyncLifetime
{
    private VotingScene _node = null!;

    /// <summary>
    /// Two branches of three blocks. The node and b have prepared the second block of the first, and c that of the other.
    /// </summary>
    private Block[] _own = [], _other = [];

    private (VoteKind, Hash256) LastVote => _node.OwnVotes.Last();

    public async ValueTask InitializeAsync()
    {
        _node = await VotingScene.Start("abcd", quorum: 3);
        (_own, _other) = (_node.Make(_node.Genesis, "bcd"), _node.Make(_node.Genesis, "cdb"));
        await _node.Append(_own[..2]);
        await _node.Append(_other[..2]);
        await _node.Prepare(_own[1], "b");
        await _node.Prepare(_other[1], "c");
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task After_a_step_the_sealer_follows_the_leader_and_fetches_its_block()
    {
        await _node.Append(_own[2]);
        await _node.Prepare(_other[2], "d");
        await Pass(0.75);
        Assert.Equal(((Prepare, _own[1].Hash), _other[2].Hash), (LastVote, _node.Fetched[0]));

        await _node.Append(_other[2]);
        Assert.Equal((Prepare, _other[2].Hash), LastVote);
    }

    [Fact]
    public async Task An_early_leader_cannot_cut_the_last_round_short()
    {
        await _node.Append(_own[2]);
        await _node.Prepare(_own[2], "d");
        await Pass(0.7);
        await _node.Prepare(_own[1], "d");
        Assert.Equal((Commit, _own[1].Hash), LastVote);
    }

    [Fact]
    public async Task Without_the_leader_the_sealer_prepares_two_steps_after_the_block_and_skips_no_round_for_a_higher_tip()
    {
        await _node.Append([_own[2], .. _node.Make(_own[2], "b")]);
        await Pass(1.4);
        Assert.Equal((Prepare, _own[1].Hash), LastVote);
        await Pass(0.1);
        Assert.Equal((Prepare, _own[2].Hash), LastVote);
    }

    [Fact]
    public async Task The_leader_prepares_after_two_steps()
    {
        var fourth = _node.Make(_own[2], "b")[0];
        await _node.Append(_own[2], fourth);
        await _node.Prepare(_own[2], "b");
        await _node.Prepare(_other[2], "cd");
        await Pass(1.4);   // it has prepared at one height only, so the step has not grown
        Assert.Equal((Prepare, _own[1].Hash), LastVote);
        await Pass(0.1);
        Assert.Equal((Prepare, fourth.Hash), LastVote);
    }

    [Theory, InlineData(0.7, true), InlineData(0.8, false)]
    public async Task A_late_quorum_moves_the_anchor_but_binds_only_before_the_round_opens(double seconds, bool binds)
    {
        await _node.Append(_other[2]);
        await Pass(seconds);
        await _node.Prepare(_own[1], "d");
        await Pass(0.1);
        await _node.Prepare(_other[2], "d");

        Assert.Equal(_own[1].Hash, _node.State.Anchor.Hash);
        Assert.Equal(binds ? (Commit, _own[1].Hash) : (Prepare, _other[2].Hash), LastVote);
        Assert.Equal(2, _node.OwnVotes.Count());
    }

    [Fact]
    public async Task A_commit_after_a_split_travels_with_its_prepares_in_one_message()
    {
        await _node.Append(_other[2]);
        await _node.Prepare(_own[1], "d");

        var sent = _node.Sent.Last(news => news.Source is null).Votes;
        Assert.Equal([(Prepare, 3), (Commit, 1)], sent.Select(one => (one.Ballot.Kind, one.Votes.Count)));
        Assert.All(sent, one => Assert.Equal(_own[1].Hash, one.Ballot.Block));
    }

    [Fact]
    public async Task Such_a_quorum_counts_although_decoys_have_made_the_node_drop_the_single_prepare()
    {
        foreach (var decoy in _node.MakeTwins(_own[0], 'd', 2)) await _node.Prepare(decoy, "d");
        await _node.Prepare(_own[1], "d");
        Assert.Equal(_node.Genesis.Hash, _node.State.Anchor.Hash);

        await _node.Prepare(_own[1], "abd");
        Assert.Equal(_own[1].Hash, _node.State.Anchor.Hash);
    }

    [Theory, InlineData("b", 3), InlineData("bd", 3), InlineData("bcd", 40)]
    public async Task After_many_open_blocks_a_round_is_long_only_if_all_its_voters_have_seen_them_fail(string voters, int seconds)
    {
        await using var node = await VotingScene.Start("abcd", quorum: 3);
        var chain = node.Make(node.Genesis, string.Concat(Enumerable.Repeat("bcd", 14)));
        foreach (var height in Enumerable.Range(1, 39))
        {
            await node.Append(chain[height - 1]);
            foreach (var voter in voters + "a")   // each votes for another block
                await node.Prepare(node.MakeBare(height == 1 ? node.Genesis : chain[height - 2], voter), $"{voter}");
        }

        await node.Append(chain[39]);
        await node.Prepare(chain[38], "c");   // c is back, or votes again
        Assert.Equal(seconds, BlockDemand.GetPause(node.Network.Definition!, node.Writer.End).TotalSeconds);
    }

    [Fact]
    public async Task Status_names_the_key_whose_blocks_split_the_votes_until_that_ends()
    {
        await using var node = await VotingScene.Start("abcdefg", quorum: 5);
        var chain = await node.Add(node.Genesis, "bcdefbc");
        foreach (var (parent, honest) in chain.Zip(chain[1..5]))
        {
            await node.Prepare(honest, "bc");
            await node.Prepare((await node.Add(parent, "g"))[0], "de");
        }

        Assert.Contains($"At 4 of them, a rival was sealed by {node.Name('g')}.", await node.Read(ConditionKind.VotesSplit));
        node.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Null(await node.Read(ConditionKind.VotesSplit));
    }

    [Fact]
    public async Task Status_tells_a_late_sealer_from_a_missing_one()
    {
        await using var node = await VotingScene.Start("abcd", quorum: 3);
        await node.Meet(PeerContact.Complete, new PeerNews { Nodes = Connected.Named($"{node.Keys("d")[0]}") });
        await node.Prepare((await node.Add(node.Genesis, "b"))[0], "b");
        await node.Read(ConditionKind.FinalityStalled);
        node.Time.Advance(TimeSpan.FromMinutes(1));

        Assert.Matches($"run but do not seal.*{node.Name('d')}", await node.Read(ConditionKind.TooFewSealers));
        Assert.Matches(
            $"No sign of life: {node.Name('c')}\\..*late: {node.Name('d')}\\.", await node.Read(ConditionKind.FinalityStalled));
    }

    private Task Pass(double seconds)
    {
        _node.Time.Advance(TimeSpan.FromSeconds(seconds));
        return _node.Writer.Settle();
    }
}
