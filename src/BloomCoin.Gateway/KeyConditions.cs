using BloomCoin.Chain;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;

namespace BloomCoin.Gateway;

/// <summary>Tells the operator that this node is not admitted to a private network, and that a sealer's key is on two nodes.</summary>
internal sealed class KeyConditions(
    GatewayContext context, SessionRegistry sessions, Admission admission, SessionHost host, CredentialRenewal renewal,
    SiloConditions conditions)
{
    /// <summary>
    /// How long two nodes with one key must both answer. After a restart, the old connection can seem open, but is silent.
    /// </summary>
    public static readonly TimeSpan Overlap = TimeSpan.FromSeconds(20);

    /// <summary>The silence after which such a node gets a PING, and that after which it does not count.</summary>
    private static readonly TimeSpan PingAfter = TimeSpan.FromSeconds(5), Silent = TimeSpan.FromSeconds(15);

    /// <summary>How long a refusal counts: longer than the longest pause between two dials of an address.</summary>
    private static readonly TimeSpan RefusalCounts = TimeSpan.FromMinutes(5);

    /// <summary>The timestamp at which the cluster last had a peer; 0 if it never had one.</summary>
    private long _connected;

    /// <summary>Updates the conditions. Called once a second.</summary>
    public void Beat()
    {
        var keys = context.Membership.Keys;
        if (keys.IsEmpty) return;
        if (admission.Others > 0 || sessions.AllEstablished.Any()) _connected = context.Time.GetTimestamp();
        conditions.Report(ConditionKind.NotAdmitted, keys.IsPrivate && renewal.IsAnswered ? DescribeRefusal(keys) : null);
        conditions.ReportFromPeers(ConditionKind.SealerKeyTwice, DescribeKeyOnTwoNodes(keys));
    }

    private string? DescribeRefusal(NetworkKeys keys)
    {
        var add = context.Network.Definition is { HasVotes: true }
            ? "who add it with bloom network propose --add-member"
            : "who add it with bloom network change --add-member and give the new file to all";
        if (context.Membership.Credential?.Key is not { } key)
        {
            return "the network is private, and this node has no key: make one with bloom keygen, name its file in Bloom:NodeKeyFile, "
                + $"and send the address that it prints to the others, {add}";
        }

        var remedy = $"send this node's key {key} to the others, {add}";
        if (keys.RoleOf(key) == KeyRole.Stranger) return $"the network is private, and this node is no member: {remedy}";
        var isRefused = host.LastRefused > _connected && context.Time.GetElapsedTime(host.LastRefused) < RefusalCounts;
        return isRefused ? $"the other nodes of the private network refuse this one: {remedy}. If they have it, compare the clocks" : null;
    }

    /// <summary>Also decides whether this node's sealer must stop, because it is the later one of the two.</summary>
    private string? DescribeKeyOnTwoNodes(NetworkKeys keys)
    {
        var own = context.Membership.Credential?.Key;
        string? text = null;
        var mustYield = false;
        foreach (var same in sessions.KnownEstablished.Where(session => session.Trust.Role == KeyRole.Sealer)
            .GroupBy(session => session.Trust.Key))
        {
            // A connection to this node itself is never established, so one peer with its key is already the second node.
            var needed = same.Key == own ? 1 : 2;
            if (CountNodes(same) < needed || keys.RoleOf(same.Key) != KeyRole.Sealer) continue;
            foreach (var session in same.Where(session => session.Connection.Silence >= PingAfter)) session.Keepalive.Ping();
            if (CountNodes(same.Where(KeepsAnswering)) < needed) continue;
            mustYield |= same.Key == own && same.Where(KeepsAnswering)
                .Any(session => NodeNonce.MustYield(context.Nonce, session.Peer!.Nonce, context.Time.GetUtcNow()));
            text = same.Key == own
                ? $"Another node is connected with this node's key {own}. Stop one of the two: a sealer's key belongs to one node"
                : text ?? $"Two nodes are connected with the key of the sealer {same.Key}. Ask its owner to stop one of them";
        }

        (var wasShared, context.IsKeyShared) = (context.IsKeyShared, mustYield);
        if (mustYield != wasShared) sessions.SignalChange();
        return text;
    }

    private bool KeepsAnswering(PeerSession session) =>
        context.Time.GetElapsedTime(session.EstablishedAt!.Value) >= Overlap && session.Connection.Silence < Silent;

    private static int CountNodes(IEnumerable<PeerSession> connections) => connections.DistinctBy(session => session.Peer!.Nonce).Count();
}
