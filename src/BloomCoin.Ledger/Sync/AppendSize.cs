namespace BloomCoin.Ledger.Sync;

/// <summary>Chooses how many blocks a sync gathers for one append.</summary>
/// <remarks>
/// Hashes, txids and addresses are random, so each small block changes pages all over the indexes. A store writes each page once for each
/// append. So the bytes written for a block stay the same while an append is a fixed share of the chain. Memory and time limit that share.
/// </remarks>
/// <param name="heap">The bytes that the process may allocate.</param>
internal sealed class AppendSize(long heap)
{
    /// <summary>The most bytes of an append. The sync then needs about ten times as much heap, and SQLite as much for its cache.</summary>
    public const int MaxBytes = 48 << 20;

    /// <summary>The number of blocks below the last known header that are not gathered, so that the newest ones never wait.</summary>
    public const int NearTip = 2_000;

    /// <summary>The length from which an answer is appended alone. Its blocks are large, and share their pages already.</summary>
    public const int LongAnswer = 4 << 20;

    private const int MinBytes = 1 << 20, FirstBytes = 4 << 20, ShareOfChain = 16, ShareOfHeap = 48;

    /// <summary>The length of a block without payments, rounded down.</summary>
    private const int ShortestBlock = 500;

    /// <summary>The longest time for which delivered blocks wait for more while the chain has nothing to do.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The intended time of an append, half of which it waits for the one before it. The store reports a call that takes 15 s, and
    /// PostgreSQL's client ends it after 30 s.
    /// </summary>
    private static readonly TimeSpan LongestAppend = TimeSpan.FromSeconds(20);

    private readonly int _mostBytes = (int)Math.Clamp(heap / ShareOfHeap, MinBytes, MaxBytes);
    private double _timelyBytes = FirstBytes;

    /// <summary>The most bytes of the next append.</summary>
    public int Bytes => (int)Math.Clamp(_timelyBytes, MinBytes, _mostBytes);

    /// <summary>Returns the most blocks of an append that begins at a height.</summary>
    public int BlocksAt(int height) => Math.Min(height / ShareOfChain, Bytes / ShortestBlock);

    /// <summary>Adapts the limit to the speed of the machine, after an append of gathered blocks has succeeded.</summary>
    public void Record(int bytes, TimeSpan took) => _timelyBytes = Math.Min(2.0 * Bytes, bytes * (LongestAppend / took));

    /// <summary>Lowers the limit after an append has failed, however quickly, because it may have been too large for the store.</summary>
    public void RecordFailure(int bytes) => _timelyBytes = Math.Min(bytes, Bytes) / 4.0;
}
