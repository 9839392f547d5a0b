using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using static BloomCoin.Chain.Finality.VoteKind;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>The writer of the sealer a, among a, b and c, when an amendment replaces c by d (spec/amendments.md).</summary>
public sealed class AmendingTests
{
    [Fact]
    public async Task An_own_approval_survives_a_restart_and_the_last_one_needed_makes_the_next_block_carry_them()
    {
        await using var node = await VotingScene.Start();
        var theirs = Replace(node, "b");
        await node.Amending.Approve(theirs.Amendment);
        node.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(theirs.Amendment.Id, (await node.Amending.Approve(Replace(node, "a").Amendment)).Proposal!.Amendment.Id);
        await node.Reboot();
        Assert.Null(node.Writer.End.Approved);

        await node.Amending.AddApprovals(theirs, Guid.NewGuid());
        Assert.Equal(node.Keys("ab"), node.Writer.End.Approved!.Keys);
    }

    [Fact]
    public async Task While_an_entry_of_the_file_is_to_come_the_node_neither_approves_nor_carries()
    {
        await using var node = await VotingScene.Start();
        await node.Redefine(new SealerChange(100, node.Keys("abc")) { FeeRate = 2 });
        await node.Amending.AddApprovals(Replace(node, "bc"), Guid.NewGuid());

        Assert.Contains("entry for height 100", (await node.Amending.Approve(Replace(node, "a").Amendment)).Refusal);
        Assert.Null(node.Writer.End.Approved);
    }

    [Fact]
    public async Task Commits_for_an_attempt_make_only_the_stop_block_final_and_the_amendment_survives_a_restart()
    {
        await using var node = await VotingScene.Start();
        var stop = node.MakeBare(node.Genesis, 'b', Replace(node, "bc"));
        var attempt = node.MakeBare(stop, 'c');
        await node.Append(stop, attempt);
        Assert.True(node.Writer.End.IsStopped);

        await node.Commit(attempt, "bc");
        await node.Reboot();
        Assert.Equal((stop.Hash, stop.Hash, false), (node.State.Final.Hash, node.Writer.Tip.Hash, node.Writer.End.IsStopped));
        Assert.Equal(node.Keys("abd").Order(), node.Network.Definition!.SealersAt(2));
        Assert.Null(AmendmentRules.FindFault(node.Network.Proofs.Single(), FirstDay(node), BloomCoin.Keys.SignatureCheck.Verifies));
        Assert.All(node.FinalityChanges, change => Assert.Null(change.Undone));
        Assert.Null(await node.Storage.Votes.FindCommits(1));
    }

    [Fact]
    public async Task A_block_above_a_stop_block_is_refused_without_blame_until_the_amendment_is_adopted()
    {
        await using var node = await VotingScene.Start();
        var stop = node.MakeBare(node.Genesis, 'b', Replace(node, "bc"));
        var (byOld, byNew) = (node.Make(stop, "c")[0], node.Make(stop, "d")[0]);
        Assert.Equal((1, RefusalKind.NotNews),
            await node.Append(stop, byOld) is var report ? (report.Accepted, report.Refusal!.Kind) : default);
        Assert.Equal(RefusalKind.NotNews, (await node.Append(byNew)).Refusal!.Kind);
        Assert.Equal([(Prepare, stop.Hash)], node.OwnVotes);

        await node.Commit(stop, "bc");
        Assert.Equal(RefusalKind.NotNews, (await node.Append(byOld)).Refusal!.Kind);   // its sender may adopt a moment later
        Assert.Equal(RefusalKind.UnknownSealer, (await node.Append(node.Make(stop, "e")[0])).Refusal!.Kind);
        Assert.Equal(byNew.Hash, (await node.Append(byNew)).Tip.Hash);
        Assert.Equal(stop.Hash, (await node.Storage.Votes.FindCommits(1))!.Ballot.Block);
    }

