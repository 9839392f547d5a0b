namespace BloomCoin.Peering;

/// <summary>
/// The times of the last valid block and transaction from a peer, and the number of its transactions. The times protect its connection from
/// eviction.
/// </summary>
public sealed class PeerMerits(TimeProvider time)
{
    private long _lastBlock, _lastTransaction, _lastAnnouncement, _transactions;

    /// <summary>The timestamp of the last valid block; 0 before the first.</summary>
    public long LastBlock => Interlocked.Read(ref _lastBlock);

    /// <summary>The timestamp of the last transaction that the mempool accepted; 0 before the first.</summary>
    public long LastTransaction => Interlocked.Read(ref _lastTransaction);

    /// <summary>The timestamp of the last block that the peer announced or pushed, valid or not; 0 before the first.</summary>
    public long LastAnnouncement => Interlocked.Read(ref _lastAnnouncement);

    /// <summary>
    /// Records a block that was requested, or a pushed one that became the tip. An old block that is pushed again does not count.
    /// </summary>
    public void BroughtBlock() => Interlocked.Exchange(ref _lastBlock, time.GetTimestamp());

    /// <summary>Records a transaction that was new and valid.</summary>
    public void BroughtTransaction()
    {
        Interlocked.Exchange(ref _lastTransaction, time.GetTimestamp());
        Interlocked.Increment(ref _transactions);
    }

    /// <summary>Returns the number of transactions since the last call.</summary>
    public long TakeTransactions() => Interlocked.Exchange(ref _transactions, 0);

    /// <summary>Records the announcement of a block.</summary>
    public void AnnouncedBlock() => Interlocked.Exchange(ref _lastAnnouncement, time.GetTimestamp());
}
