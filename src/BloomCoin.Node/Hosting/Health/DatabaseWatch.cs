using BloomCoin.Grains.Health;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Configuration;
using BloomCoin.Peering;

namespace BloomCoin.Node.Hosting;

/// <summary>Reports what the probe of <see cref="StoreWatch"/> cannot show: real calls that fail, damage, risks, and the size.</summary>
internal sealed partial class DatabaseWatch(
    IDatabaseState database, StorageOptions options, StoreMetrics metrics, StoreWatch probe, StoreSpace space, SiloConditions conditions,
    TimeProvider time, ILogger<DatabaseWatch> log) : BackgroundService
{
    private static readonly TimeSpan InspectionPeriod = TimeSpan.FromMinutes(1);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAny(
        Repeat(CheckCalls, StoreWatch.Period, stoppingToken), Repeat(Inspect, InspectionPeriod, stoppingToken)).Unwrap();

    private async Task Repeat(Func<Task> check, TimeSpan period, CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(period, time);
        do
        {
            try
            {
                await check().WaitAsync(stopping);
            }
            catch (Exception exception) when (!stopping.IsCancellationRequested)
            {
                LogFailure(log, exception.Message);
            }
        }
        while (await timer.WaitForNextTickAsync(stopping));
    }

    private async Task CheckCalls()
    {
        var calls = metrics.Calls;
        conditions.Report(ConditionKind.DatabaseDamaged,
            calls.Damage is { } damage ? $"the database is damaged ({damage}): check the disk, and restore a backup" : null);

        if (probe.Fault is not null) calls.Forget();
        var fault = probe.Fault is null ? calls.Check() : null;
        try
        {
            if (fault is not null && await database.FindBlocker().WaitAsync(StoreWatch.AnswerTimeout, time) is { } blocker)
                fault += $"; {blocker}";
        }
        finally
        {
            conditions.Report(ConditionKind.DatabaseFails, fault);
        }
    }

    private async Task Inspect()
    {
        var (size, free) = await database.ReadSpace();
        if (options.CapacityGiB is { } capacity)
            free = Math.Clamp(((long)capacity << 30) - size - await database.ReadOtherBytes(), 0, free ?? long.MaxValue);
        space.Record(size, free);
        List<string> risks = [.. await database.FindRisks()];
        if (space.DescribeShortage(options.Provider == StorageProvider.Sqlite ? SqliteBackup.Reserve : null) is { } shortage)
            risks.Add(shortage);
        conditions.Report(ConditionKind.DatabaseAtRisk, risks.Count > 0 ? string.Join("; ", risks) : null);
    }

    [LoggerMessage(1070, LogLevel.Warning, "The size, settings or locks of the database cannot be read: {Reason}")]
    private static partial void LogFailure(ILogger log, string reason);
}
