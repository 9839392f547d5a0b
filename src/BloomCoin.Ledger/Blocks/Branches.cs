using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Blocks;

/// <summary>Reads branches from the store, and caches the most recent ones, so that a growing branch is read only once.</summary>
internal sealed class Branches(IChainStore chain, ICoinStore coins, IRuleSet rules)
{
    /// <summary>The number of cached branches: more than honest miners extend at the same time.</summary>
    // Memory: 100 bytes for each output. Tests: JudgementCostTests.
    private const int MaxCached = 8;

    /// <summary>The number of blocks in one query.</summary>
    private const int Chunk = 250;

    /// <summary>Most recently used first.</summary>
    private readonly LinkedList<Branch> _cached = [];

    /// <summary>
    /// Returns the branch that ends in a stored block; null if the block is not stored. Reads at most 200 headers; the branch reads its blocks when
    /// it needs them.
    /// </summary>
    public async Task<Branch?> Find(Hash256 hash)
    {
        if (_cached.FirstOrDefault(branch => branch.Hash == hash) is { } cached) return cached;
        if (await chain.FindHeader(hash) is not { } header) return null;

        var window = HeaderWindow.FromAncestors(await chain.ReadAncestors(hash, HeaderWindow.Length), header.Height);
        var sealers = new SealerHistory();
        if (rules.SealersKept > 0)
        {
            foreach (var block in await chain.ReadOutlines(hash, rules.SealersKept)) sealers.Add(block.Sealer, block.Transactions);
        }

        return new Branch(window, sealers, header.Work, () => ReadCoins(hash));
    }

    /// <summary>
    /// Caches a branch whose outputs were read. It replaces the cached branch that ends in <paramref name="replaced"/>: itself, or the branch that it
    /// extends.
    /// </summary>
    public void Cache(Branch branch, Hash256 replaced)
    {
        if (_cached.FirstOrDefault(cached => cached.Hash == replaced) is { } shorter) _cached.Remove(shorter);
        _cached.AddFirst(branch);
        if (_cached.Count > MaxCached) _cached.RemoveLast();
    }

    /// <summary>Empties the cache. Required after a reorganisation, because it changes where the side branches fork from the best chain.</summary>
    public void Clear() => _cached.Clear();

    /// <summary>Reads the outputs at the fork and applies the branch's blocks to them.</summary>
    private async Task<BranchCoins> ReadCoins(Hash256 hash)
    {
        var path = await chain.FindBranch(hash) ?? throw new InvalidOperationException($"the store has lost block {hash}, the end of a branch");
        var branch = BranchCoins.At(new(path.ForkHeight, path.Blocks.Count == 0 ? hash : default), coins);
        for (var next = 0; next < path.Blocks.Count;)
        {
            var bodies = await chain.ReadBlocks([.. path.Blocks.Skip(next).Take(Chunk)], Constants.MaxBlockLength);
            var blocks = bodies.Select(bytes => AcceptedBlock.Parse(bytes)).ToList();
            await branch.Load(blocks);
            foreach (var block in blocks) branch.Add(block, path.ForkHeight + ++next, rules);
        }

        return branch;
    }
}
