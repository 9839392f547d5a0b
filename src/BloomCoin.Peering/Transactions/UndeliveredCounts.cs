using BloomCoin.Chain;

namespace BloomCoin.Peering.Transactions;

/// <summary>Finds the keys that keep announcing transactions which they do not deliver. Thread-safe.</summary>
/// <remarks>
/// An honest peer also fails to deliver a transaction when a block has taken it meanwhile. This node has usually accepted that transaction
/// before, so each accepted one excuses two failures. All counts halve in about a minute.
/// </remarks>
public sealed class UndeliveredCounts
{
    /// <summary>The failures without an excuse from which on a key is named: two whole windows of announcements.</summary>
    // Tests: UndeliveredCountsTests.
    public const int Tolerated = 2 * TransactionPeer.Window;

    private const double ExcusedByAccepted = 2, KeptEachSecond = 0.99;

    private readonly Lock _lock = new();

    /// <summary>Only trusted keys get an entry.</summary>
    private readonly Dictionary<Hash256, double> _failures = [];

    private double _accepted;

    /// <summary>Counts a requested transaction that a key has not delivered.</summary>
    public void Count(Hash256 key)
    {
        lock (_lock) _failures[key] = _failures.GetValueOrDefault(key) + 1;
    }

    public void CountAccepted(int transactions)
    {
        lock (_lock) _accepted += transactions;
    }

    public void Forget()
    {
        lock (_lock) _failures.Clear();
    }

    /// <summary>Called once a second.</summary>
    public void Decay()
    {
        using var locked = _lock.EnterScope();
        _accepted *= KeptEachSecond;
        foreach (var key in _failures.Keys.ToList())
        {
            if ((_failures[key] *= KeptEachSecond) < 1) _failures.Remove(key);
        }
    }

    public IReadOnlyList<Hash256> FindWithholding()
    {
        using var locked = _lock.EnterScope();
        return [.. _failures.Where(key => key.Value >= Tolerated + (ExcusedByAccepted * _accepted)).Select(key => key.Key).Order()];
    }
}
