using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Ledger.Votes;

/// <summary>Tells from votes and connections which sealers are absent, so that no block waits for them (spec/networks 2.9).</summary>
/// <remarks>
/// Neither sign is enough alone. The votes of a distant sealer come after the quorum and are dropped, and two sealers need not be
/// connected to each other. Thread-safe.
/// </remarks>
/// <param name="own">The key of this node; null if it has none.</param>
/// <param name="turnout">The record of the votes.</param>
/// <param name="time">The clock.</param>
internal sealed class Attendance(Hash256? own, Turnout turnout, TimeProvider time)
{
    /// <summary>The time that two running sealers get to find each other, before the status names the missing connection.</summary>
    public static readonly TimeSpan TimeToConnect = TimeSpan.FromMinutes(5);

    /// <summary>The last final blocks for which a vote shows that a sealer is there.</summary>
    private const int RecentBlocks = 2;

    private readonly Lock _lock = new();
    private Dictionary<Hash256, Signs> _others = [];
    private (Hash256? List, IReadOnlyList<Abstractions.ConnectedNode>? Nodes) _followed;
    private volatile Hash256[]? _absent;

    /// <summary>
    /// The absent sealers; the same array until they change. Null without votes, and if the others are no quorum: then this node is
    /// probably the one that is cut off.
    /// </summary>
    public Hash256[]? Absent => _absent;

    /// <summary>Notes when sealers have voted at a new height without a connection to this node.</summary>
    public void NoteVoters(List<Hash256> voters)
    {
        using var locked = _lock.EnterScope();
        foreach (var key in voters)
        {
            if (_others.TryGetValue(key, out var signs) && !signs.IsConnected)
                signs.Relayed = (signs.Relayed?.First ?? time.GetTimestamp(), time.GetTimestamp());
        }
    }

    /// <summary>Judges the sealers of the next block after a step.</summary>
    public void Follow(SealerList? list, PeerNews news, int finalHeight)
    {
        using var locked = _lock.EnterScope();
        if (list is null || own is not { } key || !list.Contains(key))
        {
            _others.Clear();
            (_absent, _followed) = (null, default);
            return;
        }

        if (_followed != (list.Hash, news.Nodes)) FollowConnections(list, news, finalHeight);
        Hash256[] absent = [.. _others.Keys.Where(other => IsAbsent(other, finalHeight))];
        foreach (var other in absent) _others[other].Relayed = null;
        _absent = absent.Length > list.MayFail ? null : _absent?.SequenceEqual(absent) == true ? _absent : absent;
    }

    /// <summary>Returns the sealers that have voted for <see cref="TimeToConnect"/> without a connection to this node.</summary>
    public IReadOnlyList<Hash256> FindUnconnected()
    {
        lock (_lock) return [.. _others.Where(one => HasLasted(one.Value)).Select(one => one.Key)];

        bool HasLasted(Signs signs) => signs.Relayed is var (first, last) && time.GetElapsedTime(first, last) >= TimeToConnect;
    }

    private void FollowConnections(SealerList list, PeerNews news, int finalHeight)
    {
        _followed = (list.Hash, news.Nodes);
        _others = list.Sealers.Where(key => key != own)
            .ToDictionary(key => key, key => _others.GetValueOrDefault(key) ?? new Signs { Since = finalHeight });
        var names = news.Nodes.Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var (key, signs) in _others)
        {
            var isConnected = names.Contains(key.ToString());

            // An idle chain has no later blocks that would show the loss.
            if (signs.IsConnected && !isConnected) signs.LostAt = HeightOf(key);
            if (isConnected) signs.Relayed = null;
            signs.IsConnected = isConnected;
        }
    }

    private bool IsAbsent(Hash256 sealer, int finalHeight) => _others[sealer] is { IsConnected: false } signs
        && HeightOf(sealer) is var height && (height == signs.LostAt || height <= finalHeight - RecentBlocks);

    /// <summary>Returns the height of a sealer's highest vote. A sealer that is new to this node has missed nothing yet.</summary>
    private int HeightOf(Hash256 sealer) => Math.Max(turnout.HeightOf(sealer), _others[sealer].Since);

    private sealed class Signs
    {
        public bool IsConnected { get; set; }

        /// <summary>The final height when this node learned of the sealer.</summary>
        public int Since { get; init; }

        /// <summary>The height of the sealer's highest vote when the last connection ended; null if none has.</summary>
        public int? LostAt { get; set; }

        /// <summary>The timestamps of the first and the last vote since the sealer was last connected or absent.</summary>
        public (long First, long Last)? Relayed { get; set; }
    }
}
