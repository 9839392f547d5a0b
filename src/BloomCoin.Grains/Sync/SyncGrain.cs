using System.Diagnostics;
using System.Diagnostics.Metrics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Health;
using BloomCoin.Grains.Hosting;
using BloomCoin.Ledger;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Grains.Sync;

/// <inheritdoc cref="ISyncGrain"/>
/// <remarks>
/// At most one run of <see cref="SyncCoordinator"/> is active at a time. It runs on the grain's scheduler and interleaves with the calls, so it needs
/// no lock.
/// </remarks>
[OnCompute]
internal sealed class SyncGrain : Grain, ISyncGrain, ISyncFeed, IDisposable
{
    private readonly CancellationTokenSource _stopping;
    private readonly SyncCoordinator _coordinator;
    private readonly StoreWatch _writes;
    private readonly ILogger<SyncGrain> _log;
    private readonly IDisposable _shown;
    private Task _run = Task.CompletedTask;

    public SyncGrain(
        IChainStore store, ChainParameters parameters, SyncMetrics metrics, StoreWatch writes, IHostApplicationLifetime silo, TimeProvider time, ILogger<SyncGrain> log)
    {
        _stopping = CancellationTokenSource.CreateLinkedTokenSource(silo.ApplicationStopping);
        (_writes, _log) = (writes, log);
        _coordinator = new SyncCoordinator(
            key => GrainFactory.GetGrain<IPeerGrain>(key), GrainFactory.GetGrain<IChainGrain>(0), store, parameters, time, log)
        {
            Ignore = (descendant, refused) => GrainFactory.GetGrain<IChainFeed>(0).Ignore(descendant, refused),
        };
        _shown = metrics.Show(_coordinator);
    }

    public Task<int> Announce(GatewayPeers peers)
    {
        _coordinator.Update(peers);
        Start();
        return Task.FromResult(_coordinator.Status(isRunning: true).HeaderHeight);
    }

    public Task Fetch(int height, Hash256 block)
    {
        if (_coordinator.Want(new BlockId(height, block))) Start();
        return Task.CompletedTask;
    }

    public Task Reconsider()
    {
        _coordinator.Reconsider();
        Start();
        return Task.CompletedTask;
    }

    public async Task<SyncStatus> GetStatus()
    {
        await _coordinator.ReadTip();
        return _coordinator.Status(!_run.IsCompleted) with { StoreFault = _writes.Fault };
    }

    public Task<SyncStatus> GetNews() => Task.FromResult(_coordinator.Status(!_run.IsCompleted));

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        _shown.Dispose();
        await _stopping.CancelAsync();
        await _run.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    public void Dispose() => _stopping.Dispose();

    private void Start()
    {
        if (_run.IsCompleted && !_stopping.IsCancellationRequested) _run = Run();
    }

    private async Task Run()
    {
        Activity.Current = null;   // the run outlives the call that started it, and does not belong to its trace
        try
        {
            await _coordinator.Run(_stopping.Token);
        }
        catch (Exception exception) when (!_stopping.IsCancellationRequested)   // the grain of the chain stops together with this one
        {
            _log.SyncFailed(exception);
        }
    }
}

/// <summary>The metrics of the sync, reported by the silo that runs it.</summary>
internal sealed class SyncMetrics
{
    private readonly HeldHere<SyncCoordinator> _sync = new();

    public SyncMetrics(IMeterFactory meters)
    {
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableGauge("bloom.sync.state", States, "{sync}", "1 for the current state of the sync, 0 for the others.");
        meter.CreateObservableGauge("bloom.sync.headers", () => _sync.Measure(sync => sync.Progress.Headers), "{block}", "Height of the best checked header.");
        meter.CreateObservableGauge("bloom.sync.blocks", () => _sync.Measure(sync => sync.Progress.Blocks), "{block}", "Height of the tip, as last read by the sync.");
        meter.CreateObservableGauge("bloom.sync.peers", () => _sync.Measure(sync => sync.Progress.Peers), "{peer}", "Peers that the sync can use.");
        meter.CreateObservableGauge("bloom.sync.requests", () => _sync.Measure(sync => sync.Progress.Requests), "{request}", "Requests for blocks in flight.");
    }

    /// <inheritdoc cref="HeldHere{T}.Show"/>
    public IDisposable Show(SyncCoordinator sync) => _sync.Show(() => sync);

    private IEnumerable<Measurement<int>> States() => Enum.GetValues<SyncState>()
        .SelectMany(state => _sync.Measure(sync => sync.Progress.State == state ? 1 : 0, new KeyValuePair<string, object?>("state", state.ToString())));
}

/// <summary>The progress of the sync.</summary>
/// <param name="State">The current activity.</param>
/// <param name="Headers">The height of the best checked header.</param>
/// <param name="Blocks">The height of the tip, as last read by the sync.</param>
/// <param name="Peers">The number of peers that the sync can use.</param>
/// <param name="Requests">The number of requests for blocks in flight.</param>
internal readonly record struct SyncProgress(SyncState State, int Headers, int Blocks, int Peers, int Requests);

/// <summary>The activity of the sync.</summary>
internal enum SyncState
{
    /// <summary>No peer may have a better chain.</summary>
    Idle,

    /// <summary>The sync requests headers to find a branch with more work.</summary>
    Headers,

    /// <summary>The sync downloads the blocks of a branch.</summary>
    Blocks,
}
