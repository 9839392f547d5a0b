using BloomCoin.Grains.Chain;
using BloomCoin.Ledger.Restore;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Node.Hosting;

/// <summary>Runs the check of a restored chain on the silo of the Chain grain, and follows it on all others.</summary>
/// <remarks>A difference ends this service, and with it the silo. The next start finds it again before it opens a port.</remarks>
internal sealed partial class RestoreWatch(RestoreCheck check, LocalChain local, TimeProvider time, ILogger<RestoreWatch> log)
    : BackgroundService
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        LogBegin(log, check.CheckedHeight);
        while (check.CheckedHeight is not null)
        {
            if (!await TryAdvance(stoppingToken)) await Task.Delay(Pause, time, stoppingToken);
        }

        LogEnd(log);
    }

    private async Task<bool> TryAdvance(CancellationToken stopping)
    {
        try
        {
            if (local.TipTimestamp is not null) return await check.Advance(stopping);
            await check.Follow(stopping);
        }
        catch (ChainStoreException exception)
        {
            stopping.ThrowIfCancellationRequested();
            LogDelay(log, exception.Message);
        }

        return false;
    }

    [LoggerMessage(1071, LogLevel.Information, "The restored chain is checked up to height {Height}; the rest follows in the background")]
    private static partial void LogBegin(ILogger log, int? height);

    [LoggerMessage(1072, LogLevel.Information, "The restored chain has passed its check")]
    private static partial void LogEnd(ILogger log);

    [LoggerMessage(1073, LogLevel.Warning, "The check of the restored chain waits for the database: {Reason}")]
    private static partial void LogDelay(ILogger log, string reason);
}
