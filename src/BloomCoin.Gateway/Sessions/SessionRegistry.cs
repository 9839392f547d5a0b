using System.Collections.Concurrent;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Connections;

namespace BloomCoin.Gateway.Sessions;

/// <summary>The sessions of this gateway, by the id of their connection.</summary>
internal sealed class SessionRegistry : IDisposable
{
    private readonly ConcurrentDictionary<Guid, PeerSession> _sessions = new();
    private readonly SemaphoreSlim _changed = new(0, 1);
    private int _count;

    public IEnumerable<PeerSession> All => _sessions.Select(pair => pair.Value);

    public IEnumerable<PeerSession> AllEstablished => All.Where(session => session.IsEstablished);

    /// <summary>
    /// One established connection of each node (<see cref="PeerSession.Node"/>): if there are several, the one that the node with the higher nonce opened, so
    /// that both sides choose the same.
    /// </summary>
    public IEnumerable<PeerSession> Nodes => AllEstablished.Where(session => !session.IsIdentified).Concat(
        AllEstablished.Where(session => session.IsIdentified)
            .OrderBy(session => session.Outbound != (session.Context.Nonce > session.Peer!.Nonce))
            .ThenBy(session => session.EstablishedAt)
            .DistinctBy(session => session.Node, StringComparer.Ordinal));

    public PeerSession? Find(Guid connection) => _sessions.GetValueOrDefault(connection);

    public void Add(PeerSession session)
    {
        if (_sessions.TryAdd(session.Connection.Id, session)) Interlocked.Increment(ref _count);
    }

    public void Remove(PeerSession session)
    {
        if (_sessions.TryRemove(session.Connection.Id, out _)) Interlocked.Decrement(ref _count);
        SignalPresence(session);
    }

    /// <summary>
    /// Signals that a peer has come or gone, unless it is one of many strangers and has no news. Those come all the time.
    /// </summary>
    public void SignalPresence(PeerSession session)
    {
        var isOneOfFew = Volatile.Read(ref _count) <= GatewayPeers.Limit;
        if (isOneOfFew || session.IsChosen || session.ClaimedHeight > session.Context.Tip.Height) SignalChange();
    }

    /// <summary>Ends the current <see cref="WaitForChange"/>: peers came or went, or one of them announced a block.</summary>
    public void SignalChange()
    {
        try
        {
            if (_changed.CurrentCount == 0) _changed.Release();
        }
        catch (Exception exception) when (exception is SemaphoreFullException or ObjectDisposedException)
        {
            // Two sessions signalled at once, which needs one signal only; or the gateway has stopped, and nobody waits any more.
        }
    }

    /// <summary>Completes at the next change, or after <paramref name="longest"/> with false.</summary>
    public Task<bool> WaitForChange(TimeSpan longest, CancellationToken cancellation) => _changed.WaitAsync(longest, cancellation);

    public void Dispose() => _changed.Dispose();
}

/// <summary>A peer that should be connected and is not.</summary>
/// <param name="Name">Its host and port, as configured.</param>
/// <param name="Since">The timestamp since which it is missing.</param>
/// <param name="Cause">Why the last attempt failed.</param>
internal sealed record MissingPeer(DnsEndPoint Name, long Since, CloseCause Cause)
{
    /// <summary>Whether more than one attempt has failed.</summary>
    public bool IsRepeated { get; init; }
}
