using System.Collections.Concurrent;

namespace BloomCoin.Ledger.Storage;

/// <summary>The thread on which one SQLite connection writes.</summary>
/// <remarks>
/// SQLite frees and fills its page cache again and again. The C library of Linux keeps freed memory for the thread that has allocated it,
/// in up to eight heaps for each core. On the thread pool, each of those heaps would grow to the size of the whole cache.
/// </remarks>
internal sealed class WriterThread : IDisposable
{
    private readonly BlockingCollection<Task> _waiting = [];

    public WriterThread() => new Thread(RunAll) { Name = "SQLite writer", IsBackground = true }.UnsafeStart();

    /// <summary>Starts work on the thread. Calls of SQLite complete synchronously, so the work stays there.</summary>
    public async Task<T> Run<T>(Func<Task<T>> work)
    {
        var started = new Task<Task<T>>(work, TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting.Add(started);
        var running = await started.ConfigureAwait(false);
        return await running.ConfigureAwait(false);
    }

    /// <summary>Ends the thread after the waiting work.</summary>
    public void Dispose() => _waiting.CompleteAdding();

    private void RunAll()
    {
        foreach (var task in _waiting.GetConsumingEnumerable()) task.RunSynchronously(TaskScheduler.Default);
    }
}
