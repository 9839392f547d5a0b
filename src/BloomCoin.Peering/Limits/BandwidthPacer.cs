namespace BloomCoin.Peering.Limits;

/// <summary>
/// Shares outbound bandwidth among connections. Messages are delayed, never dropped (spec/wire-protocol 6.4).
/// </summary>
/// <remarks>
/// Connections are served in turn, a small piece at a time. Blocks and headers go first, but every fourth piece is of another message while
/// both wait, so that a peer that syncs does not stop the gossip. While no other connection waits, a piece is as large as requested.
/// Thread-safe.
/// </remarks>
public sealed class BandwidthPacer : IDisposable
{
    /// <summary>
    /// The size of a piece while connections wait, in bytes. At the default limit a piece of a block delays another peer's PHASE by 16 ms.
    /// </summary>
    public const int ChainPiece = 16 * 1024, BulkPiece = 4 * 1024;

    /// <summary>One in this many pieces goes to <see cref="BandwidthRank.Bulk"/> while both ranks wait.</summary>
    private const int BulkShare = 4;

    private readonly Lock _lock = new();
    private readonly TokenBucket? _budget;
    private readonly long _bytesPerSecond;
    private readonly ITimer? _timer;
    private readonly LinkedList<BandwidthTurn>[] _lines = [new(), new(), new()];
    private int _sinceBulk;

