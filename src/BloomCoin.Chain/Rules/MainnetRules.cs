namespace BloomCoin.Chain.Rules;

/// <summary>The rules of the original program: anybody may add blocks, and the best chain has the most work (spec/chain 7 and 8).</summary>
/// <param name="blockSeconds">The target time between two blocks, in seconds.</param>
internal sealed class MainnetRules(uint blockSeconds) : IRuleSet
{
    /// <summary>Two hours.</summary>
    public int MaxSecondsAhead => 7200;

    public int SealersKept => 0;

    /// <summary>Returns the parent's difficulty, and another one at heights divisible by 123. The timestamp of the block itself does not matter.</summary>
    public uint NextDifficulty(HeaderWindow parent, uint timestamp)
    {
        var height = parent.Height + 1;
        if (height % Constants.DifficultyInterval != 0) return parent.Difficulty;
        var first = Math.Max(0, height - HeaderWindow.Length);
        var elapsed = (long)parent.Timestamp - parent.TimestampAt(first);
        return Retarget.Next(parent.Difficulty, Retarget.Thousandths(blockSeconds, elapsed, parent.Height - first), unit: 1000);
    }

    public ChainWork WorkOf(uint difficulty) => CompactTarget.Work(difficulty);

    public bool IsBetter(ChainTip tip, ChainTip best) => tip.Work > best.Work;

    public RuleViolation? CheckSeal(Block block, Func<BlockSeal, bool> isValid) => null;

    public RuleViolation? CheckTurn(Block block, int height, SealerHistory before) => null;
}
