using System.Security.Cryptography;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Storage;

namespace BloomCoin.Grains.Mempool;

/// <summary>Rebuilds the pool from the store: after a start, after a reorganisation, and when many blocks were added at once.</summary>
/// <remarks>
/// First the transactions of undone blocks are stored without judgement, and their block is removed from the list of undone
/// blocks. Then all stored transactions are judged at the tip, and the invalid ones are deleted. If the process dies at any point, the next run
/// starts again and loses nothing.
/// <para>
/// The store can lack transactions that it has acknowledged, after a failover to a standby that had not received them yet. Those of the previous pool are
/// then judged and stored again.
/// </para>
/// </remarks>
internal sealed class Recovery(IMempoolStore store, WriterFence fence, Admission admission, MempoolLimits limits, TimeProvider time)
{
    /// <summary>The number of transactions that are read by one query and judged together: at most 25 MB.</summary>
    public const int PageSize = 250;

    /// <summary>The number of undone blocks in memory at a time. One block has up to 32 MiB.</summary>
    private const int BlocksAtOnce = 4;

    /// <summary>Returns a new pool with the transactions that are valid in the next block: those of the store, and those that it has lost.</summary>
    /// <param name="nextHeight">The height of the next block.</param>
    /// <param name="previous">
    /// The previous pool, with acknowledged transactions only. Their signatures are not verified again.
    /// </param>
    /// <returns>The pool, and how many of its transactions the store had lost.</returns>
    public async Task<(TransactionPool Pool, int StoredAgain)> Run(int nextHeight, TransactionPool previous)
    {
        await ReturnUndone();
        var pool = new TransactionPool(limits.MaxBytes);
        var orphans = new List<CandidateTransaction>();
        var stored = new HashSet<Hash256>();
        for (long after = 0; ;)
        {
            var page = await store.ReadTransactions(after, PageSize);
            if (page.Count == 0) break;
            after = page[^1].Number;
            stored.UnionWith(page.Select(kept => kept.Id));
            orphans.AddRange(await Judge(pool, Read(page, previous), nextHeight));
        }

        while (orphans.Count > 0)
        {
            var before = orphans.Count;
            orphans = [.. await Judge(pool, orphans.ConvertAll(one => one.Reopen()), nextHeight)];
            if (orphans.Count == before) break;
        }

        await Delete(orphans);
        return (pool, await StoreAgain(pool, previous, stored, nextHeight));
    }

    /// <summary>Stores the transactions of undone blocks, a few blocks at a time.</summary>
    private async Task ReturnUndone()
    {
        while (true)
        {
            var undone = await store.ReadUndone(BlocksAtOnce);
            if (undone.Count == 0) return;
            var now = time.GetUtcNow();
            var returning = undone.SelectMany(block => ConnectedBlocks.Parse(block.Bytes).Transactions)
                .Where(transaction => !transaction.IsCoinbase)
                .Select(transaction => new KeptTransaction(0, transaction.Id, now, IsLocal: false, transaction.Bytes));
            await store.Change(fence.Epoch, new MempoolChange([.. returning], [], [.. undone.Select(block => block.Hash)]));
        }
    }

    /// <summary>Judges the transactions of the previous pool that the store has lost, and stores the valid ones.</summary>
    private async Task<int> StoreAgain(TransactionPool pool, TransactionPool previous, HashSet<Hash256> stored, int nextHeight)
    {
        var count = 0;
        var lost = previous.ParentsFirst.Where(held => !stored.Contains(held.Id))
            .Select(held => new KeptTransaction(0, held.Id, held.Received, held.IsLocal, held.Transaction.Bytes));
        foreach (var page in lost.Chunk(PageSize))
        {
            var candidates = Read(page, previous);
            var evicted = await admission.Admit(pool, candidates, nextHeight);
            var valid = page.Where((_, i) => candidates[i].IsAccepted).ToList();
            if (valid.Count > 0) await store.Change(fence.Epoch, new MempoolChange(valid, [.. evicted.Select(one => one.Id)], []));
            count += valid.Count;
        }

        return count;
    }

    private List<CandidateTransaction> Read(IReadOnlyList<KeptTransaction> page, TransactionPool verified)
    {
        var expired = time.GetUtcNow() - limits.Expiry;
        var candidates = new List<CandidateTransaction>(page.Count);
        foreach (var kept in page)
        {
            var candidate = CandidateTransaction.ReadStored(kept.Bytes, kept.Received, kept.IsLocal);
            candidate.IsVerified = verified.Find(kept.Id) is { } held && held.Transaction.Bytes.Span.SequenceEqual(kept.Bytes.Span);
            candidate.IsContested = verified.Find(kept.Id)?.IsContested == true;
            if (kept.Received <= expired) candidate.Refuse(new PoolRefusal(SubmitOutcome.NotRelayed, "it expired"));
            candidates.Add(candidate);
        }

        return candidates;
    }

