using BloomCoin.Chain;
using BloomCoin.Peering.Limits;

namespace BloomCoin.Peering.Transactions;

/// <summary>Transactions that wait for the mempool, in a line for each party. Not thread-safe.</summary>
/// <remarks>
/// In one line, the flood of a key would leave the others no room, and delay them. So the lines share each batch equally.
/// </remarks>
/// <param name="limit">The transactions at which a line is full.</param>
internal sealed class ArrivalQueue(int limit)
{
    private readonly Dictionary<Party, Line> _lines = [];
    private readonly Shares _bytes = new(Bounds.InboxBytesOfKeys, Bounds.InboxReservedPerKey);
    private long _arrivals;

    public int Count { get; private set; }

    public int Bytes { get; private set; }

    /// <summary>
    /// Returns whether more may be requested from a party. Half of a line's bytes are left for what is requested already.
    /// </summary>
    public bool HasRoom(Party party) => CountOf(party) < limit && _bytes.HeldBy(party) < Bounds.InboxBytes / 2 && _bytes.HasRoom(party);

    /// <summary>Adds a transaction. A requested one also joins a full line, within the line's bytes.</summary>
    public bool TryAdd(TransactionPeer peer, Transaction transaction, bool isRequested)
    {
        var (party, length) = (peer.Party, transaction.Bytes.Length);
        if (CountOf(party) >= limit && !isRequested) return false;
        if (_bytes.HeldBy(party) + length > Bounds.InboxBytes || !_bytes.HasRoom(party)) return false;
        if (!_lines.TryGetValue(party, out var line)) _lines.Add(party, line = new Line(party));
        line.Arrivals.Enqueue(new Arrival(peer, transaction, _arrivals++));
        Add(party, length, 1);
        return true;
    }

    /// <summary>Removes the next transactions, and returns them in the order of their arrival, so that parents come first.</summary>
    /// <param name="maxCount">The most transactions.</param>
    /// <param name="maxBytes">The size at which the batch is full. Its last transaction may exceed it.</param>
    public List<Arrival> DequeueBatch(int maxCount, int maxBytes)
    {
        var batch = new List<Arrival>();
        var turns = new PriorityQueue<Line, (int Taken, long Arrival)>(_lines.Values.Select(line => (line, (0, line.Next))));
        for (var bytes = 0; batch.Count < maxCount && bytes < maxBytes && turns.TryDequeue(out var line, out var turn);)
        {
            batch.Add(line.Arrivals.Dequeue());
            var length = batch[^1].Transaction.Bytes.Length;
            bytes += length;
            Add(line.Party, length, -1);
            if (line.Arrivals.Count > 0) turns.Enqueue(line, (turn.Taken + length, line.Next));
            else _lines.Remove(line.Party);
        }

        batch.Sort((one, other) => one.Number.CompareTo(other.Number));
        return batch;
    }

    private int CountOf(Party party) => _lines.GetValueOrDefault(party)?.Arrivals.Count ?? 0;

    private void Add(Party party, int length, int change)
    {
        (Count, Bytes) = (Count + change, Bytes + (change * length));
        _bytes.Add(party, change * length);
    }

    private sealed class Line(Party party)
    {
        public Party Party => party;

        public Queue<Arrival> Arrivals { get; } = new();

        public long Next => Arrivals.Peek().Number;
    }
}

/// <summary>A transaction of a peer, with its number in the order of arrival.</summary>
internal readonly record struct Arrival(TransactionPeer Peer, Transaction Transaction, long Number);
