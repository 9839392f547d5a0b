using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay;

/// <summary>Spares sealers the copies of what they get from each other directly (spec/fast-blocks 4). Thread-safe.</summary>
/// <remarks>
/// Each sealer reports to which others it is connected. A liar can send a block or a vote to only some of them, and a link can fail
/// unnoticed. So a copy is only postponed: it is sent after all, unless its receiver commits that height in time.
/// </remarks>
public sealed class DirectLinks(IRelayHost host)
{
    /// <summary>How long a copy waits. Half the wait for an older sealer, so a sealer that needs the copy still has its turn.</summary>
    public static readonly TimeSpan LateAfter = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();

    /// <summary>
    /// The oldest first. Only what the chain has counted or stored is postponed, so sealers' signatures bound the number.
    /// </summary>
    private readonly Queue<Copy> _postponed = new();

    private bool IsOn => host.Network.MinBlockTime is not null;

    /// <summary>Decides when a peer gets its copy: the table of spec/fast-blocks 4.</summary>
    /// <param name="item">What is passed on.</param>
    /// <param name="origins">The sealers that have sent it to their own peers; none if this node is the first to send it.</param>
    /// <param name="to">The peer.</param>
    public static Delivery Choose(RelayItem item, ReadOnlySpan<Hash256> origins, ILinkedPeer to)
    {
        if (origins.IsEmpty || to.Links is not { } links) return Delivery.Now;
        foreach (var origin in origins)
        {
            if (origin != to.Key && !links.Contains(origin)) return Delivery.Now;   // a peer with the origin's key is one of its gateways
        }

        return item == RelayItem.Payment ? Delivery.Never : Delivery.IfLate;
    }

    /// <summary>Decides the same for the block or the votes of a height.</summary>
    /// <remarks>
    /// Late copies would make the sealers begin a round with a leader at different times, so that the round fails (spec/finality 2.4). Only
    /// the first height above the final block has no part in such a round.
    /// </remarks>
    public Delivery ChooseAt(int height, RelayItem item, ReadOnlySpan<Hash256> origins, ILinkedPeer to) =>
        height - 1 > (host.Finality?.FinalHeight ?? 0) ? Delivery.Now : Choose(item, origins, to);

    /// <summary>Sends LINKS to the sealers among the peers, if the keys have changed since the last one. Called once a second.</summary>
    public void Report(IEnumerable<RelayPeer> peers)
    {
        if (!IsOn) return;
        var sealers = peers.Where(peer => peer.IsBetweenSealers).ToList();
        var keys = sealers.Select(peer => peer.Key!.Value).Distinct().Take(LinksMessage.MaxCount).ToHashSet();
        foreach (var peer in sealers.Where(peer => peer.ReportedLinks?.SetEquals(keys) != true))
        {
            peer.ReportedLinks = keys;
            peer.Send(new LinksMessage(new HashList(Hash256.Join([.. keys]))));
        }
    }

    public void OnLinks(RelayPeer peer, LinksMessage message)
    {
        if (IsOn && peer.IsBetweenSealers) peer.Links = Hash256.Split(message.Keys.Bytes).ToHashSet();
    }

    /// <summary>
    /// Notes how far a peer has come by its own votes. They are not verified, because a false one only costs the peer its copies.
    /// </summary>
    public static void OnVotes(RelayPeer peer, VoteSet votes)
    {
        if (peer.Links is null || !votes.Keys.Contains(peer.Key!.Value)) return;
        peer.CommittedHeight = votes.Ballot.Kind == VoteKind.Commit ? votes.Ballot.Height : votes.Ballot.Height - 1;
    }

    /// <summary>Sends a copy after <see cref="LateAfter"/>, unless the peer has committed its height by then.</summary>
    public void Postpone(RelayPeer peer, int height, Action send)
    {
        lock (_lock)
        {
            _postponed.Enqueue(new Copy(peer, height, host.Time.GetTimestamp(), send));
            if (_postponed.Count > 1) return;
        }

        _ = SendLate();
    }

    /// <summary>Runs while copies wait.</summary>
    private async Task SendLate()
    {
        for (TimeSpan? pause = LateAfter; pause is not null;)
        {
            await Task.Delay(pause.Value, host.Time);
            (var late, pause) = TakeLate();
            try
            {
                foreach (var copy in late) copy.Send();
            }
            catch (Exception exception)
            {
                host.Log.VotesUnavailable(exception);
            }
        }
    }

    /// <summary>Removes the copies that are late or needless. Returns the late ones, and the time until the next one is.</summary>
    private (List<Copy> Late, TimeSpan? Pause) TakeLate()
    {
        var late = new List<Copy>();
        using var locked = _lock.EnterScope();
        for (; _postponed.TryPeek(out var copy); _postponed.Dequeue())
        {
            if (copy.Peer.CommittedHeight >= copy.Height || !copy.Peer.IsOpen) continue;
            var rest = LateAfter - host.Time.GetElapsedTime(copy.Since);
            if (rest > TimeSpan.Zero) return (late, TimerDelay.RoundUp(rest));
            late.Add(copy);
        }

        return (late, null);
    }

    private sealed record Copy(RelayPeer Peer, int Height, long Since, Action Send);
}
