using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>Rows that were read lately, and that are true at one version of the database.</summary>
/// <remarks>
/// The mempool reads a payment's inputs and its claim. The check of its block and the writer need them again, and find them here. A reader
/// uses and adds rows only if its own snapshot has the same version. An append moves the object to the next version.
/// <see cref="RowMemory"/> drops the object.
/// </remarks>
internal sealed class RecentRows
{
    /// <summary>The entries at which a table begins anew. All tables together then take about 5 MB.</summary>
    internal const int Capacity = 8000;

    private readonly Lock _lock = new();
    private readonly Dictionary<OutPoint, OutputRow> _unspent = [];
    private readonly HashSet<UInt128> _unclaimed = new(EqualityComparer<UInt128>.Create((one, other) => one == other, PayerClaim.HashOf));
    private RowVersion? _version;
    private bool _hasWriter;

    /// <summary>The ids of addresses. Only the writer uses them.</summary>
    public Dictionary<Hash256, long> Owners { get; private set; } = [];

    /// <summary>The last balances in the history. Only the writer uses them.</summary>
    public Dictionary<Hash256, UnspentSum> Balances { get; private set; } = [];

    /// <summary>The version at which the rows are true; null until an append has moved the object.</summary>
    public RowVersion? Version
    {
        get
        {
            lock (_lock) return _version;
        }
    }

    /// <summary>Returns the row of an output that is unspent at a version; null if it is not known.</summary>
    public OutputRow? FindUnspent(RowVersion? version, OutPoint output)
    {
        lock (_lock) return _version == version && _unspent.TryGetValue(output, out var row) ? row : null;
    }

    /// <summary>Returns whether the chain at a version is known to have no claim with a name.</summary>
    public bool IsUnclaimed(RowVersion? version, UInt128 name)
    {
        lock (_lock) return _version == version && _unclaimed.Contains(name);
    }

    /// <summary>Remembers an output if it is unspent. The version must come from the same snapshot as the row.</summary>
    public void Add(RowVersion version, OutPoint output, OutputRow row)
    {
        if (row.Stored.SpentHeight is not null) return;
        using var locked = _lock.EnterScope();
        if (_unspent.Count == Capacity) _unspent.Clear();
        if (_version == version) _unspent[output] = row;
    }

    /// <summary>Remembers that no payer has claimed a name. The version must come from the snapshot that lacks the claim.</summary>
    public void AddUnclaimed(RowVersion version, UInt128 name)
    {
        using var locked = _lock.EnterScope();
        if (_unclaimed.Count == Capacity) _unclaimed.Clear();
        if (_version == version) _unclaimed.Add(name);
    }

    /// <summary>Remembers the balance in a row that the writer adds to the history.</summary>
    public void Add(HistoryRow row)
    {
        if (row.Balance is { } balance) Balances[row.Address] = balance;
        else Balances.Remove(row.Address);
    }

    /// <summary>Reserves the object for one append until <see cref="MoveTo"/>. Fails at another tip, and during another append.</summary>
    public bool TryBeginAppend(Hash256? tip)
    {
        using var locked = _lock.EnterScope();
        if (_hasWriter || _version is not { } version || version.Tip != tip) return false;
        return _hasWriter = true;
    }

    /// <summary>Forgets all rows, because the writer has found another version.</summary>
    public void Clear()
    {
        (Owners, Balances) = ([], []);
        using var locked = _lock.EnterScope();
        _unspent.Clear();
        _unclaimed.Clear();
        _version = null;
    }

    /// <summary>Follows a committed append.</summary>
    public void MoveTo(RowVersion version, CoinChanges coins, List<ClaimRow> claims)
    {
        if (Owners.Count > Capacity) (Owners, Balances) = ([], []);
        using var locked = _lock.EnterScope();
        foreach (var (output, _) in coins.Spent) _unspent.Remove(output);
        foreach (var claim in claims) _unclaimed.Remove(claim.Name);
        (_version, _hasWriter) = (version, false);
    }
}

/// <summary>Identifies a state of the outputs, the claims and the history, with the numbers of their rows.</summary>
/// <param name="Tip">The hash of the best block.</param>
/// <param name="Stamp">Tells two writes of the same tip apart, where another silo or server may have given the rows other numbers.</param>
internal readonly record struct RowVersion(Hash256 Tip, string? Stamp = null);

/// <summary>An output with the numbers of its row and of its owner's row.</summary>
internal readonly record struct OutputRow(StoredCoin Stored, long Id, long OwnerId, bool IsData)
{
    /// <summary>The output as the history counts it; null if it is only data.</summary>
    public TransactionOutput? Owned => IsData ? null : new(Stored.Coin.Amount, Stored.Coin.Address);
}
