using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Votes;

/// <summary>Judges branches by the final block, the anchor, the amendments and each key's allowance (spec/finality 2.1).</summary>
internal sealed class BranchJudge(
    IChainStore chain, IVoteStore store, ChainParameters parameters, Voter voter, ChainAmendments amendments, EvidenceBook evidence)
    : IBranchJudge
{
    /// <summary>Blocks that do not descend from the final one. A quorum of commits for one proves that finality is broken.</summary>
    private readonly RecentSet<Hash256> _ignored = new(Refusals.MaxCondemned);

    private readonly RivalAllowance _rivals = new(voter.Names);

    /// <summary>The definition under which the blocks were ignored.</summary>
    private NetworkDefinition? _ignoredUnder;

    private NetworkDefinition Network => parameters.Definition!;

    public StoredTree TreeOf(StoredTip tip) => new(tip.Best.Tip, tip.Newest, tip.Missing, _ignored, chain, store);

    /// <summary>Forgets the ignored blocks if the definition has changed, because its <c>parent</c> may be among them.</summary>
    public void Follow(NetworkDefinition network)
    {
        if (!ReferenceEquals(_ignoredUnder, network)) _ignored.Clear();
        _ignoredUnder = network;
    }

    /// <summary>Notes a block whose headers lead back to one that was refused because it does not descend from the final block.</summary>
    public void Ignore(Hash256 descendant, Hash256 refused)
    {
        if (_ignored.Contains(refused)) _ignored.Add(descendant);
    }

    public async Task<(int Count, string? Refusal)> Screen(
        StoredTip tip, Branch? parent, ReadOnlyMemory<CandidateBlock> candidates, OrphanBlocks orphans, bool isRequested)
    {
        var (network, first, final) = (Network, candidates.Span[0], voter.State.Final);
        if (!network.HasVotes || first.Block is not { } block) return (candidates.Length, null);
        if (parent != tip.Best && first.Violation is null)
        {
            if (await IsOffFinal(tip, parent, block)) return (0, $"it does not descend from the final block {final.Height}");
            if (parent is not null && !MayBeRival(parent.Height + 1))
                return (0, $"{Stall.Short(block.Sealer)} has sealed too many blocks of height {parent.Height + 1}");
        }

        return parent is null || voter.Stops is not { } stops
            ? (candidates.Length, null)
            : await amendments.Screen(stops, network, final, parent.Id, candidates);

        // The sync can bring the ancestors of a block with a quorum one by one, so that no child vouches for them.
        bool MayBeRival(int height) => SealerList.At(network, height) is null || (isRequested && voter.Wanted?.Height >= height)
            || _rivals.Admits(block, height, [.. candidates.Span[1..], .. orphans.All]);
    }

    public async Task NoteRefused(StoredTip tip, Branch? parent, ReadOnlyMemory<CandidateBlock> candidates)
    {
        if (parent is not null && await Judge(tip, parent) != BranchStanding.Ignored) return;
        _ignored.Add(candidates.Span[0].Hash!.Value);
        foreach (var follower in candidates.Span[1..])
        {
            if (follower is { Hash: { } hash, Parent: { } before }) Ignore(hash, before);
        }
    }

    public async Task<bool> Competes(StoredTip tip, Branch branch) => await Judge(tip, branch) == BranchStanding.Competes;

    /// <summary>Returns whether a sealed block does not descend from the final one. Its parent is null if that is not stored.</summary>
    private async Task<bool> IsOffFinal(StoredTip tip, Branch? parent, Block block)
    {
        if (parent is null) return _ignored.Contains(block.Header.PrevHash);
        await evidence.FindTwin(chain, block, parent.Height + 1);
        return await Judge(tip, parent) == BranchStanding.Ignored;
    }

    private Task<BranchStanding> Judge(StoredTip tip, Branch parent) => voter.Judge(Network, TreeOf(tip), parent.Id);
}
