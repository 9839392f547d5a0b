using BloomCoin.Grains.Hosting;
using BloomCoin.Peering;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.MembershipService.SiloMetadata;

namespace BloomCoin.Grains.Health;

/// <summary>Logs a setting that all silos must share and do not, and reports it if that lasts longer than a rollout.</summary>
public sealed partial class SiloSettingsWatch(
    ISiloStatusOracle silos, ISiloMetadataCache metadata, SiloConditions conditions, TimeProvider time, ILogger<SiloSettingsWatch> log)
    : BackgroundService
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <summary>The timestamp at which the settings began to differ; null while they are the same.</summary>
    private long? _since;

    /// <summary>Compares the settings, and reports the result.</summary>
    public void Check()
    {
        var differences = string.Join(" and ", FindDifferences());
        if (differences.Length > 0 && _since is null) LogDifferences(log, differences);
        _since = differences.Length > 0 ? _since ?? time.GetTimestamp() : null;
        conditions.Report(ConditionKind.SiloSettingsDiffer, _since is { } since && time.GetElapsedTime(since) >= SiloKeysWatch.Rollout
            ? $"the silos differ in {differences}: give all the same value"
            : null);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Period, time);
        while (await timer.WaitForNextTickAsync(stoppingToken)) Check();
    }

    private IEnumerable<string> FindDifferences() =>
        from silo in silos.GetApproximateSiloStatuses(onlyActive: true).Keys
        from setting in metadata.SettingsOf(silo)
        let name = silos.TryGetSiloName(silo, out var known) ? known : "a silo"
        orderby setting.Key, setting.Value, name
        group (setting.Value, Name: name) by setting.Key into key
        let values = key.GroupBy(one => one.Value, one => one.Name).Select(same => $"{same.Key} at {string.Join(", ", same)}").ToList()
        where values.Count > 1
        select $"{key.Key} ({string.Join("; ", values)})";

    [LoggerMessage(2191, LogLevel.Warning, "The silos differ in {Settings}; that is right only during a rollout")]
    private static partial void LogDifferences(ILogger log, string settings);
}
