using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Workers;

namespace BloomCoin.Grains.Waiting;

/// <summary>The store's word that a block is final. It answers only the callers that had asked before it was read.</summary>
/// <remarks>So the votes, which depend on the definition and on repairs, are shared by these callers and kept for no others.</remarks>
internal sealed class ConfirmedBlock
{
    private readonly Lazy<Task<BlockProof?>> _proof;

    private ConfirmedBlock(RecentBlock block, BlockSummary summary, BlockQueries queries) =>
        (Block, Summary, _proof) = (block, summary, new(() => queries.FindProof(summary.Height, summary.Header)));

    public RecentBlock Block { get; }

    public BlockSummary Summary { get; }

    /// <summary>The votes and headers for its receipts, which the first use reads; null if they are not at hand.</summary>
    public Task<BlockProof?> Proof => _proof.Value;

    /// <summary>Returns null unless the summary of the block's height names that block, and calls it final.</summary>
    public static ConfirmedBlock? Of(RecentBlock block, BlockSummary? summary, BlockQueries queries) =>
        summary is not null && summary.CountsAsFinal() && BlockHeader.HashOf(summary.Header) == block.Hash
            ? new(block, summary, queries)
            : null;
}
