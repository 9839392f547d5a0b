namespace BloomCoin.Gateway.Connections;

/// <summary>Passes the send loops of strangers to the thread pool, a few at a time. Thread-safe.</summary>
/// <remarks>
/// A new block wakes thousands of loops at once, and each makes a system call. The thread pool runs its work in order, so the votes for
/// that block would wait for all of them. This queue follows each group with itself, so other work waits for one group at most.
/// </remarks>
/// <param name="schedule">Adds work to the end of the thread pool's queue.</param>
internal sealed class WakeQueue(Action<IThreadPoolWorkItem> schedule) : IThreadPoolWorkItem
{
    /// <summary>The size of a group, which takes about a millisecond.</summary>
    public const int AtOnce = 32;

    private readonly Lock _lock = new();
    private readonly Queue<IThreadPoolWorkItem> _waiting = new();

    /// <summary>The number of loops in the current group. When the group is full, this queue waits behind it in the thread pool.</summary>
    private int _scheduled;

    public static void ScheduleInPool(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    public void Add(IThreadPoolWorkItem loop)
    {
        lock (_lock)
        {
            if (_scheduled == AtOnce)
            {
                _waiting.Enqueue(loop);
                return;
            }

            schedule(loop);
            if (++_scheduled == AtOnce) schedule(this);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        lock (_lock)
        {
            _scheduled = 0;
            while (_scheduled < AtOnce && _waiting.TryDequeue(out var loop)) Add(loop);
        }
    }
}
