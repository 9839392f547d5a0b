using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;

namespace BloomCoin.Ledger.Restore;

/// <summary>Proves the amendments and the votes of a restored store by the network's file, and leaves out what has no proof.</summary>
/// <remarks>What contradicts its proof ends in a <see cref="RestoredChainException"/>.</remarks>
internal sealed class RestoredVotes(ChainStorage storage, ChainParameters parameters)
{
    /// <summary>Completes the node's definition by the proven amendments, and returns them.</summary>
    public async Task<IReadOnlyList<AmendmentProof>> AdoptAmendments(CancellationToken cancellation)
    {
        if (parameters.FileDefinition is not { } file) return [];
        var proven = ChainParameters.Sealed(file);
        foreach (var proof in (await storage.Votes.ReadAmendments(cancellation)).OrderBy(proof => proof.Height))
        {
            if (AmendmentRules.Apply(proven.Definition!, proof) is null) continue;   // the file contradicts it
            if (AmendmentRules.FindFault(proof, proven, SignatureCheck.Verifies) is { } fault)
                throw new RestoredChainException($"the amendment in block {proof.Height} is not proven: {fault}");
            proven.Adopt(proof);
        }

        parameters.Adopt(proven.Proofs);
        return proven.Proofs;
    }

    /// <summary>Returns the stored approvals that would count if a peer sent them.</summary>
    public async Task<IReadOnlyList<Proposal>> ProveProposals(DateTimeOffset now, CancellationToken cancellation) =>
    [
        .. (await storage.Votes.ReadProposals(cancellation)).Where(proposal =>
            AmendmentRules.Screen(proposal, AmendmentRules.FindList(parameters.Definition), parameters.GenesisHash, now) is null
            && AmendmentRules.IsSigned(proposal, SignatureCheck.Verifies)),
    ];

    /// <summary>Returns the stored state with a proven final block, and with what follows from that block and the sealer's votes.</summary>
    public async Task<FinalityState> ProveFinal(string? json, CancellationToken cancellation)
    {
        if (parameters.Definition is not { } network) return FinalityState.Initial(parameters.GenesisHash);
        var state = FinalityJson.Read(json, parameters.GenesisHash);
        if (!IsWhole(state)) throw new RestoredChainException("its state of finality lacks a part");
        VoteSet?[] votes = [state.Commits, state.OwnPrepare, state.OwnCommit, .. state.Prepares];
        if (votes.OfType<VoteSet>().FirstOrDefault(one => !SignatureCheck.Verifies(one, parameters.GenesisHash)) is { } forged)
            throw new RestoredChainException($"a vote for block {forged.Ballot.Height} has a wrong signature");
        if (state.FindFault(network) is { } misfit) throw new RestoredChainException($"the definition does not fit its votes: {misfit}");

        if (!IsProven(network, state))
        {
            // A new parent of the operators replaces the final block, whatever the votes were. Until then, an earlier block stands in.
            if (state.FindNewParent(network) is not { } parent || !IsRepair(network, parent))
                throw new RestoredChainException($"no quorum of the sealers has committed the final block {state.Final.Height}");
            var commits = await FindCommitsBelow(network, Math.Min(state.Final.Height, parent.Height + 1), cancellation);
            state = state with
            {
                Final = commits is null ? new BlockId(0, parameters.GenesisHash) : BlockId.Of(commits.Ballot),
                Commits = commits,
                FinalList = commits is null ? null : SealerList.At(network, commits.Ballot.Height),
            };
        }

        // The hash of a list covers the newest parent, so commits prove that their sealers have obeyed it.
        var next = state.Final.Height + (state.Commits is null ? 1 : 0);
        var obeyed = SealerSchedule.Of(network).Restarts
            .Where(term => term.From <= state.Final.Height || (term.From == next && term.List.Parent == state.Final.Hash)).ToList();
        if (state.Final.Height == 0) obeyed.RemoveAll(term => !state.Restarts.Contains(TermId.Of(term)));
        await Require(state.Final, cancellation);
        if (obeyed is [.., var newest]) await Require(new BlockId(newest.From - 1, newest.List.Parent!.Value), cancellation);
        return state with { Restarts = obeyed.ConvertAll(TermId.Of) };
    }

