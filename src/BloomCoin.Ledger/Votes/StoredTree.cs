using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Votes;

/// <summary>The stored blocks for the rules of finality. The newest ones are in memory, so an ordinary vote needs no query.</summary>
/// <param name="tip">The tip of the writer, which holds its lock while the rules read.</param>
/// <param name="newest">The end of the best chain.</param>
/// <param name="missing">Finds the headers of other blocks.</param>
/// <param name="ignored">Blocks that do not descend from the final one.</param>
/// <param name="chain">The blocks.</param>
/// <param name="votes">The quorums.</param>
internal sealed class StoredTree(
    ChainTip tip, NewestBlocks newest, MissingBlocks missing, RecentSet<Hash256> ignored, IChainStore chain, IVoteStore votes)
    : IBlockTree
{
    /// <summary>The number of blocks that one query reads.</summary>
    private const int Page = 2_000;

    public BlockId Tip { get; } = new(tip.Height, tip.Hash);

    public async Task<TreeBlock?> Find(Hash256 hash)
    {
        if (newest.Find(hash) is { } kept) return Summarise(new BlockId(kept.Height, hash), kept.Header, kept.Sealer);
        return await missing.FindHeader(hash) is { } header ? Summarise((await chain.ReadOutlines(hash, 1))[0], header.Height) : null;
    }

    public async Task<Hash256> FindAncestor(BlockId block, int height)
    {
        if (block.Hash != Tip.Hash && newest.Find(block.Hash) is null)
        {
            var branch = await chain.FindBranch(block.Hash)
                ?? throw new InvalidOperationException($"the store has lost block {block.Hash}");
            if (height > branch.ForkHeight) return branch.Blocks[height - branch.ForkHeight - 1];
        }

        return newest.FindHash(height) ?? BlockHeader.HashOf(await chain.ReadHeaders(height, 1));
    }

    public async IAsyncEnumerable<TreeBlock> ReadDescendants(BlockId block)
    {
        for (var after = block.Hash; ;)
        {
            var headers = await votes.ReadLaterHeaders(after, Page);
            foreach (var descendant in await SelectDescendants(block, headers)) yield return descendant;
            if (headers.Count < Page) yield break;
            after = BlockHeader.HashOf(headers[^1]);
        }
    }

    public bool IsIgnored(Hash256 hash) => ignored.Contains(hash);

    public async Task<bool> HasBlockOf(Hash256 key, int height)
    {
        for (var start = height; start <= Tip.Height; start += Page)
        {
            if ((await chain.ReadOutlines(start, Page)).Any(block => block.Sealer == key)) return true;
        }

        return false;
    }

    public Task<VoteSet?> FindCommits(int height) => votes.FindCommits(height);

    private async Task<List<TreeBlock>> SelectDescendants(BlockId root, IReadOnlyList<byte[]> headers)
    {
        // The height is null for a block that does not descend from the root.
        var (descendants, heights) = (new List<Hash256>(), new Dictionary<Hash256, int?> { [root.Hash] = root.Height });
        foreach (var header in headers)
        {
            var (hash, parent) = (BlockHeader.HashOf(header), BlockHeader.Read(header).PrevHash);
            if (!heights.TryGetValue(parent, out var below))
                heights[parent] = below = await Find(parent) is { Id: var id } && await this.Descends(id, root) ? id.Height : null;
            heights[hash] = below + 1;
            if (below is not null) descendants.Add(hash);
        }

        // From the ends of the branches down, because one query reads a block with its ancestors.
        var found = new Dictionary<Hash256, TreeBlock>();
        foreach (var end in Enumerable.Reverse(descendants).Where(hash => !found.ContainsKey(hash)))
        {
            var height = heights[end]!.Value;
            var outlines = await chain.ReadOutlines(end, Math.Min(descendants.Count, height - root.Height));
            foreach (var one in outlines.Select((outline, i) => Summarise(outline, height + 1 - outlines.Count + i)))
                found[one.Id.Hash] = one;
        }

        return descendants.ConvertAll(hash => found[hash]);
    }

    private static TreeBlock Summarise(BlockOutline block, int height) =>
        Summarise(new BlockId(height, BlockHeader.HashOf(block.Header)), BlockHeader.Read(block.Header), block.Sealer);

    private static TreeBlock Summarise(BlockId id, BlockHeader header, Hash256 sealer) =>
        new(id, header.PrevHash, sealer, header.Timestamp) { MayCarry = header.Nonce == Proposal.CarrierNonce };
}

/// <summary>The stored blocks for the rules of amendments.</summary>
internal sealed class StoredBodies(IChainStore chain) : IBlockSource
{
    public async Task<Block> Read(Hash256 hash) => AcceptedBlock.Parse((await chain.ReadBlocks([hash], Constants.MaxBlockLength))[0]);

    public Task<byte[]> ReadHeaders(Hash256 last, int count) => chain.ReadAncestors(last, count);
}
