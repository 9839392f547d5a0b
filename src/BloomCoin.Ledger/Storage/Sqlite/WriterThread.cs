namespace BloomCoin.Ledger.Storage;

/// <summary>The thread on which one SQLite connection writes.</summary>
/// <remarks>
/// SQLite frees and fills its page cache again and again. The C library of Linux keeps freed memory for the thread that has allocated it,
/// in up to eight heaps for each core. On the thread pool, each of those heaps would grow to the size of the whole cache.
/// </remarks>
internal sealed class WriterThread : IDisposable
{
    /// <summary>Also the monitor on which the thread sleeps. A semaphore would spin first, after each of many short writes.</summary>
    private readonly Queue<Task?> _waiting = new();

    public WriterThread() => new Thread(RunAll) { Name = "SQLite writer", IsBackground = true }.UnsafeStart();

    /// <summary>Starts work on the thread. Calls of SQLite complete synchronously, so the work stays there.</summary>
    public async Task<T> Run<T>(Func<Task<T>> work)
    {
        var started = new Task<Task<T>>(work, TaskCreationOptions.RunContinuationsAsynchronously);
        Add(started);
        var running = await started.ConfigureAwait(false);
        return await running.ConfigureAwait(false);
    }

    /// <summary>Ends the thread after the waiting work.</summary>
    public void Dispose() => Add(null);

    private void Add(Task? task)
    {
        lock (_waiting)
        {
            _waiting.Enqueue(task);
            Monitor.Pulse(_waiting);
        }
    }

    private Task? Take()
    {
        lock (_waiting)
        {
            while (_waiting.Count == 0) Monitor.Wait(_waiting);
            return _waiting.Dequeue();
        }
    }

    private void RunAll()
    {
        while (Take() is { } task) task.RunSynchronously(TaskScheduler.Default);
    }
}
