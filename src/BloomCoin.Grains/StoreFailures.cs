using BloomCoin.Abstractions;
using BloomCoin.Grains.Storage;
using BloomCoin.Peering;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains;

/// <summary>Converts exceptions of the store to those of the grain interfaces, because clients do not have the store's classes.</summary>
internal sealed class StoreFailures(ILogger<StoreFailures> log) : IIncomingGrainCallFilter
{
    public async Task Invoke(IIncomingGrainCallContext context)
    {
        try
        {
            await context.Invoke();
        }
        catch (SupersededException exception)
        {
            WriterFence.End(context.TargetContext, exception, log);
            throw Lost(exception);
        }
        catch (StorageException exception)
        {
            log.StoreFailed($"{context.InterfaceName}.{context.MethodName}", exception.Message);
            throw Unavailable(exception);
        }
    }

    /// <summary>Converts the exceptions of an activation, which does not pass through the call filter.</summary>
    public static async Task Translated(Func<Task> activation)
    {
        try
        {
            await activation();
        }
        catch (StorageException exception)
        {
            throw Unavailable(exception);
        }
    }

    /// <summary>Callers repeat a call after this exception, and then reach the newer activation.</summary>
    private static SiloUnavailableException Lost(SupersededException exception) => new(exception.Message);

    /// <summary>Creates the exception without an inner one, which would be serialized too and whose class the callers do not have.</summary>
    private static StoreUnavailableException Unavailable(StorageException exception) => new(exception.Message);
}

/// <summary>Checks every five seconds whether the store can take a block, and reports why not as a condition of the silo.</summary>
/// <remarks>Reads are no proof: a store with a full disk answers them, and one whose tip somebody has locked too.</remarks>
public sealed class StoreWatch(IChainStore store, SiloConditions conditions, TimeProvider time, ILogger<StoreWatch> log) : BackgroundService
{
    /// <summary>The time between two checks. Each costs a small commit.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a check waits for the store, which explains other delays sooner. A database that hangs keeps the check's connection for up to a minute, so at most eight
    /// of them are open.
    /// </summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private static readonly ConditionKind[] Reported =
        [ConditionKind.DatabaseDeleted, ConditionKind.DatabaseUnavailable, ConditionKind.DatabaseReadOnly, ConditionKind.TipHeld];

    private volatile string? _fault;
    private string? _server;

    /// <summary>Why the store cannot take a block, in one line and without secrets; null while it can.</summary>
    public string? Fault => _fault;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Period, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken)) await Check(stoppingToken);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The silo stops.
        }
    }

    private async Task Check(CancellationToken stopping)
    {
        try
        {
            // The store does not get the token: cancelling a call to a database that hangs blocks until it answers.
            var server = await store.ProbeWrite(CancellationToken.None).WaitAsync(Patience, time, stopping);
            if (_server is not null && server != _server) log.DatabaseMoved(_server, server);
            _server = server;
            Report(null, null);
        }
        catch (TimeoutException)
        {
            Report(ConditionKind.DatabaseUnavailable, $"the database does not answer within {Patience.TotalSeconds:0} s");
        }
        catch (ChainStoreException exception) when (exception is { IsTransient: true, Condition: null })
        {
            // The store is busy. That says nothing about whether it can take a block.
        }
        catch (Exception exception) when (!stopping.IsCancellationRequested)
        {
            Report((exception as ChainStoreException)?.Condition ?? ConditionKind.DatabaseReadOnly, exception.Message);
        }
    }

    private void Report(ConditionKind? condition, string? fault)
    {
        var text = condition == ConditionKind.DatabaseReadOnly ? $"the store cannot write blocks: {fault}" : fault;
        foreach (var kind in Reported) conditions.Report(kind, kind == condition ? text : null);
        if (fault is not null && _fault is null) log.StoreUnusable(fault);
        if (fault is null && _fault is not null) log.StoreUsable();
        _fault = fault;
    }
}

/// <summary>Ensures that only the newest activation of a grain can write the grain's part of the store.</summary>
/// <remarks>
/// Orleans can run two activations of a grain for a while, when a silo that was declared dead continues after a pause or behind a partition. The
/// newest activation has the newest epoch, and the store rejects the writes of all others. After such a rejection the old activation ends, and its
/// caller gets an exception after which it repeats the call (<see cref="StoreFailures"/>). An old activation that only answers reads notices by a
/// check every two seconds.
/// </remarks>
internal sealed class WriterFence(IWriterStore store, ILogger<WriterFence> log)
{
    /// <summary>The time between two checks, which bounds how long a superseded activation answers reads. Each check costs one query.</summary>
    private static readonly TimeSpan CheckPeriod = TimeSpan.FromSeconds(2);

    private WriterEpoch? _epoch;

    /// <summary>True from a failure of the store until the grain has compared its memory with it.</summary>
    private bool _hasFailed;

    /// <summary>The epoch of this activation, which every write must carry.</summary>
    public WriterEpoch Epoch => _epoch ?? throw new InvalidOperationException($"{nameof(TakeOver)} must be called before the first write");

    /// <summary>
    /// Takes the next epoch, so that no earlier activation can write. Must be called on activation, before the grain reads its state.
    /// </summary>
    /// <param name="grain">The grain.</param>
    /// <param name="writer">The name of the part of the store that the grain writes; unique for each grain.</param>
    /// <param name="cancellation">Cancels the activation.</param>
    /// <param name="returned">
    /// Runs when the store answers again after a failure. It may now be a standby that lacks the last acknowledged writes, which the grain still has in memory.
    /// </param>
    public async Task TakeOver(IGrainBase grain, string writer, CancellationToken cancellation, Func<CancellationToken, Task>? returned = null)
    {
        _epoch = await store.TakeOver(writer, cancellation);
        grain.RegisterGrainTimer(stopping => Check(grain.GrainContext, returned, stopping), new GrainTimerCreationOptions(CheckPeriod, CheckPeriod));
    }

    /// <summary>Checks that no newer activation has taken over. Required before an answer that writes nothing but must be current.</summary>
    public Task Confirm() => store.Confirm(Epoch);

    /// <summary>Reports a failed write, so that the next check compares the grain's memory with the store.</summary>
    public void NoteFailure() => _hasFailed = true;

    /// <summary>Deactivates an activation that a newer one has superseded.</summary>
    public static void End(IGrainContext activation, SupersededException reason, ILogger log)
    {
        log.Superseded(activation.GrainId, reason.Message);

        // Without the exception, because Orleans would send it to the callers of waiting calls, who do not have its class.
        activation.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationRequested, reason.Message));
    }

    private async Task Check(IGrainContext activation, Func<CancellationToken, Task>? returned, CancellationToken stopping)
    {
        try
        {
            await store.Confirm(Epoch, stopping);
            if (_hasFailed && returned is not null) await returned(stopping);
            _hasFailed = false;
        }
        catch (SupersededException superseded)
        {
            End(activation, superseded, log);
        }
        catch (Exception failure) when (!stopping.IsCancellationRequested)
        {
            _hasFailed = true;   // the next check tries again
            log.StoreFailed("the check of a writer's epoch", failure.Message);
        }
    }
}
