using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Votes;

/// <summary>Limits the blocks that one key can make a node validate and store at one height, beside the one that extends its tip.</summary>
/// <remarks>
/// Other nodes may have admitted other twins, so a block beyond the allowance is still admitted when another sealer has voted for it, or
/// has built on it. That sealer's block must be admitted in turn, so liars that vouch for each other use up their own allowances.
/// </remarks>
/// <param name="isNamed">Returns whether votes of others name a block of a sealer.</param>
internal sealed class RivalAllowance(Func<BlockId, Hash256, bool> isNamed)
{
    /// <summary>An honest sealer seals a height again when votes have moved its tip back. Two twins are also enough for evidence.</summary>
    // Memory: 1 MB for the hashes. Tests: TwinFloodTests.
    public const int PerKey = 2;

    private const int Remembered = 4096;

    private readonly RecentMap<(Hash256 Key, int Height), Hash256[]> _admitted = new(Remembered);

    /// <summary>Returns whether a block with a valid seal may be validated, and counts it.</summary>
    /// <param name="block">The block.</param>
    /// <param name="height">Its height.</param>
    /// <param name="waiting">Blocks that are not stored, among which its children may be.</param>
    public bool Admits(Block block, int height, CandidateBlock[] waiting) => Admits(block, height, waiting, []);

    /// <remarks>The spacing of sealers allows no key twice in a line that liars could make alone.</remarks>
    private bool Admits(Block block, int height, CandidateBlock[] waiting, Hash256[] below)
    {
        if (below.Contains(block.Sealer)) return false;
        return isNamed(new BlockId(height, block.Hash), block.Sealer) || TryCount(block, height) || Array.Exists(
            waiting, child => child.Violation is null && child.Parent == block.Hash
                && child.Block!.Transactions[0].Inputs[0].Spends.Index == height + 1   // the height at which its key was checked
                && Admits(child.Block, height + 1, waiting, [.. below, block.Sealer]));
    }

    private bool TryCount(Block block, int height)
    {
        var admitted = _admitted.TryGetValue((block.Sealer, height), out var known) ? known : [];
        if (admitted.Contains(block.Hash)) return true;
        if (admitted.Length == PerKey) return false;
        _admitted.Set((block.Sealer, height), [.. admitted, block.Hash]);
        return true;
    }
}
