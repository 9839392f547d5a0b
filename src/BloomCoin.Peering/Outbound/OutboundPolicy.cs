using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Outbound;

/// <summary>
/// Decides when to open and close outbound connections. They protect the node, because it chooses these peers itself, while an attacker can
/// choose the inbound ones.
/// </summary>
/// <remarks>
/// The policy keeps up to <c>maxPeers</c> connections. It also tests one address every two minutes (a feeler) and, less often, asks a node
/// for addresses. When the tip has not changed for a long time, all peers may belong to an attacker. Then one more peer is dialled, and
/// after a minute the connection whose last block announcement is the oldest is closed (Bitcoin Core's stale-tip check). Not thread-safe.
/// </remarks>
/// <param name="maxPeers">The setting max_peers (spec/wire-protocol 6.1). 0 disables outbound connections.</param>
/// <param name="pace">The intervals.</param>
/// <param name="time">The clock.</param>
/// <param name="random">The source of jitter, which peers must not be able to predict.</param>
public sealed class OutboundPolicy(int maxPeers, OutboundPace pace, TimeProvider time, Random random)
{
    /// <summary>The time for an extra peer to announce blocks, before the worst connection is closed.</summary>
    public static readonly TimeSpan Trial = TimeSpan.FromMinutes(1);

    private int _height = -1;
    private long _moved = time.GetTimestamp();
    private long? _anotherSince;
    private bool _isAnotherWanted;
    private long _felt = time.GetTimestamp();
    private long _asked = time.GetTimestamp();
    private TimeSpan _untilFeeler = Jittered(pace.FeelerEvery, random);

    /// <summary>Reports the current height of the chain.</summary>
    public void OnTip(int height)
    {
        if (height == _height) return;
        (_height, _moved) = (height, time.GetTimestamp());
        _isAnotherWanted = false;
    }

    /// <summary>
    /// Returns the next action for the given connections. Call it again after each action until it returns
    /// <see cref="OutboundAction.Wait"/>.
    /// </summary>
    public OutboundStep Next(IReadOnlyCollection<OutboundConnection> connections)
    {
        if (maxPeers == 0) return new OutboundStep(OutboundAction.Wait);
        LookAtTip();
        if (Surplus(connections) is { } surplus)
        {
            _isAnotherWanted = false;
            return new OutboundStep(OutboundAction.Drop, surplus);
        }

        if (SpareSurplus(connections) is { } spare) return new OutboundStep(OutboundAction.Drop, spare);
        return Chosen(connections) < maxPeers + (_isAnotherWanted ? 1 : 0) ? new OutboundStep(OutboundAction.Dial) : NextWithoutDial(connections);
    }

    /// <summary>Returns the next action if <see cref="OutboundAction.Dial"/> is impossible, because there is no address to dial.</summary>
    public OutboundStep NextWithoutDial(IReadOnlyCollection<OutboundConnection> connections)
    {
        if (maxPeers == 0) return new OutboundStep(OutboundAction.Wait);
        if (IsFeelerDue(connections)) return new OutboundStep(OutboundAction.Feel);
        if (time.GetElapsedTime(_asked) < (Chosen(connections) < maxPeers ? pace.AskWhileLacking : pace.AskEvery)) return new OutboundStep(OutboundAction.Wait);
        _asked = time.GetTimestamp();
        return new OutboundStep(OutboundAction.Ask);
    }

    /// <summary>
    /// Returns whether a place is free for <see cref="OutboundKind.Spare"/>. Attempts to reach other networks do not count, because dead
    /// addresses can keep those busy.
    /// </summary>
    public bool HasSparePlace(IReadOnlyCollection<OutboundConnection> connections) => connections
        .Count(one => one is { Kind: OutboundKind.Spare } or { Kind: OutboundKind.Chosen, Established: not null }) < maxPeers;

    /// <summary>Returns the youngest spare connection if a chosen peer needs its place.</summary>
    private OutboundConnection? SpareSurplus(IReadOnlyCollection<OutboundConnection> connections)
    {
        var kept = connections.Where(one => one is { Kind: OutboundKind.Chosen or OutboundKind.Spare, Established: not null }).ToList();
        return kept.Count > maxPeers ? kept.Where(one => one.Kind == OutboundKind.Spare).MinBy(one => one.Established) : null;
    }

    private static int Chosen(IReadOnlyCollection<OutboundConnection> connections) => connections.Count(one => one.Kind == OutboundKind.Chosen);

    private void LookAtTip()
    {
        if (time.GetElapsedTime(_moved) < pace.StaleAfter) return;
        if (_anotherSince is { } since && time.GetElapsedTime(since) < pace.TryAnotherEvery) return;
        _anotherSince = time.GetTimestamp();
        _isAnotherWanted = true;
    }

