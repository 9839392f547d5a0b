using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using static BloomCoin.Chain.Finality.VoteKind;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>Sealers that may have forgotten, and keys in two places (spec/finality 4). The node is the sealer a.</summary>
[Trait("Needs", "Time")]
public sealed class ForgettingTests
{
    [Fact]
    public async Task A_restored_sealer_waits_until_a_new_block_is_final_without_it_also_after_a_restart()
    {
        await using var node = await VotingScene.Start();
        await node.Open(await node.BackUp());
        await node.Restart();
        await node.Restart();
        await node.Meet(PeerContact.Complete);
        var soon = (await node.Add(node.Genesis, "b"))[0];   // a clock that is ahead can have dated it before the restore
        Assert.Contains("restored from a backup", await node.Read(ConditionKind.SealerWaits));
        Assert.True(node.Writer.End.IsSealingHeld);
        Assert.Equal(0, (await node.Seal(node.Make(soon, "a")[0])).Accepted);

        await node.Commit(soon, "bc");
        node.Time.Advance(SealerWait.ClockMargin);
        var later = await node.Add(soon, "cbc");
        await node.Commit(later[0], "ab");
        Assert.Equal(2, node.State.Final.Height);
        Assert.Empty(node.OwnVotes);

        await node.Commit(later[1], "bc");
        Assert.Equal([(Prepare, later[2].Hash)], node.OwnVotes);
        Assert.Null(await node.Read(ConditionKind.SealerWaits));
    }

    [Theory, InlineData("ab", 2), InlineData("abc", 2), InlineData("bac", 2), InlineData("abc", null)]   // spec/finality 4.5
    public async Task Without_the_file_one_of_several_founders_goes_on_only_when_a_block_arrives(string keys, int? quorum)
    {
        await using var node = await VotingScene.Start(keys, quorum);
        await node.Empty();
        node.Time.Advance(TimeSpan.FromDays(30));
        await node.Meet(PeerContact.Complete);
        Assert.False(await node.Voting.Resume());
        Assert.True(node.Writer.End is { IsSealingHeld: true, MayLackBlocks: true, NeedsResume: false });
        Assert.Matches("waits for block 1 .* start the first sealer.* bloom network begin", await node.Read(ConditionKind.SealerWaits));

        await node.Add(node.Genesis, "b");
        await node.MeetSealers("bc");

        Assert.False(node.Writer.End.IsSealingHeld);
    }

    [Fact]
    public async Task The_operator_can_end_the_wait()
    {
        await using var node = await VotingScene.Start();
        Assert.False(await node.Voting.Resume());
        await node.Open(await node.BackUp());
        await node.Restart();
        var block = (await node.Add(node.Genesis, "b"))[0];

        Assert.True(await node.Voting.Resume());
        await node.Restart();
        Assert.Equal([(Prepare, block.Hash)], node.OwnVotes);
        Assert.False(node.Writer.End.IsSealingHeld);
    }

    [Theory]
    [InlineData("ab", 2, true)]
    [InlineData("abc", null, false)]
    public async Task Where_the_others_are_no_quorum_it_waits_for_their_chain_and_without_votes_a_minute(
        string keys, int? quorum, bool stays)
    {
        await using var node = await VotingScene.Start(keys, quorum);
        await node.Add(node.Genesis, "b");
        await node.Open(await node.BackUp());
        await node.Restart();
        node.Time.Advance(TimeSpan.FromSeconds(59));
        await node.Meet(PeerContact.Partial);
        Assert.Contains("the chain of all other nodes", await node.Read(ConditionKind.SealerWaits));

        node.Time.Advance(TimeSpan.FromSeconds(1));
        await node.Meet(PeerContact.Partial);
        Assert.Equal(stays, node.Writer.End.IsSealingHeld);
        await node.Meet(PeerContact.Complete);
        Assert.False(node.Writer.End.IsSealingHeld);
    }

    [Theory]
    [InlineData("bc", "", false)]
    [InlineData("ba", "", true)]
    [InlineData("bc", "a", true)]
    public async Task An_empty_sealer_tries_its_peers_and_waits_if_they_have_blocks_or_votes_of_its_key(
        string chain, string voters, bool waits)
    {
        await using var node = await VotingScene.Start();
        await node.Empty();
        var blocks = await node.Add(node.Genesis, chain);
        if (voters.Length > 0) await node.Prepare(blocks[0], voters);
        Assert.True(node.Writer.End.IsSealingHeld);
        Assert.Empty(node.OwnVotes);

        await node.MeetSealers("bc");
        Assert.Equal((waits, waits), (node.Writer.End.IsSealingHeld, !node.OwnVotes.Any()));
    }

