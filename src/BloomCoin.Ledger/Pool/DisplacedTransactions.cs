using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Pool;

/// <summary>
/// Accepted transactions that a rival has pushed out of the pool or the chain. The rival's block may be undone, so they are kept for a
/// while and judged again. This class stands before the mempool's store, in which it keeps their rows meanwhile.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="network">The network. Only one with votes keeps any.</param>
/// <param name="time">The clock.</param>
internal sealed class DisplacedTransactions(IMempoolStore store, ChainParameters network, TimeProvider time) : IMempoolStore
{
    /// <summary>The largest number of transactions, and of their bytes. The oldest are dropped first.</summary>
    // Tests: DisplacedTransactionsTests.
    public const int Limit = 1_000, MaxBytes = 2_000_000;

    /// <summary>How long one is kept. Blocks are final within seconds while a quorum runs.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);

    private readonly OrderedDictionary<Hash256, (KeptTransaction Row, long Since)> _kept = [];

    /// <summary>Those whose rows the next write adds, and those whose rows it deletes.</summary>
    private readonly HashSet<Hash256> _unsaved = [], _dropped = [];

    private long _bytes;

    /// <summary>True if none is kept, and no row is left to delete.</summary>
    public bool IsEmpty => _kept.Count + _dropped.Count == 0;

    /// <summary>The transactions, oldest first.</summary>
    public IEnumerable<KeptTransaction> Rows => _kept.Values.Select(kept => kept.Row);

    public void Add(KeptTransaction row)
    {
        if (network.Definition?.HasVotes != true || !_kept.TryAdd(row.Id, (row, time.GetTimestamp()))) return;
        _bytes += row.Bytes.Length;
        _unsaved.Add(row.Id);
        _dropped.Remove(row.Id);
        while (_kept.Count > Limit || _bytes > MaxBytes) Drop(_kept.GetAt(0).Key);
    }

    /// <summary>Forgets a transaction that is in the pool again, and leaves its row to that.</summary>
    public void Release(Hash256 txid)
    {
        Remove(txid);
        _dropped.Remove(txid);
    }

    /// <summary>Forgets a transaction, and deletes its row with the next write.</summary>
    public void Drop(Hash256 txid)
    {
        if (Remove(txid)) _dropped.Add(txid);
    }

    /// <summary>Drops those that have been kept long enough, and deletes the rows of all that were dropped.</summary>
    public Task Expire(WriterEpoch writer)
    {
        while (_kept.Count > 0 && _kept.GetAt(0) is var (oldest, (_, since)) && time.GetElapsedTime(since) >= Lifetime) Drop(oldest);
        return _dropped.Count == 0 ? Task.CompletedTask : Change(writer, new MempoolChange([], [], []));
    }

    public Task<IReadOnlyList<KeptTransaction>> ReadTransactions(long after, int count, CancellationToken cancellation = default) =>
        store.ReadTransactions(after, count, cancellation);

    public Task<IReadOnlyList<UndoneBlock>> ReadUndone(int count, CancellationToken cancellation = default) =>
        store.ReadUndone(count, cancellation);

    /// <remarks>The mempool makes one write at a time, and judges nothing meanwhile.</remarks>
    public Task Change(WriterEpoch writer, MempoolChange change, CancellationToken cancellation = default) =>
        IsEmpty ? store.Change(writer, change, cancellation) : ChangeAndKeep(writer, change, cancellation);

    private async Task ChangeAndKeep(WriterEpoch writer, MempoolChange change, CancellationToken cancellation)
    {
        var added = change.Added.UnionBy(Rows.Where(row => _unsaved.Contains(row.Id)), row => row.Id);
        var removed = change.Removed.Where(txid => !_kept.ContainsKey(txid)).Union(_dropped.Except(change.Added.Select(row => row.Id)));
        await store.Change(writer, change with { Added = [.. added], Removed = [.. removed] }, cancellation);
        _unsaved.Clear();
        _dropped.Clear();
    }

    private bool Remove(Hash256 txid)
    {
        if (!_kept.Remove(txid, out var kept)) return false;
        _bytes -= kept.Row.Bytes.Length;
        _unsaved.Remove(txid);
        return true;
    }
}
