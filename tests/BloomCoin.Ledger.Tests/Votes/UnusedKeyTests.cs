using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>When a key counts as unused (spec/finality 4.6). The node is the sealer a, and its database was emptied.</summary>
public sealed class UnusedKeyTests
{
    [Theory]
    [InlineData("abc", 2, "c", true), InlineData("abc", 2, "bc", false)]
    [InlineData("abcde", 3, "bcd", true), InlineData("abcde", 3, "bcde", false)]
    [InlineData("abcd", 3, "c", false), InlineData("abcde", 4, "c", false), InlineData("ab", 2, "", false)]
    public async Task Only_a_list_that_tolerates_no_liar_needs_the_answers_of_all(string keys, int quorum, string answering, bool waits)
    {
        await using var node = await VotingScene.Start(keys, quorum);
        await node.Empty();
        await node.Add(node.Genesis, "b");
        node.Time.Advance(TimeSpan.FromDays(30));

        await node.MeetSealers(answering);

        Assert.Equal((waits, waits, waits), (node.Writer.End.IsSealingHeld, node.Writer.End.MayLackBlocks, !node.OwnVotes.Any()));
    }

    [Fact]
    public async Task The_sealer_asks_for_a_new_block_and_only_such_a_final_block_ends_its_wait()
    {
        await using var node = await VotingScene.Start();
        var old = node.Make(node.Genesis, "bc");
        await node.Empty();
        await node.Append(old);
        await node.Commit(old[1], "bc");
        await node.MeetSealers("c");
        Assert.Null(node.Voting.GetView().BlockRequest);

        node.Time.Advance(SealerWait.ClockMargin + TimeSpan.FromSeconds(2));
        await node.MeetSealers("c");
        Assert.True(node.Writer.End.IsSealingHeld);
        Assert.NotNull(node.Voting.GetView().BlockRequest);

        await node.Commit((await node.Add(old[1], "b"))[0], "bc");
        Assert.False(node.Writer.End.IsSealingHeld);
    }

    [Fact]
    public async Task A_sealer_has_not_answered_before_the_votes_of_its_final_block_have_arrived()
    {
        await using var node = await VotingScene.Start();
        await node.Empty();
        var block = (await node.Add(node.Genesis, "b"))[0];
        var (first, second) = (Connected.Peer('1', node.Keys("b")[0]), Connected.Peer('2', node.Keys("c")[0]));

        await node.Meet(PeerContact.Complete, new PeerNews { Nodes = [first with { FinalHeight = 1 }, second] });
        await node.Commit(block, "ab");

        Assert.Equal(WaitCause.UsedKey, node.State.Wait?.Cause);
        Assert.Empty(node.OwnVotes);
    }

    [Fact]
    public async Task The_operator_must_give_up_a_silent_node_and_resume_and_the_status_says_so()
    {
        await using var node = await VotingScene.Start();
        await node.Empty();
        await node.Add(node.Genesis, "b");
        var news = new PeerNews { Nodes = Connected.Named($"{node.Keys("b")[0]}"), Dialled = [new("third:8333", null)] };
        await node.Meet(PeerContact.Partial, news);
        Assert.Matches(
            $"first start.* to them: {node.Name('c')}. No answer from: third:8333. If the key has never voted.* bloom lost.* bloom resume",
            await node.Read(ConditionKind.SealerWaits));
        Assert.False(await node.Voting.Resume());

        Assert.True((await node.Voting.DeclareLost("third:8333")).IsLost);
        await node.Meet(PeerContact.Partial, news);
        Assert.Empty(node.OwnVotes);

        Assert.True(await node.Voting.Resume());
        Assert.NotEmpty(node.OwnVotes);
    }

    [Theory]
    [InlineData(false, false), InlineData(false, true), InlineData(true, false), InlineData(true, true)]
    public async Task A_key_that_joins_the_list_waits_too_unless_its_node_ran_before_that(bool isAmendment, bool hasRunBefore)
    {
        await using var node = await VotingScene.Start("bcd");
        if (!hasRunBefore) await node.Empty();
        await node.MeetSealers("b");
        if (!isAmendment) await node.Redefine(new SealerChange(2, node.Keys("abd")));
        var proposal = isAmendment ? node.Propose(new() { Sealers = node.Keys("abd"), Quorum = 2 }, "bc") : null;
        var last = node.MakeBare(node.Genesis, 'c', proposal);

        await node.Append(last);
        await node.Commit(last, "bc");
        await node.MeetSealers("b");
        Assert.Equal(!hasRunBefore, node.Writer.End.IsSealingHeld);

        await node.MeetSealers("bd");
        Assert.False(node.Writer.End.IsSealingHeld);
    }
}