    [Theory, InlineData("b", 0), InlineData("bd", 0), InlineData("bc", 3601)]
    public async Task Too_few_approvals_those_of_a_stranger_and_late_ones_make_an_ordinary_block(string keys, int delay)
    {
        await using var node = await VotingScene.Start();
        var proposal = Replace(node, keys);
        node.Time.Advance(TimeSpan.FromSeconds(delay));
        var carrier = node.MakeBare(node.Genesis, 'b', proposal);
        var next = node.Make(carrier, "c")[0];
        await node.Append(carrier, next);
        await node.Commit(next, "bc");

        Assert.Equal(next.Hash, node.State.Final.Hash);
        Assert.Empty(node.Network.Proofs);
    }

    [Fact]
    public async Task A_step_that_fails_adopts_nothing_and_one_whose_answer_is_lost_is_found_again()
    {
        await using var node = await VotingScene.Start();
        var stop = node.MakeBare(node.Genesis, 'b', Replace(node, "bc"));
        await node.Append(stop);
        node.Faults.IsBroken = true;
        await Assert.ThrowsAsync<ChainStoreException>(() => node.Commit(stop, "bc"));
        Assert.Empty(node.Network.Proofs);

        (node.Faults.IsBroken, node.Faults.LosesAnswers) = (false, true);
        await Assert.ThrowsAsync<ChainStoreException>(() => node.Writer.Settle());
        node.Faults.LosesAnswers = false;
        await node.Writer.Settle();
        Assert.Equal((stop.Hash, stop.Hash), (node.State.Final.Hash, node.Network.Proofs.Single().Block));
    }

    [Fact]
    public async Task A_proof_is_adopted_once_without_its_block_which_the_node_then_wants()
    {
        await using var node = await VotingScene.Start();
        var stop = node.MakeBare(node.Genesis, 'b', Replace(node, "bc"));
        var proof = Prove(node, stop, "bc");
        await node.Add(node.Genesis, "c");

        Assert.False(await node.Amending.AddProof(Prove(node, stop, "b")));
        Assert.True(await node.Amending.AddProof(proof));
        Assert.False(await node.Amending.AddProof(proof));
        Assert.Equal(new BlockId(1, stop.Hash), node.Votes.Voter.Wanted);
        Assert.Null(await node.Read(ConditionKind.ParentNeeded));
        await node.Append(stop);
        Assert.Equal(stop.Hash, node.State.Final.Hash);
    }

    [Theory, InlineData(1, true), InlineData(2, false)]
    public async Task Commits_adopt_nothing_while_the_file_has_an_entry_above_the_stop_block(int height, bool adopts)
    {
        await using var node = await VotingScene.Start();
        var stop = node.MakeBare(node.Genesis, 'b', Replace(node, "bc"));
        await node.Redefine(new SealerChange(height, node.Keys("abc")) { FeeRate = 2 });
        await node.Append(stop);
        await node.Commit(stop, "bc");
        Assert.Equal((adopts, adopts), (node.Network.Proofs.Count == 1, node.State.Final.Hash == stop.Hash));
    }

