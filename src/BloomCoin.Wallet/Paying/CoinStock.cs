using BloomCoin.Chain;
using BloomCoin.Keys;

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

    /// <summary>The last list, and the number of its coins together with those in <see cref="_growth"/>.</summary>
    private (IReadOnlyDictionary<OutPoint, int>? List, int Coins) _last;

    /// <summary>How many coins each payment adds that the last list does not show yet, by its first input.</summary>
    private Dictionary<OutPoint, int> _growth = [];

    /// <summary>The number of coins before the first split; null if no extra coins are left.</summary>
    private int? _before;

    public void BeginCall() => Interlocked.Increment(ref _calls);

    public void EndCall() => Interlocked.Decrement(ref _calls);

    /// <summary>Returns how many coins the next payment should add, or take away if negative. One call at a time may ask.</summary>
    /// <param name="list">The listed coins with their positions: the same object for all calls that share an answer of the node.</param>
    /// <param name="threshold">The number of coins that each payment spends.</param>
    /// <param name="isTaken">Returns whether another payment of the wallet spends a coin.</param>
    public int FindChange(IReadOnlyDictionary<OutPoint, int> list, int threshold, Func<OutPoint, bool> isTaken)
    {
        if (list != _last.List)
        {
            _growth = _growth.Where(payment => list.ContainsKey(payment.Key) && isTaken(payment.Key)).ToDictionary();
            _last = (list, list.Count + _growth.Values.Sum());
        }

        // Other programs may share the key, and draw from the same coins, so a small load gets more coins for each call.
        var (calls, coins) = (Volatile.Read(ref _calls), _last.Coins);
        var needed = calls < LeastCalls ? 0 : Math.Min(Math.Min(8 * calls, (2 * calls) + 200) * threshold, MostCoins);
        if (coins < needed)
        {
            _before ??= coins;
            return Math.Min(needed - coins, MostAdded * threshold);
        }

        if (coins <= _before) _before = null;
        return _before is { } before ? -Math.Clamp(coins - Math.Max(before, 2 * needed), 0, MostJoined) : 0;
    }

    /// <summary>Counts the coins that a payment adds or takes away. Call it in the same turn as <see cref="FindChange"/>.</summary>
    public void Note(Payment payment)
    {
        var inputs = payment.Transaction.Inputs;
        if (payment.ListChange().Count - inputs.Count is not 0 and var growth) _last.Coins += _growth[inputs[0].Spends] = growth;
    }
}
