using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Gateway;

/// <summary>Tells the operator that this node is not admitted, that a sealer's key is on two nodes, and which keys misbehave.</summary>
internal sealed class KeyConditions(
    GatewayContext context, SessionRegistry sessions, Admission admission, SessionHost host, CredentialRenewal renewal,
    TransactionRelay transactions, SiloConditions conditions, TlsSupport tls)
{
    /// <summary>The silence after which a node with a duplicate key gets a PING, and that after which it does not count.</summary>
    private static readonly TimeSpan PingAfter = TimeSpan.FromSeconds(5), Silent = TimeSpan.FromSeconds(15);

    /// <summary>How long a refusal counts: longer than the longest pause between two dials of an address.</summary>
    private static readonly TimeSpan RefusalCounts = TimeSpan.FromMinutes(5);

    /// <summary>The timestamp at which the cluster last had a peer; 0 if it never had one.</summary>
    private long _connected;

    /// <summary>The timestamp of the first of the refusals that still count; null if none does.</summary>
    private long? _refusedSince;

    /// <summary>Updates the conditions. Called once a second.</summary>
    public void Beat()
    {
        var keys = context.Membership.Keys;
        if (keys.IsEmpty) return;
        if (admission.Others > 0 || sessions.AllEstablished.Any()) _connected = context.Time.GetTimestamp();
        conditions.Report(ConditionKind.NotAdmitted, keys.IsPrivate ? DescribeRefusal(keys) : null);
        if (conditions.IsNodeSlow) transactions.Undelivered.Forget();   // it may have asked too late
        conditions.Report(ConditionKind.PaymentsWithheld, DescribeWithholding(transactions.Undelivered.FindWithholding()));
        var duplicate = FindDuplicate(keys);
        conditions.ReportFromPeers(ConditionKind.SealerKeyTwice, duplicate is null ? null : Describe(duplicate));
        (var wasShared, context.Sealer.IsKeyShared) = (context.Sealer.IsKeyShared, duplicate?.MustYield == true);
        if (context.Sealer.IsKeyShared != wasShared) sessions.SignalChange();
    }

    private string? DescribeRefusal(NetworkKeys keys)
    {
        if (!tls.IsOffered) return tls.FindFault(context.Network.Definition);   // the network has become private since the start
        if (!renewal.IsAnswered) return null;
        var add = context.Network.Definition is { HasVotes: true }
            ? "who add it with bloom network propose --add-member"
            : "who add it with bloom network change --add-member and give the new file to all";
        if (context.Membership.Credential?.Key is not { } key)
        {
            return "the network is private, and this node has no key: make one with bloom keygen, name its file in Bloom:NodeKeyFile, "
                + $"and send the address that it prints to the others, {add}";
        }

        var remedy = $"send this node's key {key} to the others, {add}";
        if (keys.RoleOf(key) == KeyRole.Stranger)
        {
            return $"the network is private, and this node is no member: {remedy}. If they have added it, this node's definition is too "
                + "old: ask them for the output of bloom network export";
        }

        // A peer that is still starting closes a connection in the same way as one that refuses the key.
        var last = host.LastRefused;
        _refusedSince = last > _connected && context.Time.GetElapsedTime(last) < RefusalCounts ? _refusedSince ?? last : null;
        if (_refusedSince is not { } first || context.Time.GetElapsedTime(first, last) < PeerConditions.MissingTimeout) return null;
        return "the other nodes of the private network keep closing this node's connections, although its definition lists its key. "
            + "Check that they have finished starting, compare the clocks, and compare the definitions (bloom network export)"
            + (keys.RoleOf(key) == KeyRole.Sealer ? "" : $". If theirs lacks the key, {remedy}");
    }

    private static string? DescribeWithholding(IReadOnlyList<Hash256> keys) => keys switch
    {
        [] => null,
        [var key] => $"The key {key} keeps announcing payments that it does not deliver. Ask its owner to check that node",
        _ => $"These keys keep announcing payments that they do not deliver, so ask their owners to check them: {string.Join(", ", keys)}",
    };

    private static string Describe(DuplicateKey duplicate) => duplicate.IsOwn
        ? $"Another node is connected with this node's key {duplicate.Key}. Stop one of the two: a sealer's key belongs to one node"
        : $"Two nodes are connected with the key of the sealer {duplicate.Key}. Ask its owner to stop one of them";

    /// <summary>Pings the nodes that seem to share a key, and returns the first key whose nodes keep answering; null if none do.</summary>
    private DuplicateKey? FindDuplicate(NetworkKeys keys)
    {
        var sealers = sessions.KnownEstablished
            .Where(session => session.Rank == PeerRank.Sealer && keys.RoleOf(session.Trust.Key) == KeyRole.Sealer).ToList();
        var suspects = Find(sealers).SelectMany(duplicate => sealers.Where(session => session.Trust.Key == duplicate.Key)).ToList();
        foreach (var session in suspects.Where(session => session.Connection.Silence >= PingAfter)) session.Keepalive.Ping();
        return Find(suspects.Where(KeepsAnswering)).FirstOrDefault();

        IEnumerable<DuplicateKey> Find(IEnumerable<PeerSession> some) => DuplicateKey.Find(
            some.Select(session => (session.Trust.Key!.Value, session.Peer!.Nonce)), context.Membership.Credential?.Key, context.Nonce,
            context.Time.GetUtcNow());
    }

    private bool KeepsAnswering(PeerSession session) =>
        context.Time.GetElapsedTime(session.EstablishedAt!.Value) >= DuplicateKey.Overlap && session.Connection.Silence < Silent;
}
