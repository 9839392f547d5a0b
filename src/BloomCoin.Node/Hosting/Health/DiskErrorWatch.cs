using BloomCoin.Ledger.Storage;

namespace BloomCoin.Node.Hosting;

/// <summary>Logs the I/O errors of SQLite's files, and ends the silo when the disk may have lost writes.</summary>
internal sealed partial class DiskErrorWatch(ChainStorage storage, TimeProvider time, ILogger<DiskErrorWatch> log) : BackgroundService
{
    /// <summary>A full disk fails every write, so a report sums up the errors since the previous one.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1), BetweenReports = TimeSpan.FromMinutes(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Period, time);
        long? reported = null;
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            var lost = storage.LostWrites;
            if (lost is null && reported is { } last && time.GetElapsedTime(last) < BetweenReports) continue;
            foreach (var errors in storage.TakeDiskErrors())
            {
                LogErrors(log, errors);
                reported = time.GetTimestamp();
            }

            if (lost is not null) throw new StorageException($"{lost}. Check the disk; the next start writes the data again");
        }
    }

    [LoggerMessage(1074, LogLevel.Error, "The disk reports errors: {Errors}")]
    private static partial void LogErrors(ILogger log, string errors);
}