    [Fact]
    public async Task A_start_tries_the_known_nodes_first_and_is_not_current_meanwhile()
    {
        await using var node = await VotingScene.Start("a", quorum: 1);
        await Hear(node, new PeerNews { Nodes = Connected.Named("standby") });
        await node.Restart(triesNodes: false);
        var alone = new PeerNews { Contact = PeerContact.Complete, AskedUnder = (node.Network.Definition, null) };
        await node.Voting.ReportPeers(alone);
        Assert.Equal((true, true), (node.Writer.End.IsSealingHeld, node.Writer.End.MayLackBlocks));
        Assert.False(await node.Voting.Resume());

        await node.Voting.ReportPeers(alone with { Nodes = Connected.Named("standby") });
        Assert.Equal((false, false), (node.Writer.End.IsSealingHeld, node.Writer.End.MayLackBlocks));
    }

    [Fact]
    public async Task A_vote_of_its_key_that_it_lacks_makes_a_sealer_wait()
    {
        await using var node = await VotingScene.Start();
        var blocks = node.Make(node.Genesis, "bc");
        await node.Prepare(blocks[0], "a");
        await node.Append(blocks);

        Assert.Empty(node.OwnVotes);
        Assert.Contains("that its database does not record", await node.Read(ConditionKind.SealerWaits));
    }

    [Fact]
    public async Task Without_the_key_a_writer_takes_no_block_of_a_miner_and_the_key_returns_to_a_fresh_wait()
    {
        await using var node = await VotingScene.Start();
        await node.Restart(key: null);
        Assert.Equal(0, (await node.Seal(node.Make(node.Genesis, "a")[0])).Accepted);
        await node.Prepare((await node.Add(node.Genesis, "b"))[0], "ab");
        node.Time.Advance(TimeSpan.FromMinutes(5));
        var blocks = await node.Add(node.Genesis, "cb");
        await node.Commit(blocks[0], "bc");   // the key may have voted on top of it, at another node

        await node.Restart();
        await Hear(node, new PeerNews { Nodes = Connected.Named("hub") });
        Assert.Empty(node.OwnVotes);
        Assert.True(node.Writer.End.MayLackBlocks);
    }

    [Fact]
    public async Task A_writer_takes_no_block_of_a_miner_with_another_key()
    {
        await using var node = await VotingScene.Start();
        Assert.Equal(0, (await node.Seal(node.Make(node.Genesis, "b")[0])).Accepted);
        Assert.Equal(1, (await node.Seal(node.Make(node.Genesis, "a")[0])).Accepted);
    }

    [Fact]
    public async Task A_standby_names_each_node_that_it_waits_for_and_only_those_can_be_declared_lost()
    {
        await using var node = await VotingScene.Start("b", quorum: 1);
        await node.Restart(key: null);
        await node.Commit((await node.Add(node.Genesis, "b"))[0], "b");
        await Hear(node, new PeerNews { Nodes = [Connected.Peer(id: null, at: "sealer:8333"), .. Connected.Named("shop")] });
        var alone = new PeerNews { Dialled = [new("sealer:8333", null)] };
        await node.Restart('b');
        Assert.Contains("No answer from: sealer:8333, shop. ", await node.Read(ConditionKind.SealerWaits));   // before any gateway reports
        await node.Meet(PeerContact.Partial, alone);
        Assert.Contains("No answer from: sealer:8333, shop. ", await node.Read(ConditionKind.SealerWaits));
        Assert.False((await node.Voting.DeclareLost("bank")).IsLost);
        Assert.Equal(["shop"], (await node.Voting.DeclareLost("sealer:8333")).Awaited);

        await node.Restart('b');
        Assert.True(node.Writer.End.IsSealingHeld);
        Assert.True((await node.Voting.DeclareLost("sealer:8333")).IsLost);
        await node.Meet(PeerContact.Partial, alone with { Nodes = Connected.Named("shop") });
        Assert.Equal((true, 0), (node.Writer.End.IsSealingHeld, node.Votes.Recovery.Status.Nodes.Count));
        await node.Voting.Resume();
        Assert.Equal(["shop"], node.State.KnownNodes!.Select(known => known.Name));
    }

