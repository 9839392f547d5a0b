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
    /// The best chain of a current node lacks the last block: the node was restored, or mainnet, whose blocks are all final, has undone it.
    /// </exception>
    public static IAsyncEnumerable<FoundBlock> FollowFinalBlocks(
        this IBloomClient node, Hash256? after = null, CancellationToken cancellation = default) => EventsClient.OutagesOf(node.Events)
        .Follow(_ => Task.FromResult(after ?? default), last => Read(node, last, default), block => block.Hash, cancellation);

    /// <param name="last">The hash of the last block; zero, the parent of the genesis block, before the first.</param>
    private static async IAsyncEnumerable<FoundBlock> Read(
        IBloomClient node, Hash256 last, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var height = last.IsZero ? -1 : await FindHeight(node, last, cancellation);
        while (true)
        {
            var position = await node.Events.GetPosition(cancellation);
            var final = await node.Chain.FindFinal(Math.Max(0, height), (await node.Chain.GetTip(cancellation)).Height, cancellation);
            while (height < final)
            {
                var block = await node.Chain.GetBlockAt(++height, cancellation);
                if (block is null || BlockHeader.Read(block.Bytes).PrevHash != last)
                {
                    height = await FindHeight(node, last, cancellation);   // after a failover, the node gets its blocks again
                    break;
                }

                last = block.Hash;
                yield return block;
            }

            await WaitForBlock(node, position, cancellation);
        }
    }

    /// <summary>Returns the height of a block on the best chain. Waits for it while the node may still get it.</summary>
    private static async Task<int> FindHeight(IBloomClient node, Hash256 hash, CancellationToken cancellation)
    {
        var catchUp = CatchUp.Of(node, TimeProvider.System);
        for (var hasAll = false; ; hasAll = await catchUp.HasAllBlocks(cancellation))
        {
            if (await node.Chain.FindBlock(hash, cancellation) is { OnBestChain: true } known) return known.Height;
            if (hasAll) throw Missing(hash);
            if (!await catchUp.Wait(reached: null, cancellation)) await catchUp.WaitToAskAgain(cancellation);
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