    /// <summary>
    /// Returns the connection to close if there is one too many: the one with the oldest block announcement, or the youngest of those that
    /// never announced a block. Null while the newest connection is still in its <see cref="Trial"/>.
    /// </summary>
    private OutboundConnection? Surplus(IReadOnlyCollection<OutboundConnection> connections)
    {
        var kept = connections.Where(one => one is { Kind: OutboundKind.Chosen, Established: not null }).ToList();
        if (kept.Count <= maxPeers || kept.Any(one => one.Established < Trial)) return null;
        return kept.OrderByDescending(one => one.SinceBlockNews ?? TimeSpan.MaxValue).ThenBy(one => one.Established).First();
    }

    /// <summary>Returns whether a feeler is due, and starts the next interval if it is.</summary>
    private bool IsFeelerDue(IReadOnlyCollection<OutboundConnection> connections)
    {
        if (time.GetElapsedTime(_felt) < _untilFeeler || connections.Any(one => one.Kind == OutboundKind.Feeler)) return false;
        (_felt, _untilFeeler) = (time.GetTimestamp(), Jittered(pace.FeelerEvery, random));
        return true;
    }

    /// <summary>Returns a random time between 0.5 and 1.5 times the mean, so that peers cannot predict it.</summary>
    private static TimeSpan Jittered(TimeSpan mean, Random random) => mean * (0.5 + random.NextDouble());
}

/// <summary>The next step for the outbound connections.</summary>
/// <param name="Action">The action.</param>
/// <param name="Connection">The connection to close; null for all other actions.</param>
public readonly record struct OutboundStep(OutboundAction Action, OutboundConnection? Connection = null);

/// <summary>The actions of <see cref="OutboundPolicy"/>.</summary>
public enum OutboundAction
{
    /// <summary>Do nothing for now.</summary>
    Wait,

    /// <summary>Dial an address and keep the connection.</summary>
    Dial,

    /// <summary>Dial an address only to test whether a node answers.</summary>
    Feel,

    /// <summary>Dial an address only to ask the node for more addresses.</summary>
    Ask,

    /// <summary>Close a connection, because there is one too many.</summary>
    Drop,
}

/// <summary>An outbound connection or a connection attempt.</summary>
/// <param name="Address">The address that was dialled.</param>
/// <param name="Kind">The purpose of the connection.</param>
/// <param name="Established">The time since its handshake was completed; null before that.</param>
/// <param name="SinceBlockNews">The time since the peer last announced a block; null if it never did.</param>
/// <param name="SinceBlock">The time since the peer last delivered a block; null if it never did.</param>
public sealed record OutboundConnection(NetworkAddress Address, OutboundKind Kind, TimeSpan? Established, TimeSpan? SinceBlockNews, TimeSpan? SinceBlock = null);

/// <summary>The purpose of an outbound connection.</summary>
public enum OutboundKind
{
    /// <summary>A permanent connection, which counts towards max_peers.</summary>
    Chosen,

    /// <summary>A short connection that asks the node for addresses (Bitcoin Core's addr-fetch).</summary>
    AddressFetch,

    /// <summary>A short connection that only tests whether a node answers.</summary>
    Feeler,

    /// <summary>A connection for the time of a sync (<see cref="ConnectionPool"/>).</summary>
    Pooled,

    /// <summary>
    /// A permanent connection to a seed that a sealer has waited for, or a cluster's second link to another sealer. It does not count
    /// towards max_peers.
    /// </summary>
    AwaitedSeed,

    /// <summary>
    /// A connection to a network that already has a chosen peer, in a place that no other network fills. It gives way to a chosen peer and
    /// becomes no anchor, so that one network cannot eclipse the node with it.
    /// </summary>
    Spare,
}

