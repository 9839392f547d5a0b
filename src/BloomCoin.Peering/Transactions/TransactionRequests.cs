using BloomCoin.Chain;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Transactions;

/// <summary>
/// The transactions that peers announced and this node requests: each from one peer at a time, and from the next announcer if that one fails. It does not
/// depend on sockets or grains, so the gateway and the simulation use the same code.
/// </summary>
/// <remarks>
/// A peer fails (spec/wire-protocol 5.5) when it answers NOT_FOUND, takes too long, disconnects, or delivers a transaction that the mempool rejects. The last
/// case matters because a txid does not cover the signatures: a forgery must not suppress the valid transaction. Thread-safe.
/// </remarks>
/// <param name="findUnknown">Returns those of some txids that the mempool does not have; null if it cannot be reached.</param>
/// <param name="time">The clock.</param>
public sealed class TransactionRequests(Func<byte[], Task<byte[]?>> findUnknown, TimeProvider time)
{
    /// <summary>The most expired requests that one peer may still answer without a penalty. A node queues fewer for a peer.</summary>
    // Tests: TransactionSpreadTests, FetchingTests.
    public const int MaxOverdue = 50_000;

    /// <summary>The maximum duration of a request.</summary>
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a peer may deliver none of its requested transactions while other announcers can be asked. Hostile peers announce transactions that they do not
    /// send, and each of them costs this time.
    /// </summary>
    public static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a transaction waits for one peer, requested or not, while another announcer can be asked. A peer that announces it first
    /// could otherwise hide it behind invented ones, and deliver just enough of these.
    /// </summary>
    // Tests: TransactionRequestsTests.
    public static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<Hash256, WantedTransaction> _wanted = [];
    private readonly Shares _shares = new(Bounds.Wanted, Bounds.WantedReservedPerKey);

    /// <summary>The transactions to request from each peer, in the order of its announcements, so that parents come first.</summary>
    private readonly OrderedDictionary<TransactionPeer, LinkedList<WantedTransaction>> _unasked = [];

    /// <summary>Returns whether the mempool can take more transactions of a peer. Otherwise they wait at the peer.</summary>
    public Predicate<TransactionPeer> HasRoomFor { get; set; } = _ => true;

    /// <summary>Called for each requested transaction that a peer refuses, or does not deliver in time.</summary>
    public Action<TransactionPeer> OnUndelivered { get; init; } = _ => { };

    public int Count
    {
        get
        {
            lock (_lock) return _wanted.Count;
        }
    }

    /// <summary>Records the transactions that a peer announced.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="txids">Txids of 32 bytes.</param>
    public void Announced(TransactionPeer peer, ReadOnlySpan<byte> txids)
    {
        lock (_lock)
        {
            foreach (var id in Hash256.Split(peer.IsIgnored ? [] : txids))
            {
                if (_wanted.TryGetValue(id, out var wanted)) AddAnnouncer(wanted, peer);
                else if (HasRoom(peer)) Want(new WantedTransaction(id, peer));
            }

            Acknowledge(peer, txids.Length / Hash256.Length);
        }
    }

    /// <summary>Counts txids that a peer has announced, and acknowledges all that this node is done with.</summary>
    public void Acknowledge(TransactionPeer peer, int announced)
    {
        lock (_lock)
        {
            if (announced > 0 && peer.Pace.HasWindow) peer.Unacknowledged += announced;
            while (peer.Unacknowledged - peer.Wanted >= TransactionPeer.AcknowledgedAtOnce)
            {
                peer.Unacknowledged -= TransactionPeer.AcknowledgedAtOnce;
                peer.Announce([]);
            }
        }
    }

    /// <summary>Records the arrival of a transaction. Returns false if it was not requested from this peer.</summary>
    public bool Deliver(TransactionPeer peer, ReadOnlySpan<byte> txid)
    {
        lock (_lock)
        {
            if (FindAsked(peer, new Hash256(txid)) is not { } wanted) return false;
            (wanted.State, wanted.Since) = (WantedState.Delivered, time.GetTimestamp());
            (peer.LastDelivery, peer.IsSilent) = (wanted.Since, false);
            return true;
        }
    }

    /// <summary>Counts an answer that fits no pending request. Returns false unless an expired request can explain it.</summary>
    /// <remarks>A peer is not told that a request has expired. Only their number is kept, which costs no memory.</remarks>
    public bool TakeOverdue(TransactionPeer peer)
    {
        lock (_lock)
        {
            if (peer.Overdue == 0) return false;
            peer.Overdue--;
            return true;
        }
    }