    [Theory]
    [InlineData('b', true)]
    [InlineData('d', false)]
    public async Task A_node_that_gets_another_key_waits_if_its_chain_shows_that_the_key_was_in_use(char key, bool waits)
    {
        await using var node = await VotingScene.Start("abcd", quorum: 3);
        await node.Add(node.Genesis, "bc");
        await node.Restart(key);
        await node.Meet(PeerContact.Complete);

        Assert.Equal(waits, node.Writer.End.IsSealingHeld);
    }

    [Fact]
    public async Task A_commit_of_its_own_key_that_it_lacks_binds_the_sealer()
    {
        await using var node = await VotingScene.Start();
        var forgotten = node.Make(node.Genesis, "bc");
        await node.Prepare(forgotten[1], "a");
        await node.Commit(forgotten[1], "a");
        await node.Add(node.Genesis, "cbc");
        Assert.Equal(forgotten[1].Hash, node.Votes.Voter.Wanted?.Hash);

        await node.Append(forgotten);
        Assert.Equal((forgotten[1].Hash, forgotten[1].Hash), (node.State.Anchor.Hash, node.Writer.Tip.Hash));
        Assert.Empty(node.OwnVotes);
    }

    [Fact]
    public async Task Votes_that_the_database_loses_are_stored_again_from_memory()
    {
        await using var node = await VotingScene.Start();
        var standby = node.Replicate();
        var block = (await node.Add(node.Genesis, "b"))[0];
        await node.Commit(block, "bc");

        await node.Open(standby);
        await node.Writer.CheckTip();
        Assert.Equal((block.Hash, true), (node.Tips[^1].Blocks[^1].Hash, node.Tips[^1].IsRepeated));   // for peers that have asked in vain
        await node.Restart();
        Assert.Equal((block.Hash, 1, false), (node.State.Final.Hash, node.State.OwnPrepare!.Ballot.Height, node.Writer.End.IsSealingHeld));
        Assert.NotNull(await node.Storage.Votes.FindCommits(1));
    }

