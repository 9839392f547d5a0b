using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Sync;

/// <summary>
/// The blocks between the last appended one and the last requested one, as consecutive ranges. Decides which range to request from which peer,
/// and holds delivered blocks until they can be appended.
/// </summary>
/// <remarks>
/// It works with heights and peers only, not with hashes or sockets. There are at most <see cref="MaxRanges"/> ranges, each of about 8 MiB
/// according to the size of recent blocks, which bounds the memory of a download. If an answer contains only the first blocks of a range,
/// the range is split; this adds a range, but no blocks. Blocks leave the window in order, each once.
/// </remarks>
/// <param name="first">The height of the first block to download.</param>
/// <param name="time">The clock.</param>
public sealed class BlockWindow(int first, TimeProvider time)
{
    /// <summary>
    /// The most block requests in flight to all peers (spec/wire-protocol 5.3). Overdue requests do not count; otherwise a few silent peers
    /// could stop the download.
    /// </summary>
    // Memory: 80 MiB. Tests: BlockWindowTests.
    public const int MaxInFlight = 10;

    /// <summary>The most ranges that are requested or wait to be appended.</summary>
    public const int MaxRanges = 10;

    /// <summary>An answer is fast if it needs at most this share of its deadline: 4 s of the initial 20 s.</summary>
    private const double FastShare = 0.2;

    private readonly List<BlockRange> _ranges = [];
    private readonly DoublingDeadline _stall = DoublingDeadline.OfStall();
    private int _blockedAt = -1;
    private long _blockedSince;

    /// <summary>The lowest height that is not appended yet.</summary>
    public int Appended { get; private set; } = first;

    /// <summary>The height after the last range.</summary>
    public int End => _ranges.Count > 0 ? _ranges[^1].End : Appended;

    public IReadOnlyList<BlockRange> Ranges => _ranges;

    /// <summary>The number of requests in flight that are not overdue.</summary>
    public int InFlight { get; private set; }

    /// <summary>How long the range that blocks the window may take before it is also requested from another peer.</summary>
    public TimeSpan StallTimeout => _stall.Current;

    /// <summary>The next range to append; null if its blocks have not been delivered.</summary>
    public BlockRange? Ready => ReadyAfter(0);

    /// <summary>Returns the next range to append after the first ones; null if its blocks have not been delivered.</summary>
    /// <param name="appending">The number of ranges that are being appended.</param>
    public BlockRange? ReadyAfter(int appending) => appending < _ranges.Count && !_ranges[appending].IsMissing ? _ranges[appending] : null;

    /// <summary>Handles an answer.</summary>
    /// <param name="ask">The request.</param>
    /// <param name="count">The number of consecutive blocks in the answer, from the first requested one on.</param>
    /// <param name="blocks">The blocks.</param>
    /// <param name="isCut">Whether the answer ended because of its size, so that the peer may have the remaining blocks.</param>
    /// <returns>True if the answer was fast.</returns>
    public bool Deliver(BlockAsk ask, int count, byte[] blocks, bool isCut)
    {
        Release(ask);
        if (count < ask.Count && !(isCut && count > 0)) ask.Peer.Lacks(ask.Start + count);
        var age = time.GetElapsedTime(ask.AskedAt);
        var isFast = count > 0 && !ask.IsOverdue && age <= ask.Peer.Deadline.Current * FastShare;
        if (count > 0 && !ask.IsOverdue)
        {
            ask.Peer.Deadline.Kept();
            _stall.Kept();
        }

        var index = _ranges.IndexOf(ask.Range);
        if (count == 0 || index < 0 || !ask.Range.Fits(ask)) return isFast;
        if (count == ask.Count)
        {
            ask.Range.Deliver(ask.Peer, blocks);
            return isFast;
        }

        var front = new BlockRange(ask.Start, count);
        front.Deliver(ask.Peer, blocks);
        ask.Range.CutFront(count);
        _ranges.Insert(index, front);
        return isFast;
    }

    /// <summary>Handles a request that will not be answered. The peer is not asked again in this round.</summary>
    public void Lose(BlockAsk ask)
    {
        Release(ask);
        ask.Peer.Lacks(0);
    }

    /// <summary>Removes an answered request from its peer when the download that sent it has ended.</summary>
    public static void Forget(BlockAsk ask) => ask.Peer.Release(ask);

    /// <summary>
    /// Removes the first blocks of <see cref="Ready"/> after they were appended. If there are more, they were invalid and are requested
    /// from another peer.
    /// </summary>
    public void Append(int count)
    {
        var range = _ranges[0];
        Appended += count;
        if (count == range.Count)
        {
            _ranges.RemoveAt(0);
            return;
        }

        range.Deliverer!.Lacks(0);
        range.CutFront(count);
    }

