namespace BloomCoin.Wallet.Paying;

/// <summary>Decides how many coins a wallet keeps. A coin pays at most 26 orders a block, so calls at the same time need many.</summary>
/// <remarks>Payments split their change while the load needs more coins, and spend the extra coins when it has gone.</remarks>
internal sealed class CoinStock
{
    /// <summary>The fewest calls at once for which coins are split. Fewer calls get by with each other's change.</summary>
    private const int LeastCalls = 8;

    /// <summary>The most coins that one payment adds, and that it takes away.</summary>
    private const int MostAdded = 7, MostJoined = 32;

    /// <summary>The most coins of the stock. A node lists 999.</summary>
    private const int MostCoins = 900;

    private int _calls;

    /// <summary>The number of coins before the first split; null if no extra coins are left.</summary>
    private int? _before;

    public void BeginCall() => Interlocked.Increment(ref _calls);

    public void EndCall() => Interlocked.Decrement(ref _calls);

    /// <summary>Returns how many coins the next payment should add, or take away if negative. One call at a time may ask.</summary>
    /// <param name="coins">The number of coins that the address has.</param>
    /// <param name="threshold">The number of coins that each payment spends.</param>
    public int FindChange(int coins, int threshold)
    {
        // Other programs may share the key, and draw from the same coins, so a small load gets more coins for each call.
        var calls = Volatile.Read(ref _calls);
        var needed = calls < LeastCalls ? 0 : Math.Min(Math.Min(8 * calls, (2 * calls) + 200) * threshold, MostCoins);
        if (coins < needed)
        {
            _before ??= coins;
            return Math.Min(needed - coins, MostAdded * threshold);
        }

        if (coins <= _before) _before = null;
        return _before is { } before ? -Math.Clamp(coins - Math.Max(before, 2 * needed), 0, MostJoined) : 0;
    }
}
