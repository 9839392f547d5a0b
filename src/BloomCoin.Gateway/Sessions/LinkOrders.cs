using System.Net;
using BloomCoin.Abstractions;

namespace BloomCoin.Gateway.Sessions;

/// <summary>Says which sealers this gateway leaves to other links of its node, by the directory's last plan. Thread-safe.</summary>
/// <remarks>In doubt, the gateway dials: while it has no recent plan, and while a sealer that does not vote seeks its peers.</remarks>
internal sealed class LinkOrders(TimeProvider time)
{
    /// <summary>How long a plan counts, and how long a sealer's search suspends it.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LinkPlan? _plan;
    private long _plannedAt;
    private long? _soughtAt;

    /// <summary>Completes at the next plan or search, but not when either of them expires.</summary>
    public Task Changed
    {
        get
        {
            lock (_lock) return _changed.Task;
        }
    }

    /// <inheritdoc cref="LinkPlan.Surplus"/>
    public IReadOnlyList<Guid> Surplus => Current?.Surplus ?? [];

    /// <inheritdoc cref="LinkPlan.Wanted"/>
    public IReadOnlyList<IPEndPoint> Wanted => Current?.Wanted ?? [];

    private LinkPlan? Current
    {
        get
        {
            lock (_lock) return IsRecent(_plannedAt) && !IsRecent(_soughtAt) ? _plan : null;
        }
    }

    /// <summary>Returns whether a configured peer has enough links without this gateway.</summary>
    public bool CoversTarget(string target) => Current?.CoveredTargets.Contains(target, StringComparer.Ordinal) == true;

    /// <summary>Returns whether a node has enough links without another one of this gateway.</summary>
    public bool CoversNode(string node) => Current?.CoveredNodes.Contains(node, StringComparer.Ordinal) == true;

    public void Follow(LinkPlan? plan) => Change(() => (_plan, _plannedAt) = (plan, time.GetTimestamp()));

    /// <summary>Lets the gateway dial every sealer, because the sealer of this node needs a report of each configured peer.</summary>
    public void Suspend() => Change(() => _soughtAt = time.GetTimestamp());

    private bool IsRecent(long? timestamp) => timestamp is { } at && time.GetElapsedTime(at) < Lifetime;

    private void Change(Action change)
    {
        using var locked = _lock.EnterScope();
        change();
        _changed.SetResult();
        _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
