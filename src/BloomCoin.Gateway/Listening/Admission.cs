using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Admission;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Listening;

/// <summary>
/// Decides which connections this gateway accepts, and which one it evicts when the limit is reached. Only this class counts connections, inbound
/// and outbound.
/// </summary>
/// <remarks>
/// If a network has used up its share, a new inbound connection from it is refused, because the existing connections have proved useful. A new
/// outbound connection was chosen by this node, so the least useful inbound connection of the network is evicted instead.
/// On a network with keys, a connection without a place waits in a lobby for the time of its handshake, because it may be a sealer or a
/// member. On a private network all connections begin there, so strangers never take a place. One lock guards everything. It is held for a
/// few look-ups, or for a choice among at most <see cref="Sample"/> connections.
/// </remarks>
internal sealed class Admission(GatewayContext context, IOptions<GatewayOptions> options, BanView bans)
{
    /// <summary>
    /// The number of connections considered for eviction; a random sample if there are more. The best connections of all are also among the best
    /// of every sample, and the largest network is the largest in nearly every sample.
    /// </summary>
    public const int Sample = 128;

    /// <summary>The number of connections up to which round trips cannot affect an eviction and need no PING.</summary>
    private const int Few = Eviction.ProtectedNetworks + Eviction.ProtectedByRoundTrip + Eviction.ProtectedByTransaction + Eviction.ProtectedByBlock;

    /// <summary>The number of changes that is worth an early report to the other gateways; a sixteenth of all connections if that is more.</summary>
    private const int ManyChanges = 4;

    private readonly Lock _lock = new();
    private readonly PendingHandshakes _pending = new();
    private readonly NetworkShares _shares = new(context.Network.Definition is null ? 0 : NetworkShares.GuaranteedWhenSealed);
    private readonly List<ConnectionSlot> _inbound = [];

    /// <summary>Pending handshakes without a place. A further one displaces the oldest, so silent ones cannot block the lobby.</summary>
    private readonly List<ConnectionSlot> _lobby = [];
    private readonly EvictionCandidate[] _candidates = new EvictionCandidate[Sample];
    private readonly ulong _key = (ulong)context.Random.NextInt64();
    private readonly int _maxConnections = options.Value.MaxConnections;
    private long _number, _evicted;
    private int _changes;

    private delegate long? Choice(Span<EvictionCandidate> candidates);

    /// <summary>The number of inbound connections evicted for others.</summary>
    public long Evicted => Interlocked.Read(ref _evicted);

    /// <summary>The number of refused inbound connections, by reason.</summary>
    public KindCounts<AdmissionRefusal> Refusals { get; } = new("reason");

    /// <summary>The addresses that are refused again and again.</summary>
    public LastingRefusals Lasting { get; } = new(context.Time);

    /// <summary>The number of connections, inbound and outbound.</summary>
    public int Connections
    {
        get
        {
            lock (_lock) return _shares.Own;
        }
    }

    /// <summary>The number of pending inbound handshakes.</summary>
    public int Handshakes
    {
        get
        {
            lock (_lock) return _pending.Count;
        }
    }

    /// <summary>The number of connections of the cluster's other gateways, as last reported.</summary>
    public int Others
    {
        get
        {
            lock (_lock) return _shares.Others;
        }
    }

    /// <summary>True if the number of connections has changed so much that the gateway should report it before the next regular report.</summary>
    public bool HasChanged
    {
        get
        {
            lock (_lock) return _changes >= Math.Max(ManyChanges, _shares.Own / 16);
        }
    }

    /// <summary>Names an address that is refused again and again, if an operator must act; otherwise null.</summary>
    public string? DescribeLastingRefusals() => Lasting.Describe(() =>
    {
        lock (_lock) return [.. _inbound.Select(slot => slot.Remote.Address)];
    });

