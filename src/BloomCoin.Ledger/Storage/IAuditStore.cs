using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Storage;

/// <summary>The progress of the check of a restored chain, and the rows that only this check doubts.</summary>
internal interface IAuditStore
{
    /// <summary>Replaces any earlier progress, which may have come with the backup.</summary>
    /// <param name="clearsMark">Whether to clear <see cref="StoredFinality.IsRestored"/>, because no step of finality ever will.</param>
    /// <param name="cancellation">Stops the call.</param>
    Task BeginAudit(bool clearsMark, CancellationToken cancellation);

    /// <summary>Returns null if no check has begun, or the last one has ended.</summary>
    Task<AuditProgress?> ReadProgress(CancellationToken cancellation);

    /// <summary>Stores the progress; null ends the check.</summary>
    Task SaveProgress(AuditProgress? progress, CancellationToken cancellation);

    /// <summary>Reads <see cref="StoredFinality.State"/> and the final height that answers use, from one state of the database.</summary>
    Task<(string? State, int FinalHeight)> ReadFinality(CancellationToken cancellation);

    /// <summary>Reads the rows of the best chain between two heights, both included.</summary>
    Task<IReadOnlyList<ChainRow>> ReadChainRows(int first, int last, CancellationToken cancellation);

    /// <summary>Reads the quorums between two heights, each with the height under which it is stored.</summary>
    Task<IReadOnlyList<(int Height, VoteSet Commits)>> ReadQuorums(int first, int last, CancellationToken cancellation);

    /// <summary>Derives the history of consecutive blocks, and returns a height at which the stored one differs; else null.</summary>
    Task<int?> CompareHistory(IReadOnlyList<StoredBlock> blocks, CancellationToken cancellation);

    /// <summary>Counts all outputs. It reads every one.</summary>
    Task<Census> TakeCensus(CancellationToken cancellation);

    /// <summary>Names a table, view, index or trigger that the node's scripts have not made this way; null if none is known.</summary>
    Task<string?> FindSchemaFault(CancellationToken cancellation);

    /// <summary>Describes an index that differs from its table; null if none is known. It reads the whole database.</summary>
    Task<string?> FindIndexFault(CancellationToken cancellation);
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
}

/// <summary>A place of the best chain, with what the row of its header claims. <paramref name="Parent"/> is zero if it has none.</summary>
internal sealed record ChainRow(int Place, int Height, Hash256 Hash, ChainWork Work, Hash256 Parent);

/// <summary>The outputs in the store at a tip.</summary>
/// <param name="Tip">The tip.</param>
/// <param name="Outputs">The number of all outputs.</param>
/// <param name="Spent">The number of those that are marked as spent.</param>
/// <param name="HasStrayRows">Whether the best chain, the history or the quorums have a height that is not in the chain.</param>
internal sealed record Census(ChainTip Tip, long Outputs, long Spent, bool HasStrayRows);
