using BloomCoin.Abstractions;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Gateway.Transactions;

/// <summary>Serves the mempool's transactions, and connects the <see cref="TransactionRelay"/> to the sessions and the mempool.</summary>
internal sealed class TransactionFeature : IPeerFeature, ITransactionHost
{
    private readonly GatewayContext _context;
    private readonly SharedReads _reads;

    public TransactionFeature(GatewayContext context, SessionRegistry sessions)
    {
        (_context, _reads) = (context, new SharedReads(context));
        Relay = new TransactionRelay(context, this, context.Capacity.Bandwidth.Limit);
        context.Pushes.Add(
            OptionalPushes.Transactions, isUsed: () => sessions.AllEstablished.Any(), catchUp: Relay.Announcer.AnnounceBacklog);
    }

    public PeerState<PeerTransactions> Peers { get; } = new(peer => new PeerTransactions(peer));

    public TransactionRelay Relay { get; }

    public void Register(MessageTable messages)
    {
        messages.Add(Peers);
        messages.On<TxMessage>((peer, transaction) => Relay.OnTransaction(Peers[peer], transaction));
        messages.On<MempoolMessage>(OnMempool);
        messages.OnRequest<GetTxMessage>(
            (peer, asked) => Serve(peer, new TransactionsAnswer(Peers[peer], _reads, Relay.Rivals, asked.Txids.Bytes.ToArray())));
        messages.OnNotFound(MessageType.Tx, (peer, txids) => Relay.OnNotFound(Peers[peer], txids));
    }

    public void OnEstablished(PeerSession peer) => Relay.OnEstablished(Peers[peer]);

    public void OnEnded(PeerSession peer, CloseCause cause)
    {
        if (Peers.Find(peer) is { } ended) Relay.OnEnded(ended);
    }

    public void CheckDeadlines(PeerSession peer) => Relay.RequestInventory(Peers[peer]);

    public void Beat() => Relay.Beat();

    /// <summary>Activates the mempool grain, which announces the transactions that it restored, and runs the loops.</summary>
    public async Task Run(CancellationToken stopping)
    {
        _context.Mempool.OnTip().Ignore();
        await Loops.Join(Relay.Run(stopping), stopping);
        _context.Log.RelayEnded();
    }

    Task<SubmitReport> ITransactionHost.Submit(TransactionBatch transactions, Guid source) => _context.Mempool.Submit(transactions, source);

    Task<byte[]> ITransactionHost.FindUnknown(byte[] txids) => _context.Mempool.FindUnknown(txids);

    Task<byte[]> ITransactionHost.GetInventory(int count) => _context.Mempool.GetInventory(count);

    private void OnMempool(PeerSession peer, MempoolMessage message)
    {
        if (message.IsInventory) Relay.OnInventory(Peers[peer], message.Txids);
        else if (peer.Limits.Admits(MessageType.Mempool)) Serve(peer, new InventoryAnswer(Peers[peer], Relay));
    }

    private void Serve(PeerSession peer, IAnswer answer)
    {
        Relay.OnRequest(Peers[peer]);
        peer.Answers.Add(answer);
    }
}
