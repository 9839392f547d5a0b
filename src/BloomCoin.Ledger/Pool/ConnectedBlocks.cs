using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Pool;

/// <summary>Reads the blocks that a few steps of the best chain added.</summary>
internal sealed class ConnectedBlocks(IChainStore store, int maxBlocks = ConnectedBlocks.MaxBlocks)
{
    /// <summary>The limit without fast blocks. For more, judging every transaction of the pool again is cheaper.</summary>
    public const int MaxBlocks = 100;

    /// <summary>The size at which one query stops, in bytes. With the block that exceeds it, at most 40 MiB are in memory at a time.</summary>
    private const long PieceBytes = 8 * 1024 * 1024;

    /// <summary>
    /// Returns the hashes of the blocks that lead to a new tip, from where its branch leaves that of the old one. Null if they are more
    /// than the limit, if the store has lost the old tip, or if the new one has left the best chain.
    /// </summary>
    /// <param name="from">The old tip.</param>
    /// <param name="to">The new tip.</param>
    /// <param name="fork">A height above which all blocks are wanted, also those that both branches share.</param>
    public async Task<IReadOnlyList<Hash256>?> Find(ChainTip from, ChainTip to, int? fork = null)
    {
        if (await store.FindBranch(from.Hash) is not { } old) return null;
        var shared = Math.Min(old.ForkHeight, fork ?? int.MaxValue);
        var count = to.Height - shared;
        if (shared < 0 || count < 0 || count > maxBlocks) return null;

        var headers = await store.ReadHeaders(shared, count + 1);
        var hashes = headers.Chunk(BlockHeader.Length).Select(header => BlockHeader.HashOf(header)).ToList();
        return hashes.Count == count + 1 && hashes[^1] == to.Hash ? hashes[1..] : null;
    }

    /// <summary>Reads blocks in order. Their transactions are views: keeping one keeps the bytes of the whole block in memory.</summary>
    public async IAsyncEnumerable<Block> Read(IReadOnlyList<Hash256> hashes)
    {
        for (var read = 0; read < hashes.Count;)
        {
            var bodies = await store.ReadBlocks([.. hashes.Skip(read)], PieceBytes);
            read += bodies.Count;
            foreach (var body in bodies) yield return AcceptedBlock.Parse(body);
        }
    }
}
