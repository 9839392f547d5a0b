using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Pool;

/// <summary>
/// Stands before the mempool's store, and lets the writes that acknowledge nothing wait for one that does. With fast blocks, most
/// transactions of peers are in a block before that, and are never written.
/// </summary>
/// <remarks>
/// A client's transaction takes its deferred ancestors and all deletions with it. A crash loses only transactions that their first
/// node has stored, and leaves rows of confirmed ones, which <see cref="Recovery"/> deletes. The mempool makes one call at a time.
/// </remarks>
/// <param name="store">The store.</param>
/// <param name="isOn">False to pass every write on at once.</param>
internal sealed class DeferredWrites(IMempoolStore store, bool isOn) : IMempoolStore
{
    /// <summary>The most rows that wait to be added or deleted, so that they delay a client's write only briefly.</summary>
    public const int Limit = Mempool.DeletedAtOnce;

    private static readonly MempoolChange NoChange = new([], [], []);

    /// <summary>The rows that wait to be added, each with its place in the order of arrival.</summary>
    private readonly Dictionary<Hash256, (KeptTransaction Row, long Arrival)> _added = [];
    private readonly HashSet<Hash256> _removed = [];
    private WriterEpoch? _writer;
    private long _arrivals;

    public bool IsEmpty => Count == 0;

    private List<KeptTransaction> All => [.. _added.Values.OrderBy(one => one.Arrival).Select(one => one.Row)];

    private int Count => _added.Count + _removed.Count;

    public async Task<IReadOnlyList<KeptTransaction>> ReadTransactions(long after, int count, CancellationToken cancellation = default)
    {
        await Flush();
        return await store.ReadTransactions(after, count, cancellation);
    }

    public Task<IReadOnlyList<UndoneBlock>> ReadUndone(int count, CancellationToken cancellation = default) =>
        store.ReadUndone(count, cancellation);

    public Task Change(WriterEpoch writer, MempoolChange change, CancellationToken cancellation = default)
    {
        if (!isOn) return store.Change(writer, change, cancellation);
        if (change.Returned.Count > 0 || Count + change.Added.Count + change.Removed.Count > Limit)
            return Write(writer, change, All, cancellation);
        if (change.Added.Any(row => row.IsLocal))
            return Write(writer, change, FindDeferred(change.Added.SelectMany(ParentsOf)), cancellation);

        _writer = writer;
        foreach (var row in change.Added)
        {
            _removed.Remove(row.Id);
            _added.TryAdd(row.Id, (row, _arrivals++));
        }

        foreach (var txid in change.Removed)
        {
            _added.Remove(txid);
            _removed.Add(txid);
        }

        return Task.CompletedTask;
    }

    /// <summary>Makes the deferred writes, and returns the number of their rows. After a failure they still wait.</summary>
    public async Task<int> Flush()
    {
        var count = Count;
        if (count > 0) await Write(_writer!, NoChange, All, CancellationToken.None);
        return count;
    }

    /// <summary>Makes some transactions durable, if their rows are deferred.</summary>
    public Task Flush(IEnumerable<Hash256> txids) =>
        FindDeferred(txids) is { Count: > 0 } rows ? Write(_writer!, NoChange, rows, CancellationToken.None) : Task.CompletedTask;

    private static IEnumerable<Hash256> ParentsOf(KeptTransaction row) =>
        Transaction.TryParse(row.Bytes, out var transaction, out _) ? transaction.Inputs.Select(input => input.Spends.TxId) : [];

    /// <summary>Returns the deferred rows of some transactions and of their ancestors, in the order of their arrival.</summary>
    private List<KeptTransaction> FindDeferred(IEnumerable<Hash256> txids)
    {
        if (_added.Count == 0) return [];
        var (open, found) = (new Stack<Hash256>(txids), new SortedDictionary<long, KeptTransaction>());
        while (open.TryPop(out var txid))
        {
            if (!_added.TryGetValue(txid, out var one) || !found.TryAdd(one.Arrival, one.Row)) continue;
            foreach (var parent in ParentsOf(one.Row)) open.Push(parent);
        }

        return [.. found.Values];
    }

    /// <summary>Writes a change together with some deferred rows, and with all deferred deletions.</summary>
    private async Task Write(WriterEpoch writer, MempoolChange change, List<KeptTransaction> deferred, CancellationToken cancellation)
    {
        var added = deferred.Count == 0 ? change.Added : [.. deferred.UnionBy(change.Added, row => row.Id)];
        var removed = new HashSet<Hash256>(_removed);
        removed.ExceptWith(change.Added.Select(row => row.Id));
        removed.UnionWith(change.Removed);
        await store.Change(writer, change with { Added = added, Removed = [.. removed] }, cancellation);
        _removed.Clear();
        foreach (var txid in added.Select(row => row.Id).Concat(change.Removed)) _added.Remove(txid);
    }
}
