using System.Diagnostics.Metrics;
using BloomCoin.Grains.Peers;
using BloomCoin.Keys;
using BloomCoin.Peering;

namespace BloomCoin.Node.Hosting;

/// <summary>Probes the agents that hold this silo's keys, and reports a condition while an agent does not sign.</summary>
/// <remarks>
/// Only a probe ends an outage. The chain takes a step every second, so the sealer then votes without waiting for a block.
/// </remarks>
internal sealed class SignerWatch : BackgroundService
{
    private readonly ExternalSigner[] _signers;
    private readonly SiloConditions _conditions;
    private readonly TimeProvider _time;
    private double _seconds;

    public SignerWatch(NodeKey keys, SiloConditions conditions, IMeterFactory meters, TimeProvider time)
    {
        (_conditions, _time) = (conditions, time);
        _signers = [.. new[] { keys.Sealer?.Signer, keys.Key?.Signer }.OfType<ExternalSigner>()];
        meters.CreateBloomMeter().CreateObservableGauge("bloom.signer.duration", () => Volatile.Read(ref _seconds), "s",
            "Time that the agent of the silo's key took for the last probe; 0 without an external signer.");
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (_signers.Length == 0) return;
        using var timer = new PeriodicTimer(ExternalSigner.ProbePeriod, _time);

        // Each check has a thread of its own, because a silent agent would occupy a thread of the pool all the time.
        do await Task.Factory.StartNew(Check, stoppingToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private void Check()
    {
        var probes = Array.ConvertAll(_signers, Probe);
        Volatile.Write(ref _seconds, probes.Max(probe => probe.Time.TotalSeconds));
        var causes = string.Join("; ", probes.Select(probe => probe.Fault).OfType<string>().Distinct(StringComparer.Ordinal));
        _conditions.Report(ConditionKind.SignerUnavailable, causes.Length == 0 ? null
            : $"the node cannot sign: {causes}. Start or unlock the agent, and add the key with ssh-add; the node needs no restart");
    }

    /// <remarks>A failure since the last probe counts too. Otherwise nobody would learn of an agent that signs only the probes.</remarks>
    private (string? Fault, TimeSpan Time) Probe(ExternalSigner signer)
    {
        var (earlier, start) = (signer.Fault, _time.GetTimestamp());
        return (signer.Probe() ?? earlier, _time.GetElapsedTime(start));
    }
}