    /// <summary>
    /// Returns whether the download can continue: the next block is available or requested, or there is a peer that may have it.
    /// </summary>
    /// <param name="peers">The available peers.</param>
    /// <param name="known">The height after the last block whose header has been checked.</param>
    /// <param name="evenSilent">Whether peers with overdue answers count.</param>
    public bool CanGoOn(IReadOnlyCollection<PeerLoad> peers, int known, bool evenSilent)
    {
        var missing = _ranges.Find(range => range.IsMissing);
        var next = missing?.Start ?? End;
        return Ready is not null
            || next >= known
            || missing is { IsAsked: true }
            || peers.Any(peer => peer.MayServe(next) && (evenSilent || !peer.IsSilent));
    }

    /// <summary>
    /// Chooses the next requests. Peers that have missed a deadline are marked silent first, so that their ranges are requested from others
    /// at once.
    /// </summary>
    /// <param name="peers">The available peers.</param>
    /// <param name="known">The height after the last block whose header has been checked.</param>
    /// <param name="size">The number of blocks in a new range.</param>
    public BlockAssignment Assign(IReadOnlyCollection<PeerLoad> peers, int known, int size)
    {
        var silent = FindLate().Concat(FindStalled(peers)).Distinct().ToList();
        foreach (var peer in silent) peer.FallSilent();

        var asks = new List<BlockAsk>();
        CountInFlight();
        foreach (var range in _ranges.Where(range => range.IsMissing && !range.IsAsked))
        {
            if (InFlight < MaxInFlight && Choose(peers, range) is { } peer) asks.Add(Ask(range, peer));
        }

        while (InFlight < MaxInFlight && _ranges.Count < MaxRanges && End < known)
        {
            var range = new BlockRange(End, Math.Min(size, known - End));
            if (Choose(peers, range) is not { } peer) break;
            _ranges.Add(range);
            asks.Add(Ask(range, peer));
        }

        FirstMissing();
        return new BlockAssignment(asks, silent);
    }

    private void Release(BlockAsk ask)
    {
        ask.Range.Release(ask);
        ask.Peer.Release(ask);
        CountInFlight();
    }

    private void CountInFlight() => InFlight = _ranges.SelectMany(range => range.Asks).Count(ask => !ask.IsOverdue);

    private IEnumerable<PeerLoad> FindLate() => _ranges
        .SelectMany(range => range.Fitting)
        .Where(ask => !ask.IsOverdue && time.GetElapsedTime(ask.AskedAt) >= ask.Peer.Deadline.Current)
        .Select(ask => ask.Peer);

    /// <summary>
    /// Returns the peers that have not delivered the range that blocks the window, if it has taken too long and another peer is available.
    /// Otherwise returns none.
    /// </summary>
    private List<PeerLoad> FindStalled(IReadOnlyCollection<PeerLoad> peers)
    {
        var range = FirstMissing();
        if (range is not { IsAsked: true } || time.GetElapsedTime(_blockedSince) < _stall.Current) return [];

        var asked = range.Fitting.Where(ask => !ask.IsOverdue).ToList();
        if (asked.Exists(ask => time.GetElapsedTime(ask.AskedAt) < _stall.Current) || Choose(peers, range) is null) return [];
        _stall.Missed();
        _blockedSince = time.GetTimestamp();
        return asked.ConvertAll(ask => ask.Peer);
    }

    /// <summary>Returns the range that blocks the window, and records since when it does.</summary>
    private BlockRange? FirstMissing()
    {
        var range = _ranges.Find(range => range.IsMissing);
        if (range?.Start != _blockedAt) (_blockedAt, _blockedSince) = (range?.Start ?? -1, time.GetTimestamp());
        return range;
    }

    /// <summary>
    /// Selects a peer for a range: one that may have it, that has not received a request for it, and that has the fewest requests in flight. Of
    /// several, selects the one with the shortest deadline, which has answered fastest.
    /// </summary>
    private static PeerLoad? Choose(IReadOnlyCollection<PeerLoad> peers, BlockRange range) => peers
        .Where(peer => peer.CanTake && peer.MayServe(range.Start) && !range.IsAskedOf(peer))
        .OrderBy(peer => peer.Asks.Count)
        .ThenBy(peer => peer.Deadline.Current)
        .FirstOrDefault();

    private BlockAsk Ask(BlockRange range, PeerLoad peer)
    {
        var ask = new BlockAsk(range, peer, time.GetTimestamp());
        range.Ask(ask);
        peer.Take(ask);
        InFlight++;
        return ask;
    }
}

