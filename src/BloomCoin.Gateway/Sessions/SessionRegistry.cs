using System.Collections.Concurrent;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Connections;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Sessions;

/// <summary>The sessions of this gateway, by the id of their connection. Thread-safe.</summary>
/// <remarks>
/// Nearly all of them are anonymous strangers, and <see cref="All"/> takes milliseconds. So what happens for each message or each second
/// uses <see cref="Known"/> or <see cref="InRandomOrder"/>, where it can.
/// </remarks>
internal sealed class SessionRegistry
{
    /// <summary>The number of single draws after which <see cref="InRandomOrder"/> shuffles all remaining sessions.</summary>
    private const int Draws = 64;

    private readonly ConcurrentDictionary<Guid, PeerSession> _sessions = new(), _known = new();
    private readonly Signal _changed = new();

    /// <summary>Guards the list to draw from, and the index of each session in it.</summary>
    private readonly Lock _lock = new();
    private readonly List<PeerSession> _list = [];
    private readonly Dictionary<PeerSession, int> _indexes = [];

    public IEnumerable<PeerSession> All => _sessions.Select(pair => pair.Value);

    public IEnumerable<PeerSession> AllEstablished => All.Where(session => session.IsEstablished);

    /// <summary>The sessions that this node dialled, or whose peer has a key or a trusted address.</summary>
    public IEnumerable<PeerSession> Known => _known.Select(pair => pair.Value);

    public IEnumerable<PeerSession> KnownEstablished => Known.Where(session => session.IsEstablished);

    /// <summary>
    /// One established connection of each node (<see cref="PeerSession.Node"/>): if there are several, the one that the node with the higher nonce opened, so
    /// that both sides choose the same.
    /// </summary>
    public IEnumerable<PeerSession> Nodes => AllEstablished.Where(IsAnonymous).Concat(KnownNodes);

    /// <summary>Those of <see cref="Nodes"/> that are <see cref="Known"/>.</summary>
    public IEnumerable<PeerSession> KnownNodes => KnownEstablished
        .OrderBy(session => session.Outbound != (session.Context.Nonce > session.Peer!.Nonce))
        .ThenBy(session => session.EstablishedAt)
        .DistinctBy(session => session.Node, StringComparer.Ordinal);

    /// <summary>Whether this gateway is in contact with the network. Strangers do not count, because anybody can connect.</summary>
    public bool HasContact => KnownEstablished.Any(session => session.Rank.IsChosen());

    private int Count
    {
        get
        {
            lock (_lock) return _list.Count;
        }
    }

    /// <summary>Returns whether a session is not among the <see cref="Known"/> ones.</summary>
    public static bool IsAnonymous(PeerSession session) => !session.Outbound && !session.IsIdentified;

    public PeerSession? Find(Guid connection) => _sessions.GetValueOrDefault(connection);

    /// <summary>Returns the established sessions in a random order. The first few cost the same however many there are.</summary>
    public IEnumerable<PeerSession> InRandomOrder(Random random)
    {
        HashSet<PeerSession> drawn = [];
        for (var draws = 0; draws < Draws && Draw(random) is { } session; draws++)
        {
            if (session.IsEstablished && drawn.Add(session)) yield return session;
        }

        PeerSession[] rest = [.. AllEstablished.Where(session => !drawn.Contains(session))];
        random.Shuffle(rest);
        foreach (var session in rest) yield return session;
    }

    /// <summary>Adds a session. Call it again when its peer has proved a key.</summary>
    public void Add(PeerSession session)
    {
        _sessions[session.Connection.Id] = session;
        if (!IsAnonymous(session)) _known[session.Connection.Id] = session;
        lock (_lock)
        {
            if (_indexes.TryAdd(session, _list.Count)) _list.Add(session);
        }
    }

    public void Remove(PeerSession session)
    {
        _known.TryRemove(session.Connection.Id, out _);
        _sessions.TryRemove(session.Connection.Id, out _);
        lock (_lock)
        {
            if (_indexes.Remove(session, out var index))
            {
                var last = _list[index] = _list[^1];
                _list.RemoveAt(_list.Count - 1);
                if (last != session) _indexes[last] = index;
            }
        }

        SignalPresence(session);
    }

    /// <summary>
    /// Signals that a peer has come, gone or caught up, unless it is one of many strangers and has no news. Those do so all the time.
    /// </summary>
    public void SignalPresence(PeerSession session)
    {
        if (Count <= GatewayPeers.Limit || session.Rank.IsChosen() || session.ReportedHeight > session.Context.Tip.Height) SignalChange();
    }

    /// <summary>Ends the current <see cref="WaitForChange"/>: peers came or went, or one of them announced a block.</summary>
    public void SignalChange() => _changed.Set();

    /// <summary>Completes at the next change, or after <paramref name="longest"/> with false.</summary>
    public Task<bool> WaitForChange(TimeSpan longest, CancellationToken cancellation) =>
        _changed.Wait(longest, TimeProvider.System, cancellation);

    /// <summary>Returns any session; null if there are so few that a shuffle costs less.</summary>
    private PeerSession? Draw(Random random)
    {
        lock (_lock) return _list.Count > Draws ? _list[random.Next(_list.Count)] : null;
    }
}

/// <summary>A peer that should be connected and is not.</summary>
/// <param name="Name">Its host and port, as configured.</param>
/// <param name="Since">The timestamp since which it is missing.</param>
/// <param name="Cause">Why the last attempt failed.</param>
internal sealed record MissingPeer(DnsEndPoint Name, long Since, CloseCause Cause)
{
    /// <summary>For a seed, whether more than one attempt has failed.</summary>
    public bool IsRepeated { get; init; }
}
