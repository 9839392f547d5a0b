using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Gateway.Transactions;

/// <summary>
/// The gateway's part in the relay of transactions (spec/wire-protocol 5.5): peers announce them, this node requests them, the mempool
/// validates them, and new ones are announced to other peers.
/// </summary>
internal sealed class TransactionRelay : IPeerFeature
{
    /// <summary>The number of blocks behind a peer's claimed height from which on its transactions are not requested: their inputs may be unknown here.</summary>
    public const int FarBehind = 100;

    private readonly GatewayContext _context;
    private readonly SharedReads _reads;
    private readonly Signal _work = new();

    public TransactionRelay(GatewayContext context)
    {
        (_context, _reads) = (context, new SharedReads(context));
        Requests = new TransactionRequests(FindUnknown, context.Time);
        Inbox = new TransactionInbox(context, Requests, _work.Set);
        Requests.HasRoomFor = Inbox.HasRoomFor;
        Announcer = new TransactionAnnouncer(context);
    }

    public PeerState<PeerTransactions> Peers { get; } = new(peer => new PeerTransactions(peer));

    public TransactionRequests Requests { get; }

    public TransactionInbox Inbox { get; }

    public TransactionAnnouncer Announcer { get; }

    public RivalTransactions Rivals { get; } = new();

    public void Register(MessageTable messages)
    {
        messages.Add(Peers);
        messages.On<TxMessage>(OnTx);
        messages.On<MempoolMessage>(OnMempool);
        messages.OnRequest<GetTxMessage>(
            (peer, asked) => Serve(Peers[peer], new TransactionsAnswer(Peers[peer], _reads, Rivals, asked.Txids.Bytes.ToArray())));
        messages.OnNotFound(MessageType.Tx, OnNotFound);
    }

    public void OnEstablished(PeerSession peer)
    {
        Announcer.Spread.Begin(Peers[peer]);
        RequestInventory(peer);
    }

    public void OnEnded(PeerSession peer, CloseCause cause)
    {
        if (Peers.Find(peer) is { } ended) Announcer.Spread.End(ended);
    }

    /// <summary>Announces transactions to the peers.</summary>
    public void OnNews(TransactionNews news)
    {
        using var span = Instrumentation.Source.StartActivity("bloom.transactions.announce", ActivityKind.Producer);
        span?.SetTag("bloom.transactions", news.Txids.Length / Hash256.Length);
        if (news.Rivals is { } rivals) Rivals.Add(rivals.Split());
        Announcer.Add(news);
    }

    public void CheckDeadlines(PeerSession peer) => RequestInventory(peer);

    /// <summary>Retries overdue requests and sends what had to wait for a peer's limit.</summary>
    public void Beat()
    {
        Requests.Expire();
        Announcer.Wake();
        _work.Set();
    }

    /// <summary>Activates the mempool grain, which announces the transactions that it restored, and runs the loops.</summary>
    public async Task Run(CancellationToken stopping)
    {
        _context.Mempool.OnTip().Ignore();
        await Loops.Join([Inbox.Run(stopping), Announcer.Run(stopping), Announcer.RunBacklog(stopping), RunRequests(stopping)], stopping);
        _context.Log.RelayEnded();
    }

    /// <summary>Handles a transaction, requested or not. An invalid one is dropped; only a bad signature is penalised.</summary>
    private void OnTx(PeerSession session, TxMessage message)
    {
        var peer = Peers[session];
        var mayBeRequested = peer.Wanted > 0;
        if (!mayBeRequested && !AdmitsUnexpected(peer, message.Length)) return;
        if (!Transaction.TryParse(message.Transaction.ToArray(), out var transaction, out _))
        {
            _ = mayBeRequested && session.Limits.Admits(MessageType.Tx);   // answers no request, so it counts: a peer could otherwise send any amount of garbage
            return;
        }

        var txid = transaction.Id.ToArray();
        peer.Known.Add(txid);
        var isRequested = mayBeRequested && Requests.Deliver(peer, txid);
        if (mayBeRequested && !isRequested && !AdmitsUnexpected(peer, message.Length)) return;
        if (!Announcer.Spread.NoteSender(transaction.Id, peer) && !isRequested) return;
        if (!Inbox.TryAdd(session, transaction, isRequested) && isRequested) Requests.Postpone(txid);
    }

    /// <summary>Counts a TX that fits no pending request. A sealer's pushes and a slow peer's late answers are no flood.</summary>
    private bool AdmitsUnexpected(PeerTransactions peer, int length)
    {
        var session = peer.Session;
        if (length <= TransactionPushes.MaxLength && _context.HasFastBlocks && session.IsBetweenSealers)
            return session.Limits.AdmitsPush();
        return Requests.TakeOverdue(peer) ? session.Limits.AdmitsLate(MessageType.Tx) : session.Limits.Admits(MessageType.Tx);
    }

    /// <summary>Queues the answer to a request, which shows that the peer has use for announcements.</summary>
    private void Serve(PeerTransactions peer, IAnswer answer)
    {
        if (peer.Rank == PeerRank.Stranger) Announcer.Spread.Promote(peer);
        peer.Session.Answers.Add(answer);
    }

    /// <summary>Handles a MEMPOOL: an inventory, an acknowledgement, or a request for the inventory (spec/wire-protocol 5.5).</summary>
    private void OnMempool(PeerSession session, MempoolMessage message)
    {
        var peer = Peers[session];
        if (!message.IsInventory)
        {
            if (session.Limits.Admits(MessageType.Mempool)) Serve(peer, new InventoryAnswer(peer, Announcer));
            return;
        }

        var count = message.Txids.Count;
        if (count == 0 && peer.OnAcknowledged())
        {
            Announcer.Wake();
            return;
        }

        if ((!peer.TakeRequestedInventory() && !session.Limits.Admits(MessageType.Mempool)) || IsFarBehind(session))
        {
            Requests.Acknowledge(peer, count);
            return;
        }

        for (var index = Math.Max(0, count - TransactionPeer.MaxKnown); index < count; index++) peer.Known.Add(message.Txids[index]);
        Requests.Announced(peer, message.Txids.Bytes);
        _work.Set();
    }

    private bool OnNotFound(PeerSession session, HashList txids)
    {
        if (!Requests.Missing(Peers[session], txids.Bytes)) return false;
        _work.Set();
        return true;
    }

    /// <summary>Returns those of some txids that the mempool does not have; null if it cannot be reached.</summary>
    private async Task<byte[]?> FindUnknown(byte[] txids)
    {
        try
        {
            return await _context.Mempool.FindUnknown(txids);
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

    /// <summary>Requests a peer's inventory once, but not while this node is far behind.</summary>
    private void RequestInventory(PeerSession session)
    {
        if (session.Peer!.Services.HasFlag(NodeServices.Mempool) && Peers[session] is { IsAsked: false } peer && !IsFarBehind(session))
            peer.RequestInventory();
    }

    private bool IsFarBehind(PeerSession session) => session.ClaimedHeight > _context.Tip.Height + _context.Network.Heights(FarBehind);
}
