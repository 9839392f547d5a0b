using BloomCoin.Chain;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Peering;

/// <summary>How far the clock of a connected node is ahead of this machine's; see <see cref="PeerClock.Lead"/>.</summary>
/// <param name="Key">The key that the node has proved; null if it has none. All nodes with one key have one voice.</param>
/// <param name="Lead">Negative if the node's clock is behind.</param>
public readonly record struct PeerLead(Hash256? Key, TimeSpan Lead);

/// <summary>The difference between this machine's clock and those of its peers.</summary>
/// <param name="Lead">How far the peers' clocks are ahead; negative if they are behind.</param>
/// <param name="Agreeing">The number of peers whose clocks differ in this direction by more than is allowed.</param>
/// <param name="Peers">The number of peers that were compared.</param>
public sealed record ClockDifference(TimeSpan Lead, int Agreeing, int Peers)
{
    /// <summary>Judges this machine's clock by the median, as Bitcoin Core does. The clock is never adjusted by it.</summary>
    /// <param name="peers">The trusted and outbound peers. Strangers can connect in any number, so they do not count.</param>
    /// <param name="allowed">The difference that does no harm.</param>
    /// <returns>Null while the clock is right, or not more than one peer says that it is wrong.</returns>
    public static ClockDifference? Judge(IEnumerable<PeerLead> peers, TimeSpan allowed)
    {
        var sorted = OneForEachKey(peers).Select(peer => peer.Lead).Order().ToList();
        if (sorted.Count < 2) return null;
        var (low, high) = (sorted[(sorted.Count - 1) / 2], sorted[sorted.Count / 2]);   // the two middle values, or one twice
        return low > allowed ? new ClockDifference(low, sorted.Count(lead => lead > allowed), sorted.Count)
            : high < -allowed ? new ClockDifference(high, sorted.Count(lead => lead < -allowed), sorted.Count)
            : null;
    }

    /// <summary>Returns whether the clock is so far ahead that the node's sealer must not seal (spec/finality 2.3).</summary>
    /// <param name="peers">The trusted peers.</param>
    /// <param name="allowed">The difference that does no harm.</param>
    /// <param name="list">The sealers of the next block; null if it gets no votes.</param>
    /// <remarks>More sealers must say so than may lie. Otherwise liars could stop all blocks, and with them their own removal.</remarks>
    public static bool StopsSealer(IReadOnlyCollection<PeerLead> peers, TimeSpan allowed, SealerList? list)
    {
        if (!(Judge(peers, allowed)?.Lead < TimeSpan.Zero)) return false;
        return list is not { Sealers.Count: > 1 }
            || OneForEachKey(peers).Count(peer => peer.Lead < -allowed && peer.Key is { } key && list.Contains(key))
                > Round.CountLiars(list);
    }

    /// <summary>Returns whether there are peers, and at least half of them do not find the clock too far ahead.</summary>
    /// <remarks>A gateway with such peers contradicts another one whose clock alone is wrong, even if it has only one link.</remarks>
    public static bool IsAccepted(IEnumerable<PeerLead> peers, TimeSpan allowed) =>
        OneForEachKey(peers).ToList() is [_, ..] all && 2 * all.Count(peer => peer.Lead >= -allowed) >= all.Count;

    /// <summary>Says how a clock stands to one that leads it by this much, as in "50 s ahead of" or "2 hours behind".</summary>
    /// <remarks>The lead is rounded first, because a reading of two hours can lack a few milliseconds.</remarks>
    public static string InWords(TimeSpan lead) =>
        $"{Durations.InWords(TimeSpan.FromSeconds(Math.Round(lead.Duration().TotalSeconds)))} {(lead.Ticks < 0 ? "ahead of" : "behind")}";

    /// <summary>Of the connections with one key, keeps the one whose clock differs least.</summary>
    private static IEnumerable<PeerLead> OneForEachKey(IEnumerable<PeerLead> peers) => peers.GroupBy(peer => peer.Key)
        .SelectMany(same => same.Key is null ? same : same.OrderBy(peer => peer.Lead.Duration()).Take(1));
}
