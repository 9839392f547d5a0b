using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Client;

/// <summary>Follows the final blocks, as an indexer does.</summary>
public static class FinalBlocks
{
    /// <summary>The longest wait for an event, because the last event can be lost with its silo.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns each final block after a cursor once, oldest first, and waits for more. Continues after an outage of any length.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="after">The hash of the last block that was handled; null to begin with the genesis block.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    /// <exception cref="ChainReorganisedException">
    /// The best chain lacks the last block: the node is behind or was restored, or mainnet, whose blocks all count as final, has undone it.
    /// </exception>
    public static IAsyncEnumerable<FoundBlock> FollowFinalBlocks(
        this IBloomClient node, Hash256? after = null, CancellationToken cancellation = default) => EventsClient.OutagesOf(node.Events)
        .Follow(_ => Task.FromResult(after ?? default), last => Read(node, last, default), block => block.Hash, cancellation);

    /// <param name="last">The hash of the last block; zero, the parent of the genesis block, before the first.</param>
    private static async IAsyncEnumerable<FoundBlock> Read(
        IBloomClient node, Hash256 last, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var height = last.IsZero ? -1
            : await node.Chain.FindBlock(last, cancellation) is { OnBestChain: true } known ? known.Height
            : throw Missing(last);
        while (true)
        {
            var position = await node.Events.GetPosition(cancellation);
            var final = await node.Chain.FindFinal(Math.Max(0, height), (await node.Chain.GetTip(cancellation)).Height, cancellation);
            while (height < final)
            {
                var block = await node.Chain.GetBlockAt(++height, cancellation);
                if (block is null || BlockHeader.Read(block.Bytes).PrevHash != last) throw Missing(last);
                last = block.Hash;
                yield return block;
            }

            await WaitForBlock(node, position, cancellation);
        }
    }

    private static async Task WaitForBlock(IBloomClient node, EventPosition position, CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        end.CancelAfter(LongestWait);
        try
        {
            await node.Events.Read(position, end.Token).AnyAsync(what => what is TipMoved or EventsMissed, end.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The caller reads the chain without an event.
        }
    }

    private static ChainReorganisedException Missing(Hash256 block) =>
        new($"block {block} is not on the node's best chain: the node is behind or on another network, or the block was undone");
}
