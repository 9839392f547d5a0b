using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Simulation.Finality.Nodes;

/// <summary>Connects the node's own announcing and requesting of transactions to a silo's mempool.</summary>
internal sealed class PaymentRelay
{
    private readonly Silo _silo;
    private Task _asking = Task.CompletedTask;

    public PaymentRelay(Silo silo)
    {
        var time = silo.Process.Time;
        (_silo, Requests) = (silo, new TransactionRequests(async txids => await silo.Pool.FindUnknown(txids), time));
        Spread = new TransactionSpread(MempoolMessage.MaxCount, new AnnouncementBudget(bandwidth: 0, time), time);
    }

    public TransactionSpread Spread { get; }

    public TransactionRequests Requests { get; }

    public RivalTransactions Rivals { get; } = new();

    public void OnNews(TransactionNews news)
    {
        if (news.Rivals is { } rivals) Rivals.Add(rivals.Split());
        Spread.Add(news.Txids, news.Source, news.Again);
        Spread.Announce();
    }

    /// <summary>Sends the announcements and requests that are due.</summary>
    public void SendDue()
    {
        Requests.Expire();
        Spread.Announce();
        if (_asking.IsCompleted) _asking = _silo.Try(Requests.AskForNew);
    }
}

/// <summary>Carries MEMPOOL, GET_TX, TX and NOT_FOUND over one end of a connection.</summary>
internal sealed class PaymentLink(Connection connection, Gateway gateway) : TransactionPeer(gateway.PeerRates, gateway.Time)
{
    public override Guid Connection => connection.Id;

    public override bool IsOpen => connection.IsOpen;

    public override RelayPace Pace => RelayPace.WithWindow(Rank);

    private PaymentRelay Relay => gateway.Payments;

    public override void Announce(byte[] txids) => connection.Send(MessageType.Mempool, to => to.Payments.OnInventory(txids));

    public override void Request(byte[] txids) => connection.Send(MessageType.GetTx, to => to.Payments.OnRequest(txids));

    private Task OnInventory(byte[] txids)
    {
        foreach (var txid in Hash256.Split(txids)) Known.Add(txid);
        if (txids.Length == 0) OnAcknowledged();
        else if (gateway.Drops()) Relay.Requests.Acknowledge(this, txids.Length / Hash256.Length);
        else Relay.Requests.Announced(this, txids);
        Relay.SendDue();
        return Task.CompletedTask;
    }

    private async Task OnRequest(byte[] txids)
    {
        if (gateway.Drops()) return;
        foreach (var txid in txids.Chunk(Hash256.Length))
        {
            var held = (await gateway.Silo.Pool.Find(txid, int.MaxValue)).Found.Split();
            if ((held is [var pending] ? pending : Relay.Rivals.Find(new Hash256(txid))) is { } transaction)
                connection.Send(MessageType.Tx, to => to.Payments.OnTransaction(txid, transaction));
            else
                connection.Send(MessageType.NotFound, to => Task.FromResult(to.Payments.Relay.Requests.Missing(to.Payments, txid)));
        }
    }

    private async Task OnTransaction(byte[] txid, ReadOnlyMemory<byte> transaction)
    {
        Relay.Requests.Deliver(this, txid);
        var isJudged = await gateway.Silo.Try(async () =>
        {
            var outcome = (await gateway.Silo.Pool.Submit(TransactionBatch.Of([transaction]), Connection)).Verdicts[0].Outcome;
            if (outcome == SubmitOutcome.Accepted) Relay.Requests.Complete(txid);
            else Relay.Requests.Retry(txid, isInvalid: outcome == SubmitOutcome.Invalid);
        });
        if (!isJudged) Relay.Requests.Postpone(txid);
    }
}
