using System.Buffers.Binary;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Simulation.Network;

/// <summary>The transactions that a node has accepted, and its part in their relay (spec/wire-protocol 5.5). They have numbers; those below 0 are forged.</summary>
internal sealed class NodeTransactions
{
    /// <summary>The length of a TX with a payment. A block of 10 kB has about 50.</summary>
    public const int MessageLength = FrameHeader.Size + 200;

    /// <summary>The announcements that the node keeps for peers whose limit is used up. There are never so many here.</summary>
    private const int MaxBehind = 1_000;

    /// <summary>How often a gateway repeats overdue requests.</summary>
    private static readonly TimeSpan Beat = TimeSpan.FromSeconds(1);

    private readonly NetworkContext _network;
    private readonly Func<bool> _isWithholding;
    private readonly BatchInterval _announcing;
    private readonly Dictionary<int, TimeSpan> _mempool = [];
    private readonly TransactionRequests _requests;
    private readonly TransactionSpread _spread;
    private List<(int Transaction, TransactionLink Source)> _arrived = [];
    private bool _isAnnouncing, _isRetrying, _isBeating;

    /// <param name="network">The network.</param>
    /// <param name="isWithholding">Returns whether the node announces transactions that it does not have, and sends none.</param>
    public NodeTransactions(NetworkContext network, Func<bool> isWithholding)
    {
        (_network, _isWithholding) = (network, isWithholding);
        _spread = new TransactionSpread(MaxBehind, new AnnouncementBudget(bandwidth: 0, network.Time), network.Time);
        _announcing = new BatchInterval(network.Time);
        _requests = new TransactionRequests(txids => Task.FromResult<byte[]?>(Select(txids, isKnown: false)), network.Time);
    }

    /// <summary>Called for each accepted transaction.</summary>
    public Action? OnAccepted { get; set; }

    /// <summary>How often this node was sent a transaction, over all transactions.</summary>
    public int TimesSent { get; private set; }

    /// <summary>The accepted transactions.</summary>
    public IReadOnlyCollection<int> Accepted => _mempool.Keys;

    /// <summary>Returns the transaction in a block that stands for a number.</summary>
    public static Transaction Write(int transaction) =>
        Transaction.Create([new TransactionInput(new OutPoint(new Hash256(IdOf(transaction)), 0), default)], [new TransactionOutput(1, default)]);

    /// <summary>Returns the number of a transaction in a block.</summary>
    public static int NumberOf(Transaction transaction) => NumberOf(transaction.Inputs[0].Spends.TxId.ToArray());

    /// <summary>Returns when a transaction was accepted; null if it was not.</summary>
    public TimeSpan? AcceptedAt(int transaction) => _mempool.TryGetValue(transaction, out var at) ? at : null;

    /// <summary>Begins to announce to a peer.</summary>
    public void Begin(TransactionLink peer) => _spread.Begin(peer);

    /// <summary>Accepts a transaction and announces it.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="source">The connection that brought it; null if a client of this node did.</param>
    public void Accept(int transaction, TransactionLink? source)
    {
        if (!_mempool.TryAdd(transaction, _network.Time.Elapsed)) return;
        OnAccepted?.Invoke();
        _spread.Add(IdOf(transaction), source?.Connection, again: false);
        Announce();
    }

    /// <summary>Handles a MEMPOOL with txids.</summary>
    public void OnAnnounced(byte[] txids, TransactionLink source)
    {
        if (!source.Admits(MessageType.Mempool)) return;
        foreach (var id in txids.Chunk(HashLayout.Size))
        {
            source.Known.Add(id);
            if (_isWithholding()) Accept(NumberOf(id), source);
        }

        _requests.Announced(source, txids);
        Request();
    }

    /// <summary>Handles a MEMPOOL without txids.</summary>
    public void OnInventoryRequested(TransactionLink source)
    {
        if (_mempool.Count > 0) source.Announce([.. _mempool.Keys.SelectMany(IdOf)]);
    }

    /// <summary>Handles a GET_TX.</summary>
    public void OnRequested(byte[] txids, TransactionLink source)
    {
        if (_isWithholding() || !source.Admits(MessageType.GetTx)) return;
        foreach (var id in Select(txids, isKnown: true).Chunk(HashLayout.Size))
        {
            source.Known.Add(id);
            source.Send(NumberOf(id));
        }
    }

    /// <summary>Handles a TX. As in a gateway, those that arrive during a validation form one batch.</summary>
    public void OnTransaction(int transaction, TransactionLink source)
    {
        TimesSent++;
        var id = IdOf(transaction);
        source.Known.Add(id);
        if (!_requests.Deliver(source, id) && !source.Admits(MessageType.Tx)) return;
        _arrived.Add((transaction, source));
        if (_arrived.Count == 1) _network.Time.Schedule(NetworkContext.Validation, Validate);
    }

    private static byte[] IdOf(int transaction)
    {
        var id = new byte[HashLayout.Size];
        BinaryPrimitives.WriteInt32LittleEndian(id, transaction);
        id[^1] = 1;   // only a coinbase has zeros
        return id;
    }

    private static int NumberOf(byte[] txid) => BinaryPrimitives.ReadInt32LittleEndian(txid);

    private byte[] Select(byte[] txids, bool isKnown) =>
        [.. txids.Chunk(HashLayout.Size).Where(id => _mempool.ContainsKey(NumberOf(id)) == isKnown).SelectMany(id => id)];

    /// <summary>Announces the new transactions. Like a gateway, it tries again each second for peers whose limit is used up.</summary>
    private void Announce()
    {
        if (_isAnnouncing) return;
        _isAnnouncing = true;
        _network.Time.Schedule(_isWithholding() ? TimeSpan.Zero : _announcing.Begin(), () =>
        {
            _isAnnouncing = false;
            _spread.Announce();
            if (_spread.Waiting == 0 || _isRetrying) return;
            _isRetrying = true;
            _network.Time.Schedule(Beat, () =>
            {
                _isRetrying = false;
                Announce();
            });
        });
    }

    private void Validate()
    {
        (var batch, _arrived) = (_arrived, []);
        foreach (var (transaction, source) in batch)
        {
            if (transaction < 0)
            {
                _requests.Retry(IdOf(transaction), isInvalid: true);
                source.Note(PeerEvent.ProtocolViolation);
                continue;
            }

            _requests.Complete(IdOf(transaction));
            Accept(transaction, source);
        }
    }

    private void Request()
    {
        _requests.AskForNew().GetAwaiter().GetResult();   // completes at once, because the mempool does
        if (_isBeating || _requests.Count == 0) return;
        _isBeating = true;
        _network.Time.Schedule(Beat, () =>
        {
            _isBeating = false;
            _requests.Expire();
            Request();
        });
    }
}

/// <summary>A connection, as the relay of transactions uses it.</summary>
internal abstract class TransactionLink(SendLimits limits, TimeProvider time) : TransactionPeer(limits, time)
{
    /// <summary>Counts a message that was not requested, and returns whether to handle it (spec/wire-protocol 6.3).</summary>
    public abstract bool Admits(MessageType type);

    /// <summary>Changes the score of the peer (spec/wire-protocol 7.1).</summary>
    public abstract void Note(PeerEvent what);

    /// <summary>Sends a TX.</summary>
    public abstract void Send(int transaction);
}
