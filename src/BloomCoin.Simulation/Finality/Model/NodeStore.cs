using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Simulation.Finality.Model;

/// <summary>The database of a simulated node: what survives a crash, and what a backup copies.</summary>
internal sealed class NodeStore(TreeBlock genesis) : IBlockTree
{
    public Dictionary<Hash256, TreeBlock> Blocks { get; private init; } = new() { [genesis.Id.Hash] = genesis };

    public List<VoteSet> Quorums { get; private init; } = [];

    /// <summary>Blocks that were not stored because they do not descend from the final one.</summary>
    public HashSet<Hash256> Ignored { get; } = [];

    public BlockId Tip { get; set; } = genesis.Id;

    public FinalityState State { get; set; } = FinalityState.Initial(genesis.Id.Hash);

    /// <summary>Whether it was restored from a backup, and the node has not noticed yet.</summary>
    public bool IsRestored { get; set; }

    public NodeStore Copy() => new(genesis) { Blocks = new(Blocks), Quorums = [.. Quorums], Tip = Tip, State = State };

    public Task<TreeBlock?> Find(Hash256 hash) => Task.FromResult(Blocks.GetValueOrDefault(hash));

    public Task<Hash256> FindAncestor(BlockId block, int height) =>
        Task.FromResult(Walk(block).First(one => one.Id.Height == height).Id.Hash);

    public Task<IReadOnlyList<TreeBlock>> ReadDescendants(BlockId block)
    {
        HashSet<Hash256> found = [block.Hash];
        var higher = Blocks.Values.Where(one => one.Id.Height > block.Height).OrderBy(one => one.Id.Height);
        return Task.FromResult<IReadOnlyList<TreeBlock>>([.. higher.Where(one => found.Contains(one.Parent) && found.Add(one.Id.Hash))]);
    }

    public bool IsIgnored(Hash256 hash) => Ignored.Contains(hash);

    public Task<bool> HasBlockOf(Hash256 key, int height) =>
        Task.FromResult(Walk(Tip).Any(one => one.Id.Height >= height && one.Sealer == key));

    public Task<VoteSet?> FindCommits(int height) =>
        Task.FromResult(Quorums.Where(quorum => quorum.Ballot.Height >= height).MinBy(quorum => quorum.Ballot.Height));

    /// <summary>Returns a stored block and its ancestors, highest first.</summary>
    public IEnumerable<TreeBlock> Walk(BlockId block)
    {
        for (var next = Blocks[block.Hash]; next is not null; next = Blocks.GetValueOrDefault(next.Parent)) yield return next;
    }
}
