using BloomCoin.Abstractions;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;

namespace BloomCoin.Gateway.Phases;

/// <summary>The merges that this node holds: a cache of the height grains' results, at most one second old when it is read.</summary>
/// <remarks>
/// Peers can therefore cause one call a second to a height's grain, whether it holds a merge or not, and a limited number of calls to all
/// grains. Grains outside the window of heights are never activated.
/// </remarks>
internal sealed class HeldPhases(GatewayContext context)
{
    /// <summary>The maximum number of calls in a minute to grains of other heights than the working height.</summary>
    public const int PullsPerMinute = 300;

    /// <summary>The maximum age of a merge that is returned without a call.</summary>
    public static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly PhaseHistory _history = new(context.Time);
    private readonly SingleFlight<uint, bool> _pulls = new(2 * PullsPerMinute, Fresh, context.Time);
    private MergedPhases? _newest;
    private readonly TokenBucket _others = new(PullsPerMinute, context.Time);
    private readonly OncePerMinute _logFailed = new(context.Time);

    /// <summary>The height of the next block, which miners work on.</summary>
    public uint WorkingHeight => (uint)context.Tip.Height + 1;

    /// <summary>The merge of the working height; null if there is none.</summary>
    public MergedPhases? Working
    {
        get
        {
            lock (_lock) return _history.Find(WorkingHeight) is not null && _newest!.Height == WorkingHeight ? _newest : null;
        }
    }

    /// <summary>Returns whether phases of a height are accepted. With fast blocks, phases can arrive before their parent block.</summary>
    public bool IsInWindow(uint height) => PhaseWindow.Contains(
        height, context.Tip.Height, context.Tip.HeaderHeight, context.Network.Heights(PhaseWindow.Depth), context.Network.Heights(1));

    /// <summary>Returns all cached merges.</summary>
    public HeldMerge[] All()
    {
        lock (_lock) return _history.All();
    }

    /// <summary>
    /// Caches what the node shares of a merge, with a coherence that peers accept even if rounding has put it above 1: the phases of its own miners or, if none contributes, the merge itself. A relayed merge is older than the
    /// phases in it, and old phases hold a miner back.
    /// </summary>
    public void Take(MergedPhases merged)
    {
        var shared = merged.Own ?? merged;
        lock (_lock)
        {
            _history.Put(new HeldMerge((uint)shared.Height, shared.Contributors, Math.Clamp(shared.Coherence, 0, 1), shared.Phases) { IsOwn = merged.Own is not null });
            _newest = merged;
        }
    }

    /// <summary>Returns the merge of a height; null if there is none. Never fails: if the grain cannot be reached, the cached merge is returned.</summary>
    public async Task<HeldMerge?> Find(uint height)
    {
        if (FindCached(height, Fresh) is { } fresh) return fresh;
        if (!IsInWindow(height)) return FindCached(height, PhaseHistory.Ttl);
        if (_pulls.Find(height) is not null || MayPull(height)) await _pulls.Run(height, () => TryPull(height));
        return FindCached(height, PhaseHistory.Ttl);
    }

    public HeldMerge? FindCached(uint height, TimeSpan age)
    {
        lock (_lock) return _history.Find(height, age);
    }

    private bool MayPull(uint height)
    {
        lock (_lock) return height == WorkingHeight || _others.TryTake();
    }

    /// <summary>Reads a merge from its grain. If the grain has none, a merge that was cached before the call is removed.</summary>
    private async Task<bool> TryPull(uint height)
    {
        var begun = context.Time.GetTimestamp();
        try
        {
            var merged = await context.Grains.GetGrain<IPhaseHeightGrain>(height).GetMerged();
            using var locked = _lock.EnterScope();
            if (merged is not null) Take(merged);
            else if (_history.Find(height, context.Time.GetElapsedTime(begun)) is null) _history.Remove(height);
            return true;
        }
        catch (Exception exception)
        {
            if (_logFailed.TryTake()) context.Log.PhasesUnavailable(exception, height);
            return false;
        }
    }
}
