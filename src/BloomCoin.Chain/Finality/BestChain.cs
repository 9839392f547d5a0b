using BloomCoin.Chain.Rules;

namespace BloomCoin.Chain.Finality;

/// <summary>The best of the stored chains that contain the anchor (spec/finality 2).</summary>
/// <param name="Tip">Its last block.</param>
/// <param name="Dropped">The first block of each branch that was valid under an earlier definition, and is not under this one.</param>
internal sealed record BestChain(BlockId Tip, IReadOnlyList<BlockId> Dropped)
{
    /// <summary>The number of blocks that a choice remembers at least, and half of the most. It reads earlier ones again.</summary>
    public const int Generation = 1_000;

    /// <summary>
    /// The first block of each branch that was left out for its dates. While there are some, the choice must be repeated.
    /// </summary>
    public IReadOnlyList<TreeBlock> Early { get; init; } = [];

    /// <summary>
    /// Returns whether two blocks of one key on one parent prove that it is in two places. If their dates are far apart, the sealer may
    /// have given up the later one because its clock was wrong.
    /// </summary>
    public static bool AreTwins(uint timestamp, uint other) => Math.Abs((long)timestamp - other) <= SealerWait.ClockMargin.TotalSeconds;

    /// <summary>
    /// Returns whether a block that waits for votes is dated too far ahead. The clock was wrong when it was stored, or is wrong now, and no
    /// block can follow it.
    /// </summary>
    public static bool IsEarly(TreeBlock block, NetworkDefinition network, DateTimeOffset now) =>
        DateTimeOffset.FromUnixTimeSeconds(block.Timestamp) > now + SealerWait.ClockMargin && network.QuorumAt(block.Id.Height) is not null;

    /// <summary>Returns whether one chain is better than another: longer, or as long with a lower hash (spec/networks 2.5).</summary>
    public static bool IsBetter(BlockId tip, BlockId best) =>
        tip.Height > best.Height || (tip.Height == best.Height && tip.Hash < best.Hash);

    /// <param name="tree">The stored blocks.</param>
    /// <param name="network">The definition.</param>
    /// <param name="anchor">The block that the chain must contain.</param>
    /// <param name="descendants">The blocks to choose from, parents before their children. There can be millions.</param>
    /// <param name="now">The time.</param>
    /// <param name="competes">A further condition for each block.</param>
    public static async Task<BestChain> Find(
        IBlockTree tree, NetworkDefinition network, BlockId anchor, IAsyncEnumerable<TreeBlock> descendants, DateTimeOffset now,
        Func<TreeBlock, Task<bool>> competes)
    {
        var (best, dropped, early) = (anchor, new List<BlockId>(), new List<TreeBlock>());

        // The blocks that were judged last, in two generations; null for one that is on a dropped branch.
        var (recent, older) = (new Dictionary<Hash256, TreeBlock?>(), new Dictionary<Hash256, TreeBlock?>());
        recent[anchor.Hash] = await tree.Find(anchor.Hash);
        await foreach (var block in descendants)
        {
            var parent = await FindAllowed(new BlockId(block.Id.Height - 1, block.Parent));
            var isAllowed = parent is not null && await IsAllowed(block) && await competes(block);
            if (recent.Count == Generation) (recent, older) = ([], recent);
            recent[block.Id.Hash] = isAllowed ? block : null;
            if (parent is null) continue;
            if (!isAllowed) dropped.Add(block.Id);
            else if (!IsEarly(block, network, now)) best = IsBetter(block.Id, best) ? block.Id : best;
            else if (parent.Id == anchor || !IsEarly(parent, network, now)) early.Add(block);
        }

        return new BestChain(best, dropped) { Early = early };

        async Task<TreeBlock?> FindAllowed(BlockId block)
        {
            if (recent.TryGetValue(block.Hash, out var judged) || older.TryGetValue(block.Hash, out judged)) return judged;
            if (older.Count == 0) return null;   // nothing was forgotten, so it is no descendant
            foreach (var first in dropped)
            {
                if (await tree.Descends(block, first)) return null;
            }

            return await tree.Find(block.Hash);
        }

        async Task<bool> IsAllowed(TreeBlock block)
        {
            var (sealers, earlier) = (network.SealersAt(block.Id.Height), block);
            for (var back = 0; back < SealedRules.OthersBetween(sealers.Count) && earlier.Id.Height > 1; back++)
            {
                var hash = earlier.Parent;
                earlier = recent.GetValueOrDefault(hash) ?? older.GetValueOrDefault(hash) ?? (await tree.Find(hash))!;
                if (earlier.Sealer == block.Sealer) return false;
            }

            return sealers.Contains(block.Sealer);
        }
    }
}
