using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client.Connection;

namespace BloomCoin.Client;

/// <summary>Follows the final blocks, as an indexer does.</summary>
public static class FinalBlocks
{
    /// <summary>The longest wait for an event, because the last event can be lost with its silo.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    /// <summary>The waits of each client, by the height after which they wait.</summary>
    private static readonly ConditionalWeakTable<IBloomClient, SharedCalls<int, bool>> Waits = [];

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

    /// <summary>
    /// Returns true if the block after a height is final, and otherwise false as soon as that may have changed. All who wait after one
    /// height share their calls.
    /// </summary>
    internal static Task<bool> WaitForNext(IBloomClient node, int height, CancellationToken cancellation)
    {
        return Waits.GetOrCreateValue(node).Call(height, Wait, cancellation);

        async Task<bool> Wait()
        {
            var position = await node.Events.GetPosition(CancellationToken.None);
            if (await node.Chain.ListBlocks(height + 1, 1, CancellationToken.None) is [var next] && next.CountsAsFinal()) return true;
            await WaitForBlock(node, position, CancellationToken.None);
            return false;
        }
    }

    /// <param name="last">The hash of the last block; zero, the parent of the genesis block, before the first.</param>
    private static async IAsyncEnumerable<FoundBlock> Read(
        IBloomClient node, Hash256 last, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var height = last.IsZero ? -1 : await FindHeight(node, last, cancellation);
        while (true)
        {
            var position = await node.Events.GetPosition(cancellation);
            var final = await node.Chain.FindFinal(Math.Max(0, height), (await node.Chain.GetTip(cancellation)).Height, cancellation);
            await foreach (var block in ReadRange(node.Chain, height + 1, final, cancellation))
            {
                if (BlockHeader.Read(block.Bytes).PrevHash != last) break;
                (height, last) = (block.Height, block.Hash);
                yield return block;
            }

            if (height < final) height = await FindHeight(node, last, cancellation);   // after a failover, the node gets its blocks again
            await WaitForBlock(node, position, cancellation);
        }
    }

    /// <summary>Reads the final blocks between two heights, both included. Ends early if the node has lost some.</summary>
    private static async IAsyncEnumerable<FoundBlock> ReadRange(
        IChainClient chain, int start, int end, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // Only this call returns the work of the chain, and the transaction of the genesis block.
        if (start > end || await chain.GetBlockAt(start, cancellation) is not { } block) yield break;
        yield return block;
        while (block.Height < end)
        {
            var listed = await chain.ListBlocks(block.Height + 1, Math.Min(BlockReading.MaxBatch, end - block.Height), cancellation);
            var summaries = listed.TakeWhile(FinalityRule.CountsAsFinal).ToArray();
            if (summaries.Length == 0) yield break;
            var hashes = Array.ConvertAll(summaries, summary => BlockHeader.HashOf(summary.Header));
            for (var read = 0; read < hashes.Length;)
            {
                var answer = await chain.GetBlocks(hashes[read..], BlockReading.MaxBatchBytes, cancellation);
                if (answer.Missing.Length > 0) yield break;
                foreach (var bytes in answer.Found.Split())
                {
                    var (summary, hash) = (summaries[read], hashes[read++]);
                    var work = summary.Sealer is null ? CompactTarget.Work(BlockHeader.Read(summary.Header).Difficulty) : new ChainWork(1);
                    block = new FoundBlock(hash, summary.Height, block.Work + work, true, bytes.ToArray(), summary.Confirmations);
                    yield return block;
                }
            }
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
