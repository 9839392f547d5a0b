using BloomCoin.Abstractions;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Admission;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Listening;

/// <summary>Disconnects strangers, slowly and at random, while a gateway that has joined the cluster has far fewer peers.</summary>
internal sealed class PeerShedding(GatewayContext context, SessionRegistry sessions, Admission admission, IOptions<GatewayOptions> options)
{
    private readonly Lock _lock = new();
    private readonly GatewayBalance _balance = new(context.Time);

    public void Apply(ClusterView view)
    {
        if (!options.Value.Balance || view.FewestConnections is not { } fewest) return;
        int count;
        lock (_lock) count = _balance.CountToShed(view.Gateways, admission.Connections, view.OtherConnections, fewest);
        if (count == 0) return;

        PeerSession[] strangers = [.. sessions.AllEstablished.Where(IsIdleStranger)];
        new Random(context.Random.Next()).Shuffle(strangers);
        foreach (var stranger in strangers.Take(count))
            stranger.Connection.Close(DisconnectReason.Rebalanced, "another gateway of this node has far fewer peers");
    }

    private static bool IsIdleStranger(PeerSession session) => SessionRegistry.IsAnonymous(session) && session.IsSettled;
}
