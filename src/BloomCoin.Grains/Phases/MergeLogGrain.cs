using BloomCoin.Abstractions;
using BloomCoin.Grains.Hosting;
using Microsoft.Extensions.Hosting;
using Orleans.Concurrency;
using Orleans.Dashboard;

namespace BloomCoin.Grains.Phases;

/// <inheritdoc cref="IMergeLogGrain"/>
[OnCompute, Reentrant, CollectionAgeLimit(Minutes = 2)]
internal sealed class MergeLogGrain(IGrainFactory grains, IHostApplicationLifetime silo, TimeProvider time) : Grain, IMergeLogGrain
{
    private readonly MergeLog _log = new(
        async () => (await grains.GetGrain<IChainGrain>(0).GetTip()).Height, height => grains.GetPhaseHeight(height).Describe(), time)
    {
        Stopping = silo.ApplicationStopping,
    };

    [NoProfiling]   // the dashboard would show the wait as the duration of a call
    public Task<PhaseRound[]> Read(int after) => _log.Read(after);
}
