using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

// spec/finality 2
public abstract partial class ChainStoreRules
{
    protected IVoteStore Votes => _storage.Votes;

    [Fact]
    public async Task A_step_of_finality_is_stored_with_its_quorums_and_can_lower_the_tip()
    {
        var chain = TestChain.New(6);
        await Fill(chain);
        var place = (await Votes.ReadState()).Place;
        Assert.Equal(new StoredFinality(null, 0, false) { Place = place }, await Votes.ReadState());

        var fence = await Votes.TakeOver();
        Assert.Equal(3, await Votes.Save(fence, new FinalityWrite("{}", 2, chain[3].Hash, [CommitsOf(chain[1]), CommitsOf(chain[2])])));
        await Reopen();
        Assert.Equal(new StoredFinality("{}", 1, false) { Place = place }, await Votes.ReadState());
        Assert.Equal(2, await Votes.ReadFinalHeight());
        Assert.Equal((TestChain.Tip(chain[3]), 2), (await Store.ReadTip(), (await Mempool.ReadUndone(10)).Count));
        Assert.Equal(CommitsOf(chain[2]).ToArray(), (await Votes.FindCommits(2))!.ToArray());
        Assert.Equal(
            chain[4..].Select(block => block.Hash),
            (await Votes.ReadLaterHeaders(chain[3].Hash, 9)).Select(one => BlockHeader.HashOf(one)));
        Assert.Equal(chain[4].Hash, BlockHeader.HashOf(Assert.Single(await Votes.ReadLaterHeaders(chain[3].Hash, 1))));

        Assert.Equal(3, await Votes.Save(await Votes.ReadFence(), new FinalityWrite("{}", 1, chain[5].Hash, []) { StaysFinal = 1 }));
        Assert.Equal((TestChain.Tip(chain[5]), 0), (await Store.ReadTip(), (await Mempool.ReadUndone(10)).Count));
        Assert.Equal((1, null), ((await Votes.FindCommits(0))!.Ballot.Height, await Votes.FindCommits(2)));
    }

    [Fact]
    public async Task Only_the_newest_epoch_stores_steps_and_moves_the_tip()
    {
        var chain = TestChain.New(3);
        await Fill(chain[..2]);
        var (old, fence, rival) = (await Votes.TakeOver(), await Votes.TakeOver(), TestChain.Extend(chain[0], 2, seed: 7));
        var (tip, write) = (TestChain.Tip(chain[1]), new FinalityWrite("{}", 1, chain[1].Hash, [CommitsOf(chain[1])]));

        foreach (var wrong in (ChainFence[])[old, fence with { Revision = 1 }, fence with { Tip = chain[0].Hash }])
            Assert.Null(await Votes.Save(wrong, write));
        Assert.False(await Store.Append(old.Epoch, tip, chain[2..]));
        Assert.Null(await Store.Reorganise(old.Epoch, tip, rival[^1].Hash, rival));
        Assert.Equal((fence, null), (await Votes.ReadFence(), await Votes.FindCommits(0)));

        Assert.True(await Store.Append(fence.Epoch, tip, chain[2..]));
        Assert.Equal(0, await Store.Reorganise(fence.Epoch, TestChain.Tip(chain[2]), rival[^1].Hash, rival));
    }

    [Fact]
    public async Task The_first_whole_stretch_without_a_quorum_is_found()
    {
        var chain = TestChain.New(14);
        await Fill(chain);
        await Votes.Save(await Votes.TakeOver(), new FinalityWrite("{}", 10, chain[^1].Hash, [.. chain.Where(IsKept).Select(CommitsOf)]));

        Assert.Equal((7, 7, null), (await Votes.FindGap(1, 3, 13), await Votes.FindGap(1, 3, 9), await Votes.FindGap(1, 3, 8)));
        Assert.Equal((null, 13), (await Votes.FindGap(10, 3, 14), await Votes.FindGap(10, 3, 15)));

        static bool IsKept(StoredBlock block) => block.Height is 3 or 4 or 10;
    }

    [Fact]
    public async Task The_mark_of_a_restore_stays_until_a_step_has_noted_it()
    {
        var chain = TestChain.New(1);
        await Fill(chain);
        await Execute(ChainStore.MarkRestored);
        var write = new FinalityWrite("{}", 0, chain[0].Hash, []);

        await Votes.Save(await Votes.TakeOver(), write);
        Assert.True((await Votes.ReadState()).IsRestored);
        await Votes.Save(await Votes.ReadFence(), write with { NotesRestore = true });
        Assert.False((await Votes.ReadState()).IsRestored);
    }

    [Fact]
    public async Task Of_each_key_the_first_proof_is_kept_with_the_time_of_the_last()
    {
        var first = new Evidence(DoubleSha256.Of([1]), VoteKind.Commit, 7, DateTimeOffset.FromUnixTimeSeconds(100));
        var later = new Evidence(first.Key, null, 9, first.Seen.AddHours(1));
        await Votes.AddEvidence(first, new byte[] { 1 }, new byte[] { 2 });
        await Votes.AddEvidence(later, default, default);

        Assert.Equal([first with { Seen = later.Seen }], await Votes.ReadEvidence());
    }

    [Fact]
    public async Task A_proof_is_kept_once_and_only_with_its_step()
    {
        var chain = TestChain.New(1);
        await Fill(chain);
        var (proof, fence) = (ReadVectorProof(), await Votes.TakeOver());
        var write = new FinalityWrite("{}", 0, chain[0].Hash, []) { Amendments = [proof] };
        Assert.Null(await Votes.Save(fence with { Epoch = fence.Epoch - 1 }, write));
        Assert.Empty(await Votes.ReadAmendments());

        await Votes.Save(fence, write);
        await Votes.Save(await Votes.ReadFence(), write);
        Assert.Equal(proof.Bytes.ToArray(), Assert.Single(await Votes.ReadAmendments()).Bytes.ToArray());
    }

    [Fact]
    public async Task A_proposal_is_replaced_by_its_newest_approvals_and_deleted_after_its_end()
    {
        var both = ReadVectorProof().Proposal;
        var (amendment, end) = (both.Amendment, DateTimeOffset.FromUnixTimeSeconds(both.Amendment.End));
        await Votes.AddProposal(new Proposal(amendment, both.Approvals[0]), end);
        await Votes.AddProposal(both, end);
        Assert.Equal(both.ToArray(), Assert.Single(await Votes.ReadProposals()).ToArray());

        var later = new Proposal(new Amendment(amendment.Genesis, amendment.Replaces, uint.MaxValue, amendment.Change), both.Approvals);
        await Votes.AddProposal(later, end.AddSeconds(1));
        Assert.Equal(later.Amendment.Id, Assert.Single(await Votes.ReadProposals()).Amendment.Id);
    }

    internal static AmendmentProof ReadVectorProof() => AmendmentProof.Read(Convert.FromHexString(
        (string)JsonNode.Parse(File.ReadAllBytes(RepositoryFile.Path("tests", "vectors", "amendment-vectors.json")))!["proof"]!["bytes"]!));

    internal static VoteSet CommitsOf(StoredBlock block) =>
        new(new Ballot(VoteKind.Commit, block.Height, block.Hash, default), new Vote(block.Hash, new byte[Vote.SignatureLength]));
}