    /// <summary>Ends the request of a delivered transaction that the mempool has accepted, or did not need.</summary>
    public void Complete(ReadOnlySpan<byte> txid, bool isNew = true)
    {
        lock (_lock)
        {
            if (FindDelivered(txid) is not { } wanted) return;
            if (isNew) wanted.From.DeliveredValid();
            Remove(wanted);
        }
    }

    /// <summary>
    /// Requests a delivered transaction from the next peer that announced it, because the mempool did not accept this copy.
    /// </summary>
    /// <param name="txid">The txid.</param>
    /// <param name="isInvalid">Whether the copy is invalid, which counts against the peer that delivered it.</param>
    public void Retry(ReadOnlySpan<byte> txid, bool isInvalid)
    {
        lock (_lock)
        {
            if (FindDelivered(txid) is not { } wanted) return;
            if (isInvalid) wanted.From.DeliveredInvalid();
            MoveOn(wanted);
        }
    }

    /// <summary>Requests a delivered transaction again, if necessary from the same peer, because the mempool could not judge it.</summary>
    public void Postpone(ReadOnlySpan<byte> txid)
    {
        lock (_lock)
        {
            if (FindDelivered(txid) is { } wanted) Repeat(wanted);
        }
    }

    /// <summary>Handles the txids of a NOT_FOUND. Returns false if none of them was requested from this peer.</summary>
    public bool Missing(TransactionPeer peer, ReadOnlySpan<byte> txids)
    {
        var any = false;
        lock (_lock)
        {
            foreach (var id in Hash256.Split(txids))
            {
                var wanted = FindAsked(peer, id);
                any |= wanted is not null || TakeOverdue(peer);
                if (wanted is null) continue;
                OnUndelivered(peer);
                MoveOn(wanted);
            }
        }

        return any;
    }

    /// <summary>Moves the requests of disconnected, silent and slow peers to other peers. Called once a second.</summary>
    public void Expire()
    {
        lock (_lock)
        {
            foreach (var overdue in _wanted.Values.Where(IsOverdue).ToList())
            {
                if (overdue.State == WantedState.Asked)
                {
                    overdue.From.IsSilent = true;
                    AllowLateAnswer(overdue.From);
                    if (overdue.From.IsOpen) OnUndelivered(overdue.From);
                }

                MoveOn(overdue);
            }

            // In the order of their turns, so that parents stay before their children.
            foreach (var slow in _wanted.Values.Where(IsTurnOver).OrderBy(wanted => wanted.TurnBegun).ToList())
            {
                if (slow.State == WantedState.Asked) AllowLateAnswer(slow.From);
                Repeat(slow);
            }
        }

        static void AllowLateAnswer(TransactionPeer peer) => peer.Overdue = Math.Min(MaxOverdue, peer.Overdue + 1);
    }

    /// <summary>
    /// Requests the announced transactions that the mempool does not have, with one GET_TX for up to 1000 transactions of a peer. Must not
    /// run concurrently.
    /// </summary>
    public async Task AskForNew()
    {
        while (SelectUnasked() is { Count: > 0 } turns)
        {
            var txids = Hash256.Join([.. turns.SelectMany(turn => turn.Wanted).Select(wanted => wanted.Id)]);
            if (await findUnknown(txids) is not { } answer) return;
            HashSet<Hash256> unknown = [.. Hash256.Split(answer)];
            lock (_lock) turns.ForEach(turn => Ask(turn.Peer, turn.Wanted, unknown));
        }
    }

    /// <summary>Returns the next transactions of the peers that can be asked now, as many as one call of the mempool takes.</summary>
    private List<(TransactionPeer Peer, WantedTransaction[] Wanted)> SelectUnasked()
    {
        var (turns, count) = (new List<(TransactionPeer Peer, WantedTransaction[] Wanted)>(), 0);
        lock (_lock)
        {
            foreach (var (peer, queue) in _unasked.OrderBy(one => one.Key.Rank))
            {
                if (count + GetTxMessage.MaxCount > MempoolMessage.MaxCount) break;
                if (peer.IsOpen && !(HasRoomFor(peer) && peer.AcceptsRequest() && !IsBusy(peer))) continue;
                turns.Add((peer, [.. queue.Take(GetTxMessage.MaxCount)]));
                count += turns[^1].Wanted.Length;
            }
        }

        return turns;
    }

