using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Gateway.Transactions;

/// <summary>
/// The gateway's part in the relay of transactions (spec/wire-protocol 5.5): peers announce them, this node requests them, the mempool
/// validates them, and new ones are announced to other peers.
/// </summary>
internal sealed class TransactionRelay : IPeerFeature, IDisposable
{
    /// <summary>The number of blocks behind a peer's claimed height from which on its transactions are not requested: their inputs may be unknown here.</summary>
    public const int FarBehind = 100;

    private readonly GatewayContext _context;
    private readonly Signal _work = new();

    public TransactionRelay(GatewayContext context, SessionRegistry sessions)
    {
        _context = context;
        Requests = new TransactionRequests(FindUnknown, context.Time);
        Inbox = new TransactionInbox(context, Requests);
        Announcer = new TransactionAnnouncer(sessions, Peers, context.Time);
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
        messages.OnRequest<GetTxMessage>((peer, asked) => peer.Answers.Add(new TransactionsAnswer(Peers[peer], Rivals, asked.Txids.Bytes.ToArray())));
        messages.OnNotFound(MessageType.Tx, OnNotFound);
    }

    public void OnEstablished(PeerSession peer)
    {
        Announcer.Begin(Peers[peer]);
        RequestInventory(peer);
    }

    /// <summary>Announces transactions to the peers.</summary>
    public void OnNews(TransactionNews news)
    {
        using var span = Instrumentation.Source.StartActivity("bloom.transactions.announce", ActivityKind.Producer);
        span?.SetTag("bloom.transactions", news.Txids.Length / Hash256.Length);
        if (news.Rivals is { } rivals) Rivals.Add(rivals);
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
        _context.Grains.GetGrain<IMempoolGrain>(0).OnTip().Ignore();
        await Loops.Join([Inbox.Run(stopping), Announcer.Run(stopping), RunRequests(stopping)], stopping);
        _context.Log.RelayEnded();
    }

    public void Dispose()
    {
        _work.Dispose();
        Inbox.Dispose();
        Announcer.Dispose();
    }

    /// <summary>Handles a transaction, requested or not. An invalid one is dropped; only a bad signature is penalised.</summary>
    private void OnTx(PeerSession session, TxMessage message)
    {
        var peer = Peers[session];
        var mayBeRequested = peer.Wanted > 0;
        if (!mayBeRequested && !session.Limits.Admits(MessageType.Tx)) return;
        if (!Transaction.TryParse(message.Transaction.ToArray(), out var transaction, out _))
        {
            _ = mayBeRequested && session.Limits.Admits(MessageType.Tx);   // answers no request, so it counts: a peer could otherwise send any amount of garbage
            return;
        }

        var txid = transaction.Id.ToArray();
        peer.Known.Add(txid);
        if (mayBeRequested && !Requests.Deliver(peer, txid) && !session.Limits.Admits(MessageType.Tx)) return;
        if (!Inbox.TryAdd(session, transaction)) Requests.Retry(txid, isInvalid: false);
    }

    /// <summary>Handles a MEMPOOL: an inventory or, if it is empty, a request for this node's inventory (spec/wire-protocol 5.5).</summary>
    private void OnMempool(PeerSession session, MempoolMessage message)
    {
        var peer = Peers[session];
        if (!message.IsInventory)
        {
            if (session.Limits.Admits(MessageType.Mempool)) session.Answers.Add(new InventoryAnswer(peer));
            return;
        }

        if (!peer.TakeRequestedInventory() && !session.Limits.Admits(MessageType.Mempool)) return;
        foreach (var txid in message.Txids) peer.Known.Add(txid);
        if (IsFarBehind(session)) return;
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
            return await _context.Grains.GetGrain<IMempoolGrain>(0).FindUnknown(txids);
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

    private bool IsFarBehind(PeerSession session) => session.ClaimedHeight > _context.Tip.Height + FarBehind;
}

/// <summary>The state of the transaction relay for one connected peer.</summary>
internal sealed class PeerTransactions(PeerSession session) : TransactionPeer(session.RelayRates, session.Context.Time)
{
    private int _isInventoryPending;

    public PeerSession Session => session;

    public override Guid Connection => session.Connection.Id;

    public override bool IsOpen => session.Connection.IsOpen;

    public override int MaxWanted => session.IsTrusted ? TransactionRequests.MaxPerTrusted : TransactionRequests.MaxPerPeer;

    /// <summary>True once the peer's inventory was requested, which happens once in a connection.</summary>
    public bool IsAsked { get; private set; }

    /// <summary>Requests the peer's inventory.</summary>
    public void RequestInventory()
    {
        IsAsked = true;
        Volatile.Write(ref _isInventoryPending, 1);
        session.Send(MempoolMessage.Request);
    }

    /// <summary>Returns true for the first inventory after a request.</summary>
    public bool TakeRequestedInventory() => Interlocked.Exchange(ref _isInventoryPending, 0) == 1;

    public override void Request(byte[] txids) => session.Send(new GetTxMessage(new HashList(txids)));

    public override void Announce(byte[] txids) => session.Send(new MempoolMessage(new HashList(txids)));
}

/// <summary>
/// The newest transactions that this node refused because a pending one spends the same output. Peers request them, and learn in this way that the pending
/// one can be lost.
/// </summary>
internal sealed class RivalTransactions
{
    /// <summary>The largest number of transactions. They take at most 10 MB, because each has at most 100 000 bytes.</summary>
    public const int Limit = 100;

    private readonly Lock _lock = new();
    private readonly Queue<Transaction> _newest = new();

    public void Add(TransactionBatch rivals)
    {
        lock (_lock)
        {
            foreach (var bytes in rivals.Split())
            {
                if (!Transaction.TryParse(bytes.ToArray(), out var rival, out _)) continue;
                _newest.Enqueue(rival);
                if (_newest.Count > Limit) _newest.Dequeue();
            }
        }
    }

    /// <summary>Returns a transaction, or nothing if it is not among them.</summary>
    public ReadOnlyMemory<byte>? Find(Hash256 txid)
    {
        lock (_lock) return _newest.FirstOrDefault(rival => rival.Id == txid)?.Bytes;
    }
}
