using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Text;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client.Reading;

namespace BloomCoin.Client;

/// <summary>Reads long parts of the best chain.</summary>
public static class BlockReading
{
    /// <summary>The size of one call: large enough that its overhead does not matter, and small enough to limit memory. A larger block is read alone.</summary>
    internal const int MaxBatch = 500, MaxBatchBytes = 4 * 1024 * 1024;

    /// <summary>The number of blocks below the tip among which the final one is looked for first.</summary>
    private const int NearTip = 200;

    /// <summary>Returns the height up to which the blocks of the best chain are final. All blocks of mainnet count as final.</summary>
    /// <param name="chain">The chain.</param>
    /// <param name="known">A height up to which they are known to be final.</param>
    /// <param name="tip">The height of the tip.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public static async Task<int> FindFinal(this IChainClient chain, int known, int tip, CancellationToken cancellation = default)
    {
        var start = Math.Max(known + 1, tip - NearTip);
        if (start > tip) return known;
        var blocks = await chain.ListBlocks(start, tip - start + 1, cancellation);
        if (blocks.LastOrDefault(FinalityRule.CountsAsFinal) is { } last) return last.Height;

        // Blocks go on while finality stalls, so the final one can be at any depth. All blocks before a final one are final.
        var (final, open) = (known, start);
        while (open - final > 1)
        {
            var middle = final + ((open - final) / 2);
            if (await chain.ListBlocks(middle, 1, cancellation) is [var block] && block.CountsAsFinal()) final = middle;
            else open = middle;
        }

        return final;
    }

    /// <summary>Returns whether votes make the next block final. Without votes, a network can undo a block that counts as final.</summary>
    public static async Task<bool> HasVotes(this IChainClient chain, CancellationToken cancellation = default) =>
        (await chain.FindDefinition(cancellation))?.QuorumAt((await chain.GetTip(cancellation)).Height + 1) is not null;

    /// <summary>Returns the fields of the node's definition that this release knows; null on mainnet.</summary>
    internal static async Task<NetworkDefinition?> FindDefinition(this IChainClient chain, CancellationToken cancellation) =>
        (await chain.GetAmendments(cancellation)).Definition is { } json
            ? NetworkDefinition.ParseKnownFields(Encoding.UTF8.GetBytes(json))
            : null;

    internal static Block Parse(ReadOnlyMemory<byte> bytes) => Block.TryParse(bytes, out var block, out var violation)
        ? block
        : throw new InvalidDataException($"the node returned an invalid block: {violation}");

    /// <summary>
    /// Reads the blocks from a height to the tip that the chain has now, oldest first. Throws <see cref="ChainReorganisedException"/> if a reorganisation
    /// replaced a block that was already returned. The coins that exist from the start are not in block 0, but in <see cref="FoundBlock.GenesisTransaction"/>.
    /// </summary>
    public static async IAsyncEnumerable<Block> ReadBlocks(this IChainClient chain, int start = 0, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var tip = await chain.GetTip(cancellation);
        await foreach (var batch in chain.ReadBatches(start, tip.Height, cancellation))
        {
            foreach (var bytes in batch.Split()) yield return Parse(bytes);
        }
    }

    /// <summary>Reads the blocks between two heights, both included, as bytes. Apart from that, it is like <see cref="ReadBlocks"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static async IAsyncEnumerable<BlockBatch> ReadBatches(this IChainClient chain, int start, int end, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        for (var batches = new BatchReader(chain, start, end, MaxBatchBytes); !batches.IsAtEnd;)
            yield return await batches.ReadNext(cancellation);
    }
}

/// <summary>The blocks that were returned are no longer on the best chain. Read it again from an earlier height.</summary>
public sealed class ChainReorganisedException : Exception
{
    public ChainReorganisedException()
    {
    }

    public ChainReorganisedException(string message)
        : base(message)
    {
    }

    public ChainReorganisedException(string message, Exception inner)
        : base(message, inner)
    {
    }

    /// <summary>Whether the node has another final block in place of the one that a position names.</summary>
    internal bool IsProven { get; init; }
}
