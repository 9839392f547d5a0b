using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;

namespace BloomCoin.Peering.Transactions;

/// <summary>The state of the transaction relay for one peer.</summary>
/// <param name="limits">The limits that the peer applies.</param>
/// <param name="time">The clock.</param>
public abstract class TransactionPeer(SendLimits limits, TimeProvider time) : ILinkedPeer
{
    /// <summary>
    /// The invalid transactions that a peer may deliver on request in a minute. An honest peer delivers some when a new tip conflicts with
    /// them. Beyond the limit its announcements are ignored for a minute, because each costs a database read and a signature check.
    /// </summary>
    public const int InvalidPerMinute = 100;

    /// <summary>The number of transactions that <see cref="Known"/> remembers. A forgotten one may be announced once more.</summary>
    // Memory: 8 KB for each peer. Tests: KnownHashesTests, TellingTests.
    public const int MaxKnown = 1000;

    /// <summary>The txids that may be unacknowledged, and those that one acknowledgement covers (spec/wire-protocol 5.6).</summary>
    public const int Window = MempoolMessage.MaxCount, AcknowledgedAtOnce = 1000;

    private static readonly TimeSpan IgnoredFor = TimeSpan.FromMinutes(1);

    private TokenBucket? _invalid;
    private long? _ignoredSince;

    /// <summary>The txids that were sent to the peer, and that it has not acknowledged.</summary>
    private int _inFlight;

    /// <summary>Each accepted transaction excuses an invalid one. In a backlog, children can overtake their parents.</summary>
    private int _accepted;

    /// <summary>True from the request for the peer's inventory until its answer.</summary>
    private bool _isInventoryPending;

    public SendLimits Limits => limits;

    /// <summary>The limits that this node applies to the peer.</summary>
    public virtual ReceiveLimits Received => ReceiveLimits.None;

    /// <summary>Identifies the connection to the peer.</summary>
    public abstract Guid Connection { get; }

    public abstract bool IsOpen { get; }

    public virtual PeerRank Rank => PeerRank.Outbound;

    /// <summary>How fast transactions are announced to the peer, and requested from it.</summary>
    public virtual RelayRates Pace => new(limits.RateOf(MessageType.Mempool), limits.RateOf(MessageType.GetTx));

    /// <summary>True while announcements would only wait in the peer's send queue.</summary>
    public virtual bool IsCongested => false;

    public virtual Hash256? Key => null;

    public virtual IReadOnlySet<Hash256>? Links => null;

    /// <summary>Whose share the peer's transactions use.</summary>
    public Party Party => Party.Of(Rank, Key);

    /// <inheritdoc cref="RelayPeer.IsBetweenSealers"/>
    public virtual bool IsBetweenSealers => false;

    /// <summary>Whether the peer answers a request for its inventory.</summary>
    public virtual bool HasMempool => false;

    /// <inheritdoc cref="Relay.Blocks.BlockPeer.ReportedHeight"/>
    public virtual uint ReportedHeight => 0;

    /// <summary>True once the peer's inventory was requested, which happens once in a connection.</summary>
    internal bool IsAsked { get; private set; }

    /// <summary>Transactions that the peer has, because it announced, sent or received them. They are not announced to it.</summary>
    public KnownHashes Known { get; } = new(MaxKnown);

    /// <summary>
    /// The number of transactions that are requested, or about to be requested, from this peer. Guarded by the lock of
    /// <see cref="TransactionRequests"/>.
    /// </summary>
    public int Wanted { get; internal set; }

    /// <summary>When the peer last delivered a requested transaction. Guarded by the lock of <see cref="TransactionRequests"/>.</summary>
    internal long LastDelivery { get; set; }

    /// <summary>
    /// True after a request that the peer did not answer, until it answers another one. Others are asked before it. Guarded by the lock of
    /// <see cref="TransactionRequests"/>.
    /// </summary>
    internal bool IsSilent { get; set; }

    /// <summary>The number of txids whose requests have expired, and that the peer may still answer. Guarded by the same lock.</summary>
    internal int Overdue { get; set; }

    /// <summary>The txids that the peer has announced, and that this node has not acknowledged. Guarded by the same lock.</summary>
    internal int Unacknowledged { get; set; }

    /// <summary>The last txid of each GET_TX that may be unanswered, if their number is limited. Guarded by the same lock.</summary>
    internal List<Hash256> Unanswered => field ??= [];

    /// <summary>The sequence number of the peer's next announcement. Maintained by <see cref="TransactionSpread"/>.</summary>
    internal long AnnouncedUpTo { get; set; }

    /// <summary>When the peer last requested transactions. Maintained by <see cref="TransactionSpread"/>.</summary>
    internal long LastRequest { get; set; }

