namespace BloomCoin.Wallet.Paying;

/// <summary>Keeps a steady load of small orders from starving one that needs nearly all coins. Thread-safe.</summary>
/// <remarks>
/// When the largest order that waits for coins has waited for <see cref="Grace"/>, orders of less than half its amount wait too. That
/// lasts for at most <see cref="Turn"/> at a time, so that a slow block or a lost payment does not stop the whole wallet.
/// </remarks>
internal sealed class Precedence(TimeProvider time)
{
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(5), Turn = TimeSpan.FromSeconds(20);

    private readonly Lock _lock = new();
    private (OrderFacts Call, UInt128 Amount, long Since)? _largest;

    private bool IsDue => _largest is { Since: var since } && time.GetElapsedTime(since).Ticks % (Grace + Turn).Ticks >= Grace.Ticks;

    /// <summary>Notes that a call waits for coins, and returns whether it comes first now.</summary>
    public bool Enter(OrderFacts call, UInt128 amount)
    {
        using var locked = _lock.EnterScope();
        if (_largest is not { } waiting || amount > waiting.Amount) _largest = (call, amount, time.GetTimestamp());
        return _largest?.Call == call && IsDue;
    }

    /// <summary>Notes that a call needs no coins any more.</summary>
    public void Leave(OrderFacts call)
    {
        using var locked = _lock.EnterScope();
        if (_largest?.Call == call) _largest = null;
    }

    /// <summary>Whether a new order must leave the coins to a larger one.</summary>
    public bool MustYield(UInt128 amount)
    {
        lock (_lock) return IsDue && amount < _largest?.Amount / 2;
    }
}
