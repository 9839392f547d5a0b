using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;

namespace BloomCoin.Peering.Transactions;

/// <summary>
/// Exchanges transactions between a node's mempool and the peers of one gateway (spec/wire-protocol 5.5): peers announce them, this node
/// requests them, the mempool validates them, and new ones are announced to other peers. It knows no socket.
/// </summary>
public sealed class TransactionRelay
{
    /// <summary>
    /// The blocks behind a peer's reported height from which on its transactions are not requested: inputs may be unknown.
    /// </summary>
    public const int FarBehind = 100;

    private readonly IRelayContext _context;
    private readonly ITransactionHost _host;
    private readonly Signal _work = new();

    /// <param name="context">What the gateway's relays share.</param>
    /// <param name="host">The mempool.</param>
    /// <param name="bandwidth">The gateway's bytes a second; 0 means unlimited.</param>
    public TransactionRelay(IRelayContext context, ITransactionHost host, long bandwidth)
    {
        (_context, _host) = (context, host);
        Requests = new TransactionRequests(FindUnknown, context.Time) { OnUndelivered = CountUndelivered };
        Inbox = new TransactionInbox(context, host, Requests, _work.Set);
        Requests.HasRoomFor = Inbox.HasRoomFor;
        Announcer = new TransactionAnnouncer(context, host, bandwidth);
    }

    public TransactionRequests Requests { get; }

    public TransactionInbox Inbox { get; }

    public TransactionAnnouncer Announcer { get; }

    public RivalTransactions Rivals { get; } = new();

    public UndeliveredCounts Undelivered { get; } = new();

    /// <summary>Runs the loops until the gateway stops.</summary>
    public Task[] Run(CancellationToken stopping) =>
        [Inbox.Run(stopping), Announcer.Run(stopping), Announcer.RunBacklog(stopping), RunRequests(stopping)];

    public void OnEstablished(TransactionPeer peer)
    {
        Announcer.Spread.Begin(peer);
        RequestInventory(peer);
    }

    public void OnEnded(TransactionPeer peer) => Announcer.Spread.End(peer);

    public void OnTip(TipNews news) => Announcer.OnTip(news);

    /// <summary>Announces transactions to the peers.</summary>
    public void OnNews(TransactionNews news)
    {
        using var span = Instrumentation.Source.StartActivity("bloom.transactions.announce", ActivityKind.Producer);
        var count = news.Txids.Length / Hash256.Length;
        span?.SetTag("bloom.transactions", count);
        if (news.Rivals is { } rivals) Rivals.Add(rivals.Split());
        if (!news.Again) Undelivered.CountAccepted(count);
        Announcer.Add(news);
    }

    /// <summary>Retries overdue requests and sends what had to wait for a peer's limit. Called once a second.</summary>
    public void Beat()
    {
        Undelivered.Decay();
        Requests.Expire();
        Announcer.Wake();
        _work.Set();
    }

    /// <summary>Requests a peer's inventory once, but not while this node is far behind. Called once a second.</summary>
    public void RequestInventory(TransactionPeer peer)
    {
        if (peer is { IsAsked: false, HasMempool: true } && !IsFarBehind(peer)) peer.RequestInventory();
    }

    /// <summary>Handles a transaction, requested or not. An invalid one is dropped; only a bad signature is penalised.</summary>
    public void OnTransaction(TransactionPeer peer, TxMessage message)
    {
        var mayBeRequested = peer.Wanted > 0;
        if (!mayBeRequested && !AdmitsUnexpected(peer, message.Length)) return;
        if (!Transaction.TryParse(message.Transaction.ToArray(), out var transaction, out _))
        {
            // It answers no request, so it counts: a peer could otherwise send any amount of garbage.
            if (mayBeRequested) peer.Received.Admits(MessageType.Tx);
            return;
        }

        var txid = transaction.Id.ToArray();
        peer.Known.Add(txid);
        var isRequested = mayBeRequested && Requests.Deliver(peer, txid);
        if (mayBeRequested && !isRequested && !AdmitsUnexpected(peer, message.Length)) return;
        if (!Announcer.Spread.NoteSender(transaction.Id, peer) && !isRequested) return;
        if (!Inbox.TryAdd(peer, transaction, isRequested) && isRequested) Requests.Postpone(txid);
    }

    /// <summary>Handles an inventory, or the acknowledgement of one (spec/wire-protocol 5.6).</summary>
    public void OnInventory(TransactionPeer peer, HashList txids)
    {
        var count = txids.Count;
        if (count == 0 && peer.OnAcknowledged())
        {
            Announcer.Wake();
            return;
        }

        if ((!peer.TakeRequestedInventory() && !peer.Received.Admits(MessageType.Mempool)) || IsFarBehind(peer))
        {
            Requests.Acknowledge(peer, count);
            return;
        }

        for (var index = Math.Max(0, count - TransactionPeer.MaxKnown); index < count; index++) peer.Known.Add(txids[index]);
        Requests.Announced(peer, txids.Bytes);
        _work.Set();
    }

    /// <summary>Handles the txids of a NOT_FOUND. Returns false if none of them was requested from the peer.</summary>
    public bool OnNotFound(TransactionPeer peer, HashList txids)
    {
        if (!Requests.Missing(peer, txids.Bytes)) return false;
        _work.Set();
        return true;
    }

    /// <summary>Notes a request for transactions or for the inventory, which shows that the peer has use for announcements.</summary>
    public void OnRequest(TransactionPeer peer)
    {
        if (peer.Rank == PeerRank.Stranger) Announcer.Spread.Promote(peer);
    }

    /// <summary>Sends a peer the inventory that it has requested.</summary>
    public void AnswerWithInventory(TransactionPeer peer, byte[] txids)
    {
        peer.SendInventory(txids);
        if (peer.Rank.IsChosen() && txids.Length > GetTxMessage.MaxCount * Hash256.Length) Announcer.AnnounceBacklog();
        foreach (var txid in Hash256.Split(txids).Take(TransactionPeer.MaxKnown)) peer.Known.Add(txid);
    }

    /// <summary>Counts a TX that fits no pending request. A sealer's pushes and a slow peer's late answers are no flood.</summary>
    private bool AdmitsUnexpected(TransactionPeer peer, int length)
    {
        if (length <= TransactionPushes.MaxLength && _context.HasFastBlocks && peer.IsBetweenSealers) return peer.Received.AdmitsPush();
        return Requests.TakeOverdue(peer) ? peer.Received.AdmitsLate(MessageType.Tx) : peer.Received.Admits(MessageType.Tx);
    }

    /// <summary>A peer that is ahead may have lost the transaction to a block that this node lacks.</summary>
    private void CountUndelivered(TransactionPeer peer)
    {
        if (peer.Party.Key is { } key && peer.ReportedHeight <= _context.Tip.Height) Undelivered.Count(key);
    }

    /// <summary>Returns those of some txids that the mempool does not have; null if it cannot be reached.</summary>
    private async Task<byte[]?> FindUnknown(byte[] txids)
    {
        try
        {
            return await _host.FindUnknown(txids);
        }
        catch (Exception exception)
        {
            _context.Log.MempoolUnavailable(exception);
            return null;
        }
    }

    private async Task RunRequests(CancellationToken stopping)
    {
        while (true)
        {
            await _work.Wait(stopping);
            await Requests.AskForNew();
        }
    }

    private bool IsFarBehind(TransactionPeer peer) => peer.ReportedHeight > _context.Tip.Height + _context.Network.Heights(FarBehind);
}
