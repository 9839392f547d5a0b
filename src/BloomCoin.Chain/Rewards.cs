using System.ComponentModel;

namespace BloomCoin.Chain;

/// <summary>The units that a block creates, unless the definition of its network says otherwise (spec/networks 1.6).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Rewards
{
    /// <summary>The reward before the first halving, in units: floor(phi^4 * 10^8).</summary>
    public const ulong First = 685_410_196;

    /// <summary>The number of blocks between two halvings: the Lucas number L20.</summary>
    public const int HalvingInterval = 15_127;

    /// <summary>The first height without a reward: the 30th halving leaves less than a unit.</summary>
    public static int EndHeight => (int)(ulong.Log2(First) + 1) * HalvingInterval;

    /// <summary>Returns the reward at a height, in units. The coinbase may take it in addition to the block's fees.</summary>
    public static ulong At(int height)
    {
        var halvings = height / HalvingInterval;
        return halvings < 64 ? First >> halvings : 0;
    }
}
