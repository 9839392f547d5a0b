using BloomCoin.Chain;

namespace BloomCoin.Wallet.Paying;

/// <summary>What the other calls of a wallet mean for a choice of coins, and how many coins the wallet needs for them.</summary>
/// <remarks>A coin pays at most 26 orders a block. So payments split their change under load, and join the extra coins after it.</remarks>
/// <param name="IsTaken">Returns whether another payment of the wallet spends a coin.</param>
/// <param name="Calls">The number of calls that pay now.</param>
/// <param name="Coming">How many coins the payments add that the node's list does not show yet.</param>
/// <param name="Extra">How many coins the wallet has added by splitting, and not joined again.</param>
/// <param name="Seed">Decides among equally good coins. Programs that share a key would otherwise all choose the same ones.</param>
internal sealed record CoinStock(Func<OutPoint, bool> IsTaken, int Calls = 1, int Coming = 0, int Extra = 0, uint Seed = 0)
{
    public static readonly CoinStock Idle = new(_ => false);

    /// <summary>The fewest calls at once for which coins are split. Fewer calls get by with each other's change.</summary>
    private const int LeastCalls = 8;

    /// <summary>The most coins that one payment adds, and that it takes away.</summary>
    private const int MostAdded = 7, MostJoined = 32;

    /// <summary>The most coins of the stock. A node lists 999.</summary>
    private const int MostCoins = 900;

    /// <inheritdoc cref="Precedence.MustYield"/>
    public bool MustYield { get; init; }

    public bool IsCrowded => Calls >= LeastCalls;

    /// <summary>Returns how many coins the next payment should add, or take away if negative.</summary>
    /// <param name="usable">The number of listed coins that are large enough for such a payment. Smaller ones do not help.</param>
    /// <param name="threshold">The number of coins that each payment spends.</param>
    public int FindGrowth(int usable, int threshold)
    {
        // Other programs may share the key, and draw from the same coins, so a small load gets more coins for each call.
        var needed = IsCrowded ? Math.Min(Math.Min(8 * Calls, (2 * Calls) + 200) * threshold, MostCoins) : 0;
        var coins = usable + Coming;
        return coins < needed
            ? Math.Min(needed - coins, MostAdded * threshold)
            : -Math.Clamp(Math.Min(Extra, coins - (2 * needed)), 0, MostJoined);
    }
}
