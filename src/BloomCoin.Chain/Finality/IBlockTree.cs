namespace BloomCoin.Chain.Finality;

/// <summary>The stored blocks of a node, as the rules of finality read them. Nothing changes them while the rules decide.</summary>
internal interface IBlockTree
{
    /// <summary>The end of the best chain.</summary>
    BlockId Tip { get; }

    /// <summary>Finds a block on any branch; null if it is not stored.</summary>
    Task<TreeBlock?> Find(Hash256 hash);

    /// <summary>Returns the hash at a height on the branch of a stored block, which is at least that high.</summary>
    Task<Hash256> FindAncestor(BlockId block, int height);

    /// <summary>Reads all stored descendants of a block, parents before their children. Few are in memory at a time.</summary>
    IAsyncEnumerable<TreeBlock> ReadDescendants(BlockId block);

    /// <summary>Returns whether a block that is not stored is known not to descend from the final block.</summary>
    bool IsIgnored(Hash256 hash);

    /// <summary>Returns whether a key has sealed a block of the best chain at or above a height.</summary>
    Task<bool> HasBlockOf(Hash256 key, int height);

    /// <summary>Returns the lowest stored quorum of commits at or above a height; null if there is none.</summary>
    Task<VoteSet?> FindCommits(int height);
}

/// <summary>A block's height and hash.</summary>
internal readonly record struct BlockId(int Height, Hash256 Hash)
{
    public static BlockId Of(Ballot ballot) => new(ballot.Height, ballot.Block);
}

/// <summary>What the rules of finality need of a block. <paramref name="Timestamp"/> is in Unix seconds.</summary>
internal sealed record TreeBlock(BlockId Id, Hash256 Parent, Hash256 Sealer, uint Timestamp)
{
    /// <summary>Whether it has the nonce of a block that carries an amendment.</summary>
    public bool MayCarry { get; init; }
}

/// <summary>Questions that follow from those of <see cref="IBlockTree"/>.</summary>
internal static class BlockTreeExtensions
{
    /// <summary>Returns whether a block is stored, at the height that it states.</summary>
    public static async Task<bool> Has(this IBlockTree tree, BlockId block) => (await tree.Find(block.Hash))?.Id == block;

    /// <summary>Returns whether a stored block is <paramref name="ancestor"/> or one of its descendants.</summary>
    public static async Task<bool> Descends(this IBlockTree tree, BlockId block, BlockId ancestor) =>
        block == ancestor || ancestor.Height == 0
        || (block.Height > ancestor.Height && await tree.FindAncestor(block, ancestor.Height) == ancestor.Hash);
}
