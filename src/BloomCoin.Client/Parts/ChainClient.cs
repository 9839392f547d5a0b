using System.ComponentModel;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Client.Connection;
using BloomCoin.Client.Facts;

namespace BloomCoin.Client;

/// <summary>Queries blocks and headers, on the best chain and on side branches, and submits blocks.</summary>
public interface IChainClient
{
    /// <summary>Returns the node's network and its genesis hash.</summary>
    Task<ChainIdentity> GetIdentity(CancellationToken cancellation = default);

    /// <summary>Returns the last block of the best chain.</summary>
    Task<ChainTip> GetTip(CancellationToken cancellation = default);

    /// <summary>Returns the last block of the best chain with its timestamp. The node answers from memory, even while its database is down.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<ChainEnd> GetEnd(CancellationToken cancellation = default);

    /// <summary>
    /// Returns up to 2000 headers of the best chain, from a height on. An answer ends at the end of a segment of 2000 heights; continue from
    /// <see cref="HeaderRange.End"/>. The answer is empty beyond the tip.
    /// </summary>
    Task<HeaderRange> GetHeaders(int start, int count, CancellationToken cancellation = default);

    /// <summary>Returns the first of the requested blocks that fit <paramref name="maxBytes"/>, and at least one. Finds blocks on any branch.</summary>
    /// <param name="hashes">1 to 500 hashes.</param>
    /// <param name="maxBytes">The answer ends with the block that reaches this size.</param>
    /// <param name="cancellation">Ends the wait.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<BlockAnswer> GetBlocks(IReadOnlyList<Hash256> hashes, int maxBytes, CancellationToken cancellation = default);

    /// <summary>Returns a block on any branch with its height and work, or null if the node does not have it.</summary>
    Task<FoundBlock?> FindBlock(Hash256 hash, CancellationToken cancellation = default);

    /// <summary>Returns the block at a height of the best chain, or null beyond the tip.</summary>
    Task<FoundBlock?> GetBlockAt(int height, CancellationToken cancellation = default);

    /// <summary>
    /// Returns summaries of up to 1000 blocks of the best chain, from a height on, oldest first. This costs the node no more than reading their headers.
    /// </summary>
    Task<BlockSummary[]> ListBlocks(int start, int count, CancellationToken cancellation = default);

    /// <summary>Returns the block of the best chain that contains a transaction, or null if there is none, as for a pending transaction.</summary>
    Task<FoundBlock?> FindBlockOf(Hash256 txid, CancellationToken cancellation = default);

    /// <summary>Returns a transaction of the best chain without the rest of its block, or null if there is none.</summary>
    Task<FoundTransaction?> FindTransaction(Hash256 txid, CancellationToken cancellation = default);

    /// <summary>Returns a transaction with its receipt as soon as it is final; null after a wait of at most 8 s.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<FinalTransaction?> FindWhenFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation = default);

    /// <summary>
    /// Returns the commits of the lowest block at or above a height for which the node has a quorum. They prove that this block and all
    /// before it are final. Null if there are none, as for a height that is not final, and on a network without votes.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<VoteSet?> FindCommits(int height, CancellationToken cancellation = default);

    /// <summary>Returns the commits and amendments for a receipt of the block at a height; null if the node has no such commits.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<ReceiptVotes?> FindReceiptVotes(int height, CancellationToken cancellation = default);

    /// <summary>Returns the present definition of the network, the amendments that it has adopted, and the open proposals.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<AmendmentView> GetAmendments(CancellationToken cancellation = default);

    /// <summary>
    /// Signs an amendment with the key of the node's sealer; the first approval proposes it. An approval cannot be withdrawn, and repeating
    /// it changes nothing. With the approvals of a quorum the network adopts the amendment, and payments wait until a quorum of its sealers
    /// runs. A node on PostgreSQL refuses this call unless its Bloom:Cluster:LocalApprovals is false.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<ApprovalReport> Approve(Amendment amendment, CancellationToken cancellation = default);

    /// <summary>
    /// Submits consecutive blocks, oldest first. Blocks that the node already has count as accepted, so submitting them again is harmless.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<AppendReport> Append(BlockBatch blocks, CancellationToken cancellation = default);
}

/// <inheritdoc cref="IChainClient"/>
internal sealed class ChainClient(IGrainFactory grains, NodeCalls calls) : IChainClient
{
    // A reference is kept, because making one takes longer than a call within a silo.
    private IChainGrain Chain => field ??= grains.GetGrain<IChainGrain>(0);

    private ILedgerGrain Ledger => field ??= grains.GetGrain<ILedgerGrain>(0);

    private IAmendmentGrain Amendments => field ??= grains.GetGrain<IAmendmentGrain>(0);

    public Task<ChainIdentity> GetIdentity(CancellationToken cancellation = default) => calls.Retry(() => Chain.GetIdentity(), cancellation);

    public Task<ChainTip> GetTip(CancellationToken cancellation = default) => calls.Retry(() => Chain.GetTip(), cancellation);

    public Task<ChainEnd> GetEnd(CancellationToken cancellation = default) => calls.Retry(() => Chain.GetEnd(), cancellation);

    public Task<HeaderRange> GetHeaders(int start, int count, CancellationToken cancellation = default) => calls.Retry(
        () => grains.GetChainSegment(Math.Max(0, start)).GetHeaders(start, count), cancellation);

    public Task<BlockAnswer> GetBlocks(IReadOnlyList<Hash256> hashes, int maxBytes, CancellationToken cancellation = default) => calls.Retry(
        () => grains.GetGrain<IBlockReaderGrain>(0).Read(BlockRequest.For(hashes, maxBytes)), cancellation);

    public Task<FoundBlock?> FindBlock(Hash256 hash, CancellationToken cancellation = default) => calls.Retry(() => Ledger.FindBlock(hash), cancellation);

    public Task<FoundBlock?> GetBlockAt(int height, CancellationToken cancellation = default) => calls.Retry(() => Ledger.GetBlockAt(height), cancellation);

    public Task<BlockSummary[]> ListBlocks(int start, int count, CancellationToken cancellation = default) =>
        calls.Retry(() => Ledger.ListBlocks(start, count), cancellation);

    public Task<FoundBlock?> FindBlockOf(Hash256 txid, CancellationToken cancellation = default) => calls.Retry(() => Ledger.FindBlockOf(txid), cancellation);

    public Task<FoundTransaction?> FindTransaction(Hash256 txid, CancellationToken cancellation = default) =>
        calls.Retry(() => Ledger.FindTransaction(txid), cancellation);

    public Task<FinalTransaction?> FindWhenFinal(Hash256 txid, TimeSpan longest, CancellationToken cancellation = default) =>
        calls.RetryLongPoll(() => Ledger.FindWhenFinal(txid, longest), longest, cancellation);

    public Task<VoteSet?> FindCommits(int height, CancellationToken cancellation = default) =>
        calls.Retry(() => Ledger.FindCommits(height), cancellation);

    public Task<ReceiptVotes?> FindReceiptVotes(int height, CancellationToken cancellation = default) =>
        calls.Retry(() => Ledger.FindReceiptVotes(height), cancellation);

    public Task<AmendmentView> GetAmendments(CancellationToken cancellation = default) =>
        calls.Retry(() => Amendments.GetAmendments(), cancellation);

    public Task<ApprovalReport> Approve(Amendment amendment, CancellationToken cancellation = default) =>
        calls.Retry(() => Amendments.Approve(amendment), cancellation);

    public Task<AppendReport> Append(BlockBatch blocks, CancellationToken cancellation = default) => calls.RetryLong(() => Chain.Append(blocks), cancellation);
}
