using System.Runtime.InteropServices;
using BloomCoin.Chain;
using BloomCoin.Peering.Relay;

namespace BloomCoin.Peering.Transactions;

/// <summary>
/// Decides which new transactions are announced to which peer, in inventories (spec/wire-protocol 5.5). It does not depend on sockets, so the gateway and the
/// simulation use the same code.
/// </summary>
/// <remarks>
/// All peers share one list of announcements, and each peer has a position in it. Nothing is copied for a peer that cannot take it now.
/// That peer gets the rest later, in fewer messages, and without what blocks have taken meanwhile. Peers are served by rank, and in turn
/// within a rank. Thread-safe, except where a method says otherwise.
/// </remarks>
/// <param name="maxBehind">The length of the list. A peer that is further behind misses the oldest announcements.</param>
/// <param name="budget">The budget of strangers.</param>
/// <param name="time">The clock.</param>
public sealed class TransactionSpread(int maxBehind, AnnouncementBudget budget, TimeProvider time)
{
    /// <summary>How long an announcement is kept for strangers that request no transactions.</summary>
    public static readonly TimeSpan KeptForListeners = TimeSpan.FromSeconds(30);

    /// <summary>How long a stranger goes before the listeners after its last request.</summary>
    public static readonly TimeSpan PreferredFor = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The new txids that such a stranger still gets first when that time is over. A full node requests them and so keeps its place, while
    /// thousands that have stopped fetching cost little. Repeated txids do not count, because a full node has no reason to request them.
    /// </summary>
    public const int ProbeLength = 16;

    // Other threads leave their changes here, and so never wait for a round over thousands of peers.
    private readonly Lock _lock = new();
    private readonly Queue<Announcement> _added = new();
    private readonly Queue<(TransactionPeer Peer, LinkedList<TransactionPeer>? Line)> _moved = new();
    private readonly HashSet<TransactionPeer> _requesters = [];
    private readonly RecentSet<Hash256> _newest = new(TransactionPeer.MaxKnown);
    private long _end, _dropped;

    /// <summary>The sealers that have delivered the newest transactions. They and their linked peers get no announcement.</summary>
    private readonly RecentMap<Hash256, Hash256> _senders = new(TransactionPeer.Window);

    /// <summary>The transactions that the next round may push, and those of the current round.</summary>
    private Dictionary<Hash256, ReadOnlyMemory<byte>> _nextPushes = [], _pushes = [];

    private readonly List<Announcement> _list = [];

    /// <summary>The inventory for the current peer, and the last one that was encoded.</summary>
    private List<Hash256> _inventory = [], _previous = [];
    private byte[] _encoded = [];

    /// <summary>The peers of each rank in the order of their turns. Strangers are listeners unless they request transactions.</summary>
    private readonly LinkedList<TransactionPeer> _sealers = [], _chosen = [], _fetchers = [], _listeners = [];

    /// <summary>The peers of the last round that were neither sealers nor strangers.</summary>
    public int ChosenPeers => _chosen.Count;

    /// <summary>The number of announcements that at least one peer may not have received.</summary>
    public int Waiting => _list.Count + _added.Count;

    /// <summary>Whether a round has announcements to send, or peers that have come or gone.</summary>
    public bool HasWork => Waiting + _moved.Count + _requesters.Count > 0;

    /// <summary>Whether the last round for all peers has left announcements for later.</summary>
    public bool IsAnyPeerBehind { get; private set; }

    /// <summary>The number of announcements that were dropped because the list was full.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>Whether the budget of the last round was too small for the strangers that fetch transactions.</summary>
    public bool IsSaturated { get; private set; }

