using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Pool;

/// <summary>Rebuilds the pool from the store: after a start or a failure of the store, and when many blocks were added at once.</summary>
/// <remarks>
/// First the transactions of undone blocks are stored without judgement, and their block is removed from the list of undone
/// blocks. Then all stored transactions are judged at the tip, and the invalid ones are deleted. If the process dies at any point, the next run
/// starts again and loses nothing.
/// <para>
/// The store can lack transactions that it has acknowledged, after a failover to a standby that had not received them yet. Those of the previous pool are
/// then judged and stored again.
/// </para>
/// </remarks>
internal sealed class Recovery(IMempoolStore store, IWriterFence fence, PoolAdmission admission, MempoolLimits limits, TimeProvider time)
{
    /// <summary>The number of transactions that are read by one query and judged together: at most 25 MB.</summary>
    public const int PageSize = 250;

    /// <summary>The most txids of undone blocks that are reported, as many as a gateway can have waiting to be announced.</summary>
    public const int MaxReturned = 50_000;

    /// <summary>The number of undone blocks in memory at a time. One block has up to 32 MiB.</summary>
    private const int BlocksAtOnce = 4;

    /// <summary>Returns a new pool with the transactions that are valid in the next block: those of the store, and those that it has lost.</summary>
    /// <param name="tip">The tip.</param>
    /// <param name="previous">
    /// The previous pool, with acknowledged transactions only. Their signatures are not verified again.
    /// </param>
    public async Task<Recovered> Run(ChainTip tip, TransactionPool previous)
    {
        var returned = await ReturnUndone();
        var expired = 0;
        var pool = new TransactionPool(limits.MaxBytes);
        var orphans = new List<CandidateTransaction>();
        var stored = new HashSet<Hash256>();
        for (long after = 0; ;)
        {
            var page = await store.ReadTransactions(after, PageSize);
            if (page.Count == 0) break;
            after = page[^1].Number;
            stored.UnionWith(page.Select(kept => kept.Id));
            expired += page.Count(IsExpired);
            orphans.AddRange(await Judge(pool, Read(page, previous), tip));
        }

        while (orphans.Count > 0)
        {
            var before = orphans.Count;
            orphans = [.. await Judge(pool, orphans.ConvertAll(one => one.Reopen()), tip)];
            if (orphans.Count == before) break;
        }

        await Delete(orphans);
        return new(pool, returned, await StoreAgain(pool, previous, stored, tip), expired);
    }

    /// <summary>Stores the transactions of undone blocks, a few blocks at a time, and returns the first txids.</summary>
    private async Task<HashSet<Hash256>> ReturnUndone()
    {
        var returned = new HashSet<Hash256>();
        while (true)
        {
            var undone = await store.ReadUndone(BlocksAtOnce);
            if (undone.Count == 0) return returned;
            var now = time.GetUtcNow();
            var returning = undone.SelectMany(block => AcceptedBlock.Parse(block.Bytes).Transactions)
                .Where(transaction => !transaction.IsCoinbase)
                .Select(transaction => new KeptTransaction(0, transaction.Id, now, IsLocal: false, transaction.Bytes)).ToList();
            await store.Change(fence.Epoch, new MempoolChange(returning, [], [.. undone.Select(block => block.Hash)]));
            returned.UnionWith(returning.Select(kept => kept.Id).Take(MaxReturned - returned.Count));
        }
    }

    /// <summary>Judges the transactions of the previous pool that the store has lost, and stores the valid ones.</summary>
    private async Task<int> StoreAgain(TransactionPool pool, TransactionPool previous, HashSet<Hash256> stored, ChainTip tip)
    {
        var count = 0;
        var lost = previous.ParentsFirst.Where(held => !stored.Contains(held.Id))
            .Select(held => new KeptTransaction(0, held.Id, held.Received, held.IsLocal, held.Transaction.Bytes));
        foreach (var page in lost.Chunk(PageSize))
        {
            var candidates = Read(page, previous);
            var evicted = await admission.Admit(pool, candidates, tip);
            var valid = page.Where((_, i) => candidates[i].IsAccepted).ToList();
            if (valid.Count > 0) await store.Change(fence.Epoch, new MempoolChange(valid, [.. evicted.Select(one => one.Id)], []));
            count += valid.Count;
        }

        return count;
    }

    private bool IsExpired(KeptTransaction kept) => kept.Received <= time.GetUtcNow() - limits.Expiry;

    private List<CandidateTransaction> Read(IReadOnlyList<KeptTransaction> page, TransactionPool verified)
    {
        var candidates = new List<CandidateTransaction>(page.Count);
        foreach (var kept in page)
        {
            var candidate = CandidateTransaction.ReadStored(kept.Bytes, kept.Received, kept.IsLocal);
            candidate.IsVerified = verified.Find(kept.Id) is { } held && held.Transaction.Bytes.Span.SequenceEqual(kept.Bytes.Span);
            candidate.IsContested = verified.Find(kept.Id)?.IsContested == true;
            if (IsExpired(kept)) candidate.Refuse(new PoolRefusal(SubmitOutcome.NotRelayed, "it expired"));
            candidates.Add(candidate);
        }

        return candidates;
    }

    /// <summary>Judges transactions and deletes the invalid ones from the store.</summary>
    /// <returns>The transactions whose parents were not found. The parent can come later, because a block's transactions are returned after their
    /// descendants.</returns>
    private async Task<IReadOnlyList<CandidateTransaction>> Judge(
        TransactionPool pool, List<CandidateTransaction> candidates, ChainTip tip)
    {
        var evicted = await admission.Admit(pool, candidates, tip);
        var orphans = candidates.FindAll(one => one.IsOrphan);
        await Delete([.. candidates.Where(one => !one.IsAccepted && !one.IsOrphan)], evicted);
        return orphans;
    }

    private async Task Delete(IReadOnlyCollection<CandidateTransaction> refused, IReadOnlyCollection<PooledTransaction>? evicted = null)
    {
        var invalid = refused.Where(one => one.Transaction is not null).Select(one => one.Transaction!.Id);
        List<Hash256> removed = [.. invalid, .. (evicted ?? []).Select(one => one.Id)];
        if (removed.Count > 0) await store.Change(fence.Epoch, new MempoolChange([], removed, []));
    }
}

/// <summary>The result of a <see cref="Recovery"/>.</summary>
/// <param name="Pool">The new pool.</param>
/// <param name="Returned">The txids of undone blocks. Those that are valid again are in the pool.</param>
/// <param name="StoredAgain">The number of the pool's transactions that the store had lost.</param>
/// <param name="Expired">The number of stored transactions that had expired, for example while the node was stopped.</param>
internal sealed record Recovered(TransactionPool Pool, HashSet<Hash256> Returned, int StoredAgain, int Expired);