    /// <summary>Admits an inbound connection, perhaps only to the lobby; returns null if it is refused.</summary>
    public ConnectionSlot? Admit(IPEndPoint remote)
    {
        var (network, account, keys) = (NetworkOf(remote.Address), PeerAddress.AccountOf(remote.Address), context.Membership.Keys);
        var (isBanned, mayProve) = (bans.IsBanned(account), !keys.IsEmpty && !bans.IsBannedManually(account));
        ConnectionSlot? slot = null, victim = null, displaced = null;
        AdmissionRefusal? refusal;
        lock (_lock)
        {
            refusal = keys.IsPrivate ? JudgeHandshake(network, isBanned) : Judge(network, isBanned, out victim);
            if (victim is { IsPending: true } && !keys.IsEmpty) displaced = MoveToLobby(victim);
            else if (victim is not null) Release(victim);

            if (refusal is null && !keys.IsPrivate)
            {
                slot = Take(remote, network, outbound: false);
            }
            else if (mayProve && _pending.Admits(network))
            {
                slot = new ConnectionSlot(this, ++_number, remote, network, outbound: false) { IsPending = true, Refusal = refusal };
                _pending.Begin(network);
                displaced = EnterLobby(slot);
            }
        }

        if (slot is null) Refuse(remote, refusal!.Value);
        displaced?.Session?.Connection.Close(DisconnectReason.Evicted, "too many connections have not proved a key yet");
        if (victim is not null) Evict(victim);
        return slot;
    }

    /// <summary>
    /// Gives a peer that has proved a key of the network a place that counts for no network and is never evicted (spec/members 3). If all
    /// places are taken, it evicts a stranger, or exceeds the limit.
    /// </summary>
    public void Promote(ConnectionSlot slot, Hash256 key)
    {
        ConnectionSlot? victim = null, oldest = null;
        lock (_lock)
        {
            if (slot.IsFree) return;
            var wasInLobby = _lobby.Remove(slot);
            EndHandshake(slot);
            if (!wasInLobby) Vacate(slot);
            (slot.Network, slot.Key, slot.Refusal) = (NetworkGroup.None, key, null);
            if (!slot.Outbound && _inbound.Where(other => other.Key == key).ToList() is { Count: >= Bounds.ConnectionsPerKey } same)
                Release(oldest = same.MinBy(other => other.Number)!);
            if (wasInLobby && _inbound.Count >= _maxConnections && (victim = ChooseVictim()) is not null) Release(victim);
            Occupy(slot);
        }

        oldest?.Session?.Connection.Close(DisconnectReason.Evicted, $"its key has {Bounds.ConnectionsPerKey} newer connections");
        if (victim is not null) Evict(victim);
    }

    /// <summary>
    /// Admits a connection that this node opened. It is never refused: the search for peers calls <see cref="MayDial"/> first, and configured
    /// peers are the operator's choice.
    /// </summary>
    public ConnectionSlot Dialled(IPEndPoint remote)
    {
        var network = NetworkOf(remote.Address);
        ConnectionSlot? victim = null;
        ConnectionSlot slot;
        lock (_lock)
        {
            if (!_shares.Admits(network, takesPlace: false)) victim = ReleaseLeastUseful(network);
            slot = Take(remote, network, outbound: true);
        }

        victim?.Session!.Connection.Close(DisconnectReason.OverNetworkShare, "replaced by an outbound connection to its network");
        return slot;
    }

    /// <summary>Returns whether a new outbound connection keeps its network within its share, possibly by evicting an inbound connection of that network.</summary>
    public bool MayDial(IPAddress address)
    {
        var network = NetworkOf(address);
        lock (_lock) return _shares.Admits(network, takesPlace: false) || _inbound.Exists(slot => slot.Network == network && slot.Session is not null);
    }

    /// <summary>Records that the handshake of a connection is complete.</summary>
    public void Establish(ConnectionSlot slot)
    {
        lock (_lock) EndHandshake(slot);
    }

    /// <summary>Records that a connection has ended.</summary>
    public void Free(ConnectionSlot slot)
    {
        lock (_lock) Release(slot);
    }

    /// <summary>
    /// While more than three quarters of the places are taken, measures the round trips that are still unknown: an eviction may need them soon.
    /// Called once a second.
    /// </summary>
    public void Beat()
    {
        ConnectionSlot[] slots;
        lock (_lock)
        {
            if (_inbound.Count <= Few || _inbound.Count <= _maxConnections / 4 * 3) return;
            slots = [.. _inbound];
        }

        foreach (var slot in slots)
        {
            if (slot.Session is { IsEstablished: true } session) session.Keepalive.Probe();
        }
    }