    /// <summary>Adds new transactions to the list.</summary>
    /// <param name="txids">Txids of 32 bytes.</param>
    /// <param name="source">The connection that sent the transactions; null for one of this node's clients.</param>
    /// <param name="again">True to announce them also to peers that know them.</param>
    /// <param name="pushable">The transactions of the txids, if sealers may get them instead.</param>
    public void Add(byte[] txids, Guid? source, bool again, IReadOnlyList<ReadOnlyMemory<byte>>? pushable = null)
    {
        lock (_lock)
        {
            var batch = new Batch(source, again, time.GetTimestamp());
            foreach (var (index, id) in Hash256.Split(txids).Index())
            {
                if (!again && _newest.Contains(id)) continue;
                if (!again) _newest.Add(id);
                if (pushable is not null && _nextPushes.Count < TransactionPushes.Sent.Burst) _nextPushes[id] = pushable[index];
                _added.Enqueue(new Announcement(_end++, id, batch, !again && _senders.TryGetValue(id, out var sender) ? sender : null));
                if (_added.Count > maxBehind && _added.TryDequeue(out _)) _dropped++;
            }
        }
    }

    /// <summary>Notes that a peer has delivered a transaction, before the mempool judges it.</summary>
    /// <returns>False for a sealer's needless copy: that sealer has sent one before, or the mempool has just accepted another.</returns>
    public bool NoteSender(Hash256 txid, TransactionPeer peer)
    {
        if (peer is not { Links: not null, Key: { } sealer }) return true;
        using var locked = _lock.EnterScope();
        if (_newest.Contains(txid) || (_senders.TryGetValue(txid, out var earlier) && earlier == sealer)) return false;
        _senders.Set(txid, sealer);
        return true;
    }

    /// <summary>Notes the sealers that have delivered transactions to any gateway of this node, by txid.</summary>
    public void NoteSenders(IReadOnlyDictionary<Hash256, Hash256> senders)
    {
        using var locked = _lock.EnterScope();
        foreach (var (txid, sealer) in senders) _senders.Set(txid, sealer);
    }

    /// <summary>Begins to announce to a peer. It gets later transactions only, and can request an inventory of the earlier ones.</summary>
    public void Begin(TransactionPeer peer)
    {
        lock (_lock)
        {
            peer.AnnouncedUpTo = _end;
            _moved.Enqueue((peer, peer.Rank switch { PeerRank.Sealer => _sealers, PeerRank.Stranger => _listeners, _ => _chosen }));
        }
    }

    /// <summary>Serves a stranger before those that only listen, because it has requested transactions.</summary>
    public void Promote(TransactionPeer stranger)
    {
        lock (_lock) _requesters.Add(stranger);
    }

    /// <summary>Forgets a peer in the next round.</summary>
    public void End(TransactionPeer peer)
    {
        lock (_lock) _moved.Enqueue((peer, null));
    }

    /// <summary>Runs a round, which sends each peer as many of its announcements as it can take. Must not run concurrently.</summary>
    /// <param name="confirmed">The transactions that blocks have taken since the last round.</param>
    /// <param name="audience">The peers to serve. The others, who can be thousands, are left to a later round.</param>
    public void Announce(IReadOnlySet<Hash256>? confirmed = null, Audience audience = Audience.All)
    {
        ApplyChanges();
        if (confirmed is { Count: > 0 }) _list.RemoveAll(one => confirmed.Contains(one.Id));
        if (audience == Audience.All) IsSaturated = IsAnyPeerBehind = false;
        if (_list.Count == 0) return;

        var sealers = Serve(_sealers, 0);
        if (audience == Audience.Sealers) return;
        var chosen = Math.Min(sealers, Serve(_chosen, 0));
        if (audience == Audience.Chosen) return;
        var fetchers = Serve(_fetchers, 0);
        IsSaturated = fetchers < _list.Count && budget.IsSpent;
        var now = time.GetTimestamp();
        var fresh = _list.FindIndex(one => time.GetElapsedTime(one.Batch.Added, now) < KeptForListeners);
        var listeners = fresh < 0 ? _list.Count : Serve(_listeners, fresh);
        _list.RemoveRange(0, Math.Min(chosen, Math.Min(fetchers, listeners)));
        IsAnyPeerBehind = _list.Count > 0;
    }

    private void ApplyChanges()
    {
        lock (_lock)
        {
            _list.AddRange(_added);
            _added.Clear();
            (_pushes, _nextPushes) = (_nextPushes, _pushes);
            _nextPushes.Clear();
            var excess = Math.Max(0, _list.Count - maxBehind);
            _list.RemoveRange(0, excess);
            _dropped += excess;
            while (_moved.TryDequeue(out var move)) Move(move.Peer, move.Line);
            foreach (var peer in _requesters)
            {
                peer.LastRequest = time.GetTimestamp();
                if (peer.Place.List == _listeners) Move(peer, _fetchers);
            }

            _requesters.Clear();
        }
    }

