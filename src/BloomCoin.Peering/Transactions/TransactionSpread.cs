using BloomCoin.Chain;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Transactions;

/// <summary>
/// Decides which new transactions are announced to which peer, in inventories (spec/wire-protocol 5.5). It does not depend on sockets, so the gateway and the
/// simulation use the same code.
/// </summary>
/// <remarks>
/// All peers share one list of announcements; each peer has a position in it. A peer whose limit is used up gets the rest later, in fewer
/// messages. Thread-safe, except where a method says otherwise.
/// </remarks>
/// <param name="maxBehind">The length of the list. A peer that is further behind misses the oldest announcements.</param>
public sealed class TransactionSpread(int maxBehind)
{
    private readonly Lock _lock = new();
    private readonly Queue<Announcement> _recent = new();

    /// <summary>The sequence number of the next announcement.</summary>
    private long _end;

    /// <summary>The number of announcements that at least one peer may not have received.</summary>
    public int Waiting
    {
        get
        {
            lock (_lock) return _recent.Count;
        }
    }

    /// <summary>Adds new transactions to the list.</summary>
    /// <param name="txids">Txids of 32 bytes.</param>
    /// <param name="source">The connection that sent the transactions; null for one of this node's clients.</param>
    /// <param name="again">True to announce them also to peers that know them.</param>
    public void Add(byte[] txids, Guid? source, bool again)
    {
        lock (_lock)
        {
            foreach (var id in Hash256.Split(txids))
            {
                _recent.Enqueue(new Announcement(id, source, again));
                if (_recent.Count > maxBehind) _recent.Dequeue();
                _end++;
            }
        }
    }

    /// <summary>Begins to announce to a peer. It gets later transactions only, and can request an inventory of the earlier ones.</summary>
    public void Begin(TransactionPeer peer)
    {
        lock (_lock) peer.AnnouncedUpTo = _end;
    }

    /// <summary>Sends each peer the announcements that it has not received. Must not run concurrently.</summary>
    /// <param name="peers">
    /// All connected peers. Announcements that none of them lacks are removed from the list. It is enumerated a second time for that, because a peer can
    /// have connected in the meantime.
    /// </param>
    public void Announce(IEnumerable<TransactionPeer> peers)
    {
        Announcement[] recent;
        long end;
        lock (_lock)
        {
            (recent, end) = ([.. _recent], _end);
        }

        foreach (var peer in peers)
        {
            var behind = end - peer.AnnouncedUpTo;
            if (behind <= 0 || peer.AnnouncedUpTo == TransactionPeer.NotYet) continue;
            Announce(peer, recent.AsSpan(recent.Length - (int)Math.Min(behind, recent.Length)), end);
        }

        var slowest = peers.Select(peer => peer.AnnouncedUpTo).DefaultIfEmpty(long.MaxValue).Min();
        lock (_lock)
        {
            while (_recent.Count > 0 && _end - _recent.Count < slowest) _recent.Dequeue();
        }
    }

    private static void Announce(TransactionPeer peer, ReadOnlySpan<Announcement> news, long end)
    {
        while (!news.IsEmpty)
        {
            var some = news[..Math.Min(news.Length, MempoolMessage.MaxCount)];
            var unknown = new List<Hash256>();
            foreach (var one in some)
            {
                if (one.Source != peer.Connection && (one.Again || !peer.Known.Contains(one.Id))) unknown.Add(one.Id);
            }

            if (unknown.Count > 0 && !peer.MayAnnounce()) break;
            if (unknown.Count > 0) peer.Announce(Hash256.Join([.. unknown]));
            foreach (var one in some) peer.Known.Add(one.Id);
            news = news[some.Length..];
        }

        peer.AnnouncedUpTo = end - news.Length;
    }

    private readonly record struct Announcement(Hash256 Id, Guid? Source, bool Again);
}

