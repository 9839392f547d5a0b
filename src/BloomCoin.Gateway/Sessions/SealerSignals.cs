using BloomCoin.Abstractions;
using BloomCoin.Peering.Outbound;

namespace BloomCoin.Gateway.Sessions;

/// <summary>What the parts of a gateway tell the node's sealer with each report of the peers, and what the sealer asks of them.</summary>
internal sealed class SealerSignals
{
    /// <summary>Raised while a sealer that does not vote misses a node, at most once a second.</summary>
    public event EventHandler? NodesSought;

    /// <summary>Returns how far the gateway has come with its configured peers and seeds; null before it has started.</summary>
    public Func<PeerReach>? GetReach { get; set; }

    /// <inheritdoc cref="GatewayPeers.IsBlockRequested"/>
    public Func<bool> IsBlockRequested { get; set; } = () => false;

    /// <inheritdoc cref="GatewayPeers.IsKeyShared"/>
    public bool IsKeyShared { get; set; }

    /// <inheritdoc cref="GatewayPeers.IsClockAhead"/>
    public bool IsClockAhead { get; set; }

    /// <summary>Whether most trusted peers of this gateway accept the date of its clock.</summary>
    public bool IsClockAccepted { get; set; }

    /// <summary>Whether other gateways are linked to sealers to which this one is not.</summary>
    public bool LacksSealers { get; set; }

    public void SeekNodes() => NodesSought?.Invoke(this, EventArgs.Empty);

    public GatewayPeers CreateReport(SiloAddress gateway, IEnumerable<SyncPeer> peers)
    {
        var reach = GetReach?.Invoke();   // first, so that a peer that it counts is in the list
        var report = new GatewayPeers(gateway, [.. peers])
        {
            IsKeyShared = IsKeyShared,
            IsClockAhead = IsClockAhead,
            CannotJudgeClock = LacksSealers && !IsClockAccepted,
            IsBlockRequested = IsBlockRequested(),
        };
        return reach?.AddTo(report) ?? report with { IsDialling = true, MissesPeers = true };
    }
}
