using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;

namespace BloomCoin.Ledger.Restore;

/// <summary>Checks the amendments and the votes of a restored store by the network's file. Each method returns the first fault.</summary>
internal sealed class RestoredVotes(ChainStorage storage, ChainParameters parameters)
{
    /// <summary>Checks what a node believes from its first moment: who the sealers are, and which block is final.</summary>
    public async Task<string?> FindStateFault(CancellationToken cancellation)
    {
        if (parameters.FileDefinition is not { } file) return null;
        var proven = ChainParameters.Sealed(file);
        foreach (var proof in (await storage.Votes.ReadAmendments(cancellation)).OrderBy(proof => proof.Height))
        {
            if (AmendmentRules.Apply(proven.Definition!, proof) is null) continue;   // the file contradicts it, so it has no effect
            if (AmendmentRules.FindFault(proof, proven, SignatureCheck.Verifies) is { } fault)
                return $"the amendment in block {proof.Height} is not proven: {fault}";
            proven.Adopt(proof);
        }

        var (json, finalHeight) = await storage.Audit.ReadFinality(cancellation);
        var state = FinalityJson.Read(json, parameters.GenesisHash);
        if (finalHeight != state.Final.Height) return $"it calls height {finalHeight} final, but has votes for {state.Final.Height}";
        VoteSet?[] votes = [state.Commits, state.OwnPrepare, state.OwnCommit, .. state.Prepares];
        if (votes.OfType<VoteSet>().FirstOrDefault(one => !SignatureCheck.Verifies(one, parameters.GenesisHash)) is { } forged)
            return $"a vote for block {forged.Ballot.Height} has a wrong signature";
        if (state.Prepares.Any(one => one.Ballot.Kind != VoteKind.Prepare || BlockId.Of(one.Ballot) != state.Anchor))
            return $"the prepares of block {state.Anchor.Height} are for another block";
        return await FindFinalFault(proven.Definition!, state, cancellation);
    }

    /// <summary>Checks the commits that are stored for consecutive blocks.</summary>
    public async Task<string?> FindQuorumFault(IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation)
    {
        if (parameters.Definition is not { } network) return null;
        foreach (var (height, commits) in await storage.Audit.ReadQuorums(blocks[0].Height, blocks[^1].Height, cancellation))
        {
            // Commits from before a late definition have another list. The node never presents those as a proof.
            if (commits.Ballot.Height == height && commits.Ballot.List != SealerList.At(network, height)?.Hash) continue;
            var block = new BlockId(height, blocks[height - blocks[0].Height].Hash);
            if (!Commits(network, commits, block) || !SignatureCheck.Verifies(commits, parameters.GenesisHash))
                return $"the commits for block {height} are not those of a quorum";
        }

        return null;
    }

    private async Task<string?> FindFinalFault(NetworkDefinition network, FinalityState state, CancellationToken cancellation)
    {
        // A new parent of the operators replaces the final block, whatever the votes were.
        var pending = state.FindNewParent(network);
        if (pending is { Hash: var named } && network.Amendments.All(proof => proof.Block != named)
            && network.Changes.Any(entry => entry.Parent == named && entry.Proof is null)) return null;

        var final = state.Final;
        var isProven = state.Commits is { } commits
            ? Commits(network, commits, final) && state.FinalList?.Hash == commits.Ballot.List
            : state.FinalList is null
                && (final.Height == 0 || network.Changes.Any(entry => entry.Parent == final.Hash && entry.Height == final.Height + 1));
        if (!isProven) return $"no quorum of the sealers has committed the final block {final.Height}";

        List<BlockId> required = [final, state.Anchor];
        if (pending is null && SealerSchedule.Of(network).Restarts is [.., var obeyed])
            required.Add(new BlockId(obeyed.From - 1, obeyed.List.Parent!.Value));
        var heights = await storage.Chain.Locate(required.ConvertAll(block => block.Hash), cancellation);
        return required.Where((block, i) => heights[i] != block.Height)
            .Select(block => $"the chain lacks block {block.Height}, which the votes or the definition name").FirstOrDefault();
    }

    private static bool Commits(NetworkDefinition network, VoteSet commits, BlockId block) =>
        BlockId.Of(commits.Ballot) == block && SealerList.At(network, block.Height)?.IsCommittedBy(commits) == true;
}
