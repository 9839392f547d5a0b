using BloomCoin.Chain;

namespace BloomCoin.Peering.Transactions;

/// <summary>A transaction that peers have announced, and whose turn it is to deliver it. Guarded by the lock of its table.</summary>
internal sealed class WantedTransaction(Hash256 id, TransactionPeer from)
{
    /// <summary>The number of further announcers that are remembered. The request survives as many failures.</summary>
    public const int MaxOthers = 7;

    /// <summary>In the order of their announcements.</summary>
    private List<TransactionPeer>? _others;

    /// <summary>Two keys could hand the turn to each other for ever by announcing again. So a key that has had one goes last.</summary>
    private List<Hash256>? _tried;

    public Hash256 Id => id;

    /// <summary>The peer from which the transaction is or will be requested.</summary>
    public TransactionPeer From { get; private set; } = from;

    /// <summary>The node in the line of <see cref="From"/>, until the transaction is requested.</summary>
    public LinkedListNode<WantedTransaction> Place => field ??= new(this);

    public WantedState State { get; set; }

    /// <summary>The timestamp at which the transaction was last requested or delivered.</summary>
    public long Since { get; set; }

    /// <summary>The timestamp at which the turn of <see cref="From"/> began.</summary>
    public long TurnBegun { get; set; }

    /// <summary>Whether another announcer can be asked.</summary>
    public bool HasOthers => _others is { Count: > 0 };

    /// <summary>Whether another announcer is no stranger.</summary>
    public bool HasChosenOther => _others?.Exists(other => other.Rank.IsChosen()) == true;

    public bool HasHadTurn(TransactionPeer peer) => peer.Party.Key is { } key && _tried?.Contains(key) == true;

    /// <summary>Records another peer that has announced the transaction.</summary>
    /// <remarks>One key could take all places with its connections, and then never deliver. So it has only one.</remarks>
    public void AddAnnouncer(TransactionPeer peer)
    {
        if (peer == From || _others?.Exists(other => other == peer || (other.IsOpen && peer.Key is { } key && other.Key == key)) == true)
            return;
        (_others ??= []).Add(peer);
        if (_others.Count > MaxOthers) _others.Remove(Enumerable.Reverse(_others).MaxBy(other => (HasHadTurn(other), other.Rank))!);
    }

    /// <summary>Gives the turn to the next announcer and keeps the present one for later; or else repeats the turn.</summary>
    public void Repeat(Predicate<TransactionPeer> hasRoom)
    {
        var last = From;
        if (TryNext(hasRoom)) AddAnnouncer(last);
        else State = WantedState.Announced;
    }

    /// <summary>Gives the turn to the next announcer that is still connected. Returns false if there is none.</summary>
    /// <param name="hasRoom">Without this check, one peer could push any number of transactions into the share of another one.</param>
    public bool TryNext(Predicate<TransactionPeer> hasRoom)
    {
        _others?.RemoveAll(peer => !peer.IsOpen || !hasRoom(peer));
        if (_others is not { Count: > 0 } others) return false;
        if (From.Party.Key is { } key && !HasHadTurn(From)) (_tried ??= []).Add(key);
        (From, State) = (others.MinBy(peer => (HasHadTurn(peer), peer.IsSilent, peer.Rank))!, WantedState.Announced);
        others.Remove(From);
        return true;
    }
}

/// <summary>The progress of a transaction's request.</summary>
internal enum WantedState
{
    /// <summary>Announced, but not requested yet: the mempool may have it.</summary>
    Announced,

    /// <summary>Requested with GET_TX.</summary>
    Asked,

    /// <summary>Received, and being validated by the mempool.</summary>
    Delivered,
}
