using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Grains.Waiting;

/// <summary>The merkle trees of the blocks that were read for receipts, by the hash of the block. Thread-safe.</summary>
/// <remarks>
/// A tree says only what its block contains, which is true at every tip. Each request learns from the store which block has its
/// transaction now, so nobody asks for the tree of a block that a repair has undone. The oldest trees are dropped first.
/// </remarks>
/// <param name="chain">The store.</param>
/// <param name="time">The clock.</param>
/// <param name="maxBytes">The most bytes of all trees. The newest one stays in any case.</param>
internal sealed class OlderTrees(IChainStore chain, TimeProvider time, int maxBytes = OlderTrees.MaxBytes)
{
    /// <summary>The bytes of the trees of a million transactions in large blocks.</summary>
    // Memory: 40 MB of a gateway. Tests: OlderReceiptTests.
    public const int MaxBytes = 40_000_000;

    /// <summary>What an entry takes beside its hashes.</summary>
    private const int Overhead = 400;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();

    /// <summary>Also has the blocks that are being read.</summary>
    private readonly Dictionary<Hash256, Task<MerkleTree?>> _trees = [];

    private readonly Queue<(Hash256 Block, int Bytes)> _oldest = [];
    private int _bytes;

    /// <summary>Returns the tree of a block; null if the store lacks it. Only a caller that may have to read it takes its permit.</summary>
    public async Task<MerkleTree?> Find(Hash256 block, ReadPermit permit, CancellationToken cancellation)
    {
        Task<MerkleTree?>? tree;
        lock (_lock) tree = _trees.GetValueOrDefault(block);

        // The permit is held to the end of the read, even if its caller leaves.
        if (tree is null) await permit(() => tree = Begin(block));
        return await tree!.WaitAsync(cancellation);
    }

    private Task<MerkleTree?> Begin(Hash256 block)
    {
        lock (_lock) return _trees.GetValueOrDefault(block) ?? (_trees[block] = Task.Run(() => ReaderQueue.AsReader(() => Read(block))));
    }

    private async Task<MerkleTree?> Read(Hash256 block)
    {
        MerkleTree? tree = null;
        try
        {
            using var end = new CancellationTokenSource(ReadTimeout, time);
            if (await chain.ReadBlocks([block], Constants.MaxBlockLength, end.Token) is not [{ } bytes]) return null;
            return tree = new MerkleTree(StoredRows.BlockOf(bytes).Transactions.Select(transaction => transaction.Id));
        }
        finally
        {
            End(block, tree);
        }
    }

    private void End(Hash256 block, MerkleTree? tree)
    {
        using var locked = _lock.EnterScope();
        if (tree is null)
        {
            _trees.Remove(block);
            return;
        }

        _oldest.Enqueue((block, tree.Bytes + Overhead));
        _bytes += tree.Bytes + Overhead;
        while (_bytes > maxBytes && _oldest.Count > 1)
        {
            var (oldest, bytes) = _oldest.Dequeue();
            _trees.Remove(oldest);
            _bytes -= bytes;
        }
    }
}
