using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Sync;

/// <summary>
/// The block requests to one peer, and how fast it answers. It lives as long as the connection, across several downloads.
/// </summary>
public sealed class PeerLoad(string peer, TimeProvider time, bool offersFastSync = false)
{
    /// <summary>The most block requests in flight to one peer (spec/wire-protocol 5.3).</summary>
    public const int MaxInFlight = 2;

    /// <summary>
    /// The GET_BLOCKS that the peer accepts. The gateway's <see cref="SendLimits"/> enforce the rate. The sync, which may run on another
    /// silo, counts too, so that it chooses a peer at which no deadline runs while the request waits.
    /// </summary>
    private readonly TokenBucket _pace = new(MessageRates.OfSync(MessageType.GetBlocks, offersFastSync), time);

    private readonly List<BlockAsk> _asks = [];

    /// <summary>The peer's identifier.</summary>
    public string Peer => peer;

    /// <summary>The height of the highest block that the peer may have, from an announcement or from its headers.</summary>
    public int Height { get; set; }

    /// <summary>
    /// The lowest height that the peer failed to deliver in this round. It gets no further requests for this block or later ones.
    /// </summary>
    public int LacksFrom { get; private set; } = int.MaxValue;

    /// <summary>The time limit for an answer with blocks.</summary>
    public DoublingDeadline Deadline { get; } = DoublingDeadline.OfBlocks();

    /// <summary>Unanswered requests, at most <see cref="MaxInFlight"/>, including those of earlier rounds.</summary>
    public IReadOnlyList<BlockAsk> Asks => _asks;

    /// <summary>Whether the peer has missed a deadline and not answered since. It gets no new requests then.</summary>
    public bool IsSilent => _asks.Exists(ask => ask.IsOverdue);

    /// <summary>Whether a request may be sent to the peer now.</summary>
    public bool CanTake => _asks.Count < MaxInFlight && !IsSilent && _pace.HasToken;

    /// <summary>Returns whether the peer may have the block at a height.</summary>
    public bool MayServe(int height) => height <= Height && height < LacksFrom;

    /// <summary>Starts the download of another branch, for which <see cref="LacksFrom"/> is unknown.</summary>
    public void StartRound() => LacksFrom = int.MaxValue;

    /// <summary>Records a height that the peer did not deliver. 0 excludes the peer from this round.</summary>
    public void Lacks(int height) => LacksFrom = Math.Min(LacksFrom, height);

    internal void Take(BlockAsk ask)
    {
        _pace.Reserve();
        _asks.Add(ask);
    }

    internal void Release(BlockAsk ask) => _asks.Remove(ask);

    /// <summary>Marks all requests as overdue after the peer has missed a deadline, so that others can be asked.</summary>
    internal void FallSilent()
    {
        Deadline.Missed();
        foreach (var ask in _asks) ask.IsOverdue = true;
    }
}

/// <summary>An adaptive time limit. It doubles each time it is missed and shrinks by 15 % each time it is met.</summary>
/// <remarks>
/// If it only grew, a peer that was slow once would keep a long deadline for ever. If it were fixed, a node with a slow connection of its
/// own would give up on one peer after another (bitcoin #9213).
/// </remarks>
/// <param name="least">The initial and shortest value.</param>
/// <param name="most">The longest value.</param>
public sealed class DoublingDeadline(TimeSpan least, TimeSpan most)
{
    private const double Fallback = 0.85;

    private double _times = 1;

    /// <summary>The current value.</summary>
    public TimeSpan Current => least * _times;

    /// <summary>Creates the limit for the range that blocks a <see cref="BlockWindow"/>: 2 s to 64 s (internals/scenarios 19).</summary>
    public static DoublingDeadline OfStall() => new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(64));

    /// <summary>
    /// Creates the limit for an answer with blocks: 20 s to 64 s. 8 MiB take 8.4 s from a peer that limits itself to 1 MB/s; two answers at
    /// once take 16.8 s.
    /// </summary>
    public static DoublingDeadline OfBlocks() => new(TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(64));

    /// <summary>
    /// Creates the limit for an answer with headers, which has at most 184 KB: 5 s to 30 s. After 30 s the gateway closes the connection.
    /// </summary>
    public static DoublingDeadline OfHeaders() => new(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(30));

    /// <summary>Records that the answer did not arrive in time.</summary>
    public void Missed() => _times = Math.Min(_times * 2, most / least);

    /// <summary>Records that the answer arrived in time.</summary>
    public void Kept() => _times = Math.Max(_times * Fallback, 1);
}

/// <summary>
/// Chooses the next start height when a peer's headers do not connect to this node's chain: 1, 2, 4, ... heights further down
/// (spec/wire-protocol 5.1).
/// </summary>
public static class StepBack
{
    /// <summary>Returns the next start height. It is at least 1, where every chain of the network connects to the genesis block.</summary>
    /// <param name="start">The last start height.</param>
    /// <param name="step">The step size. It is doubled for the next call.</param>
    public static int From(int start, ref int step)
    {
        var next = Math.Max(1, start - step);
        step = Math.Min(step * 2, 1 << 20);
        return next;
    }
}