    private static void Move(TransactionPeer peer, LinkedList<TransactionPeer>? line)
    {
        peer.Place.List?.Remove(peer.Place);
        line?.AddLast(peer.Place);
    }

    /// <summary>Gives the peers of a line a turn each. Returns the index of the first announcement that one of them may lack.</summary>
    /// <param name="line">The peers. Those that were sent something go to its end.</param>
    /// <param name="first">The index of the oldest announcement that they get.</param>
    private int Serve(LinkedList<TransactionPeer> line, int first)
    {
        var (slowest, next) = (_list.Count, line.First);
        for (var turns = line.Count; turns > 0; turns--)
        {
            (var peer, next) = (next!.Value, next.Next);
            if (IsOverBudget(peer)) return first;

            var start = Math.Max(first, IndexOf(peer.AnnouncedUpTo));
            var isProbed = line == _fetchers && time.GetElapsedTime(peer.LastRequest) >= PreferredFor;
            var (end, sentNew) = !peer.IsOpen ? (_list.Count, 0) : peer.IsCongested ? (start, 0) : Send(peer, start, isProbed);
            slowest = Math.Min(slowest, end);
            if (end == start) continue;
            peer.AnnouncedUpTo = _list[end - 1].Number + 1;
            Move(peer, isProbed && sentNew > 0 ? _listeners : line);
        }

        return slowest;
    }

    /// <summary>Sends a peer the announcements from an index on.</summary>
    /// <returns>The index of the first announcement that must wait, and how many of the sent ones were no repetitions.</returns>
    private (int End, int New) Send(TransactionPeer peer, int index, bool isProbed)
    {
        var (connection, sentNew) = (peer.Connection, 0);
        while (index < _list.Count && !IsOverBudget(peer) && peer.CountAcceptable() is > 0 and var most)
        {
            _inventory.Clear();
            for (; index < _list.Count && _inventory.Count < most && !(isProbed && sentNew == ProbeLength); index++)
            {
                var (_, id, batch, sender) = _list[index];
                if (batch.Source == connection) continue;
                if (sender is { } sealer && DirectLinks.Choose(RelayItem.Payment, [sealer], peer) == Delivery.Never) continue;
                if (!batch.Again && peer.Known.Contains(id)) continue;

                // A push would overtake the announced transactions, among which its parent can be.
                if (_inventory.Count == 0 && _pushes.TryGetValue(id, out var transaction) && peer.TryPush(transaction)) continue;
                _inventory.Add(id);
                if (!batch.Again) sentNew++;
            }

            if (_inventory.Count == 0) break;
            var txids = EncodeInventory();
            peer.AnnounceInPace(txids);
            if (peer.Rank == PeerRank.Stranger) budget.Spend(txids.Length);
            if (isProbed) break;
        }

        return (index, sentNew);
    }

    /// <summary>Returns the bytes of the current inventory. Peers that follow each other in a line mostly get the same.</summary>
    private byte[] EncodeInventory()
    {
        var txids = CollectionsMarshal.AsSpan(_inventory);
        if (txids.SequenceEqual(CollectionsMarshal.AsSpan(_previous))) return _encoded;
        (_inventory, _previous) = (_previous, _inventory);
        return _encoded = Hash256.Join(txids);
    }

    private bool IsOverBudget(TransactionPeer peer) =>
        peer.Place.List == _listeners ? budget.IsHalfSpent : peer.Place.List == _fetchers && budget.IsSpent;

    private int IndexOf(long number) =>
        CollectionsMarshal.AsSpan(_list).BinarySearch(new Position(number)) is var index && index < 0 ? ~index : index;

    private sealed record Batch(Guid? Source, bool Again, long Added);

    private readonly record struct Announcement(long Number, Hash256 Id, Batch Batch, Hash256? Sender);

    private readonly struct Position(long number) : IComparable<Announcement>
    {
        public int CompareTo(Announcement other) => number.CompareTo(other.Number);
    }
}
