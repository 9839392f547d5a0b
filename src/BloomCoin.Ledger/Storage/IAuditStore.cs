using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;

namespace BloomCoin.Ledger.Storage;

/// <summary>The progress of the check of a restored chain, and the rows that only this check doubts.</summary>
internal interface IAuditStore
{
    /// <inheritdoc cref="Restore.RestoreFlag.IsForeign"/>
    Task<bool> IsForeign(CancellationToken cancellation);

    /// <summary>Describes rows that cannot belong to one chain, such as a header that is its own parent; null if none.</summary>
    Task<string?> FindShapeFault(CancellationToken cancellation);

    /// <summary>
    /// Leaves only <paramref name="proved"/> and the rows that the check will prove, in one transaction. Replaces any earlier progress.
    /// </summary>
    /// <returns>False, and nothing changes, if a step of finality or another silo came first.</returns>
    Task<bool> BeginAudit(AuditStart proved, CancellationToken cancellation);

    /// <summary>Returns null if no check has begun, or the last one has ended.</summary>
    Task<AuditProgress?> ReadProgress(CancellationToken cancellation);

    /// <summary>Stores the progress; null ends the check.</summary>
    Task SaveProgress(AuditProgress? progress, CancellationToken cancellation);

    /// <summary>Reads the rows of the best chain between two heights, both included.</summary>
    Task<IReadOnlyList<ChainRow>> ReadChainRows(int first, int last, CancellationToken cancellation);

    /// <summary>Reads the quorums between two heights, each with the height under which it is stored.</summary>
    Task<IReadOnlyList<(int Height, VoteSet Commits)>> ReadQuorums(int first, int last, CancellationToken cancellation);

    /// <summary>Reads the highest quorum below a height, with the height under which it is stored; null if there is none.</summary>
    Task<(int Height, VoteSet Commits)?> ReadQuorumBelow(int height, CancellationToken cancellation);

    Task DeleteQuorums(IReadOnlyList<int> heights, CancellationToken cancellation);

    /// <summary>Derives the history of consecutive blocks, and returns a height at which the stored one differs; else null.</summary>
    Task<int?> CompareHistory(IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation);

    /// <summary>Returns the height of the first of these blocks of which the store lacks a claim; null if it has all.</summary>
    Task<int?> CompareClaims(IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation);

    /// <summary>Returns the first height at which the stored records of signers are not those of consecutive blocks; else null.</summary>
    Task<int?> CompareSignerRecords(IReadOnlyList<StoredBlock> blocks, IRuleSet rules, CancellationToken cancellation);

    /// <summary>Counts all outputs. It reads every one.</summary>
    Task<Census> TakeCensus(CancellationToken cancellation);
}

/// <summary>What is proved of a restored store before the node starts.</summary>
/// <param name="Revision">The revision of the state that was proved.</param>
/// <param name="State">The state of finality as JSON; null if there is none.</param>
/// <param name="FinalHeight">The height of its final block.</param>
/// <param name="Unjudged">See <see cref="AuditProgress.Unjudged"/>.</param>
internal sealed record AuditStart(long Revision, string? State, int FinalHeight, Hash256 Unjudged)
{
    /// <summary>The commits of the final block; null if no votes made it final.</summary>
    public VoteSet? Commits { get; init; }

    public IReadOnlyList<AmendmentProof> Amendments { get; init; } = [];

    public IReadOnlyList<Proposal> Proposals { get; init; } = [];

    /// <summary>Whether to clear <see cref="StoredFinality.IsRestored"/>, because no step of finality ever will.</summary>
    public bool ClearsFlag { get; init; }
}

/// <summary>How far a restored chain is checked.</summary>
/// <param name="Height">The height of the last checked block; -1 before the genesis block.</param>
/// <param name="Hash">Its hash.</param>
/// <param name="Outputs">The number of outputs that the blocks up to it create.</param>
/// <param name="Spent">The number of outputs that they spend.</param>
/// <param name="Fault">The difference that the next step has found; null if there is none.</param>
internal sealed record AuditProgress(int Height, Hash256 Hash, long Outputs, long Spent, string? Fault)
{
    public static readonly AuditProgress None = new(-1, default, 0, 0, null);

    /// <summary>
    /// The highest block of the backup that is not judged yet; zero once all are. It must stay on the best chain, because the writer takes
    /// the blocks of a side branch for valid.
    /// </summary>
    public Hash256 Unjudged { get; init; }
}

/// <summary>A place of the best chain, with what the row of its header claims. <paramref name="Parent"/> is zero if it has none.</summary>
internal sealed record ChainRow(int Place, int Height, Hash256 Hash, ChainWork Work, Hash256 Parent);

/// <summary>The outputs in the store at a tip.</summary>
/// <param name="Tip">The tip.</param>
/// <param name="Outputs">The number of all outputs.</param>
/// <param name="Spent">The number of those that are marked as spent.</param>
/// <param name="HasStrayRows">Whether the history has a height that is not in the chain.</param>
/// <param name="SpareClaims">How many more claims there are than marks.</param>
internal sealed record Census(ChainTip Tip, long Outputs, long Spent, bool HasStrayRows, long SpareClaims);
