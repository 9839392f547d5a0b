using BloomCoin.Abstractions;

namespace BloomCoin.Peering.Outbound;

/// <summary>How far a gateway has come with its configured peers and seeds. A sealer that may have forgotten waits for each one.</summary>
public sealed record PeerReach(IReadOnlyList<DialTarget> Configured, IReadOnlyList<DialTarget> Seeds)
{
    /// <inheritdoc cref="GatewayPeers.IsDialling"/>
    public bool IsDialling => All.Any(target => target is { Connection: null, WasTried: false });

    private IEnumerable<DialTarget> All => Configured.Concat(Seeds);

    /// <summary>Completes a report of the gateway's peers.</summary>
    public GatewayPeers AddTo(GatewayPeers report) => report with
    {
        IsDialling = IsDialling,
        MissesPeers = All.Any(target => target.Connection is null),
        HasConfiguredPeers = Configured.All(target => target is not { Connection: null, HasFailed: true }),
        Dialled =
        [
            .. from target in All
               let peer = Array.Find(report.Peers, peer => peer.Connection == target.Connection)
                   ?? Array.Find(report.Peers, peer => peer.Node is not null && peer.Node == target.Node)
               select new DialledPeer(target.Address, peer?.Name)
               {
                   Connection = peer?.Connection,
                   IsConfigured = Configured.Any(configured => configured.Address == target.Address),
               },
        ],
    };
}

/// <summary>A configured peer or a seed.</summary>
/// <param name="Address">Its host and port, as configured.</param>
/// <param name="Connection">The established connection to that address; null while there is none.</param>
/// <param name="WasTried">Whether it was dialled for long enough to count as absent.</param>
public sealed record DialTarget(string Address, Guid? Connection, bool WasTried)
{
    /// <summary>The connection's <see cref="SyncPeer.Node"/>. A report has only some of the connections to one node.</summary>
    public string? Node { get; init; }

    /// <summary>Whether the last dial has failed, or its connection has ended.</summary>
    public bool HasFailed { get; init; }
}