    /// <summary>The peer's place in a line of <see cref="TransactionSpread"/>.</summary>
    internal LinkedListNode<TransactionPeer> Place => field ??= new(this);

    /// <summary>True while the peer's announcements are ignored. Guarded by the lock of <see cref="TransactionRequests"/>.</summary>
    internal bool IsIgnored => _ignoredSince is { } since && time.GetElapsedTime(since) < IgnoredFor;

    /// <summary>Sends a GET_TX.</summary>
    /// <param name="txids">1 to 1000 txids of 32 bytes.</param>
    public abstract void Request(byte[] txids);

    /// <summary>Sends a MEMPOOL.</summary>
    /// <param name="txids">1 to 5000 txids of 32 bytes; none for an acknowledgement.</param>
    public abstract void Announce(byte[] txids);

    /// <summary>Sends a TX that the peer has not requested. Only a peer with <see cref="Links"/> gets one.</summary>
    public virtual void Push(ReadOnlyMemory<byte> transaction) => throw new NotSupportedException("this peer has reported no links");

    /// <summary>Sends the request for the peer's inventory. Only a peer that <see cref="HasMempool"/> gets one.</summary>
    protected virtual void SendInventoryRequest() => throw new NotSupportedException("this peer has no mempool");

    /// <summary>Receives the mempool's verdict on a transaction that the peer has sent.</summary>
    public virtual void OnJudged(Hash256 txid, SubmitVerdict verdict)
    {
    }

    /// <summary>Sends txids, and counts them against the peer's window.</summary>
    public void SendInventory(byte[] txids)
    {
        if (Pace.HasWindow) Interlocked.Add(ref _inFlight, txids.Length / HashLayout.Size);
        if (txids.Length > 0 || !Pace.HasWindow) Announce(txids);
    }

    /// <summary>Handles an acknowledgement. Returns false if none was due. Must not run concurrently.</summary>
    public bool OnAcknowledged() =>
        Volatile.Read(ref _inFlight) >= AcknowledgedAtOnce && Interlocked.Add(ref _inFlight, -AcknowledgedAtOnce) >= 0;

    internal void RequestInventory()
    {
        IsAsked = true;
        Volatile.Write(ref _isInventoryPending, true);
        SendInventoryRequest();
    }

    /// <summary>Returns true for the first inventory after a request.</summary>
    internal bool TakeRequestedInventory() => Interlocked.Exchange(ref _isInventoryPending, false);

    /// <summary>Returns how many txids the peer accepts in an inventory now. Called by <see cref="TransactionSpread"/> only.</summary>
    internal int CountAcceptable()
    {
        var pace = Pace;
        if (limits.Available(MessageType.Mempool, pace.Inventories) == 0) return 0;
        return pace.Txids is { } rate ? limits.Available(MessageType.Tx, rate) : Math.Max(0, Window - Volatile.Read(ref _inFlight));
    }

    /// <summary>Announces at most <see cref="CountAcceptable"/> txids.</summary>
    internal void AnnounceInPace(byte[] txids)
    {
        var pace = Pace;
        limits.Reserve(MessageType.Mempool, pace.Inventories);
        if (pace.Txids is { } rate) limits.Reserve(MessageType.Tx, rate, txids.Length / HashLayout.Size);
        SendInventory(txids);
    }

    /// <summary>Pushes a transaction if the peer accepts that now.</summary>
    internal bool TryPush(ReadOnlyMemory<byte> transaction)
    {
        if (Links is null || !Pace.HasWindow || !limits.TryTake(MessageType.Tx, TransactionPushes.Sent)) return false;
        Push(transaction);
        return true;
    }

    /// <summary>Returns whether the peer accepts a GET_TX now.</summary>
    internal bool AcceptsRequest() => limits.Available(MessageType.GetTx, Pace.Requests) > 0;

    internal void RequestInPace(byte[] txids)
    {
        limits.Reserve(MessageType.GetTx, Pace.Requests);
        Request(txids);
    }

    /// <summary>Counts a requested transaction that was new and valid. Guarded by the lock of <see cref="TransactionRequests"/>.</summary>
    internal void DeliveredValid() => _accepted = Math.Min(Window, _accepted + 1);

    /// <summary>Counts a requested transaction that is invalid. Guarded by the lock of <see cref="TransactionRequests"/>.</summary>
    internal void DeliveredInvalid()
    {
        if (_accepted > 0) _accepted--;
        else if (!(_invalid ??= new TokenBucket(InvalidPerMinute, time)).TryTake()) _ignoredSince = time.GetTimestamp();
    }
}
