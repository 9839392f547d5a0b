using BloomCoin.Abstractions;
using BloomCoin.Grains.Hosting;

namespace BloomCoin.Grains.Health;

/// <inheritdoc cref="IConditionsGrain"/>
[OnCompute]
internal sealed class ConditionsGrain(ISiloStatusOracle silos, TimeProvider time) : Grain, IConditionsGrain
{
    private readonly LiveReports<SiloReport> _live = new(silo => silos.GetApproximateSiloStatus(silo) == SiloStatus.Dead, time);

    public Task<NodeReport> Report(SiloReport silo) => Task.FromResult(Exchange(_live, silo));

    /// <summary>Stores a silo's report, and returns those of all live silos.</summary>
    internal static NodeReport Exchange(LiveReports<SiloReport> live, SiloReport report)
    {
        live.Record(report.Silo, report);
        return new NodeReport([.. live.Aged.Select(silo => silo.Report with { Clock = silo.Report.Clock + silo.Age })], live.IsSettled);
    }
}
