using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Phases.Kuramoto;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Mining;

/// <inheritdoc cref="IMinerGrain"/>
/// <remarks>
/// At most one <see cref="MinerLoop"/> runs at a time. It runs on the grain's scheduler and interleaves with the calls, so it needs no lock.
/// It ends as soon as the silo begins to stop: a block that is sealed later could no longer be published.
/// </remarks>
[OnCompute]
internal sealed class MinerGrain(
    MinerSettings settings, ChainParameters parameters, MinerMetrics metrics, TimeProvider time, Random random, IHostApplicationLifetime silo, ILogger<MinerGrain> log)
    : Grain, IMinerGrain, IDisposable
{
    /// <summary>The miner stops when no silo has asked it to mine for this long.</summary>
    private static readonly TimeSpan OrderLifetime = TimeSpan.FromSeconds(30);

    private readonly MinerState _idle = new(false, 0, 0, 0, 0, 0, [], 0, 0);
    private CancellationTokenSource? _stopping;
    private MinerLoop? _loop;
    private Task _run = Task.CompletedTask;
    private long _orderedAt;

    private string Name => this.GetPrimaryKeyString();

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        this.RegisterGrainTimer(StopWithoutOrder, new GrainTimerCreationOptions(OrderLifetime, OrderLifetime / 3));
        return Task.CompletedTask;
    }

    public Task Mine()
    {
        _orderedAt = time.GetTimestamp();
        var key = settings.Key ?? throw new InvalidOperationException("this silo has no key to seal blocks with: set Bloom:Mining:KeyFile");
        _loop ??= NewLoop(key);
        if (!_run.IsCompleted || silo.ApplicationStopping.IsCancellationRequested) return Task.CompletedTask;

        _stopping?.Dispose();
        _stopping = CancellationTokenSource.CreateLinkedTokenSource(silo.ApplicationStopping);
        log.Mining(Name, key.Address);
        _run = _loop.Run(_stopping.Token);
        return Task.CompletedTask;
    }

    public async Task Stop()
    {
        if (_stopping is { } stopping) await stopping.CancelAsync();
        await _run;
    }

    public Task<MinerState> GetState() => Task.FromResult(_loop?.State() ?? _idle);

    public Task OnMerged(MergedPhases merged)
    {
        _loop?.OnMerged(merged);
        return Task.CompletedTask;
    }

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) => await Stop().WaitAsync(cancellationToken);

    public void Dispose() => _stopping?.Dispose();

    private Task StopWithoutOrder() => time.GetElapsedTime(_orderedAt) >= OrderLifetime ? Stop() : Task.CompletedTask;

    private MinerLoop NewLoop(PrivateKey key)
    {
        var rules = parameters.Rules as SealedRules ?? throw new InvalidOperationException($"{parameters.Name} cannot be mined");
        return new MinerLoop(
            Name, settings, GrainFactory.GetGrain<IChainGrain>(0), GrainFactory.GetGrain<IMempoolGrain>(0), end => new BlockTemplate(end, rules, key),
            height => GrainFactory.GetGrain<IPhaseHeightGrain>(height), metrics.Of(Name), time, log)
        {
            FirstAttempt = random.Next(MiningRun.MaxFirst),
        };
    }
}

/// <summary>The settings of all miners of the cluster.</summary>
/// <param name="Key">The key that seals the blocks and receives the rewards; null on a silo that does not mine.</param>
/// <param name="Profile">The parameters of the oscillators.</param>
/// <param name="RoundsPerSecond">Rounds per second of wall time; 0 for as many as the processor can compute.</param>
/// <param name="GossipInterval">The time between merges with the phases of peers (spec/wire-protocol 4.5, phase_gossip_interval).</param>
public sealed record MinerSettings(PrivateKey? Key, KuramotoProfile Profile, double RoundsPerSecond, TimeSpan GossipInterval);