    /// <summary>Returns the result of <see cref="ProveFinal"/> with a proven anchor, and without what a step finds out again.</summary>
    public async Task<FinalityState> ProveAnchor(FinalityState state, CancellationToken cancellation)
    {
        if (parameters.Definition is not { } network) return state;
        var (schedule, tip) = (SealerSchedule.Of(network), (await storage.Chain.ReadTip(cancellation))!);
        var (prepare, commit) = (KeepOwn(state.OwnPrepare, VoteKind.Prepare), KeepOwn(state.OwnCommit, VoteKind.Commit));
        var list = schedule.At(state.Anchor.Height)?.Hash ?? default;
        var ballot = new Ballot(VoteKind.Prepare, state.Anchor.Height, state.Anchor.Hash, list);
        var isPrepared = state.Anchor.Height > state.Final.Height && await IsOnChain(state.Anchor, cancellation)
            && state.Prepares.All(part => part.Ballot == ballot)
            && state.ScopeAt(state.Anchor).IsQuorum(network, ballot, state.Prepares.SelectMany(part => part.Keys).Distinct().ToList());

        var since = state.Restarts is [.., var restart] ? restart.From : 0;
        return state with
        {
            Anchor = isPrepared ? state.Anchor : state.Final,   // the next step raises it to the sealer's own commit
            Prepares = isPrepared ? state.Prepares : [],
            OwnPrepare = prepare,
            OwnCommit = commit,
            Used = [.. schedule.Between(since, Math.Max(since, state.Final.Height)).Select(TermId.Of)],
            Misfit = null,
            Contradiction = null,
            Stop = null,
            FileMembers = null,
            Lost = null,
        };

        VoteSet? KeepOwn(VoteSet? vote, VoteKind kind) =>
            vote is { Votes: [var only] } && only.Key == state.Key && vote.Ballot.Kind == kind
            && vote.Ballot.Height - VoteScope.Window <= tip.Height && schedule.Terms.Any(term => term.List.Contains(only.Key))
                ? vote
                : null;
    }

    /// <summary>Checks the commits that are stored for consecutive blocks, and returns their first fault.</summary>
    /// <remarks>Commits from before a late definition have another list. They prove nothing, so they are deleted.</remarks>
    public async Task<string?> CheckQuorums(IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation)
    {
        if (parameters.Definition is not { } network) return null;
        var unfounded = new List<int>();
        foreach (var (height, commits) in await storage.Audit.ReadQuorums(blocks[0].Height, blocks[^1].Height, cancellation))
        {
            if (commits.Ballot.Height == height && commits.Ballot.List != SealerList.At(network, height)?.Hash) unfounded.Add(height);
            else if (!Commits(network, commits, new BlockId(height, blocks[height - blocks[0].Height].Hash)))
                return $"the commits for block {height} are not those of a quorum";
        }

        if (unfounded.Count > 0) await storage.Audit.DeleteQuorums(unfounded, cancellation);
        return null;
    }

    /// <summary>JSON can have null wherever the types have none.</summary>
    private static bool IsWhole(FinalityState? state) => state is { Prepares: not null, Used: not null, Restarts: not null }
        && !state.Prepares.Concat<object?>(state.Used).Concat(state.Restarts).Contains(null)
        && (state.KnownNodes ?? []).All(node => node is { Name: not null } && !$"{node.Name}{node.Address}{node.Host}".Any(char.IsControl));

    private static bool IsRepair(NetworkDefinition network, BlockId parent) =>
        network.Amendments.All(proof => proof.Block != parent.Hash)
        && network.Changes.Any(entry => entry.Parent == parent.Hash && entry.Proof is null);

    private bool IsProven(NetworkDefinition network, FinalityState state) => state is { Commits: { } commits, Final: var final }
        ? Commits(network, commits, final) && state.FinalList?.Hash == commits.Ballot.List
        : state.FinalList is null && (state.Final.Height == 0
            || network.Changes.Any(entry => entry.Parent == state.Final.Hash && entry.Height == state.Final.Height + 1));

    private bool Commits(NetworkDefinition network, VoteSet commits, BlockId block) =>
        BlockId.Of(commits.Ballot) == block && SealerList.At(network, block.Height)?.IsCommittedBy(commits) == true
        && SignatureCheck.Verifies(commits, parameters.GenesisHash);

    private async Task<VoteSet?> FindCommitsBelow(NetworkDefinition network, int height, CancellationToken cancellation)
    {
        while (await storage.Audit.ReadQuorumBelow(height, cancellation) is var (below, commits))
        {
            if (Commits(network, commits, new BlockId(below, commits.Ballot.Block))) return commits;
            height = below;
        }

        return null;
    }

    private async Task<bool> IsOnChain(BlockId block, CancellationToken cancellation) =>
        block.Height >= 0 && (await storage.Chain.Locate([block.Hash], cancellation))[0] == block.Height;

    private async Task Require(BlockId block, CancellationToken cancellation)
    {
        if (!await IsOnChain(block, cancellation))
            throw new RestoredChainException($"the chain lacks block {block.Height}, which the votes or the definition name");
    }
}