    [Fact]
    public async Task A_sealer_waits_when_the_database_has_lost_more_than_it_has_in_memory()
    {
        await using var node = await VotingScene.Start();
        var standby = node.Replicate();
        var blocks = await node.Add(node.Genesis, "bc");
        await node.Commit(blocks[1], "bc");
        await node.Restart();

        await node.Open(standby);
        await node.Writer.CheckTip();
        await node.Append(blocks);
        Assert.Contains("has lost writes", await node.Read(ConditionKind.SealerWaits));
        Assert.Equal(2, node.State.Final.Height);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_sealer_whose_database_has_moved_waits_unless_it_has_seen_that_nothing_was_lost(bool wasRunning)
    {
        await using var node = await VotingScene.Start();
        await node.Open(node.Replicate());
        if (wasRunning) await node.Writer.CheckTip();
        await node.Restart();

        Assert.Equal(wasRunning ? null : WaitCause.Moved, node.State.Wait?.Cause);
    }

    [Fact]
    public async Task A_sealer_whose_database_has_moved_waits_whichever_call_of_its_start_fails()
    {
        for (var call = 1; ; call++)
        {
            await using var node = await VotingScene.Start();
            await node.Open(node.Replicate());
            node.Faults.FailingCall = call;
            await Record.ExceptionAsync(() => node.Restart());
            if (node.Faults.FailingCall > 0)
            {
                Assert.True(call > 5);
                return;
            }

            // A writer that has loaded its state tries again. Otherwise the activation has failed, and a new one begins.
            await (node.Writer.Stored.IsUncertain ? node.Writer.Settle() : node.Restart());
            Assert.Equal(WaitCause.Moved, node.State.Wait?.Cause);
        }
    }

    [Fact]
    public async Task A_wait_is_stored_with_its_cause_and_a_state_without_a_place_goes_on()
    {
        await using var node = await VotingScene.Start();
        await node.Open(node.Replicate());
        await node.Restart();
        var state = JsonNode.Parse((await node.Storage.Votes.ReadState()).State!)!.AsObject();
        Assert.Equal("Moved", (string?)state["Wait"]!["Cause"]);

        Assert.True(state.Remove("Wait") && state.Remove("Place"));
        var fence = await node.Storage.Votes.TakeOver();
        await node.Storage.Votes.Save(fence, new FinalityWrite(state.ToJsonString(), 0, fence.Tip, []));
        await node.Open(node.Replicate());
        await node.Restart();
        Assert.Equal((null, (await node.Storage.Votes.ReadState()).Place), (node.State.Wait, node.State.Place));
    }

    [Theory]
    [InlineData(6, true)]
    [InlineData(7, false)]
    public async Task The_only_sealer_waits_for_the_nodes_that_were_connected_in_the_week_before_its_backup(int days, bool waits)
    {
        await using var node = await VotingScene.Start("a", quorum: 1);
        await Hear(node, new PeerNews { Nodes = Connected.Named("shop", "bank") });
        node.Time.Advance(TimeSpan.FromDays(days));
        await Hear(node, new PeerNews { Nodes = Connected.Named("bank") });
        await node.Open(await node.BackUp());
        await node.Restart();
        node.Time.Advance(TimeSpan.FromDays(30));

        await Hear(node, new PeerNews { Nodes = Connected.Named("bank") });
        Assert.Equal(waits ? ["shop"] : [], node.Votes.Recovery.Status.Awaited);
        await Hear(node, new PeerNews { Nodes = Connected.Named("bank", "shop") });
        Assert.Empty(node.Votes.Recovery.Status.Awaited);
    }

    [Fact]
    public async Task The_id_outlasts_restarts_and_keys_and_a_restored_or_copied_store_gets_a_new_one()
    {
        await using var node = await VotingScene.Start();
        List<Hash256?> ids = [node.Voting.GetView().NodeId];
        foreach (var key in (char?[])['a', null, 'b'])
        {
            await node.Restart(key);
            Assert.Equal(ids[0], node.Voting.GetView().NodeId);
        }

        foreach (var isMarked in (bool[])[true, false])
        {
            await node.Open(isMarked ? await node.BackUp() : node.Replicate());
            await node.Restart(key: null);
            ids.Add(node.Voting.GetView().NodeId);
            await node.Restart(key: null);
            Assert.Equal(ids[^1], node.Voting.GetView().NodeId);
        }

        Assert.Equal(3, ids.OfType<Hash256>().Distinct().Count());
    }

    [Fact]
    public async Task An_ip_address_or_a_key_declares_a_node_lost_if_it_names_only_one_and_a_repetition_drops_no_other()
    {
        await using var node = await VotingScene.Start("a", quorum: 1);
        var key = Connected.HashOf('c');
        await Hear(node, new PeerNews { Nodes = [Connected.Peer('1'), Connected.Peer('2'), Connected.Peer('3', key)] });
        await node.Open(await node.BackUp());
        await node.Restart();
        Assert.False((await node.Voting.DeclareLost(Connected.Router)).IsLost);
        Assert.Equal(2, (await node.Voting.DeclareLost($"{key}")).Awaited.Length);

        await node.Meet(PeerContact.Trying, new PeerNews { Nodes = [Connected.Peer('2')] });
        Assert.Empty((await node.Voting.DeclareLost(Connected.Router)).Awaited);
        await node.Meet(PeerContact.Trying);
        var again = await node.Voting.DeclareLost(Connected.Router);
        Assert.Equal((true, $"2222222222222222@{Connected.Router}"), (again.IsLost, Assert.Single(again.Awaited)));
    }

    [Theory, InlineData("a", "", true), InlineData("abc", "b", true), InlineData("abc", "bc", false)]
    public async Task An_empty_store_tries_as_long_as_a_restart_unless_all_other_sealers_answer(string keys, string answering, bool tries)
    {
        await using var node = await VotingScene.Start(keys, quorum: (keys.Length / 2) + 1);
        node.MayBeginChain = true;
        await node.Empty();
        var news = new PeerNews { Nodes = Connected.Named([.. node.Keys(answering).Select(key => $"{key}")]) };
        await node.Voting.ReportPeers(
            news with { Contact = PeerContact.Complete, AskedUnder = (node.Network.Definition, node.State.Wait) });
        Assert.Equal(tries, node.Writer.End.IsSealingHeld);

        await Hear(node, news);
        Assert.False(node.Writer.End.IsSealingHeld);
    }

    [Theory, InlineData('b', "c", false), InlineData('b', "cb", true), InlineData('a', "c", true)]
    public async Task Only_an_unused_key_on_the_backup_of_another_one_goes_on_without_a_final_block(char key, string sealers, bool waits)
    {
        await using var node = await VotingScene.Start();
        await node.Open(await node.BackUp());
        await node.Restart(key);
        await node.Add(node.Genesis, sealers);
        await node.Meet(PeerContact.Complete);   // it is alone
        await node.Meet(PeerContact.Partial, new PeerNews { Nodes = Connected.Named("hub") });
        Assert.Empty(node.OwnVotes);

        await node.Restart(key);
        await Hear(node, new PeerNews { Nodes = Connected.Named("hub") });
        Assert.Empty(node.OwnVotes);

        await node.MeetSealers(key == 'a' ? "bc" : "ac");

        Assert.Equal(waits, !node.OwnVotes.Any());
    }

    [Fact]
    public async Task A_sealer_that_is_behind_its_peers_does_not_seal()
    {
        await using var node = await VotingScene.Start();
        var block = node.Make(node.Genesis, "a")[0];
        await Hear(node, new PeerNews { IsBehind = true });
        Assert.Equal(0, (await node.Seal(block)).Accepted);

        await Hear(node, PeerNews.None);
        Assert.Equal(1, (await node.Seal(block)).Accepted);
    }

    [Fact]
    public async Task Only_the_operator_ends_the_wait_of_a_sealer_whose_key_an_earlier_node_has()
    {
        await using var node = await VotingScene.Start();
        await Hear(node, new PeerNews { IsKeyShared = true });
        await node.Open(await node.BackUp());
        await node.Restart();
        node.Time.Advance(TimeSpan.FromMinutes(2));
        var blocks = await node.Add(node.Genesis, "bc");
        await node.Commit(blocks[0], "bc");
        await node.Meet(PeerContact.Partial, new PeerNews { Dialled = [new("twin:8333", null)] });
        Assert.Contains("No answer from: twin:8333. Before bloom resume", await node.Read(ConditionKind.SealerWaits));
        Assert.False(await node.Voting.Resume());
        Assert.True((await node.Voting.DeclareLost("twin:8333")).IsLost);
        Assert.Empty(node.OwnVotes);

        Assert.True(await node.Voting.Resume());
        Assert.Equal([(Prepare, blocks[1].Hash)], node.OwnVotes);
    }

    [Fact]
    public async Task Two_votes_of_one_key_kind_and_height_are_kept_as_proof()
    {
        await using var node = await VotingScene.Start("abcd", quorum: 3);
        await node.Prepare(node.Make(node.Genesis, "b")[0], "c");
        await node.Commit(node.Make(node.Genesis, "b")[0], "c");
        Assert.Null(await node.Read(ConditionKind.SealerKeyTwice));

        await node.Prepare(node.Make(node.Genesis, "d")[0], "c");
        await node.Votes.Evidence.Save();
        await node.Restart();
        Assert.StartsWith($"The key {node.Name('c')} is in two places: it has voted", await node.Read(ConditionKind.SealerKeyTwice));
    }

    [Fact]
    public async Task Two_blocks_of_one_key_prove_something_only_on_one_parent()
    {
        await using var node = await VotingScene.Start("abcde", quorum: 3);
        var best = await node.Add(node.Genesis, "bc");
        await node.Add(node.Genesis, "dc");
        await node.Commit(best[1], "bcd");
        Assert.Null(await node.Read(ConditionKind.SealerKeyTwice));

        await node.Append(node.Make(best[0], "c"));
        Assert.StartsWith($"The key {node.Name('c')} is in two places: it has sealed", await node.Read(ConditionKind.SealerKeyTwice));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]   // above the final block, on a chain that is never stored
    public async Task A_quorum_against_the_final_block_stops_finality_and_names_the_keys_on_both_sides(int index)
    {
        await using var node = await VotingScene.Start();
        var ours = await node.Add(node.Genesis, "bc");
        await node.Commit(ours[0], "ab");
        var theirs = node.Make(node.Genesis, "cbc");
        await node.Commit(theirs[index], "bc");
        await node.Append(theirs);

        await node.Restart();
        await node.Commit(ours[1], "bc");
        Assert.Equal(ours[0].Hash, node.State.Final.Hash);
        Assert.Contains(
            $"Both sides were signed by {node.Name('b')}. Finality is broken", await node.Read(ConditionKind.FinalityContradicted));
        Assert.Contains("replace only a key that may be stolen", await node.Read(ConditionKind.FinalityContradicted));
    }

    [Fact]
    public async Task Retired_keys_are_reported_but_cannot_stop_finality()
    {
        await using var node = await VotingScene.Start();
        await node.Redefine(new BloomCoin.Chain.SealerChange(2, node.Keys("ade")));
        var ours = await node.Add(node.Genesis, "bde");
        await node.Commit(ours[1], "de");
        await node.Commit(node.Make(node.Genesis, "c")[0], "bc");

        await node.Commit(ours[2], "de");
        Assert.Equal(3, node.State.Final.Height);
        Assert.Contains("These keys are retired", await node.Read(ConditionKind.FinalityContradicted));
    }

    private static Task Hear(VotingScene node, PeerNews news) => node.Meet(PeerContact.Complete, news);
}
