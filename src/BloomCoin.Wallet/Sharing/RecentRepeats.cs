namespace BloomCoin.Wallet.Sharing;

/// <summary>Remembers whether the wallets of one connection have lately repeated an order. Thread-safe.</summary>
/// <remarks>
/// A job that runs again repeats many ids, and a repeat needs no coins, whose list is dear if it is long. So while repeats are likely, an
/// order looks its id up alone first. A wrong guess costs one request, and changes no answer.
/// </remarks>
internal sealed class RecentRepeats
{
    /// <summary>How many new orders in a row end the guess.</summary>
    public const int NewInARow = 8;

    private volatile int _left;

    public bool AreLikely => _left > 0;

    /// <remarks>Calls that end at once may count as one, which only prolongs the guess.</remarks>
    public void Note(bool isRepeat) => _left = isRepeat ? NewInARow : Math.Max(0, _left - 1);
}
