using BloomCoin.Ledger.Blocks;

namespace BloomCoin.Ledger.Votes;

/// <summary>Decides which valid blocks are stored, and which branches can become the best chain. Called under the writer's lock.</summary>
internal interface IBranchJudge
{
    /// <summary>Decides how many of the candidates may be stored next, if they are valid.</summary>
    /// <param name="tip">The tip.</param>
    /// <param name="parent">The branch of the first one's parent; null if that is not stored.</param>
    /// <param name="candidates">Blocks that are not stored.</param>
    /// <param name="orphans">The blocks that wait for their parents.</param>
    /// <param name="isRequested">False for a block that a peer has pushed.</param>
    /// <returns>The number; or why the first one is refused.</returns>
    Task<(int Count, string? Refusal)> Screen(
        StoredTip tip, Branch? parent, ReadOnlyMemory<CandidateBlock> candidates, OrphanBlocks orphans, bool isRequested);

    /// <summary>Notes candidates that <see cref="Screen"/> has refused while the store had the writer's tip.</summary>
    Task NoteRefused(StoredTip tip, Branch? parent, ReadOnlyMemory<CandidateBlock> candidates);

    /// <summary>Returns whether a branch becomes the best chain if it is better.</summary>
    Task<bool> Competes(StoredTip tip, Branch branch);
}