    /// <summary>Returns the report to the other gateways: the number of connections, in all and for each network with at least 1 % of them.</summary>
    public (int Connections, KeyValuePair<ulong, int>[] Networks) Report()
    {
        lock (_lock)
        {
            _changes = 0;
            return (_shares.Own, [.. _shares.Told]);
        }
    }

    /// <summary>Updates the connections of the other gateways.</summary>
    public void Learn(int connections, IReadOnlyDictionary<ulong, int> networks)
    {
        lock (_lock) _shares.Learn(connections, networks);
    }

    /// <summary>
    /// Closes inbound connections of a network that exceeds its share in the cluster, the least useful first. Outbound connections are kept,
    /// because this node chose them.
    /// </summary>
    public void Drop(ulong network, int count)
    {
        for (var dropped = 0; dropped < count; dropped++)
        {
            ConnectionSlot? victim;
            lock (_lock) victim = ReleaseLeastUseful(network);
            if (victim is null) return;
            victim.Session!.Connection.Close(DisconnectReason.OverNetworkShare, "its network has more than a quarter of all connections");
        }
    }

    private ulong NetworkOf(IPAddress address) => NetworkGroup.Of(address, context.Trusted);

    private void Refuse(IPEndPoint remote, AdmissionRefusal reason)
    {
        Count(remote, reason);
        context.Log.Refused(remote, reason);
    }

    private void Count(IPEndPoint remote, AdmissionRefusal reason)
    {
        Refusals.Add(reason);
        Lasting.Add(remote.Address, reason, isByOperator: bans.IsBannedManually(PeerAddress.AccountOf(remote.Address)));
    }

    /// <summary>Closes a connection that has lost its place. One that was moved to the lobby may still prove a key.</summary>
    private void Evict(ConnectionSlot victim)
    {
        Interlocked.Increment(ref _evicted);
        var cause = new CloseCause(DisconnectReason.Evicted, "all places are taken, and it was the least useful connection");
        if (victim.IsFree) victim.Session!.Connection.Close(cause.Reason, cause.Detail);
        else victim.Session!.Trust.RefuseStranger(cause);
    }

    private AdmissionRefusal? JudgeHandshake(ulong network, bool isBanned) =>
        isBanned ? AdmissionRefusal.Banned : _pending.Admits(network) ? null : AdmissionRefusal.PendingHandshakes;

    private AdmissionRefusal? Judge(ulong network, bool isBanned, out ConnectionSlot? victim)
    {
        victim = null;
        if (JudgeHandshake(network, isBanned) is { } refusal) return refusal;
        var isFull = _inbound.Count >= _maxConnections;
        if (!_shares.Admits(network, takesPlace: isFull)) return AdmissionRefusal.NetworkShare;
        if (!isFull) return null;
        victim = ChooseVictim();
        return victim is null ? AdmissionRefusal.Full : null;
    }

    private ConnectionSlot Take(IPEndPoint remote, ulong network, bool outbound)
    {
        var slot = new ConnectionSlot(this, ++_number, remote, network, outbound) { IsPending = !outbound };
        if (!outbound) _pending.Begin(network);
        Occupy(slot);
        return slot;
    }

    private void Occupy(ConnectionSlot slot)
    {
        _shares.Add(slot.Network);
        _changes++;
        if (slot.Outbound) return;
        slot.Index = _inbound.Count;
        _inbound.Add(slot);
    }

    /// <summary>Adds a connection to the lobby, and returns the one that it displaces; null if there was room.</summary>
    private ConnectionSlot? EnterLobby(ConnectionSlot slot)
    {
        var oldest = _lobby.Count >= Bounds.Lobby ? _lobby[0] : null;
        if (oldest is not null) Release(oldest);
        _lobby.Add(slot);
        return oldest;
    }

    /// <summary>
    /// Evicts a pending handshake without closing it. A flood would otherwise evict each sealer before it can show its key.
    /// </summary>
    private ConnectionSlot? MoveToLobby(ConnectionSlot slot)
    {
        Vacate(slot);
        return EnterLobby(slot);
    }

    /// <summary>Releases a slot once: an evicted connection is released again when its session ends.</summary>
    private void Release(ConnectionSlot slot)
    {
        if (slot.IsFree) return;
        slot.IsFree = true;
        EndHandshake(slot);
        if (slot.Refusal is { } reason) Count(slot.Remote, reason);
        if (!_lobby.Remove(slot)) Vacate(slot);
    }

