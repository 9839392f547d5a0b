using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Votes;

/// <summary>
/// All that the chain's writer asks about finality, with and without votes. The writer calls it under its lock. It returns what to
/// publish, and calls nobody back.
/// </summary>
internal interface IFinality
{
    IChainFence Fence { get; }

    IBranchJudge Branches { get; }

    /// <summary>Null on a network that can never have votes.</summary>
    SealGate? Gate { get; }

    /// <summary>The block up to which votes have made the chain final; null on a network without votes. Thread-safe.</summary>
    BlockId? Final { get; }

    /// <summary>Whether a step must be decided before the next block is judged.</summary>
    bool IsUnsettled { get; }

    /// <summary>Reads the state without taking over, so that a node whose database cannot be written still answers.</summary>
    /// <returns>Whether <see cref="CompareWithStore"/> must come before the first write.</returns>
    Task<bool> Load();

    /// <summary>Takes over if this writer has not yet, and finds out what the store has after a write that failed.</summary>
    /// <exception cref="SupersededException">Another writer has taken over.</exception>
    Task CompareWithStore();

    /// <summary>Notes blocks that are stored now.</summary>
    void NoteStored(IReadOnlyList<StoredBlock> blocks, bool isSealedHere);

    /// <summary>Handles blocks that the store has lost for good.</summary>
    Task NoteLostBlocks(StoredTip tip);

    /// <summary>Decides the next step, which has no effect yet; null if there are no steps.</summary>
    Task<IPendingStep?> Decide(StoredTip tip);
}

/// <summary>A step of finality that is decided.</summary>
internal interface IPendingStep
{
    /// <summary>Whether it changes anything that is stored. Another step follows then.</summary>
    bool MustSave { get; }

    /// <summary>The end of the best chain after it.</summary>
    Hash256 Tip { get; }

    /// <inheritdoc cref="IVoteStore.Save"/>
    Task<int?> Save();

    /// <summary>Takes the step over once it is stored. Only now do its votes leave.</summary>
    FinalityNews Apply();
}

/// <summary>What the rest of the node must learn.</summary>
/// <param name="Votes">For the gateways; null if there is nothing to send.</param>
/// <param name="Change">A step that has changed something; null if there is none.</param>
internal sealed record FinalityNews(VoteNews? Votes, FinalityChange? Change)
{
    /// <inheritdoc cref="FinalityStep.Recommended"/>
    public BlockId? Recommended { get; init; }

    /// <summary>The time after which the round needs a step; null if that is no news.</summary>
    public TimeSpan? NextStepIn { get; init; }
}

/// <summary>A stored step of finality.</summary>
/// <param name="Before">The state before.</param>
/// <param name="After">The state after.</param>
/// <param name="Tip">The tip after.</param>
/// <param name="StaysFinal">If the step has obeyed a <c>parent</c>: the height up to which the earlier final blocks stay final.</param>
/// <param name="SealingChanged">Whether anything else has changed that a miner must know.</param>
internal sealed record FinalityChange(FinalityState Before, FinalityState After, ChainTip Tip, int? StaysFinal, bool SealingChanged)
{
    /// <inheritdoc cref="Voter.Wanted"/>
    public BlockId? Wanted { get; init; }

    /// <inheritdoc cref="StoredTip.Transactions"/>
    public int TipTransactions { get; init; }

    /// <inheritdoc cref="StoredTip.Since"/>
    public long TipSince { get; init; }

    /// <summary>The amendment that the step has adopted; null if there is none.</summary>
    public AmendmentProof? Adopted { get; init; }

    /// <summary>Whether the miners must look at the chain again.</summary>
    public bool ConcernsMiners => After.Final != Before.Final || SealingChanged;

    /// <summary>
    /// The heights whose blocks were final and no longer are; null if there are none. An amendment undoes only retry blocks.
    /// </summary>
    public (int From, int To)? Undone =>
        StaysFinal < Before.Final.Height && StaysFinal != Adopted?.Height ? (StaysFinal.Value + 1, Before.Final.Height) : null;
}