/// <summary>The result of <see cref="BlockWindow.Assign"/>.</summary>
/// <param name="Asks">The requests to send.</param>
/// <param name="Silent">Peers that did not answer in time. Their ranges are requested from others.</param>
public sealed record BlockAssignment(IReadOnlyList<BlockAsk> Asks, IReadOnlyList<PeerLoad> Silent);

/// <summary>Consecutive blocks of a download, which are missing, requested or delivered.</summary>
public sealed class BlockRange(int start, int count)
{
    private readonly List<BlockAsk> _asks = [];

    /// <summary>The height of the first block.</summary>
    public int Start { get; private set; } = start;

    public int Count { get; private set; } = count;

    /// <summary>The height after the last block.</summary>
    public int End => Start + Count;

    /// <summary>The encoded blocks without gaps; null until they are delivered.</summary>
    public byte[]? Blocks { get; private set; }

    /// <summary>The peer that delivered the blocks.</summary>
    public PeerLoad? Deliverer { get; private set; }

    public bool IsMissing => Blocks is null;

    /// <summary>Requests for exactly the current range.</summary>
    internal IEnumerable<BlockAsk> Fitting => _asks.Where(ask => ask.Start == Start && ask.Count == Count);

    /// <summary>Whether there is a request for the range that is not overdue.</summary>
    internal bool IsAsked => Fitting.Any(ask => !ask.IsOverdue);

    /// <summary>All unanswered requests, including those made before the range was cut.</summary>
    internal IReadOnlyList<BlockAsk> Asks => _asks;

    internal bool IsAskedOf(PeerLoad peer) => _asks.Exists(ask => ask.Peer == peer);

    internal bool Fits(BlockAsk ask) => IsMissing && ask.Start == Start && ask.Count == Count;

    internal void Ask(BlockAsk ask) => _asks.Add(ask);

    internal void Release(BlockAsk ask) => _asks.Remove(ask);

    internal void Deliver(PeerLoad peer, byte[] blocks) => (Deliverer, Blocks) = (peer, blocks);

    /// <summary>Removes the first blocks from the range. The remaining ones are missing.</summary>
    internal void CutFront(int blocks)
    {
        Start += blocks;
        Count -= blocks;
        (Deliverer, Blocks) = (null, null);
    }
}

/// <summary>A request for blocks to one peer.</summary>
/// <param name="range">The requested range. It may be cut while the request is in flight.</param>
/// <param name="peer">The peer.</param>
/// <param name="askedAt">The timestamp of the request.</param>
public sealed class BlockAsk(BlockRange range, PeerLoad peer, long askedAt)
{
    public PeerLoad Peer => peer;

    /// <summary>The height of the first requested block.</summary>
    public int Start { get; } = range.Start;

    /// <summary>The number of requested blocks.</summary>
    public int Count { get; } = range.Count;

    public long AskedAt => askedAt;

    /// <summary>
    /// True if the peer has missed the deadline of this or another request. The request still counts towards
    /// <see cref="PeerLoad.MaxInFlight"/>, but no longer towards <see cref="BlockWindow.MaxInFlight"/>.
    /// </summary>
    public bool IsOverdue { get; internal set; }

    internal BlockRange Range => range;
}

/// <summary>
/// Chooses the number of blocks per GET_BLOCKS: 1 to 500, so that the answer has about 8 MiB according to the size of recent blocks
/// (spec/wire-protocol 5.3).
/// </summary>
public sealed class BlockRequestSize
{
    /// <summary>The intended size of an answer, in bytes.</summary>
    public const int TargetBytes = 8 * 1024 * 1024;

    /// <summary>The number of blocks per request before the first answer. It assumes blocks of 1 MiB.</summary>
    public const int FirstBlocks = 8;

    private const int RecentBlocks = 1000;

    private double _bytes, _blocks;

    /// <summary>
    /// Whether the size of blocks is known. Until then, send only one request to each peer, because a peer accepts 20 per minute.
    /// </summary>
    public bool IsKnown => _blocks > 0;

    /// <summary>
    /// The number of blocks for the next request. It adapts after one answer: small blocks are requested by 500, large ones in numbers that
    /// a peer can send in time.
    /// </summary>
    public int Next => !IsKnown ? FirstBlocks : Math.Clamp((int)(TargetBytes / Math.Max(1, _bytes / _blocks)), 1, GetBlocksMessage.MaxCount);

    /// <summary>Updates the average size of a block, which covers about the last thousand blocks.</summary>
    public void Delivered(int blocks, long bytes)
    {
        var keep = Math.Clamp(1 - (blocks / (double)RecentBlocks), 0, 1);
        _bytes = (_bytes * keep) + bytes;
        _blocks = (_blocks * keep) + blocks;
    }
}
