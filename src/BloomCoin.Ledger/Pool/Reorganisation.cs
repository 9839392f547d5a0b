using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Pool;

/// <summary>Returns the transactions of undone blocks to the pool, and removes what depends on outputs that have vanished.</summary>
/// <remarks>
/// The work depends on the size of those blocks, not on that of the pool. A block leaves the store's list of undone blocks in the write
/// that stores its transactions, so if the process dies before, <see cref="Recovery"/> finds it.
/// </remarks>
internal sealed class Reorganisation(IMempoolStore store, IWriterFence fence, ICoinStore coins, PoolAdmission admission, TimeProvider time)
{
    /// <summary>Undoes all blocks that the store lists. The pool must have followed the blocks that replace them.</summary>
    /// <param name="pool">The pool.</param>
    /// <param name="tip">The tip.</param>
    /// <returns>The first txids that are back in the pool.</returns>
    public async Task<HashSet<Hash256>> Run(TransactionPool pool, ChainTip tip)
    {
        var returned = new HashSet<Hash256>();
        while (await store.ReadUndone(1) is [var undone])
        {
            var (transactions, now) = (AcceptedBlock.Parse(undone.Bytes).Transactions, time.GetUtcNow());
            var candidates = transactions.Where(one => !one.IsCoinbase).Select(one => CandidateTransaction.ReadUndone(one, now)).ToList();
            var removed = new List<PooledTransaction>();
            foreach (var page in candidates.Chunk(Recovery.PageSize)) removed.AddRange(await admission.Admit(pool, page, tip));
            foreach (var output in await FindVanished(pool, transactions)) removed.AddRange(admission.RemoveSpender(pool, output));

            var back = candidates.Where(one => one.IsAccepted && pool.Contains(one.Transaction!.Id)).Select(one => one.ToKept()).ToList();
            var gone = removed.Select(one => one.Id).Where(id => !pool.Contains(id));
            await store.Change(fence.Epoch, new MempoolChange(back, [.. gone], [undone.Hash]));
            returned.UnionWith(back.Select(kept => kept.Id).Take(Recovery.MaxReturned - returned.Count));
        }

        return returned;
    }

    /// <summary>Returns the outputs of an undone block that the pool spends, and that neither it nor the best chain has.</summary>
    private async Task<IEnumerable<OutPoint>> FindVanished(TransactionPool pool, IReadOnlyList<Transaction> undone)
    {
        List<OutPoint> spent =
        [
            .. undone.Where(maker => !pool.Contains(maker.Id))
                .SelectMany(maker => Enumerable.Range(0, maker.Outputs.Count).Select(index => new OutPoint(maker.Id, (uint)index)))
                .Where(output => pool.FindSpender(output) is not null),
        ];
        var found = spent.Count == 0 ? [] : await coins.ReadCoins(spent);
        return spent.Where((_, index) => found[index] is null);
    }
}
