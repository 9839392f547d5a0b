namespace BloomCoin.Node.Hosting;

/// <summary>Runs a process with one or two cores on one worker thread while that thread keeps up. Others keep a wide pool.</summary>
/// <remarks>
/// A payment or a vote is a chain of short work items. With several workers, .NET wakes a further thread for each item, and that thread
/// usually finds nothing to do. The pool's own hill climbing is switched off, because it reacts only in half seconds.
/// </remarks>
internal sealed class ThreadPoolWidth
{
    /// <summary>The most cores on which a narrow pool has been measured.</summary>
    private const int MaxCores = 2;

    /// <summary>The checks in a row at which work must wait before the pool widens: if no work ends between them, and otherwise.</summary>
    /// <remarks>The work for one small block and its votes takes several checks, and further workers do not shorten it.</remarks>
    private const int BlockedChecks = 2, BusyChecks = 6;

    /// <summary>The checks in a row at which all workers must be idle before the pool narrows.</summary>
    private const int IdleChecks = 2;

    /// <summary>Calls of SQLite block their threads, so the pool needs more workers than there are cores.</summary>
    private static readonly int Wide = Environment.ProcessorCount + 6;

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(10);

    private static volatile bool _staysWide;

    private int _waiting, _idle;
    private long _completed;

    public bool IsWide { get; private set; } = true;

    /// <summary>Adjusts the pool until the process ends. Returns false if it stays wide, or the operator has set its minimum.</summary>
    public static bool Start()
    {
        if (!SetMinimum(Wide) || Environment.ProcessorCount > MaxCores) return false;
        new Thread(Run) { Name = "Pool width", IsBackground = true }.UnsafeStart();
        return true;
    }

    /// <summary>Widens the pool for good, for a process whose workers often block.</summary>
    public static void StayWide() => _staysWide = true;

    /// <summary>Records one check of the pool, and returns whether <see cref="IsWide"/> has changed.</summary>
    public bool Check(int busyWorkers, long waitingItems, long completedItems)
    {
        (var limit, _completed) = (completedItems == _completed ? BlockedChecks : BusyChecks, completedItems);
        _waiting = waitingItems > 0 ? Math.Min(_waiting + 1, BusyChecks) : 0;
        _idle = waitingItems == 0 && busyWorkers == 0 ? Math.Min(_idle + 1, IdleChecks) : 0;
        if (IsWide ? _idle < IdleChecks : _waiting < limit) return false;
        IsWide = !IsWide;
        return true;
    }

    /// <summary>Retires all workers but one, which only a lower maximum does. Returns false if the runtime refuses that maximum.</summary>
    /// <remarks>.NET documents the number of processors as the least maximum, but accepts any that is not below the minimum.</remarks>
    public static bool RetireWorkers()
    {
        ThreadPool.GetMaxThreads(out var most, out var mostForPorts);
        var isAccepted = ThreadPool.SetMaxThreads(1, mostForPorts);
        ThreadPool.SetMaxThreads(most, mostForPorts);   // the pool must still be able to replace blocked workers
        return isAccepted;
    }

    private static void Run()
    {
        var width = new ThreadPoolWidth();
        ThreadPool.GetMaxThreads(out var most, out _);
        while (!_staysWide)
        {
#pragma warning disable RS0030 // A timer would wait for the pool that it is to watch.
            Thread.Sleep(Period);
#pragma warning restore RS0030
            ThreadPool.GetAvailableThreads(out var available, out _);
            if (!width.Check(most - available, ThreadPool.PendingWorkItemCount, ThreadPool.CompletedWorkItemCount)) continue;
            SetMinimum(width.IsWide ? Wide : 1);
            if (!width.IsWide) RetireWorkers();
        }

        SetMinimum(Wide);
    }

    private static bool SetMinimum(int workers) => ThreadPool.SetMinThreads(workers, completionPortThreads: 1);
}
