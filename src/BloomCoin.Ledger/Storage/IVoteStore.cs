using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Storage;

/// <summary>Stores what a node must not forget about finality (spec/finality 2), in the database of the chain.</summary>
/// <remarks>
/// The row of the tip is the fence. It has the epoch of the one writer that may vote and move the tip, so no other activation can cast a
/// second vote, or take the best chain away from the anchor.
/// </remarks>
public interface IVoteStore
{
    /// <summary>Takes the next epoch, which fences off all earlier ones. Waits for a write in progress.</summary>
    Task<ChainFence> TakeOver(CancellationToken cancellation = default);

    /// <summary>Reads the tip with its epoch and revision.</summary>
    Task<ChainFence> ReadFence(CancellationToken cancellation = default);

    /// <summary>Reads the state of finality, and waits until a synchronous standby has it and all earlier writes.</summary>
    Task<StoredFinality> ReadState(CancellationToken cancellation = default);

    /// <summary>Stores a step of finality in one transaction, and raises the revision by one.</summary>
    /// <param name="expected">What the row of the tip must hold.</param>
    /// <param name="write">The step.</param>
    /// <param name="cancellation">Stops the call.</param>
    /// <returns>
    /// The height of the last block that stays on the best chain; null if the row holds something else, and nothing changes.
    /// </returns>
    Task<int?> Save(ChainFence expected, FinalityWrite write, CancellationToken cancellation = default);

    /// <summary>Returns the height up to which votes have made the best chain final; 0 if they have not.</summary>
    Task<int> ReadFinalHeight(CancellationToken cancellation = default);

    /// <summary>Returns the lowest quorum of commits at or above a height; null if there is none.</summary>
    Task<VoteSet?> FindCommits(int height, CancellationToken cancellation = default);

    /// <summary>
    /// Returns the first of the stretches of <paramref name="length"/> heights from <paramref name="start"/> on that has no quorum of
    /// commits and ends at or below <paramref name="end"/>; null if there is none.
    /// </summary>
    Task<int?> FindGap(int start, int length, int end, CancellationToken cancellation = default);

    /// <summary>Reads the next headers of any branch that were stored after a block, in that order.</summary>
    Task<IReadOnlyList<byte[]>> ReadLaterHeaders(Hash256 block, int count, CancellationToken cancellation = default);

    /// <summary>Stores the proof that a key is in two places. If the store has one for this key, only its time changes.</summary>
    Task AddEvidence(Evidence evidence, ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other, CancellationToken cancellation = default);

    /// <summary>Lists the keys with such a proof.</summary>
    Task<IReadOnlyList<Evidence>> ReadEvidence(CancellationToken cancellation = default);

    /// <summary>Reads the proofs of the adopted amendments, in any order.</summary>
    Task<IReadOnlyList<AmendmentProof>> ReadAmendments(CancellationToken cancellation = default);

    /// <summary>Stores what this node's sealer has approved, and deletes what has ended before a time.</summary>
    Task AddProposal(Proposal proposal, DateTimeOffset now, CancellationToken cancellation = default);

    /// <summary>Reads what this node's sealer has approved, in any order.</summary>
    Task<IReadOnlyList<Proposal>> ReadProposals(CancellationToken cancellation = default);
}

/// <summary>The row of the tip, as a write of the chain expects it.</summary>
/// <param name="Tip">The hash of the best block.</param>
/// <param name="Epoch">The number of the writer that may write.</param>
/// <param name="Revision">The number of stored steps of finality.</param>
public sealed record ChainFence(Hash256 Tip, long Epoch, long Revision);

/// <summary>The stored state of finality.</summary>
/// <param name="State">The state as JSON; null before the first step.</param>
/// <param name="Revision">Its <see cref="ChainFence.Revision"/>.</param>
/// <param name="IsRestored">Whether the database was restored from a backup since that step.</param>
public sealed record StoredFinality(string? State, long Revision, bool IsRestored)
{
    /// <summary>The place from which a failover has moved the database without loss; null if the store knows of none.</summary>
    public string? PromotedFrom { get; init; }

    /// <summary>
    /// Identifies where the database lives now; null if the store cannot tell. It is no part of the data: a copy and a promoted standby
    /// have another place, while restarts, crashes and upgrades of the node keep it (spec/finality 4).
    /// </summary>
    public string? Place { get; init; }

    /// <summary>Returns whether the database is known to have left a place. An earlier version may have recorded fewer parts.</summary>
    public bool HasLeft(string? recorded) => Place is not null && recorded is not null
        && !$"{Place} ".StartsWith($"{SqlitePlace.MatchMachine(recorded, Place)} ", StringComparison.Ordinal);
}

/// <summary>A step of finality.</summary>
/// <param name="State">The new state as JSON.</param>
/// <param name="FinalHeight">The height of its final block.</param>
/// <param name="Tip">The stored block in which the best chain ends from now on.</param>
/// <param name="Quorums">Quorums of commits to keep.</param>
public sealed record FinalityWrite(string State, int FinalHeight, Hash256 Tip, IReadOnlyList<VoteSet> Quorums)
{
    /// <summary>
    /// The height above which the kept quorums are deleted, because their blocks are no longer final; null to delete none.
    /// </summary>
    public int? StaysFinal { get; init; }

    /// <summary>Whether the state has the wait that follows from <see cref="StoredFinality.IsRestored"/>, which is then cleared.</summary>
    public bool NotesRestore { get; init; }

    /// <summary>Proofs of amendments to keep.</summary>
    public IReadOnlyList<AmendmentProof> Amendments { get; init; } = [];
}

/// <summary>A key that is in two places.</summary>
/// <param name="Key">The key.</param>
/// <param name="Kind">The kind of the two votes that prove it; null if two blocks on one parent do.</param>
/// <param name="Height">Their height.</param>
/// <param name="Seen">When the node last saw a proof against this key.</param>
public sealed record Evidence(Hash256 Key, VoteKind? Kind, int Height, DateTimeOffset Seen);
