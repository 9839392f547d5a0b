using BloomCoin.Peering;

namespace BloomCoin.Gateway.Connections;

/// <summary>One bound for the memory that all connections of a gateway hold for one purpose. Thread-safe.</summary>
/// <remarks>
/// Over the bound, holders of more than an equal share are evicted until a quarter is free: the last rank first, and within a rank the
/// largest. So a peer can be evicted only for its own backlog.
/// </remarks>
/// <param name="limit">The bound in bytes.</param>
internal sealed class MemoryBudget(long limit) : IThreadPoolWorkItem
{
    private readonly Lock _lock = new(), _trimming = new();
    private readonly HashSet<MemoryAccount> _accounts = [];
    private long _bytes, _evicted;
    private bool _isEvicting;

    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>The number of holders that were evicted to keep the bound.</summary>
    public long Evicted => Interlocked.Read(ref _evicted);

    /// <summary>Opens an account. One without a holder is never evicted, and lowers the share of the others.</summary>
    public MemoryAccount Open(IMemoryHolder? holder)
    {
        var account = new MemoryAccount(this, holder);
        Include(account);
        return account;
    }

    public void Include(MemoryAccount account)
    {
        lock (_lock) _accounts.Add(account);
    }

    public void Remove(MemoryAccount account)
    {
        lock (_lock) _accounts.Remove(account);
    }

    /// <summary>Counts memory. Holders are evicted right after the caller's work, because the caller may hold their locks.</summary>
    public void Add(long bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) > limit && !Interlocked.Exchange(ref _isEvicting, true))
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
    }

    /// <summary>Evicts holders now if the bound is exceeded.</summary>
    /// <remarks>
    /// The holders and the excess are those of one moment. Memory that arrives later is left to the next pass, which knows its holders;
    /// otherwise a stranger's new backlog would evict peers of a higher rank.
    /// </remarks>
    public void Trim()
    {
        using var trimming = _trimming.EnterScope();
        if (Bytes <= limit) return;
        List<(MemoryAccount Account, long Bytes)> all;
        lock (_lock) all = [.. _accounts.Select(account => (account, account.Bytes))];
        var holders = all.FindAll(held => held.Account.Holder is not null);
        var (target, total) = (limit / 4 * 3, all.Sum(held => held.Bytes));
        var share = Math.Max(0, target - (total - holders.Sum(held => held.Bytes))) / Math.Max(1, holders.Count);
        var largest = holders.Where(held => held.Bytes > share).OrderByDescending(held => (held.Account.Holder!.Rank, held.Bytes));
        foreach (var (account, bytes) in largest.TakeWhile(_ => Math.Min(total, Bytes) > target))
        {
            total -= bytes;
            if (account.Bytes <= share) continue;   // it has released its backlog meanwhile
            Interlocked.Increment(ref _evicted);
            account.Holder!.Evict(account);
            account.Close();
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        Trim();
        Volatile.Write(ref _isEvicting, false);
        Trim();   // bytes that were added during the first pass have started no eviction
    }
}

/// <summary>The part of a <see cref="MemoryBudget"/> that one connection holds. Thread-safe.</summary>
internal sealed class MemoryAccount(MemoryBudget budget, IMemoryHolder? holder)
{
    private const long Closed = long.MinValue;

    private readonly Lock _lock = new();
    private MemoryBudget? _ofKey;
    private long _bytes;

    public IMemoryHolder? Holder => holder;

    public bool IsClosed => Interlocked.Read(ref _bytes) == Closed;

    public long Bytes => Math.Max(0, Interlocked.Read(ref _bytes));

    /// <summary>Counts memory; a negative number releases it.</summary>
    public void Add(long bytes)
    {
        using var locked = _lock.EnterScope();
        if (bytes == 0 || IsClosed) return;
        Interlocked.Add(ref _bytes, bytes);
        budget.Add(bytes);
        _ofKey?.Add(bytes);
    }

    /// <summary>Counts the account in the budget of a key too. Call it at most once.</summary>
    public void Join(MemoryBudget ofKey)
    {
        using var locked = _lock.EnterScope();
        if (IsClosed) return;
        (_ofKey = ofKey).Include(this);
        ofKey.Add(_bytes);
    }

    /// <summary>Counts memory until the result is disposed of.</summary>
    public MemoryLease Lease(long bytes)
    {
        Add(bytes);
        return new MemoryLease(this, bytes);
    }

    /// <summary>Releases everything. Later changes are ignored.</summary>
    public void Close()
    {
        using var locked = _lock.EnterScope();
        Add(-Bytes);
        Interlocked.Exchange(ref _bytes, Closed);
        budget.Remove(this);
        _ofKey?.Remove(this);
    }
}

/// <summary>Memory that counts until the lease is disposed of, which must happen once.</summary>
internal readonly struct MemoryLease(MemoryAccount account, long bytes) : IDisposable
{
    public void Dispose() => account.Add(-bytes);
}

/// <summary>A connection or an arriving block, as a <see cref="MemoryBudget"/> sees it.</summary>
internal interface IMemoryHolder
{
    PeerRank Rank { get; }

    /// <summary>Gives up the memory of an account that holds too much.</summary>
    void Evict(MemoryAccount account);
}
