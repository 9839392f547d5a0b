using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>What the writer keeps of amendments: the open proposals, and which proofs its store has. Used under the writer's lock.</summary>
internal sealed class ChainAmendments(IVoteStore store, ChainParameters parameters)
{
    private readonly HashSet<Hash256> _stored = [];

    /// <summary>The proposals. Thread-safe.</summary>
    public ProposalPool Pool { get; } = new();

    /// <summary>A valid proof from a peer, which the next step considers; null if there is none.</summary>
    public AmendmentProof? Offered { get; set; }

    /// <summary>The proofs that the node has adopted and its store lacks, because it has lost writes.</summary>
    public IEnumerable<AmendmentProof> Unsaved => parameters.Proofs.Where(proof => !_stored.Contains(proof.Block));

    /// <summary>Reads what an earlier writer has adopted and approved.</summary>
    public async Task Load()
    {
        var proofs = await store.ReadAmendments();
        _stored.Clear();
        NoteStored(proofs);
        foreach (var proposal in await store.ReadProposals()) Pool.Add(proposal);
    }

    /// <summary>Completes the node's definition by proofs that the store has.</summary>
    public void NoteStored(IReadOnlyList<AmendmentProof> proofs)
    {
        _stored.UnionWith(proofs.Select(proof => proof.Block));
        if (proofs.Count > 0) parameters.Adopt(proofs);
    }

    /// <summary>Returns the offered proof if the node may adopt it; null otherwise.</summary>
    public async Task<AmendmentProof?> FindOffered(NetworkDefinition network, FinalityState state, IBlockTree tree) =>
        Offered is { } proof && !_stored.Contains(proof.Block) && await AmendmentRules.MayAdopt(proof, network, state, tree) ? proof : null;

    /// <summary>Returns what the next block must carry (spec/amendments 2); null if no open proposal has a quorum.</summary>
    public Proposal? FindApproved(NetworkDefinition network, FinalityStep step, uint tipTimestamp, DateTimeOffset now)
    {
        var list = AmendmentRules.FindList(network);
        Pool.Sweep(list, now);
        if (Pool.Open.Count == 0 || step.Stop is not null || AmendmentRules.FindPlanned(network, step.State.Final) is not null) return null;
        return Pool.Open.FirstOrDefault(
            one => list!.IsQuorum(one.Keys) && one.Amendment.End > tipTimestamp && one.Amendment.FindKeyFault() is null);
    }
}
