using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Pool;

/// <summary>Decides which pending transactions are announced again, also to peers that have had them. Parents go first.</summary>
/// <param name="announce">Passes an announcement to the gateways.</param>
/// <param name="every">The mean time between two announcements of the clients' transactions.</param>
/// <param name="time">The clock.</param>
/// <param name="random">Varies that time by a quarter, so that the timing reveals less about the sender.</param>
internal sealed class Rebroadcast(Action<TransactionNews> announce, TimeSpan every, TimeProvider time, Random random)
{
    /// <summary>The most transactions for a block time of waiting, and the most that clients get in one <see cref="Interval"/>.</summary>
    // Memory: 3 MB, with the txids that a reorganisation returns. Tests: AnnouncingAgainTests.
    public const int Limit = 1000;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly HashSet<Hash256> _resubmitted = [];
    private long _intervalBegun = time.GetTimestamp(), _ownAnnounced = time.GetTimestamp();
    private TimeSpan _pause = Vary(every, random);

    /// <summary>The pool's <see cref="TransactionPool.Arrivals"/> at the last <see cref="AnnounceWaiting"/>.</summary>
    private long _arrivals;

    public void Announce(IEnumerable<PooledTransaction> transactions)
    {
        foreach (var some in transactions.Where(held => held.IsRelayed).Select(held => held.Id).Chunk(Mempool.MaxInventory))
            announce(new TransactionNews(Hash256.Join(some), null, Again: true));
    }

    /// <summary>Announces the transactions of this node's clients, if that is due.</summary>
    public void AnnounceOwn(TransactionPool pool)
    {
        if (time.GetElapsedTime(_ownAnnounced) < _pause) return;
        (_ownAnnounced, _pause) = (time.GetTimestamp(), Vary(every, random));
        Announce(pool.ParentsFirst.Where(held => held.IsLocal && held.IsRelayed).Take(Mempool.MaxInventory));
    }

    /// <summary>Announces the best transactions if they have waited since the last call.</summary>
    /// <remarks>
    /// A peer drops a transaction that arrives before the blocks of its inputs, or while it holds a rival. If only such peers may seal the
    /// next block, nothing else would make one due.
    /// </remarks>
    public void AnnounceWaiting(TransactionPool pool)
    {
        Announce(pool.ParentsFirst.Take(Limit).Where(held => held.Arrival <= _arrivals));
        _arrivals = pool.Arrivals;
    }

    /// <summary>Announces the transactions of undone blocks, and their descendants. The other branch's sealers may lack them.</summary>
    public void AnnounceReturned(TransactionPool pool, HashSet<Hash256> returned)
    {
        var affected = returned.Select(pool.Find).OfType<PooledTransaction>().ToList();
        for (var i = 0; i < affected.Count; i++) affected.AddRange(affected[i].Children.Where(child => returned.Add(child.Id)));
        Announce(new Selection(affected).Take(long.MaxValue).Where(held => returned.Contains(held.Id)));
    }

    /// <summary>Announces what a client submits again, with its ancestors. The client has seen no block for them.</summary>
    public void AnnounceResubmitted(TransactionPool pool, List<CandidateTransaction> submitted)
    {
        var again = new List<PooledTransaction>();
        foreach (var candidate in submitted.Where(one => one.Verdict!.Outcome == SubmitOutcome.AlreadyHeld))
            Add(pool.Find(candidate.Transaction!.Id), 0);
        Announce(again);

        void Add(PooledTransaction? held, int depth)
        {
            if (held is null || depth > MempoolLimits.MaxAncestors || !TryCountResubmitted(held.Id)) return;
            foreach (var parent in held.Parents) Add(parent, depth + 1);
            again.Add(held);
        }
    }

    /// <summary>Allows each transaction once in an interval. It costs the client nothing, and the node a message to every peer.</summary>
    public bool TryCountResubmitted(Hash256 txid)
    {
        if (time.GetElapsedTime(_intervalBegun) >= Interval)
        {
            _resubmitted.Clear();
            _intervalBegun = time.GetTimestamp();
        }

        return _resubmitted.Count < Limit && _resubmitted.Add(txid);
    }

    private static TimeSpan Vary(TimeSpan mean, Random random) => mean * (0.75 + (random.NextDouble() / 2));
}
