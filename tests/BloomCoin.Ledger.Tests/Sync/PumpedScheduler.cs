using System.Diagnostics.CodeAnalysis;

namespace BloomCoin.Ledger.Tests.Sync;

/// <summary>
/// Runs tasks one at a time and only when the test requests it, like the scheduler of a grain. With a fake clock every run is deterministic.
/// </summary>
internal sealed class PumpedScheduler : TaskScheduler
{
    private readonly Queue<Task> _queue = new();

    public Task Start(Func<Task> work) => Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.None, this).Unwrap();

    /// <summary>Runs all tasks that can run without an advance of the clock.</summary>
    public void Pump()
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            while (TryDequeue(out var task)) TryExecuteTask(task);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    protected override void QueueTask(Task task)
    {
        lock (_queue) _queue.Enqueue(task);
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks()
    {
        lock (_queue) return [.. _queue];
    }

    private bool TryDequeue([NotNullWhen(true)] out Task? task)
    {
        lock (_queue) return _queue.TryDequeue(out task);
    }
}