    private void Vacate(ConnectionSlot slot)
    {
        _shares.Remove(slot.Network);
        _changes++;
        if (slot.Outbound) return;
        var last = _inbound[^1];
        (_inbound[slot.Index], last.Index) = (last, slot.Index);
        _inbound.RemoveAt(_inbound.Count - 1);
    }

    private void EndHandshake(ConnectionSlot slot)
    {
        if (slot.IsPending) _pending.End(slot.Network);
        slot.IsPending = false;
    }

    /// <summary>Returns the inbound connection to evict; null if all are protected.</summary>
    private ConnectionSlot? ChooseVictim()
    {
        var count = Math.Min(_inbound.Count, Sample);
        if (count < _inbound.Count) Shuffle(count);
        return Choose(_inbound.Take(count), candidates => Eviction.Choose(candidates, _key));
    }

    /// <summary>Releases the slot of a network's least useful inbound connection and returns it; null if there is none.</summary>
    private ConnectionSlot? ReleaseLeastUseful(ulong network)
    {
        var victim = Choose(_inbound.Where(slot => slot.Network == network).Take(Sample), candidates => Eviction.LeastUseful(candidates));
        if (victim is not null) Release(victim);
        return victim;
    }

    private ConnectionSlot? Choose(IEnumerable<ConnectionSlot> slots, Choice choice)
    {
        var count = 0;
        foreach (var slot in slots.Where(slot => slot.Session is not null)) _candidates[count++] = slot.Candidate;
        return choice(_candidates.AsSpan(0, count)) is { } number ? _inbound.Find(slot => slot.Number == number) : null;
    }

    /// <summary>
    /// Moves a random sample to the front of the list. Draws one seed from the secure generator instead of each index, because a flood causes
    /// this for every connection.
    /// </summary>
    private void Shuffle(int count)
    {
        var places = new Random(context.Random.Next());
        for (var index = 0; index < count; index++) Swap(index, places.Next(index, _inbound.Count));
    }

    private void Swap(int one, int other)
    {
        (_inbound[one], _inbound[other]) = (_inbound[other], _inbound[one]);
        (_inbound[one].Index, _inbound[other].Index) = (one, other);
    }
}

/// <summary>
/// The place of one connection among those of its gateway, held until the connection ends or is evicted. <see cref="Admission"/> sets its
/// properties under its lock.
/// </summary>
/// <param name="admission">The owner.</param>
/// <param name="number">A number higher than that of every earlier connection.</param>
/// <param name="remote">The peer.</param>
/// <param name="network">The network that the connection counts for.</param>
/// <param name="outbound">True if this node opened the connection.</param>
internal sealed class ConnectionSlot(Admission admission, long number, IPEndPoint remote, ulong network, bool outbound) : IDisposable
{
    public long Number => number;

    /// <summary>The peer. Behind a trusted proxy, this is not the address of the socket.</summary>
    public IPEndPoint Remote => remote;

    /// <summary>The network that it counts for; none once it has a <see cref="Key"/>.</summary>
    public ulong Network { get; set; } = network;

    /// <summary>The key of the network that the peer has proved; null for any other peer.</summary>
    public Hash256? Key { get; set; }

    /// <summary>Why the connection got no place, and ends unless it proves a key of the network; null if it has one.</summary>
    public AdmissionRefusal? Refusal { get; set; }

    public bool Outbound => outbound;

    /// <summary>The session; null until it is created.</summary>
    public PeerSession? Session { get; set; }

    /// <summary>The index in the list of inbound connections.</summary>
    public int Index { get; set; }

    /// <summary>True while an inbound handshake is pending.</summary>
    public bool IsPending { get; set; }

    /// <summary>True once the slot is released.</summary>
    public bool IsFree { get; set; }

    /// <summary>The data that an eviction considers. Requires a <see cref="Session"/>.</summary>
    public EvictionCandidate Candidate => new(
        number, Network, Session!.Keepalive.BestRoundTrip, Session.Merits.LastBlock, Session.Merits.LastTransaction);

    /// <summary>Records that the handshake is complete.</summary>
    public void Establish() => admission.Establish(this);

    /// <summary>Records that the peer has proved a key of the network.</summary>
    public void Promote(PeerSession session) => admission.Promote(this, session.Trust.Key!.Value);

    public void Dispose() => admission.Free(this);
}
