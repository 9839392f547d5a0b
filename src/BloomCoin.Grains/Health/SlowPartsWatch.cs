using BloomCoin.Abstractions;
using BloomCoin.Grains.Chain;
using BloomCoin.Ledger.Replica;
using BloomCoin.Peering;
using Microsoft.Extensions.Hosting;

namespace BloomCoin.Grains.Health;

/// <summary>Runs a silo's <see cref="DelayWatch"/>, and measures the link to the silo of the chain, on which all others depend.</summary>
public sealed class SlowPartsWatch(
    DelayWatch delays, SlowLimits limits, LocalChain local, ISiloStatusOracle silos, IGrainFactory grains, SiloConditions conditions,
    TimeProvider time) : BackgroundService
{
    /// <summary>The most calls for one sample. A slow link delays all of them, but a busy processor or grain only some.</summary>
    private const int Calls = 5;

    private readonly SustainedDelay _link = new(limits.Answer, SustainedDelay.Indirect, time);

    /// <summary>The name of the chain's silo while the link to it is slow; otherwise null.</summary>
    private string? _slowSilo;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAny(
        Repeat(() => delays.CheckProcessor(stoppingToken), TimeSpan.Zero, stoppingToken),
        Repeat(delays.CheckDatabase, DelayWatch.Period, stoppingToken),
        Repeat(CheckLink, DelayWatch.Period, stoppingToken)).Unwrap();

    private async Task Repeat(Func<Task> check, TimeSpan pause, CancellationToken stopping)
    {
        while (true)
        {
            await check().WaitAsync(stopping);
            await Task.Delay(pause, time, stopping);
        }
    }

    private async Task CheckLink()
    {
        try
        {
            await MeasureLink();
        }
        catch (Exception exception) when (exception is OrleansException or TimeoutException or StoreUnavailableException)
        {
            _link.Reset();   // a silo that cannot reach the chain is not ready, and says why
        }

        conditions.Report(ConditionKind.SiloLinkSlow, _link.Usual is { } usual
            ? $"the link to {_slowSilo ?? "the silo of the chain"} is slow, or a machine at its ends: each call takes "
                + $"{SustainedDelay.InWords(usual)}. Check the load of both machines, and the network between them"
            : null);
    }

    private async Task MeasureLink()
    {
        var isAlone = silos.GetApproximateSiloStatuses(onlyActive: true).Count < 2;
        if (isAlone || local.Writer.Value is not null || conditions.HoldsInNode(ConditionKind.ProcessorSlow))
        {
            _link.Reset();
            return;
        }

        var (chain, quickest, begun) = (grains.GetGrain<IChainGrain>(0), TimeSpan.MaxValue, time.GetTimestamp());
        for (var call = 0; call < Calls && quickest >= limits.Answer && time.GetElapsedTime(begun) < DelayWatch.Period; call++)
        {
            var start = time.GetTimestamp();
            await chain.GetTip();
            quickest = TimeSpan.FromTicks(Math.Min(quickest.Ticks, time.GetElapsedTime(start).Ticks));
        }

        _link.Add(quickest, delays.OwnDelay);
        _slowSilo = _link.Usual is null ? null : _slowSilo ?? await FindSiloName(chain);
    }

    private async Task<string?> FindSiloName(IAddressable grain) =>
        await grains.GetGrain<IManagementGrain>(0).GetActivationAddress(grain) is { } silo && silos.TryGetSiloName(silo, out var name)
            ? name
            : null;
}