    /// <summary>Requests the unknown ones among the next transactions of a peer, and moves the peer behind the others.</summary>
    private void Ask(TransactionPeer peer, WantedTransaction[] turn, HashSet<Hash256> unknown)
    {
        var (now, asked) = (time.GetTimestamp(), new List<Hash256>());
        if (!_unasked.Remove(peer, out var queue)) return;
        foreach (var wanted in turn.Where(wanted => wanted.Place.List == queue))
        {
            queue.Remove(wanted.Place);
            (wanted.State, wanted.Since) = (WantedState.Asked, now);
            if (unknown.Contains(wanted.Id)) asked.Add(wanted.Id);
            else Remove(wanted);
        }

        if (queue.Count > 0) _unasked.Add(peer, queue);
        if (asked.Count == 0) return;
        if (peer.Pace.MaxUnanswered is not null) peer.Unanswered.Add(asked[^1]);
        peer.RequestInPace(Hash256.Join([.. asked]));
    }

    private bool IsBusy(TransactionPeer peer)
    {
        if (peer.Pace.MaxUnanswered is not { } most) return false;
        peer.Unanswered.RemoveAll(id => FindAsked(peer, id) is null);
        return peer.Unanswered.Count >= most;
    }

    private WantedTransaction? FindAsked(TransactionPeer peer, Hash256 id) =>
        _wanted.GetValueOrDefault(id) is { State: WantedState.Asked } wanted && wanted.From == peer ? wanted : null;

    private WantedTransaction? FindDelivered(ReadOnlySpan<byte> txid) =>
        _wanted.GetValueOrDefault(new Hash256(txid)) is { State: WantedState.Delivered } wanted ? wanted : null;

    private bool IsOverdue(WantedTransaction wanted)
    {
        if (wanted.State == WantedState.Announced) return false;
        if (!wanted.From.IsOpen || time.GetElapsedTime(wanted.Since) >= RequestTimeout) return true;
        return wanted is { State: WantedState.Asked, HasOthers: true }
            && (wanted.From.IsSilent || time.GetElapsedTime(Math.Max(wanted.Since, wanted.From.LastDelivery)) >= SilenceTimeout);
    }

    /// <summary>
    /// Strangers take no turn from each other: thousands announce the same transactions, and their lines are slow by design.
    /// </summary>
    private bool IsTurnOver(WantedTransaction wanted) => wanted is { HasOthers: true, State: not WantedState.Delivered }
        && time.GetElapsedTime(wanted.TurnBegun) >= TurnTimeout && (wanted.From.Rank.IsChosen() || wanted.HasChosenOther);

    /// <summary>Records a further announcer. A transaction that still waits in a stranger's line moves to any other peer.</summary>
    private void AddAnnouncer(WantedTransaction wanted, TransactionPeer peer)
    {
        wanted.AddAnnouncer(peer);
        var waitsForStranger = wanted.Place.List is not null && !wanted.From.Rank.IsChosen();
        if (waitsForStranger && peer.Rank.IsChosen() && HasRoom(peer) && !wanted.HasHadTurn(peer)) Repeat(wanted);
    }

    /// <summary>A key could multiply a bound for each connection by opening more of them, so all its connections share one.</summary>
    private bool HasRoom(TransactionPeer peer)
    {
        var party = peer.Party;
        var held = party.Key is null ? peer.Wanted : _shares.HeldBy(party);
        return held < (peer.Rank.IsTrusted() ? Bounds.WantedPerTrusted : Bounds.WantedPerPeer) && _shares.HasRoom(party);
    }

    private void Want(WantedTransaction wanted)
    {
        (_wanted[wanted.Id], wanted.TurnBegun) = (wanted, time.GetTimestamp());
        CountWanted(wanted.From, 1);
        if (!_unasked.TryGetValue(wanted.From, out var queue)) _unasked.Add(wanted.From, queue = new());
        queue.AddLast(wanted.Place);
    }

    /// <summary>Asks the next announcer, and forgets the transaction if there is none.</summary>
    private void MoveOn(WantedTransaction wanted)
    {
        Remove(wanted);
        if (wanted.TryNext(HasRoom)) Want(wanted);
    }

    /// <summary>Asks the next announcer, and the present one again if there is none.</summary>
    private void Repeat(WantedTransaction wanted)
    {
        var last = wanted.From;
        Release(wanted);
        wanted.Repeat(HasRoom);
        Want(wanted);
        Acknowledge(last, 0);
    }

    private void Remove(WantedTransaction wanted)
    {
        _wanted.Remove(wanted.Id);
        Release(wanted);
        Acknowledge(wanted.From, 0);
    }

    /// <summary>Takes a transaction out of the line and the share of the peer whose turn it is.</summary>
    private void Release(WantedTransaction wanted)
    {
        if (wanted.Place.List is { } queue)
        {
            queue.Remove(wanted.Place);
            if (queue.Count == 0) _unasked.Remove(wanted.From);
        }

        CountWanted(wanted.From, -1);
    }

    private void CountWanted(TransactionPeer peer, int change)
    {
        peer.Wanted += change;
        _shares.Add(peer.Party, change);
    }
}