    [Fact]
    public async Task A_halted_node_adopts_nothing()
    {
        await using var node = await VotingScene.Start();
        var final = (await node.Add(node.Genesis, "b"))[0];
        var stop = node.MakeBare(final, 'c', Replace(node, "bc"));
        await node.Append(stop);
        await node.Commit(final, "bc");
        await node.Commit(node.Make(node.Genesis, "c")[0], "bc");
        await node.Commit(stop, "bc");
        Assert.Empty(node.Network.Proofs);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_store_whose_version_knew_no_amendments_goes_back_to_the_stop_block(bool isPastFinal)
    {
        await using var node = await VotingScene.Start();
        var (tip, stop) = (node.Writer.Tip, node.MakeBare(node.Genesis, 'b', Replace(node, "bc")));
        Block[] blocks = [stop, .. node.Make(stop, isPastFinal ? "c" : string.Concat(Enumerable.Repeat("cb", (VoteScope.Window / 2) + 1)))];
        await node.Storage.Chain.Append(tip, [.. blocks.Select((block, i) => new StoredBlock(block, i + 1, new ChainWork((ulong)i + 2)))]);
        if (isPastFinal)
        {
            var (final, commits) = (new BlockId(2, blocks[1].Hash), node.Sign(Commit, blocks[1], "bc"));
            var state = new FinalityState(final, final) { Commits = commits, FinalList = SealerList.At(node.Network.Definition!, 2) };
            await node.Storage.Votes.Save(await node.Storage.Votes.ReadFence(), new(FinalityJson.Write(state), 2, final.Hash, [commits]));
        }

        await node.Restart();
        if (isPastFinal) await node.Amending.AddProof(Prove(node, stop, "bc"));
        Assert.Equal((stop.Hash, null), (node.Writer.Tip.Hash, node.State.Contradiction));
        Assert.All(node.OwnVotes, vote => Assert.Equal(stop.Hash, vote.Block));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task No_proof_undoes_a_final_block(bool wasRepaired)
    {
        await using var node = await VotingScene.Start();
        if (wasRepaired) await node.Redefine(new SealerChange(1, node.Keys("abc")) { Parent = node.Genesis.Hash });
        var final = (await node.Add(node.Genesis, "b"))[0];
        await node.Commit(final, "bc");
        var rival = node.Make(node.Genesis, "c")[0];
        var (below, above) = (node.MakeBare(node.Genesis, 'c', Replace(node, "bc")), node.MakeBare(rival, 'b', Replace(node, "bc")));

        Assert.False(await node.Amending.AddProof(Prove(node, below, "bc")));
        await node.Amending.AddProof(Prove(node, above, "bc"));
        await node.Append(rival, above);
        Assert.Equal((final.Hash, final.Hash), (node.State.Final.Hash, node.Writer.Tip.Hash));
        Assert.Contains("Finality is broken", await node.Read(ConditionKind.FinalityContradicted));
    }

    [Fact]
    public async Task A_file_may_change_no_list_while_a_stop_block_is_the_anchor_nor_contradict_the_amendment_afterwards()
    {
        await using var node = await VotingScene.Start();
        var (file, stop) = (node.Network.Definition!, node.MakeBare(node.Genesis, 'b', Replace(node, "bc")));
        var planned = file with { Changes = [new(50, node.Keys("abe"))] };
        Assert.Null(Check(planned));

        await node.Append(stop);
        await node.Prepare(stop, "b");
        Assert.Contains("while they vote on the amendment in block 1", Check(planned));

        await node.Commit(stop, "b");
        Assert.Contains("contradicts the amendment", Check(planned));
        Assert.Null(Check(file));
        Assert.Null(Check(file with { Changes = [new(2, node.Keys("abe")) { Parent = stop.Hash }] }));

        string? Check(NetworkDefinition edited) => DefinitionCheck.FindFault(node.State, edited, node.Network);
    }

    [Fact]
    public async Task An_own_approval_counts_again_when_an_entry_with_other_sealers_is_removed()
    {
        await using var node = await VotingScene.Start();
        var theirs = Replace(node, "b");
        await node.Amending.Approve(theirs.Amendment);
        await node.Redefine(new SealerChange(100, node.Keys("abe")));
        await node.Redefine();

        await node.Amending.AddApprovals(theirs, Guid.NewGuid());
        Assert.Equal(node.Keys("ab"), node.Writer.End.Approved?.Keys);
    }

    [Fact]
    public async Task A_node_that_starts_with_a_file_that_contradicts_an_amendment_names_the_export_and_not_parent()
    {
        await using var node = await VotingScene.Start();
        var (file, stop) = (node.Network.Definition!, node.MakeBare(node.Genesis, 'b', Replace(node, "bc")));
        await node.Append(stop);
        await node.Commit(stop, "bc");
        node.Network.Redefine(file with { Changes = [new(50, node.Keys("abe"))] });
        await node.Reboot();

        Assert.True(node.Writer.End.IsSealingHeld);
        Assert.EndsWith("block 1. Put the earlier file back, or take the file of another node (bloom network export)",
            await node.Read(ConditionKind.ParentNeeded));
    }

    [Fact]
    public async Task A_restored_sealer_of_a_pair_helps_to_adopt_an_amendment_and_then_waits_as_the_new_list_demands()
    {
        await using var node = await VotingScene.Start("ab");
        var stop = node.MakeBare(node.Genesis, 'b', Replace(node, "ab"));
        await node.Open(await node.BackUp());
        await node.Restart();
        await node.Append(stop);
        await node.Meet(PeerContact.Complete);
        await node.Prepare(stop, "b");
        await node.Commit(stop, "b");
        Assert.Single(node.Network.Proofs);

        await node.Add(stop, "d");
        await node.Meet(PeerContact.Complete);
        Assert.Equal([(Prepare, stop.Hash), (Commit, stop.Hash)], node.OwnVotes);
        Assert.Contains("has become final without it", await node.Read(ConditionKind.SealerWaits));
    }

    [Fact]
    public async Task A_new_key_that_an_amendment_names_seals_only_when_the_node_has_tried_its_peers_again()
    {
        await using var node = await VotingScene.Start("bcd");
        var stop = node.MakeBare(node.Genesis, 'b', Replace(node, "bc"));
        await node.Empty();
        await node.Append(stop);
        await node.Meet(PeerContact.Complete);
        await node.Commit(stop, "bc");
        Assert.True(node.Writer.End.IsSealingHeld);

        await node.MeetSealers("bd");
        Assert.False(node.Writer.End.IsSealingHeld);
    }

    [Theory, InlineData('b', true), InlineData('d', false)]
    public async Task On_the_backup_of_another_node_only_a_key_that_the_amendment_has_added_goes_on_at_once(char key, bool waits)
    {
        await using var node = await VotingScene.Start();
        var stop = node.MakeBare(node.Genesis, 'c', Replace(node, "bc"));
        await node.Append(stop);
        await node.Commit(stop, "bc");
        await node.Open(await node.BackUp());
        await node.Restart(key);
        await node.Meet(PeerContact.Trying);

        await node.MeetSealers("abd".Replace($"{key}", "", StringComparison.Ordinal));

        Assert.Equal(waits, node.Writer.End.IsSealingHeld);
    }

    [Fact]
    public async Task An_edit_of_members_that_an_amendment_overrides_is_named_and_the_first_file_is_not()
    {
        await using var node = await VotingScene.Start();
        var (file, stop) = (
            node.Network.Definition!, node.MakeBare(node.Genesis, 'b', node.Propose(new() { Members = node.Keys("e") }, "bc")));
        await node.Append(stop);
        await node.Commit(stop, "bc");
        Assert.Null(DefinitionCheck.FindOverridden(node.State, node.Network));

        node.Network.Redefine(file with { Members = node.Keys("f") });
        Assert.Equal("its members", DefinitionCheck.FindOverridden(node.State, node.Network));
        Assert.Equal(node.Keys("e"), node.Network.Definition!.Members);
    }

    private static Proposal Replace(VotingScene node, string keys) => node.Propose(new() { Sealers = node.Keys("abd"), Quorum = 2 }, keys);

    private static ChainParameters FirstDay(VotingScene node) => ChainParameters.Sealed(node.Network.FileDefinition!);

    private static AmendmentProof Prove(VotingScene node, Block stop, string keys) =>
        AmendmentProof.Create(stop, stop.Bytes.Span[..BlockHeader.Length], node.Sign(Commit, stop, keys));
}
