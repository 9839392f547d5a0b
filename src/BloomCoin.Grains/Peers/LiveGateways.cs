using BloomCoin.Abstractions;
using BloomCoin.Grains.Hosting;
using BloomCoin.Peering;
using BloomCoin.Peering.Admission;

namespace BloomCoin.Grains.Peers;

/// <summary>Computes the view of the cluster that each gateway receives, from the reports of all live ones. Not thread-safe.</summary>
/// <remarks>The size is bounded by the number of silos, with at most 256 networks for each.</remarks>
/// <param name="isDead">Returns whether a silo is known to be dead.</param>
/// <param name="time">The clock.</param>
/// <param name="isSealed">Whether the network is sealed. Its nonces begin with the time of a start, while mainnet's are all random.</param>
internal sealed class LiveGateways(Func<SiloAddress, bool> isDead, TimeProvider time, bool isSealed)
{
    /// <summary>The most networks that are used from one report.</summary>
    // Memory: 5 KB. Tests: LiveGatewaysTests.
    public const int MaxNetworks = 256;

    /// <summary>The most outbound connections that are used from one report. Another gateway may dial further ones a second time.</summary>
    public const int MaxOutbound = 256;

    /// <summary>The most links to sealers that are used from one report. Further ones are never closed as surplus.</summary>
    // Memory: 300 KB. Tests: LiveGatewaysTests.
    public const int MaxLinks = 1024;

    /// <summary>The most addresses that are used from one report.</summary>
    public const int MaxAddresses = 4;

    /// <summary>
    /// The most connections of one network that a gateway must close after one report. The counts are up to a few seconds old, so closing more at
    /// once could close too many.
    /// </summary>
    public const int MaxDropped = 4;

    private readonly LiveReports<GatewayReport> _members = new(isDead, time);
    private readonly Guid _life = Guid.NewGuid();
    private long _sequence;

    /// <summary>The nonce in the VERSIONs of all gateways; 0 before the first report.</summary>
    private ulong _node;

    public IEnumerable<SiloAddress> Members => _members.Silos;

    /// <summary>The last report of each gateway.</summary>
    public IEnumerable<GatewayReport> Reports => _members.Reports;

    /// <summary>
    /// Stores a report, and removes gateways that are dead or have stopped reporting. Returns true if a gateway has joined or left, or has a new
    /// nonce, new addresses, or other links or outbound connections.
    /// </summary>
    public bool Take(GatewayReport report)
    {
        var kept = report with
        {
            Addresses = [.. report.Addresses.Take(MaxAddresses)],
            Networks = [.. report.Networks.OrderByDescending(network => network.Connections).Take(MaxNetworks)],
            Outbound = [.. (report.Outbound ?? []).Take(MaxOutbound)],
            Links = [.. (report.Links ?? []).Take(MaxLinks)],
        };
        // A new gateway can be the first to report to a new directory. The older nonce of the others is in far more connections.
        if (_node == 0 || (isSealed && !_members.IsSettled && report.Nonce >> 32 < _node >> 32)) _node = report.Nonce;
        var isNews = _members.Find(report.Gateway) is not { } known
            || known.Nonce != kept.Nonce || !known.Addresses.SequenceEqual(kept.Addresses, StringComparer.Ordinal)
            || !known.Links!.SequenceEqual(kept.Links)
            || known.HasContact != kept.HasContact || !known.Outbound!.SequenceEqual(kept.Outbound);
        return _members.Record(report.Gateway, kept) || isNews;
    }

    /// <summary>Removes a gateway that shuts down. Returns false if it was unknown.</summary>
    public bool Drop(SiloAddress gateway) => _members.Remove(gateway);

    /// <summary>Returns whether any gateway trusts an address. An older one does not say whom it trusts, which by default is this machine.</summary>
    public bool Trust(string account) => Reports.Any(report => TrustedNetworks.Parse(report.Trusted ?? TrustedNetworks.LoopbackText).ContainsAccount(account));

    /// <summary>Returns the view of the cluster for one gateway.</summary>
    /// <param name="reader">The gateway that receives the view.</param>
    /// <param name="isAnswer">Whether the gateway has just reported. Only then does the view name connections to close.</param>
    public ClusterView ViewFor(SiloAddress reader, bool isAnswer)
    {
        var others = Reports.Where(report => !report.Gateway.Equals(reader)).ToList();
        var connections = others.Sum(report => report.Connections);
        var oldestFirst = Reports.OrderBy(report => report.Gateway).ToList();
        return new ClusterView(
            _life,
            ++_sequence,
            _members.IsSettled,
            _members.Silos.Count,
            [.. Reports.Select(report => report.Nonce)],
            [.. Reports.SelectMany(report => report.Addresses).Distinct(StringComparer.Ordinal)],
            connections,
            [.. Sum(others).Where(network => network.Connections * 100L >= connections)],
            isAnswer && _members.Find(reader) is { } own ? [.. Excess(own, others)] : [])
        {
            Node = _node,
            OtherOutbound = [.. others.SelectMany(other => other.Outbound!)],
            OthersHaveContact = others.Exists(other => other.HasContact),
            FewestConnections = Reports.Min(report => (int?)report.Connections),
            Links = LinkPlanner.Plan(
                oldestFirst.ConvertAll(report => report.Links!), oldestFirst.FindIndex(report => report.Gateway.Equals(reader))),
        };
    }

    /// <summary>
    /// Returns the connections that a gateway must close: those of networks that exceed their share, unless another gateway has more connections
    /// of the network and closes them instead.
    /// </summary>
    private IEnumerable<NetworkCount> Excess(GatewayReport own, List<GatewayReport> others)
    {
        var total = own.Connections + others.Sum(report => report.Connections);
        var guaranteed = isSealed ? NetworkShares.GuaranteedWhenSealed : 0;
        foreach (var (network, connections) in own.Networks)
        {
            var elsewhere = others.ConvertAll(report => (report.Gateway, Count: CountOf(report, network)));
            var excess = NetworkShares.Excess(connections + elsewhere.Sum(other => other.Count), total, guaranteed);
            if (excess == 0 || elsewhere.Exists(other => IsBefore(other, (own.Gateway, connections)))) continue;
            yield return new NetworkCount(network, Math.Min(excess, MaxDropped));
        }
    }

    /// <summary>Returns whether one gateway closes connections before another: it has more of them, or as many and the lower silo address.</summary>
    private static bool IsBefore((SiloAddress Gateway, int Count) one, (SiloAddress Gateway, int Count) other) =>
        one.Count > other.Count || (one.Count == other.Count && one.Gateway.CompareTo(other.Gateway) < 0);

    private static int CountOf(GatewayReport report, ulong network) => Array.Find(report.Networks, count => count.Network == network).Connections;

    private static IEnumerable<NetworkCount> Sum(IEnumerable<GatewayReport> reports) => reports
        .SelectMany(report => report.Networks)
        .GroupBy(network => network.Network)
        .Select(network => new NetworkCount(network.Key, network.Sum(count => count.Connections)));
}
