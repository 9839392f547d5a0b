using BloomCoin.Chain;

namespace BloomCoin.Grains.Waiting;

/// <summary>Consecutive blocks that were final when they were read, with an index of their transactions. Thread-safe.</summary>
/// <remarks>
/// It says only what a block contains, which is true at every tip. Whether that block is still final is for the store to say.
/// <see cref="FinalBlockReader"/> drops the whole object when its newest block is not, and when nobody waits.
/// </remarks>
internal sealed class RecentBlocks
{
    /// <summary>The most blocks, and the most bytes of them. The newest block stays in any case.</summary>
    // Memory: 14 MB of a gateway, with the index and the merkle trees. Tests: FinalWaitTests.
    public const int MaxBlocks = 500, MaxBytes = 8 << 20;

    private readonly Lock _lock = new();
    private readonly Queue<RecentBlock> _blocks = [];
    private readonly Dictionary<Hash256, (RecentBlock Block, int Index)> _places = [];
    private int _bytes;

    /// <summary>The block that was added last; null before the first one.</summary>
    public RecentBlock? Newest { get; private set; }

    /// <summary>Adds the block after <see cref="Newest"/>, and drops the oldest ones that no longer fit.</summary>
    public RecentBlock Add(int height, Block block)
    {
        var added = new RecentBlock(this, height, block);
        using var locked = _lock.EnterScope();
        _blocks.Enqueue(added);
        _bytes += added.Length;
        foreach (var (index, txid) in added.Txids.Index()) _places[txid] = (added, index);
        while (_blocks.Count > MaxBlocks || (_bytes > MaxBytes && _blocks.Count > 1))
        {
            var oldest = _blocks.Dequeue();
            _bytes -= oldest.Length;
            foreach (var txid in oldest.Txids) _places.Remove(txid);
        }

        return Newest = added;
    }

    public (RecentBlock Block, int Index)? Find(Hash256 txid)
    {
        using var locked = _lock.EnterScope();
        return _places.TryGetValue(txid, out var place) ? place : null;
    }
}

/// <summary>One of the <see cref="RecentBlocks"/>, without the parsed inputs and outputs, which take several times its bytes.</summary>
internal sealed class RecentBlock
{
    private readonly Lazy<MerkleTree> _tree;

    public RecentBlock(RecentBlocks chain, int height, Block block)
    {
        (Chain, Height, Hash, Length) = (chain, height, block.Hash, block.Bytes.Length);
        Txids = [.. block.Transactions.Select(transaction => transaction.Id)];
        Transactions = [.. block.Transactions.Select(transaction => transaction.Bytes)];
        _tree = new(() => new MerkleTree(Txids));
    }

    /// <summary>The blocks of its own branch.</summary>
    public RecentBlocks Chain { get; }

    public int Height { get; }

    public Hash256 Hash { get; }

    public int Length { get; }

    public IReadOnlyList<Hash256> Txids { get; }

    public IReadOnlyList<ReadOnlyMemory<byte>> Transactions { get; }

    public MerkleTree Tree => _tree.Value;
}
