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
        lock (_lock) _accounts.Add(account);
        return account;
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
    public void Trim()
    {
        using var trimming = _trimming.EnterScope();
        if (Bytes <= limit) return;
        ILookup<bool, MemoryAccount> hasHolder;
        lock (_lock) hasHolder = _accounts.ToLookup(account => account.Holder is not null);
        var target = limit / 4 * 3;
        var share = Math.Max(0, target - hasHolder[false].Sum(account => account.Bytes)) / Math.Max(1, hasHolder[true].Count());
        var largest = hasHolder[true].Where(account => account.Bytes > share)
            .OrderByDescending(account => (account.Holder!.Rank, account.Bytes));
        foreach (var account in largest.TakeWhile(_ => Bytes > target))
        {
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
    /// <summary>So low that no later change makes the count positive again.</summary>
    private const long Closed = long.MinValue / 2;

    private long _bytes;

    public IMemoryHolder? Holder => holder;

    public bool IsClosed => Interlocked.Read(ref _bytes) < 0;

    public long Bytes => Math.Max(0, Interlocked.Read(ref _bytes));

    /// <summary>Counts memory; a negative number releases it.</summary>
    public void Add(long bytes)
    {
        if (bytes != 0 && Interlocked.Add(ref _bytes, bytes) >= 0) budget.Add(bytes);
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
        budget.Add(-Math.Max(0, Interlocked.Exchange(ref _bytes, Closed)));
        budget.Remove(this);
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
