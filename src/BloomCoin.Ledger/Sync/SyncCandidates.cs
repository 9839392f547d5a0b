using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay.Blocks;
using BloomCoin.Peering.Sync;

namespace BloomCoin.Ledger.Sync;

/// <summary>The peers that the sync can use, as reported by the gateways.</summary>
/// <remarks>Bounded: a gateway reports at most 200 peers, which are removed when it has sent no report for ten seconds.</remarks>
internal sealed class SyncCandidates(Func<string, IPeerLink> peers, TimeProvider time)
{
    /// <summary>The time for which the peers of a round without progress are avoided.</summary>
    public static readonly TimeSpan Avoidance = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The time after which a chosen peer that was passed over goes first. A sealer that always has news and answers slowly could otherwise
    /// take every turn, and keep a sealer that has just started from voting.
    /// </summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    /// <summary>The time for which the last report of a gateway is valid.</summary>
    private static readonly TimeSpan ReportLifetime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, Report> _gateways = [];
    private readonly Dictionary<Guid, SyncCandidate> _candidates = [];

    /// <summary>The timestamps since which chosen peers have waited to be asked in the current search.</summary>
    private readonly Dictionary<SyncCandidate, long> _waitsSince = [];

    private long _reports;

    /// <summary>The number of nodes; two trusted nodes that dial each other have two connections.</summary>
    public int Count { get; private set; }

    public IEnumerable<SyncCandidate> All => _candidates.Values;

    /// <summary>The peers to download blocks from: all that are not avoided, or all if there are no others.</summary>
    public IReadOnlyCollection<SyncCandidate> Deliverers
    {
        get
        {
            var deliverers = _candidates.Values.Where(candidate => !candidate.IsAvoided).ToList();
            return deliverers.Count > 0 ? deliverers : _candidates.Values;
        }
    }

    /// <summary>The last report of each gateway that still reports.</summary>
    public IEnumerable<GatewayPeers> Reports =>
        _gateways.Values.Where(report => time.GetElapsedTime(report.ReceivedAt) <= ReportLifetime).Select(report => report.Peers);

    /// <summary>Which of the peers have answered.</summary>
    public PeerEvidence Evidence => field ??= new(All, Reports, _gateways.Values.Select(report => report.Peers));

    /// <summary>Lets all peers be asked for their headers again, whatever they have announced.</summary>
    public void Reconsider()
    {
        foreach (var candidate in _candidates.Values) candidate.Reconsider();
    }

    /// <summary>Forgets all that was found out under an earlier definition, which may have refused valid blocks.</summary>
    public void Redefine()
    {
        foreach (var candidate in _candidates.Values) candidate.Redefine();
    }

    /// <summary>Replaces the peers of one gateway by its new report, and removes those of gateways whose reports have expired.</summary>
    public void Update(GatewayPeers reported)
    {
        _reports++;
        _gateways[reported.Gateway.ToParsableString()] = new Report(reported, time.GetTimestamp());
        foreach (var (gateway, report) in _gateways.ToList())
        {
            if (time.GetElapsedTime(report.ReceivedAt) > ReportLifetime) _gateways.Remove(gateway);
        }

        var connections = new HashSet<Guid>();
        foreach (var report in _gateways.Values)
        {
            foreach (var peer in report.Peers.Peers.Take(SyncHeartbeat.MaxReported))
            {
                connections.Add(peer.Connection);
                if (_candidates.TryGetValue(peer.Connection, out var known)) known.Update(peer);
                else _candidates[peer.Connection] = Create(peer, new PeerSocket(report.Peers.Gateway, peer.Connection));
            }
        }

        foreach (var peer in _candidates.Values.Select(one => one.Peer).Where(peer => !connections.Contains(peer.Connection)).ToList())
        {
            if (_candidates.Remove(peer.Connection, out var ended)) _waitsSince.Remove(ended);
            Evidence.NoteEnded(peer);
        }

        Count = _candidates.Values.DistinctBy(candidate => candidate.Peer.Node ?? candidate.Peer.Key, StringComparer.Ordinal).Count();
    }

