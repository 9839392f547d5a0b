using System.ComponentModel;

namespace BloomCoin.Chain.Rules;

/// <summary>
/// The rules in which networks differ. <see cref="MainnetRules"/> are those of the original program,
/// <see cref="SealedRules"/> those of all other networks.
/// </summary>
/// <remarks>The rules that all networks share are in the static classes of this folder.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRuleSet
{
    /// <summary>How far a block's timestamp may be ahead of the clock, in seconds (rule 4).</summary>
    int MaxSecondsAhead { get; }

    /// <summary>How far a block's timestamp must be after its parent's, in seconds (rule 4).</summary>
    int MinSecondsLater => 1;

    /// <summary>How many earlier sealers <see cref="CheckTurn"/> and the miners need to know; 0 on mainnet.</summary>
    int SealersKept { get; }

    /// <summary>Returns the difficulty of the next block, in compact form (rule 5).</summary>
    /// <param name="parent">The headers before the block.</param>
    /// <param name="timestamp">The block's own timestamp.</param>
    uint NextDifficulty(HeaderWindow parent, uint timestamp);

    /// <summary>Returns the work that a block with the given difficulty adds to its chain.</summary>
    ChainWork WorkOf(uint difficulty);

    /// <summary>Returns whether the chain that ends in <paramref name="tip"/> is better than the one that ends in <paramref name="best"/>.</summary>
    bool IsBetter(ChainTip tip, ChainTip best);

    /// <summary>Returns the most units that a coinbase may pay (rule 6).</summary>
    /// <param name="height">The height of its block.</param>
    /// <param name="fees">The fees of the block, in units.</param>
    UInt128 MaxReward(int height, UInt128 fees) => Rewards.At(height) + fees;

    /// <summary>Returns whether the block at a height must not repeat a claim (rule 6).</summary>
    bool HasClaims(int height) => false;

    /// <summary>Returns whether the records of the block at a height set signers (rule 6).</summary>
    bool HasSigners(int height) => false;

    /// <summary>Returns the signers of an address; null if it has set none, so that its own key signs.</summary>
    /// <param name="address">The address.</param>
    /// <param name="lastRecord">Its last record on the branch, also one from before the rule; null if it has none.</param>
    SignerChange? FindSigners(Hash256 address, SignerChange? lastRecord) => null;

    /// <summary>Checks the part of rule 7 that concerns the block alone: its certificate, its coinbase and its seal. Returns null if it holds.</summary>
    /// <param name="block">A block that obeys rules 1 to 3.</param>
    /// <param name="isValid">Verifies an Ed25519 signature.</param>
    RuleViolation? CheckSeal(Block block, Func<BlockSeal, bool> isValid);

    /// <summary>Checks the part of rule 7 that concerns the blocks before: whether it is the sealer's turn. Returns null if it holds.</summary>
    /// <param name="block">A block that obeys the rest of rule 7.</param>
    /// <param name="height">The block's height.</param>
    /// <param name="before">The sealers of the blocks before it.</param>
    RuleViolation? CheckTurn(Block block, int height, SealerHistory before);
}
