using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>Rows that were read lately, and that are true at one tip.</summary>
/// <remarks>
/// The mempool reads a payment's inputs and its claim. The check of its block and the writer need them again, and find them here. A reader
/// uses this object only if its own transaction sees the same tip. An append moves the object to the next tip. After any other write
/// except a vote, and after a failure, the store drops the object, because rows may have gone or got other numbers.
/// </remarks>
internal sealed class SqliteRecentRows
{
    /// <summary>The entries at which a table begins anew. All tables together then take about 5 MB.</summary>
    internal const int Capacity = 8000;

    private readonly Lock _lock = new();
    private readonly Dictionary<OutPoint, OutputRow> _unspent = [];
    private readonly HashSet<UInt128> _unclaimed = new(EqualityComparer<UInt128>.Create((one, other) => one == other, PayerClaim.HashOf));
    private Hash256? _tip;

    /// <summary>The ids of addresses. Only the writer uses them.</summary>
    public Dictionary<Hash256, long> Owners { get; private set; } = [];

    /// <summary>The last balances in the history. Only the writer uses them.</summary>
    public Dictionary<Hash256, UnspentSum> Balances { get; private set; } = [];

    public bool IsAt(Hash256? tip)
    {
        lock (_lock) return _tip is not null && _tip == tip;
    }

    /// <summary>Returns the row of an output that is unspent at a tip; null if it is not known.</summary>
    public OutputRow? FindUnspent(Hash256? tip, OutPoint output)
    {
        lock (_lock) return _tip == tip && _unspent.TryGetValue(output, out var row) ? row : null;
    }

    /// <summary>Returns whether the chain up to a tip is known to have no claim with a name.</summary>
    public bool IsUnclaimed(Hash256? tip, UInt128 name)
    {
        lock (_lock) return _tip == tip && _unclaimed.Contains(name);
    }

    public void AddUnspent(Hash256 tip, OutPoint output, OutputRow row)
    {
        using var locked = _lock.EnterScope();
        if (_unspent.Count == Capacity) _unspent.Clear();
        if (_tip == tip) _unspent[output] = row;
    }

    public void AddUnclaimed(Hash256 tip, UInt128 name)
    {
        using var locked = _lock.EnterScope();
        if (_unclaimed.Count == Capacity) _unclaimed.Clear();
        if (_tip == tip) _unclaimed.Add(name);
    }

    /// <summary>Follows a committed append, in its turn.</summary>
    public void MoveTo(Hash256 tip, CoinChanges coins, List<ClaimRow> claims)
    {
        if (Owners.Count > Capacity) (Owners, Balances) = ([], []);
        using var locked = _lock.EnterScope();
        foreach (var (output, _) in coins.Spent) _unspent.Remove(output);
        foreach (var claim in claims) _unclaimed.Remove(claim.Name);
        _tip = tip;
    }
}
