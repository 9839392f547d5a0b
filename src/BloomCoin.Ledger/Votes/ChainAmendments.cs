using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>
/// The writer's part in amendments: the open proposals, the proofs in its store, and which blocks may follow a stop block. Used under the
/// writer's lock.
/// </summary>
internal sealed class ChainAmendments(IVoteStore store, ChainParameters parameters)
{
    private readonly HashSet<Hash256> _stored = [];

    /// <summary>The definition under which the sealer's own approvals were last read.</summary>
    private NetworkDefinition? _loadedUnder;

    /// <summary>The highest block that was refused above a stop block. Its sealer has probably adopted the amendment.</summary>
    public int RefusedHeight { get; private set; }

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
        _loadedUnder = null;
        await LoadApprovals(parameters.Definition!);
    }

    /// <summary>Reads the sealer's own approvals once for each definition. The pool forgets them while a file has another list.</summary>
    public async Task LoadApprovals(NetworkDefinition network)
    {
        if (ReferenceEquals(_loadedUnder, network)) return;
        var list = AmendmentRules.FindList(network)?.Hash;
        foreach (var proposal in (await store.ReadProposals()).Where(one => one.Amendment.Replaces == list)) Pool.Add(proposal);
        _loadedUnder = network;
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

    /// <summary>Returns how many candidates on a stored parent may be stored next, or why the first one is refused.</summary>
    /// <remarks>
    /// Above a stop block only retry blocks are stored. Other blocks there may be valid under the amended definition, and invalid under
    /// this one, or the other way round. A run ends with a block that may be a stop block, because that decides about the next one.
    /// </remarks>
    public async Task<(int Count, string? Refusal)> Screen(
        StopBlocks stops, NetworkDefinition network, BlockId final, BlockId parent, ReadOnlyMemory<CandidateBlock> candidates)
    {
        if (await stops.Find(network, final, parent) is not { } stop)
            return (Math.Min(candidates.Length, Count((one, _) => !StopBlocks.MayCarry(one)) + 1), null);

        var retries = Count((one, i) => AmendmentRules.IsRetryBlock(one, parent.Height + 1 + i, stop, network));
        if (retries > 0 || candidates.Span[0].Violation is { Fault: not Fault.NoSealer }) return (Math.Max(retries, 1), null);
        RefusedHeight = Math.Max(RefusedHeight, parent.Height + 1);
        return (0, $"the amendment in block {stop.Height} is not final here yet");

        int Count(Func<Block, int, bool> fits) =>
            candidates.ToArray().TakeWhile((one, i) => one.Block is { } read && fits(read, i)).Count();
    }

    /// <summary>Returns what the block after a step must be (spec/amendments 2).</summary>
    public NextBlock FindNext(NetworkDefinition network, FinalityStep step, uint tipTimestamp, DateTimeOffset now) => new(
        step.Stop,
        step.Stop is not { } stop || AmendmentRules.HasRoomForRetryBlock(step.Tip.Height + 1, stop, network),
        FindApproved(network, step, tipTimestamp, now));

    private Proposal? FindApproved(NetworkDefinition network, FinalityStep step, uint tipTimestamp, DateTimeOffset now)
    {
        var list = AmendmentRules.FindList(network);
        Pool.Sweep(list, now);
        if (Pool.Open.Count == 0 || step.Stop is not null || AmendmentRules.FindPlanned(network, step.State.Final) is not null) return null;
        return Pool.Open.FirstOrDefault(
            one => list!.IsQuorum(one.Keys) && one.Amendment.End > tipTimestamp && one.Amendment.FindKeyFault() is null);
    }
}

/// <summary>What amendments demand of the next block.</summary>
/// <param name="Stop">The stop block of which it is a retry block; null if there is none.</param>
/// <param name="HasRoom">False if no further retry block can follow.</param>
/// <param name="Approved">What it must carry; null if no open proposal has a quorum.</param>
internal sealed record NextBlock(BlockId? Stop, bool HasRoom, Proposal? Approved)
{
    /// <inheritdoc cref="Abstractions.ChainEnd.Round"/>
    public int? Round { get; init; }

    /// <inheritdoc cref="Abstractions.ChainEnd.RoundNumber"/>
    public int? RoundNumber { get; init; }
}