/// <summary>The state of the transaction relay for one peer. Buckets are created on first use, because most connections are idle.</summary>
/// <param name="rates">The limits that the peer applies.</param>
/// <param name="time">The clock.</param>
public abstract class TransactionPeer(MessageRates rates, TimeProvider time)
{
    /// <summary>
    /// The invalid transactions that a peer may deliver on request in a minute. An honest peer delivers some when a new tip conflicts with them.
    /// Beyond the limit its announcements are ignored for a minute, because each costs a database read and a signature check.
    /// </summary>
    public const int InvalidPerMinute = 100;

    /// <summary>The number of transactions that <see cref="Known"/> remembers: several minutes of announcements. A forgotten one may be announced once more.</summary>
    public const int MaxKnown = 1000;

    /// <summary>The value of <see cref="AnnouncedUpTo"/> before the handshake is complete.</summary>
    internal const long NotYet = -1;

    private static readonly TimeSpan IgnoredFor = TimeSpan.FromMinutes(1);

    private TokenBucket? _inventories, _requests, _invalid;
    private long? _ignoredSince;
    private long _announcedUpTo = NotYet;

    /// <summary>Identifies the connection to the peer.</summary>
    public abstract Guid Connection { get; }

    public abstract bool IsOpen { get; }

    /// <summary>Transactions that the peer has, because it announced, sent or received them. They are not announced to it.</summary>
    public KnownHashes Known { get; } = new(MaxKnown);

    /// <summary>
    /// The number of transactions that are requested, or about to be requested, from this peer. Guarded by the lock of
    /// <see cref="TransactionRequests"/>.
    /// </summary>
    public int Wanted { get; internal set; }

    /// <summary>The limit of <see cref="Wanted"/>. Further announcements are ignored.</summary>
    public virtual int MaxWanted => TransactionRequests.MaxPerPeer;

    /// <summary>When the peer last delivered a requested transaction. Guarded by the lock of <see cref="TransactionRequests"/>.</summary>
    internal long LastDelivery { get; set; }

    /// <summary>
    /// True after a request that the peer did not answer, until it answers another one. Others are asked before it. Guarded by the lock of
    /// <see cref="TransactionRequests"/>.
    /// </summary>
    internal bool IsSilent { get; set; }

    /// <summary>The sequence number up to which announcements were sent to the peer. Maintained by <see cref="TransactionSpread"/>.</summary>
    internal long AnnouncedUpTo
    {
        get => Volatile.Read(ref _announcedUpTo);
        set => Volatile.Write(ref _announcedUpTo, value);
    }

    /// <summary>True while the peer's announcements are ignored. Guarded by the lock of <see cref="TransactionRequests"/>.</summary>
    internal bool IsIgnored => _ignoredSince is { } since && time.GetElapsedTime(since) < IgnoredFor;

    /// <summary>Sends a GET_TX.</summary>
    /// <param name="txids">1 to 1000 txids of 32 bytes.</param>
    public abstract void Request(byte[] txids);

    /// <summary>Sends a MEMPOOL.</summary>
    /// <param name="txids">1 to 5000 txids of 32 bytes.</param>
    public abstract void Announce(byte[] txids);

    /// <summary>Returns whether the peer accepts another inventory, and counts it. Called by <see cref="TransactionSpread"/> only.</summary>
    internal bool MayAnnounce() => (_inventories ??= new TokenBucket(rates.PerMinute(MessageType.Mempool), time)).TryTake();

    /// <summary>Returns whether the peer accepts another GET_TX, and counts it. Guarded by the lock of <see cref="TransactionRequests"/>.</summary>
    internal bool MayRequest() => (_requests ??= new TokenBucket(rates.PerMinute(MessageType.GetTx), time)).TryTake();

    /// <summary>Counts an invalid transaction that was requested from the peer. Guarded by the lock of <see cref="TransactionRequests"/>.</summary>
    internal void DeliveredInvalid()
    {
        if (!(_invalid ??= new TokenBucket(InvalidPerMinute, time)).TryTake()) _ignoredSince = time.GetTimestamp();
    }
}
