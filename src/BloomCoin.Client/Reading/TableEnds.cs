using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Wallet;
using BloomCoin.Wallet.Reading;

namespace BloomCoin.Client.Reading;

/// <summary>Checks the position at which a part of the table of all payments begins, and finds the row that ends the part.</summary>
internal static class TableEnds
{
    /// <summary>How often a current node is asked again for a block, in 3 s. Another node may have had it a moment earlier.</summary>
    private const int Repeats = 6;

    /// <summary>Returns whether the block of a position is final at the node.</summary>
    public static async Task<bool> HasFinal(this IChainClient chain, TablePosition position, CancellationToken cancellation) =>
        await chain.ListBlocks(Math.Max(0, position.Height), 1, cancellation) is [var block] && IsFinalAt(position, block);

    /// <summary>Returns whether the block of a position is final at the node; false if it may still become so.</summary>
    /// <exception cref="ChainReorganisedException">The node is current, and lacks the block that the position names.</exception>
    public static async Task<bool> Check(
        IBloomClient node, TablePosition position, TimeProvider time, Action? beforePause, CancellationToken cancellation)
    {
        var catchUp = CatchUp.Of(node, time);
        for (var (repeats, isCurrent) = (0, false); ; repeats++)
        {
            var block = (await node.Chain.ListBlocks(Math.Max(0, position.Height), 1, cancellation)).FirstOrDefault();
            if (position.Block is null || (block is not null && BlockHeader.HashOf(block.Header) == position.Block))
                return block is not null && block.CountsAsFinal();
            if (isCurrent && (repeats > Repeats || (block is not null && block.CountsAsFinal())))
                throw await node.Chain.DescribeMissing(position.Height, position.Block, cancellation);

            // The node must be current before the look that decides, because its sync may end between the two questions.
            if (isCurrent)
            {
                beforePause?.Invoke();
                await catchUp.WaitToAskAgain(cancellation);
            }

            isCurrent = await catchUp.HasAllBlocks(cancellation);
            if (!isCurrent) return false;
        }
    }

    /// <summary>Returns the last row of a table that ends at a height; null if the node has no such block.</summary>
    public static async Task<PaymentRow?> FindEnd(this IChainClient chain, int height, CancellationToken cancellation) =>
        await chain.ListBlocks(Math.Max(0, height), 1, cancellation) is not [var block] ? null
        : height < 0 ? EndOf(block) with { Height = height, Txid = null }
        : EndOf(block);

    /// <summary>
    /// Returns the last row of the page after a position; null unless the position's block is final. The page has final blocks up to a
    /// height, and none if the position is the last of them.
    /// </summary>
    public static async Task<PaymentRow?> FindPageEnd(
        this IChainClient chain, TablePosition after, int last, CancellationToken cancellation)
    {
        if (last < 0) return await chain.FindEnd(last, cancellation);
        var start = Math.Max(0, after.Height);
        var count = (int)Math.Min(last, (long)after.Height + TablePage.MaxBlocks) - start + 1;
        var blocks = await chain.ListBlocks(start, count, cancellation);
        if (blocks is not [var end, ..] || !IsFinalAt(after, end)) return null;
        var bytes = 0;
        foreach (var block in blocks.Skip(1).TakeWhile(FinalityRule.CountsAsFinal))
        {
            (end, bytes) = (block, bytes + block.Length);
            if (bytes >= TablePage.Bytes) break;
        }

        return EndOf(end);
    }

    private static bool IsFinalAt(TablePosition position, BlockSummary block) =>
        block.CountsAsFinal() && (position.Block is null || position.Block == BlockHeader.HashOf(block.Header));

    private static PaymentRow EndOf(BlockSummary block) =>
        new(block.Height, DateTimeOffset.FromUnixTimeSeconds(BlockHeader.Read(block.Header).Timestamp), PaymentRow.End)
        {
            Txid = BlockHeader.HashOf(block.Header),
        };
}
