using BloomCoin.Chain.Rules;

namespace BloomCoin.Chain.Finality;

/// <summary>The best of the stored chains that contain the anchor (spec/finality 2).</summary>
/// <param name="Tip">Its last block.</param>
/// <param name="Dropped">The first block of each branch that was valid under an earlier definition, and is not under this one.</param>
internal sealed record BestChain(BlockId Tip, IReadOnlyList<BlockId> Dropped)
{
    /// <summary>The blocks that were left out for their dates. While there are some, the choice must be repeated.</summary>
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
    /// <param name="descendants">The blocks to choose from, parents before their children.</param>
    /// <param name="now">The time.</param>
    /// <param name="competes">A further condition for each block.</param>
    public static async Task<BestChain> Find(
        IBlockTree tree, NetworkDefinition network, BlockId anchor, IReadOnlyList<TreeBlock> descendants, DateTimeOffset now,
        Func<TreeBlock, Task<bool>> competes)
    {
        var (best, dropped, early) = (anchor, new List<BlockId>(), new List<TreeBlock>());
        var allowed = new Dictionary<Hash256, TreeBlock> { [anchor.Hash] = (await tree.Find(anchor.Hash))! };
        foreach (var block in descendants)
        {
            if (!allowed.ContainsKey(block.Parent)) continue;
            if (await IsAllowed(block) && await competes(block))
            {
                allowed[block.Id.Hash] = block;
                if (IsEarly(block, network, now)) early.Add(block);
                else if (IsBetter(block.Id, best)) best = block.Id;
            }
            else
            {
                dropped.Add(block.Id);
            }
        }

        return new BestChain(best, dropped) { Early = early };

        async Task<bool> IsAllowed(TreeBlock block)
        {
            var (sealers, earlier) = (network.SealersAt(block.Id.Height), block);
            for (var back = 0; back < SealedRules.OthersBetween(sealers.Count) && earlier.Id.Height > 1; back++)
            {
                earlier = allowed.GetValueOrDefault(earlier.Parent) ?? (await tree.Find(earlier.Parent))!;
                if (earlier.Sealer == block.Sealer) return false;
            }

            return sealers.Contains(block.Sealer);
        }
    }
}
