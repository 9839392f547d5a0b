using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Blocks;

/// <summary>The end of the best chain in memory, in case the store loses it in a failover to a standby that lagged. Thread-safe.</summary>
/// <param name="capacity">The largest number of blocks.</param>
internal sealed class NewestBlocks(int capacity = NewestBlocks.MaxKept)
{
    /// <summary>The capacity without fast blocks: the blocks of several minutes on most networks.</summary>
    public const int MaxKept = 100;

    /// <summary>The largest size of all blocks together, in bytes.</summary>
    public const int MaxBytes = 16 * 1024 * 1024;

    private readonly Lock _lock = new();

    /// <summary>The newest first, because votes concern those.</summary>
    private readonly LinkedList<KeptBlock> _blocks = new();

    private Hash256 _tip;
    private long _bytes;

    /// <summary>Adds the newest blocks of the best chain. Those before them are dropped if they are not the parents, as after a reorganisation.</summary>
    public void Add(IReadOnlyList<StoredBlock> blocks)
    {
        using var locked = _lock.EnterScope();
        var dropsAll = blocks[0].ParentHash != _tip;
        foreach (var block in blocks)
        {
            _blocks.AddFirst(new KeptBlock(block));
            _bytes += block.Bytes.Length;
        }

        for (var old = dropsAll ? _blocks.Count - blocks.Count : 0; old > 0 || _blocks.Count > capacity || _bytes > MaxBytes; old--)
        {
            _bytes -= _blocks.Last!.Value.Bytes.Length;
            _blocks.RemoveLast();
        }

        _tip = blocks[^1].Hash;
    }

    /// <summary>Returns the blocks that follow a block; none if it is not the parent of one of them.</summary>
    public IReadOnlyList<StoredBlock> After(Hash256 parent)
    {
        KeptBlock[] after;
        lock (_lock) after = [.. _blocks.Reverse().SkipWhile(block => block.Header.PrevHash != parent)];
        return Array.ConvertAll(after, block => block.Parse());
    }

    /// <summary>Returns one of the blocks; null if it is not among them.</summary>
    public KeptBlock? Find(Hash256 hash)
    {
        lock (_lock) return _blocks.FirstOrDefault(block => block.Hash == hash);
    }

    /// <summary>Returns the hash of the best chain at a height; null unless that is one of the blocks or the parent of the first.</summary>
    public Hash256? FindHash(int height)
    {
        using var locked = _lock.EnterScope();
        return _blocks.FirstOrDefault(block => block.Height == height)?.Hash
            ?? _blocks.FirstOrDefault(block => block.Height == height + 1)?.Header.PrevHash;
    }
}

/// <summary>A block as its bytes. Its parsed transactions would take more memory than these.</summary>
internal sealed class KeptBlock(StoredBlock block)
{
    private readonly ChainWork _work = block.Work;

    public Hash256 Hash { get; } = block.Hash;

    public int Height { get; } = block.Height;

    public BlockHeader Header { get; } = block.Block.Header;

    public Hash256 Sealer { get; } = block.Block.Sealer;

    public ReadOnlyMemory<byte> Bytes { get; } = block.Bytes;

    public StoredBlock Parse() => new(AcceptedBlock.Parse(Bytes), Height, _work);
}