/// <summary>
/// The intervals of <see cref="OutboundPolicy"/>. They are not configurable, because they also determine the load on other nodes.
/// </summary>
/// <param name="StaleAfter">The tip is stale if it has not changed for this long.</param>
public sealed record OutboundPace(TimeSpan StaleAfter)
{
    /// <summary>The interval between extra connections while the tip is stale.</summary>
    public TimeSpan TryAnotherEvery { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The mean interval between feelers, as in Bitcoin Core.</summary>
    public TimeSpan FeelerEvery { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>The interval between requests for addresses while connections are missing.</summary>
    public TimeSpan AskWhileLacking { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The interval between requests for addresses while no connection is missing.</summary>
    public TimeSpan AskEvery { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Returns the intervals for a network. The tip is stale after five block times, which happens by chance once in 150 blocks, but not
    /// before eleven minutes, because a chain with nothing to confirm can pause for ten.
    /// </summary>
    public static OutboundPace For(TimeSpan blockTime) => new(TimeSpan.FromTicks(Math.Max((5 * blockTime).Ticks, LongestPause.Ticks)));

    private static TimeSpan LongestPause => TimeSpan.FromSeconds(NetworkDefinition.MaxIdleTime) + TimeSpan.FromMinutes(1);
}

/// <summary>
/// Tracks when addresses may be dialled again after a failed attempt or a closed connection (<see cref="ReconnectBackoff"/>). Holds at most
/// 256 addresses and drops the oldest.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="random">Chooses the jitter.</param>
/// <param name="longest">The longest wait; null for <see cref="ReconnectBackoff.LongestForAnnounced"/>.</param>
public sealed class DialBackoffs(TimeProvider time, Random random, TimeSpan? longest = null)
{
    // Tests: DialBackoffsTests.
    public const int Limit = 256;

    private readonly OrderedDictionary<NetworkAddress, Entry> _entries = [];

    /// <summary>Addresses that must not be dialled yet.</summary>
    public IEnumerable<NetworkAddress> Waiting => _entries.Where(entry => IsWaiting(entry.Value)).Select(entry => entry.Key);

    /// <summary>
    /// Records the end of an attempt. <paramref name="connected"/> is the duration of the connection, or zero if there was none.
    /// </summary>
    /// <returns>The time to wait before the next attempt.</returns>
    public TimeSpan Ended(NetworkAddress address, TimeSpan connected)
    {
        if (!_entries.Remove(address, out var entry))
            entry = new Entry(new ReconnectBackoff(random, longest ?? ReconnectBackoff.LongestForAnnounced));
        (entry.Since, entry.Wait) = (time.GetTimestamp(), entry.Backoff.Next(connected));
        _entries.Add(address, entry);
        if (_entries.Count > Limit) _entries.RemoveAt(0);
        return entry.Wait;
    }

    /// <summary>Shortens the wait of an address to that of a configured peer, because the node depends on it as much.</summary>
    public void Shorten(NetworkAddress address)
    {
        if (_entries.TryGetValue(address, out var entry) && entry.Wait > ReconnectBackoff.LongestForConfigured)
            entry.Wait = ReconnectBackoff.LongestForConfigured * (0.5 + (random.NextDouble() / 2));
    }

    /// <summary>Ends all waits, because what made the attempts fail may have changed.</summary>
    public void Clear() => _entries.Clear();

    private bool IsWaiting(Entry entry) => time.GetElapsedTime(entry.Since) < entry.Wait;

    private sealed class Entry(ReconnectBackoff backoff)
    {
        public ReconnectBackoff Backoff { get; } = backoff;

        public long Since { get; set; }

        public TimeSpan Wait { get; set; }
    }
}

/// <summary>
/// Computes how long to wait before dialling an address again. The time doubles from 1 s to a maximum and has jitter, so that not all peers
/// reconnect to a restarted node at once.
/// </summary>
/// <param name="random">Chooses the jitter.</param>
/// <param name="longest">The longest wait, before jitter.</param>
public sealed class ReconnectBackoff(Random random, TimeSpan longest)
{
    /// <summary>The wait after the first failure, before jitter.</summary>
    public static readonly TimeSpan First = TimeSpan.FromSeconds(1);

    /// <summary>The longest wait for an address that another peer announced. There are others to dial.</summary>
    public static readonly TimeSpan LongestForAnnounced = TimeSpan.FromMinutes(2);

    /// <summary>The same except on mainnet. Such a network is small, and the address may be that of its only sealer.</summary>
    public static readonly TimeSpan LongestWhenSealed = TimeSpan.FromSeconds(30);

    /// <summary>The longest wait for a peer that the operator configured. A node may have no other peer.</summary>
    public static readonly TimeSpan LongestForConfigured = TimeSpan.FromSeconds(15);

    /// <summary>A connection that lasted at least this long resets the wait.</summary>
    public static readonly TimeSpan GoodConnection = TimeSpan.FromSeconds(30);

    private int _failures;

    /// <summary>
    /// Returns the wait after an attempt. <paramref name="connected"/> is the duration of the connection, or zero if there was none.
    /// </summary>
    /// <returns>A random time between half of the doubled wait and all of it.</returns>
    public TimeSpan Next(TimeSpan connected)
    {
        _failures = connected >= GoodConnection ? 1 : Math.Min(_failures + 1, 30);
        var wait = Math.Min(First.TotalSeconds * Math.Pow(2, _failures - 1), longest.TotalSeconds);
        return TimeSpan.FromSeconds(wait * (0.5 + (random.NextDouble() / 2)));
    }
}
