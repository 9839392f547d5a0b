using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Grains.Hosting;
using BloomCoin.Keys;
using BloomCoin.Ledger.Sealing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Chain;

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
        if (settings.Key is not { } key)
        {
            DeactivateOnIdle();   // the caller has a key, so its next call finds a silo with one
            throw new InvalidOperationException("this silo has no key to seal blocks with: set Bloom:Mining:KeyFile");
        }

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

    public Task<MinerState> GetState()
    {
        if (_loop is null) DeactivateOnIdle();   // only this question has activated it, and the dashboard would count it as a miner
        return Task.FromResult((_loop?.State() ?? _idle) with { Miners = settings.Miners });
    }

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
            Name, settings, new MinerCalls(GrainFactory, time), rules, key, metrics.Of(Name), time, log)
        {
            FirstAttempt = random.Next(MiningRun.MaxFirst),
        };
    }
}

/// <summary>The grains that a miner calls.</summary>
internal sealed class MinerCalls(IGrainFactory grains, TimeProvider time) : IMinerHost
{
    /// <summary>The time between two questions while the mempool's news fail.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(200);

    private readonly IChainGrain _chain = grains.GetGrain<IChainGrain>(0);
    private readonly IMempoolGrain _mempool = grains.GetGrain<IMempoolGrain>(0);
    private readonly IMempoolFeed _feed = grains.GetGrain<IMempoolFeed>(0);

    public async Task<MiningWork> WaitForWork(MiningWork? known)
    {
        try
        {
            return await _feed.WaitForWork(known?.Version);
        }
        catch (Exception)
        {
            // The mempool is moving to another silo. If these calls fail too, the miner logs why.
            if (known is not null) await Task.Delay(RetryAfter, time);
            return new MiningWork(null, await _chain.GetEnd(), (await _mempool.List(1)).Count > 0);
        }
    }

    public Task<BlockSelection> SelectForBlock(int maxBytes) => _mempool.SelectForBlock(maxBytes);

    public Task<AppendReport> Append(BlockBatch blocks) => _chain.Append(blocks);

    public Task<MergedPhases> Contribute(int height, string miner, float coherence, byte[] phases) =>
        grains.GetGrain<IPhaseHeightGrain>(height).ContributeOwn(miner, coherence, phases);
}