    /// <summary>Returns the peer to ask for headers next; null if no peer may have more than we do.</summary>
    /// <remarks>
    /// Prefers trusted peers (spec/networks 2.8), then those without failures, with news, with the most proven work, with the longest connection, and
    /// that reports most. So neither a new peer with a great height nor one that keeps reconnecting comes before a peer that has delivered.
    /// </remarks>
    /// <param name="height">The height of our tip.</param>
    /// <param name="busy">The peers with a request in flight, which are skipped.</param>
    public SyncCandidate? Next(int height, IReadOnlyCollection<SyncCandidate> busy)
    {
        var now = time.GetTimestamp();
        return Askable(height).Except(busy).OrderBy(candidate => candidate.IsAvoided)
            .ThenBy(OverdueSince)
            .ThenByDescending(candidate => candidate.Peer.IsTrusted)
            .ThenBy(candidate => candidate.Failures)
            .ThenByDescending(candidate => candidate.HasNews(height))
            .ThenByDescending(candidate => candidate.Proven)
            .ThenBy(candidate => candidate.Arrival)
            .ThenByDescending(candidate => candidate.Peer.ReportedHeight)
            .FirstOrDefault();

        long OverdueSince(SyncCandidate candidate) =>
            _waitsSince.TryGetValue(candidate, out var since) && time.GetElapsedTime(since, now) >= LongestWait ? since : now;
    }

    /// <summary>Starts the <see cref="LongestWait"/> of the chosen peers that could be asked now, unless it has begun.</summary>
    public void NoteWaiting(int height, IReadOnlyCollection<SyncCandidate> busy)
    {
        var now = time.GetTimestamp();
        foreach (var candidate in Askable(height).Except(busy).Where(one => one.Peer.IsChosen)) _waitsSince.TryAdd(candidate, now);
    }

    /// <summary>Records that a peer is asked for its headers.</summary>
    public void Begin(SyncCandidate candidate)
    {
        _waitsSince.Remove(candidate);
        candidate.Begin();
    }

    /// <summary>Records that the search has ended, so that no peer is waiting for its turn.</summary>
    public void EndSearch() => _waitsSince.Clear();

    /// <summary>Returns whether another peer with news can be asked for headers and is not silent itself.</summary>
    public bool AnyBeside(SyncCandidate source, int height) =>
        Askable(height).Any(candidate => candidate != source && candidate.HasNews(height) && !candidate.Load.IsSilent);

    /// <summary>Puts the peers of a round without progress behind all others for <see cref="Avoidance"/>.</summary>
    public void Avoid(IReadOnlyCollection<PeerLoad> used)
    {
        foreach (var candidate in _candidates.Values.Where(candidate => used.Contains(candidate.Load))) candidate.Avoid();
    }

    private IEnumerable<SyncCandidate> Askable(int height) =>
        _candidates.Values.Where(candidate => candidate.IsWorthAsking(height) && candidate.MayBeAsked);

    private SyncCandidate Create(SyncPeer peer, PeerSocket socket) =>
        new(peer, new RemotePeer(peers(peer.Key), peer.Key, socket) { IsChosen = peer.IsChosen }, _reports, time);

    private sealed record Report(GatewayPeers Peers, long ReceivedAt);
}

/// <summary>One connection that the sync can use, with its record so far.</summary>
/// <param name="peer">The peer, as first reported by its gateway.</param>
/// <param name="remote">Sends requests to the peer over this connection.</param>
/// <param name="arrival">The number of the report that first contained the connection: older connections have lower numbers.</param>
/// <param name="time">The clock.</param>
internal sealed class SyncCandidate(SyncPeer peer, RemotePeer remote, long arrival, TimeProvider time)
{
    private Attempt? _attempt;
    private long? _avoidedSince;

    /// <summary>The peer's announcement at the last complete examination of its headers.</summary>
    private Hash256? _examined;

    private bool _isExamined;

    /// <summary>
    /// The height up to which the peer is asked again for an announced block that its headers lacked; null if there is no such block.
    /// </summary>
    /// <remarks>
    /// A peer whose database has failed over shows the block a few seconds later. If the block is a rival of our tip, neither side has a
    /// longer chain to announce, and each would wait for the other's sealer for ever.
    /// </remarks>
    private long? _awaitedUpTo;

    /// <summary>Whether the definition has changed since the last examination began.</summary>
    private bool _isRedefined;

    public SyncPeer Peer { get; private set; } = peer;

    public RemotePeer Remote => remote;

    public long Arrival => arrival;

    /// <summary>Whether an examination of its headers has ended, however.</summary>
    public bool WasTried { get; private set; }

    /// <summary>Whether it has shown all its headers since the last <see cref="Reconsider"/> or <see cref="Redefine"/>.</summary>
    public bool IsExamined => _isExamined;

    /// <summary>Whether it has shown all its headers, at some time.</summary>
    public bool WasExamined { get; private set; }

