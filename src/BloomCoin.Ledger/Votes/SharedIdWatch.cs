using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Votes;

/// <summary>Finds node IDs that several running nodes prove, as after a physical copy of a database (spec/finality 4.3).</summary>
/// <remarks>
/// The gateways of one node share a nonce. A restarted node has a new nonce, but its old connection is silent. So two nonces are two nodes
/// only if both still send after <see cref="Overlap"/>. Not thread-safe.
/// </remarks>
internal sealed class SharedIdWatch(TimeProvider time)
{
    /// <summary>Outlasts delayed packets, and the seconds in which the gateways of a cluster agree on a new nonce.</summary>
    public static readonly TimeSpan Overlap = TimeSpan.FromSeconds(10);

    private Dictionary<Hash256, Suspicion> _suspicions = [];

    /// <summary>Takes the present connections, and returns the IDs that are shared now.</summary>
    public IReadOnlyList<SharedId> Observe(IReadOnlyList<ConnectedNode> connections, Hash256? own)
    {
        var byId = connections.Where(one => one is { Id: not null, Nonce: not 0 }).ToLookup(one => one.Id!.Value);
        _suspicions = byId.Where(same => same.DistinctBy(one => one.Nonce).Count() > 1).ToDictionary(same => same.Key, Follow);
        return
        [
            .. from same in byId
               let isOwn = same.Key == own   // a connection to this node itself is never established
               let running = same.Where(one => isOwn || HasSent(one)).DistinctBy(one => one.Nonce).OrderBy(one => one.Nonce).ToList()
               where running.Count > (isOwn ? 0 : 1)
               orderby isOwn descending, same.Key
               select new SharedId(same.Key, running, isOwn),
        ];
    }

    private Suspicion Follow(IGrouping<Hash256, ConnectedNode> same)
    {
        var nonces = same.Select(one => one.Nonce).ToHashSet();
        if (_suspicions.GetValueOrDefault(same.Key) is not { } known || !known.Nonces.IsSupersetOf(nonces))
            return new Suspicion(nonces, time.GetTimestamp(), null);
        return known.Counts is null && time.GetElapsedTime(known.Since) >= Overlap
            ? known with { Counts = [.. same.Select(one => (one.Endpoint, one.BytesReceived))] }
            : known;
    }

    private bool HasSent(ConnectedNode connection) =>
        _suspicions.GetValueOrDefault(connection.Id!.Value)?.Counts?.Contains((connection.Endpoint, connection.BytesReceived)) == false;

    /// <param name="Nonces">The nonces with which the ID is connected.</param>
    /// <param name="Since">The timestamp at which the last of them came.</param>
    /// <param name="Counts">What each connection had sent when the overlap was over; null until then.</param>
    private sealed record Suspicion(HashSet<ulong> Nonces, long Since, HashSet<(string?, long)>? Counts);
}

/// <summary>A node ID that several running nodes have.</summary>
/// <param name="Id">The ID.</param>
/// <param name="Peers">One connection of each peer with that ID, in the order of their starts.</param>
/// <param name="IsOwn">Whether this node has the ID too.</param>
internal sealed record SharedId(Hash256 Id, IReadOnlyList<ConnectedNode> Peers, bool IsOwn);
