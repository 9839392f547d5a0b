using System.Diagnostics.Metrics;
using BloomCoin.Peering;

namespace BloomCoin.Ledger.Sync;

/// <summary>The metrics of the sync, reported by the silo that runs it.</summary>
internal sealed class SyncMetrics
{
    private readonly HeldHere<SyncCoordinator> _sync = new();

    public SyncMetrics(IMeterFactory meters)
    {
        var meter = meters.CreateBloomMeter();
        meter.CreateObservableGauge("bloom.sync.state", States, "{sync}",
            "1 for the state of the sync: Idle, Headers or Blocks. Labels: state.");
        meter.CreateObservableGauge("bloom.sync.headers", () => _sync.Measure(sync => sync.Progress.Headers), "{block}", "Height of the best checked header.");
        meter.CreateObservableGauge("bloom.sync.blocks", () => _sync.Measure(sync => sync.Progress.Blocks), "{block}",
            "Height up to which the sync knows that blocks are stored. Blocks from other sources, such as a miner, count later.");
        meter.CreateObservableGauge("bloom.sync.peers", () => _sync.Measure(sync => sync.Progress.Peers), "{peer}",
            "Peers that the sync can ask for blocks.");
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