    /// <summary>The blocks requested from it.</summary>
    public PeerLoad Load { get; } = new(peer.Key, time, peer.OffersFastSync) { Height = HeightOf(peer) };

    /// <summary>The deadline of the next request for headers.</summary>
    public DoublingDeadline HeaderDeadline { get; } = DoublingDeadline.OfHeaders();

    /// <summary>Limits our GET_HEADERS to it. Checked before a request is sent, so that its deadline does not include the wait.</summary>
    public TokenBucket HeaderPace { get; } = new(MessageRates.OfSync(MessageType.GetHeaders, peer.OffersFastSync), time);

    /// <summary>The most work of a chain of valid headers that it has delivered.</summary>
    public ChainWork Proven { get; private set; }

    /// <summary>
    /// The number of consecutive failed rounds on its headers. Headers without blocks cost their sender nothing, so they must count against it.
    /// </summary>
    public int Failures { get; private set; }

    /// <summary>True for a while after a round without progress in which it was used.</summary>
    public bool IsAvoided => _avoidedSince is { } since && time.GetElapsedTime(since) < SyncCandidates.Avoidance;

    /// <summary>True if it may be asked for headers now: it was never asked, has news since then, or its pause is over.</summary>
    public bool MayBeAsked =>
        _attempt is not { } attempt
        || time.GetElapsedTime(attempt.At) >= attempt.Retry
        || (!attempt.IsPause && (Peer.ReportedHeight > attempt.Reported || Peer.Announced != attempt.Announced));

    /// <summary>Takes over a newer report of its gateway.</summary>
    public void Update(SyncPeer peer)
    {
        Peer = peer;
        Load.Height = Math.Max(Load.Height, HeightOf(peer));
    }

    /// <summary>Returns whether a request for headers may bring a better chain: the peer has news, or its headers were never examined.</summary>
    /// <remarks>
    /// A chain that is not longer than ours can have more work, and a peer does not announce blocks that it mined before it connected. So every peer
    /// is asked at least once.
    /// </remarks>
    public bool IsWorthAsking(int height) => HasNews(height) || !_isExamined || height <= _awaitedUpTo;

    /// <summary>Returns whether it reports more than our height, or has announced a block since its headers were last examined.</summary>
    public bool HasNews(int height) => Peer.ReportedHeight > height || (Peer.Announced is { } announced && announced != _examined);

    /// <summary>Records the end of an examination of its headers. It is asked again when it has news, or after the step's retry time.</summary>
    /// <param name="asked">The peer as reported when the examination began.</param>
    /// <param name="step">The last step.</param>
    /// <param name="missedAt">Our height if its headers lacked the block that it has announced.</param>
    public void Tried(SyncPeer asked, HeaderStep step, int? missedAt = null)
    {
        WasTried = true;
        if (_isRedefined) return;
        _attempt = new Attempt(asked.ReportedHeight, asked.Announced, time.GetTimestamp(), step.Retry, step.Kind == HeaderStepKind.Pause);
        if (step.Kind != HeaderStepKind.Done) return;
        if (missedAt is null || asked.Announced != _examined) _awaitedUpTo = null;
        (_examined, _isExamined, WasExamined) = (asked.Announced, true, true);
        if (missedAt is not { } height) return;
        _awaitedUpTo ??= Math.Max(asked.ReportedHeight, height + 1L);
        _attempt = _attempt with { Retry = HeaderSource.RetryAfter };
    }

    /// <summary>Forgets that its headers were examined. A pause stays.</summary>
    public void Reconsider() => (_isExamined, _attempt) = (false, _attempt is { IsPause: true } ? _attempt : null);

    /// <summary>Forgets that its headers were examined, its pause, and what a running examination finds.</summary>
    public void Redefine() => (_isExamined, _attempt, _isRedefined) = (false, null, true);

    /// <summary>Records the start of an examination of its headers.</summary>
    public void Begin() => _isRedefined = false;

    /// <summary>Records the work and height of a chain of valid headers that it delivered.</summary>
    public void Proved(ChainWork work, int height)
    {
        if (work > Proven) Proven = work;
        Load.Height = Math.Max(Load.Height, height);
    }

    /// <summary>Records the result of a round that followed its headers.</summary>
    public void RoundEnded(bool failed) => Failures = failed ? Failures + 1 : 0;

    public void Avoid() => _avoidedSince = time.GetTimestamp();

    private static int HeightOf(SyncPeer peer) => (int)Math.Min(peer.ReportedHeight, int.MaxValue);

    private sealed record Attempt(uint Reported, Hash256? Announced, long At, TimeSpan Retry, bool IsPause);
}
