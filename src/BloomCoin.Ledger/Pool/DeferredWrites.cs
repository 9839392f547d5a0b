using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Pool;

/// <summary>
/// Stands before the mempool's store, and lets the writes that acknowledge nothing wait for one that does. With fast blocks, most
/// transactions of peers are in a block before that, and are never written.
/// </summary>
/// <remarks>
/// A client's transaction takes all deferred ones with it, so its parents are durable too. A crash loses only transactions that their first
/// node has stored, and leaves rows of confirmed ones, which <see cref="Recovery"/> deletes. The mempool makes one call at a time.
/// </remarks>
/// <param name="store">The store.</param>
/// <param name="isOn">False to pass every write on at once.</param>
internal sealed class DeferredWrites(IMempoolStore store, bool isOn) : IMempoolStore
{
    /// <summary>The most rows that wait to be added or deleted, so that they delay a client's write only briefly.</summary>
    public const int Limit = Mempool.DeletedAtOnce;

    private readonly OrderedDictionary<Hash256, KeptTransaction> _added = [];
    private readonly HashSet<Hash256> _removed = [];
    private WriterEpoch? _writer;

    public bool IsEmpty => Count == 0;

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
        var mayWait = isOn && change.Returned.Count == 0 && !change.Added.Any(row => row.IsLocal)
            && Count + change.Added.Count + change.Removed.Count <= Limit;
        if (!mayWait) return IsEmpty ? store.Change(writer, change, cancellation) : Write(writer, change, cancellation);

        _writer = writer;
        foreach (var row in change.Added)
        {
            _removed.Remove(row.Id);
            _added.TryAdd(row.Id, row);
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
        if (count > 0) await Write(_writer!, new MempoolChange([], [], []), CancellationToken.None);
        return count;
    }

    private async Task Write(WriterEpoch writer, MempoolChange change, CancellationToken cancellation)
    {
        var added = _added.Values.UnionBy(change.Added, row => row.Id);
        var removed = _removed.Except(change.Added.Select(row => row.Id)).Union(change.Removed);
        await store.Change(writer, change with { Added = [.. added], Removed = [.. removed] }, cancellation);
        _added.Clear();
        _removed.Clear();
    }
}