    /// <param name="bytesPerSecond">The limit; 0 means unlimited.</param>
    /// <param name="time">The clock.</param>
    public BandwidthPacer(long bytesPerSecond, TimeProvider time)
    {
        if (bytesPerSecond == 0) return;
        _bytesPerSecond = bytesPerSecond;
        _budget = new TokenBucket((int)Math.Min(bytesPerSecond / 10, int.MaxValue), TimeSpan.FromMilliseconds(100), time);
        _timer = time.CreateTimer(pacer => ((BandwidthPacer)pacer!).Grant(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public bool IsLimited => _budget is not null;

    /// <summary>Whether the debt of <see cref="Owe"/> is near its limit, beyond which bytes would not be counted.</summary>
    public bool IsOverdrawn
    {
        get
        {
            lock (_lock) return _budget!.Until(1) > TimeSpan.FromMilliseconds(900);
        }
    }

    /// <summary>Returns the number of bytes that waiting connections have requested in a rank.</summary>
    public long Waiting(BandwidthRank rank)
    {
        lock (_lock) return _lines[(int)rank].Sum(turn => (long)turn.Wanted);
    }

    /// <summary>
    /// Counts bytes that are sent without waiting. The debt is limited to the bytes of one second, so that a flood of PINGs cannot delay blocks for longer.
    /// </summary>
    public void Owe(int bytes)
    {
        lock (_lock) _budget!.Spend(bytes, _bytesPerSecond);
    }

    /// <summary>
    /// Requests bandwidth and returns how many bytes may be sent now. After 0 the turn waits, and is woken when it should call again. It
    /// may also call earlier; it keeps its place in the queue unless its rank has become higher.
    /// </summary>
    public int Ask(BandwidthTurn turn, BandwidthRank rank, int wanted)
    {
        lock (_lock)
        {
            if (turn.Granted > 0) return Fetch(turn);
            if (turn.IsWaiting && rank >= turn.Rank) return 0;
            wanted = Math.Min(wanted, _budget!.Size);
            if (!IsAnyoneWaiting && _budget.TryTake(wanted)) return wanted;
            turn.Place.List?.Remove(turn.Place);
            (turn.Rank, turn.Wanted) = (rank, wanted);
            _lines[(int)rank].AddLast(turn.Place);
            Grant();
            return Fetch(turn);
        }
    }

    /// <summary>Returns bytes that were granted but not sent.</summary>
    public void Return(int bytes)
    {
        lock (_lock) _budget!.Return(bytes);
    }

    /// <summary>Removes a closed connection from the queue.</summary>
    public void Leave(BandwidthTurn turn)
    {
        lock (_lock)
        {
            turn.Place.List?.Remove(turn.Place);
            _budget!.Return(Fetch(turn));
        }
    }

    public void Dispose() => _timer?.Dispose();

    private bool IsAnyoneWaiting => Array.Exists(_lines, line => line.Count > 0);

    private static int Fetch(BandwidthTurn turn)
    {
        var granted = turn.Granted;
        turn.Granted = 0;
        return granted;
    }

    /// <summary>Grants pieces to waiting connections until the budget is used up, and sets the timer for the next one.</summary>
    private void Grant()
    {
        lock (_lock)
        {
            while (Next() is { } turn)
            {
                var bytes = Math.Min(turn.Wanted, turn.Rank == BandwidthRank.Bulk ? BulkPiece : ChainPiece);
                if (!_budget!.TryTake(bytes))
                {
                    _timer!.Change(TimerDelay.RoundUp(_budget.Until(bytes)), Timeout.InfiniteTimeSpan);
                    return;
                }

                turn.Place.List!.Remove(turn.Place);
                if (turn.Rank == BandwidthRank.Urgent) turn.Ahead += bytes;
                _sinceBulk = turn.Rank == BandwidthRank.Bulk ? 0 : _sinceBulk + 1;
                turn.Granted = bytes;
                turn.Wake();
            }
        }
    }

    private BandwidthTurn? Next()
    {
        var (urgent, chain, bulk) = (_lines[(int)BandwidthRank.Urgent], _lines[(int)BandwidthRank.Chain], _lines[(int)BandwidthRank.Bulk]);
        if (urgent.Count > 0) return urgent.First!.Value;
        if (chain.Count == 0 || (bulk.Count > 0 && _sinceBulk >= BulkShare - 1)) return FirstOf(bulk);
        return FirstOf(chain);
    }

    /// <summary>
    /// Returns the next connection in a queue. A connection that was served out of turn goes to the end once for each piece that it
    /// received, while others wait.
    /// </summary>
    private static BandwidthTurn? FirstOf(LinkedList<BandwidthTurn> line)
    {
        while (line.First is { Value: { Ahead: > 0 } first } place && line.Count > 1)
        {
            first.Ahead -= BulkPiece;
            line.Remove(place);
            line.AddLast(place);
        }

        if (line.First is not { } next) return null;
        next.Value.Ahead = 0;
        return next.Value;
    }
}

/// <summary>The priority of outbound data, highest first.</summary>
public enum BandwidthRank
{
    /// <summary>The rest of a partly sent frame, when a PONG waits behind it; and the announcement of a block.</summary>
    Urgent,

    /// <summary>Blocks and headers.</summary>
    Chain,

    /// <summary>Everything else.</summary>
    Bulk,
}

/// <summary>A connection in the queue of a <see cref="BandwidthPacer"/>, which manages its state.</summary>
/// <param name="granted">
/// Called when bandwidth is available, possibly while the pacer holds its lock. It must only wake the connection, which then calls
/// <see cref="BandwidthPacer.Ask"/> again.
/// </param>
public sealed class BandwidthTurn(Action granted)
{
    private LinkedListNode<BandwidthTurn>? _place;

    /// <summary>The node for all queues. It is reused, so that waiting does not allocate.</summary>
    internal LinkedListNode<BandwidthTurn> Place => _place ??= new LinkedListNode<BandwidthTurn>(this);

    internal BandwidthRank Rank { get; set; }

    /// <summary>The number of requested bytes.</summary>
    internal int Wanted { get; set; }

    /// <summary>Bytes that are granted, but not yet returned to the connection.</summary>
    internal int Granted { get; set; }

    /// <summary>Bytes that it received out of turn. It lets other connections pass until they are compensated.</summary>
    internal long Ahead { get; set; }

    internal bool IsWaiting => _place?.List is not null;

    internal void Wake() => granted();
}
