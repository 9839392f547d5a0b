namespace BloomCoin.Ledger.Blocks;

/// <summary>The lock of the chain's writer. Calls get it in the order of their arrival.</summary>
internal sealed class WriterLock(TimeProvider time) : IDisposable
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _free = new(1, 1);

    /// <summary>The calls that hold the lock or wait for it.</summary>
    private int _calls;

    private long _busySince;

    /// <summary>Whether the lock has not been free for two seconds. Thread-safe.</summary>
    public bool IsCongested => Volatile.Read(ref _calls) > 0 && time.GetElapsedTime(Volatile.Read(ref _busySince)) >= Long;

    public Task Enter()
    {
        if (Interlocked.Increment(ref _calls) == 1) Volatile.Write(ref _busySince, time.GetTimestamp());
        return _free.WaitAsync();
    }

    public void Exit()
    {
        Interlocked.Decrement(ref _calls);
        _free.Release();
    }

    public void Dispose() => _free.Dispose();
}