    /// <summary>Judges transactions and deletes the invalid ones from the store.</summary>
    /// <returns>The transactions whose parents were not found. The parent can come later, because a block's transactions are returned after their
    /// descendants.</returns>
    private async Task<IReadOnlyList<CandidateTransaction>> Judge(
        TransactionPool pool, List<CandidateTransaction> candidates, int nextHeight)
    {
        var evicted = await admission.Admit(pool, candidates, nextHeight);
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

/// <summary>Reads the blocks that a few steps of the best chain added.</summary>
internal sealed class ConnectedBlocks(IChainStore store, LocalChain local)
{
    /// <summary>The largest number of new blocks to read. For more, judging every transaction of the pool again is cheaper.</summary>
    public const int MaxBlocks = 100;

    /// <summary>The size at which one query stops, in bytes. With the block that exceeds it, at most 40 MiB are in memory at a time.</summary>
    private const long PieceBytes = 8 * 1024 * 1024;

    /// <summary>
    /// Returns the hashes of the blocks after one tip up to another; null if the new tip is on another branch or more than <see cref="MaxBlocks"/>
    /// higher.
    /// </summary>
    public async Task<IReadOnlyList<Hash256>?> Find(ChainTip from, ChainTip to)
    {
        var count = to.Height - from.Height;
        if (count is < 1 or > MaxBlocks) return null;

        var headers = await store.ReadHeaders(from.Height + 1, count);
        var hashes = headers.Chunk(BlockHeader.Length).Select(header => BlockHeader.HashOf(header)).ToList();
        return hashes.Count == count && hashes[^1] == to.Hash && BlockHeader.Read(headers).PrevHash == from.Hash ? hashes : null;
    }

    /// <summary>Reads blocks in order. Their transactions are views: keeping one keeps the bytes of the whole block in memory.</summary>
    public async IAsyncEnumerable<Block> Read(IReadOnlyList<Hash256> hashes)
    {
        for (var read = 0; read < hashes.Count;)
        {
            if (local.Find(hashes[read]) is { } kept)
            {
                read++;
                yield return kept;
                continue;
            }

            var bodies = await store.ReadBlocks([.. hashes.Skip(read)], PieceBytes);
            read += bodies.Count;
            foreach (var body in bodies) yield return Parse(body);
        }
    }

    /// <summary>Parses a block of the store.</summary>
    /// <exception cref="InvalidDataException">The block is missing or damaged.</exception>
    public static Block Parse(byte[]? bytes) => bytes is not null && Block.TryParse(bytes, out var block, out _)
        ? block
        : throw new InvalidDataException("a stored block is missing or damaged");
}

/// <summary>Transactions whose parents have not arrived yet. They are judged again when a parent arrives.</summary>
/// <remarks>
/// Their inputs cannot be checked, so there are few of them, the oldest is evicted first, and a txid among them still counts as unknown. A new tip
/// removes all of them.
/// </remarks>
internal sealed class OrphanTransactions
{
    /// <summary>The largest number of orphans. They take at most 10 MB, because each has at most 100 000 bytes.</summary>
    public const int Limit = 100;

    private readonly List<CandidateTransaction> _orphans = [];

    public int Count => _orphans.Count;

    public void Add(CandidateTransaction orphan)
    {
        if (_orphans.Exists(one => one.Transaction!.Bytes.Span.SequenceEqual(orphan.Transaction!.Bytes.Span))) return;
        if (_orphans.Count == Limit) _orphans.RemoveAt(0);
        _orphans.Add(orphan);
    }

    /// <summary>Removes and returns the orphans that spend an output of one of the given transactions.</summary>
    public List<CandidateTransaction> TakeChildrenOf(IReadOnlySet<Hash256> parents)
    {
        var children = _orphans.FindAll(one => one.Transaction!.Inputs.Any(input => parents.Contains(input.Spends.TxId)));
        _orphans.RemoveAll(children.Contains);
        return children;
    }

    public void Clear() => _orphans.Clear();
}

/// <summary>Recently refused transactions. They are neither requested from each peer that announces them nor judged again.</summary>
/// <remarks>
/// <para>
/// A txid is remembered only if every transaction with this txid would be refused. An invalid signature is no such reason, because a txid does not
/// cover signatures: anybody could block an honest transaction with a forged copy. Neither is a missing output, because the parent may still arrive.
/// </para>
/// <para>
/// A transaction with an invalid signature is remembered by the hash of all its bytes, because verifying 100 KB of them takes a tenth of a second.
/// </para>
/// </remarks>
internal sealed class RefusedTransactions
{
    private readonly RecentHashes _ids = new(), _forged = new();

    public bool Contains(Hash256 id) => _ids.Contains(id);

    /// <summary>Remembers a candidate if it was refused for a reason that will not change before the next tip.</summary>
    /// <remarks>
    /// A client's transaction that conflicts with a pending one is not remembered: if a peer announces it too, another node has accepted it, and the pending
    /// one is contested.
    /// </remarks>
    public void Remember(CandidateTransaction candidate)
    {
        if (candidate is { IsLocal: true, Verdict.Outcome: SubmitOutcome.Conflict }) return;
        if (candidate.Verdict is not { Txid: { } id, Outcome: not (SubmitOutcome.Accepted or SubmitOutcome.AlreadyHeld) }) return;
        if (candidate.Fault == Fault.BadSignature) _forged.Add(HashOf(candidate));
        else if (candidate.Fault != Fault.MissingOutput) _ids.Add(id);
    }

    /// <summary>Refuses a candidate whose exact bytes are known to contain an invalid signature.</summary>
    public void RefuseForged(CandidateTransaction candidate)
    {
        if (_forged.Count == 0 || !candidate.IsOpen || !_forged.Contains(HashOf(candidate))) return;
        candidate.Refuse(new RuleViolation(Fault.BadSignature, $"a signature of {candidate.Transaction!.Id} does not verify, as before"));
    }

    /// <summary>
    /// Forgets the txids, because a new tip can make them valid (lock time, maturity, space in the pool). Invalid signatures stay invalid.
    /// </summary>
    public void Clear() => _ids.Clear();

    private static Hash256 HashOf(CandidateTransaction candidate) => new(SHA256.HashData(candidate.Transaction!.Bytes.Span));
}
