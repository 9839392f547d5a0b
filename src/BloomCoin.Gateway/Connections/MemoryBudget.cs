using BloomCoin.Peering;

namespace BloomCoin.Gateway.Connections;

/// <summary>One bound for the memory that all connections of a gateway hold for one purpose. Thread-safe.</summary>
/// <remarks>
/// Over the bound, connections that hold more than an equal share are closed until a quarter is free: strangers first, and among them the
/// largest. So a peer can lose its connection only through its own backlog.
/// </remarks>
/// <param name="limit">The bound in bytes.</param>
internal sealed class MemoryBudget(long limit) : IThreadPoolWorkItem
{
    private readonly Lock _lock = new();
    private readonly HashSet<MemoryAccount> _accounts = [];
    private long _bytes, _evicted;
    private bool _isEvicting;

    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>The number of connections that were closed to keep the bound.</summary>
    public long Evicted => Interlocked.Read(ref _evicted);

    public MemoryAccount Open(IMemoryHolder holder)
    {
        var account = new MemoryAccount(this, holder);
        lock (_lock) _accounts.Add(account);
        return account;
    }

    public void Remove(MemoryAccount account)
    {
        lock (_lock) _accounts.Remove(account);
    }

    /// <summary>Counts memory. Connections are closed right after the caller's work, because the caller may hold their locks.</summary>
    public void Add(long bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) > limit && !Interlocked.Exchange(ref _isEvicting, true))
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
    }

    void IThreadPoolWorkItem.Execute()
    {
        MemoryAccount[] all;
        lock (_lock) all = [.. _accounts];
        var target = limit / 4 * 3;
        var largest = all.Where(account => account.Bytes > target / all.Length)
            .OrderByDescending(account => (account.Holder.Rank, account.Bytes));
        foreach (var account in largest.TakeWhile(_ => Bytes > target))
        {
            Interlocked.Increment(ref _evicted);
            account.Holder.Evict(account);
            account.Close();
        }

        Volatile.Write(ref _isEvicting, false);
        Add(0);
    }
}

/// <summary>The part of a <see cref="MemoryBudget"/> that one connection holds. Thread-safe.</summary>
internal sealed class MemoryAccount(MemoryBudget budget, IMemoryHolder holder)
{
    /// <summary>So low that no later change makes the count positive again.</summary>
    private const long Closed = long.MinValue / 2;

    private long _bytes;

    public IMemoryHolder Holder => holder;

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

/// <summary>A connection, as a <see cref="MemoryBudget"/> sees it.</summary>
internal interface IMemoryHolder
{
    PeerRank Rank { get; }

    /// <summary>Closes the connection because an account holds too much.</summary>
    void Evict(MemoryAccount account);
}
