using BloomCoin.Grains.Health;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;

namespace BloomCoin.Node.Hosting;

/// <summary>Reads the clock of the PostgreSQL server for <see cref="SiloClocks"/>, and reports a clock that differs.</summary>
internal sealed partial class ClockWatch(
    ChainStorage storage, SiloClocks clocks, SiloConditions conditions, TimeProvider time, ILogger<ClockWatch> log) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(NodeConditions.Period, time);
        do
        {
            try
            {
                await ReadDatabase(stoppingToken).WaitAsync(stoppingToken);
            }
            catch (Exception failure) when (!stoppingToken.IsCancellationRequested)
            {
                LogNotRead(log, failure.Message);   // a database that fails has conditions of its own
            }

            conditions.ReportFromCluster(ConditionKind.ClockDiffers, clocks.Describe());
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private async Task ReadDatabase(CancellationToken stopping)
    {
        var asked = time.GetTimestamp();
        await using var query = storage.Orleans.CreateCommand("SELECT (extract(epoch FROM clock_timestamp()) * 1000)::bigint");
        clocks.NoteDatabase(DateTimeOffset.FromUnixTimeMilliseconds((long)(await query.ExecuteScalarAsync(stopping))!), asked);
    }

    [LoggerMessage(1076, LogLevel.Debug, "The clock of the database cannot be read: {Reason}")]
    private static partial void LogNotRead(ILogger log, string reason);
}
