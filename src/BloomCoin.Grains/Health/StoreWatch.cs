using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Health;

/// <summary>Checks every five seconds whether the store can take a block, and reports why not as a condition of the silo.</summary>
/// <remarks>
/// Reads are no proof: a store with a full disk answers them, and one whose tip somebody has locked too. A <see cref="SchemaException"/>
/// ends this service, and with it the silo, because only a new start reads the layout of the tables.
/// </remarks>
public sealed class StoreWatch(IChainStore store, SiloConditions conditions, TimeProvider time, ILogger<StoreWatch> log) : BackgroundService
{
    /// <summary>The time between two checks. Each costs a small commit.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a check waits for the store, which explains other delays sooner. A database that hangs keeps the check's connection for up to a minute, so at most eight
    /// of them are open.
    /// </summary>
    public static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The wait is counted in this many steps, so that a pause of the process uses up only one.</summary>
    private const int Steps = 12;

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
        var began = time.GetTimestamp();
        try
        {
            // The store does not get the token: cancelling a call to a database that hangs blocks until it answers.
            var probe = store.ProbeWrite(CancellationToken.None);
            if (!await Ends(probe, stopping))
            {
                Report(ConditionKind.DatabaseUnavailable, $"the database does not answer within {AnswerTimeout.TotalSeconds:0} s");
                return;
            }

            var server = await probe;
            if (_server is not null && server != _server) log.DatabaseMoved(_server, server);
            _server = server;
            Report(null, null);
        }
        catch (ChainStoreException exception) when (exception is { IsTransient: true, Condition: null })
        {
            // The store is busy. That says nothing about whether it can take a block.
        }
        catch (Exception exception) when (exception is not SchemaException && !stopping.IsCancellationRequested)
        {
            // Only a pause makes a check this long, and lets the driver's own timeouts expire. The next check decides.
            if (time.GetElapsedTime(began) > 2 * AnswerTimeout) return;
            var usual = exception is TimeoutException ? ConditionKind.DatabaseUnavailable : ConditionKind.DatabaseReadOnly;
            Report((exception as ChainStoreException)?.Condition ?? usual, exception.Message);
        }
    }

    /// <summary>Returns whether a probe ends before the process has run for <see cref="AnswerTimeout"/>.</summary>
    private async Task<bool> Ends(Task probe, CancellationToken stopping)
    {
        for (var step = 0; step < Steps && !probe.IsCompleted; step++)
        {
            await probe.WaitAsync(AnswerTimeout / Steps, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stopping.ThrowIfCancellationRequested();
        }

        return probe.IsCompleted;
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
