using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Web.Api;
using BloomCoin.Web.Facts;

namespace BloomCoin.Web.Live;

/// <summary>The part of the live view that changes several times per second.</summary>
/// <param name="Time">The current time of the node.</param>
/// <param name="Network">The name of the network.</param>
/// <param name="Height">The height of the tip.</param>
/// <param name="Hash">The hash of the tip.</param>
/// <param name="TipTime">The timestamp of the tip.</param>
/// <param name="Sync">The state of the block download.</param>
/// <param name="WorkingHeight">The height of the block that is being mined.</param>
/// <param name="Phases">The 63 merged phases in 1/65536 turns or, if there are none yet, those of the first active miner; otherwise empty.</param>
/// <param name="Coherence">The order parameter r of the merged phases; null if there are none.</param>
/// <param name="Contributions">Up to <see cref="MaxContributions"/> contributions: those in the merge first, then those of untrusted peers.</param>
/// <param name="Contributors">The number of contributors to the merge.</param>
/// <param name="Miners">The active miners.</param>
internal sealed record LiveState(
    DateTimeOffset Time,
    string Network,
    int Height,
    string Hash,
    DateTimeOffset TipTime,
    SyncFacts Sync,
    int WorkingHeight,
    ushort[] Phases,
    float? Coherence,
    IReadOnlyList<ContributionFacts> Contributions,
    int Contributors,
    IReadOnlyList<LiveMiner> Miners)
{
    public const int MaxContributions = 12;

    /// <summary>Whether the chain goes on as it should; null if nobody expects blocks.</summary>
    public PaceFacts? Pace { get; init; }

    /// <summary>The silo on which the grain of the working height merges the phases; null if there are none.</summary>
    public string? MergedAt { get; init; }

    public static LiveState Of(NodeSnapshot node, DateTimeOffset now) => new(
        now,
        node.Network,
        node.Tip.Height,
        node.Tip.Hash.ToString(),
        node.TipTime,
        SyncFacts.Of(node.Sync).ForEverybody(),
        node.WorkingHeight,
        node.Phases.ToArray(),
        node.Merge?.Coherence,
        [.. (node.Round?.Contributors ?? []).Take(MaxContributions).Select(ContributionFacts.Of)],
        node.Merge?.Contributors ?? 0,
        [.. node.Miners.Select(miner => new LiveMiner(MinerFacts.Of(miner.Key, miner.Value), miner.Value.Quantized.ToArray()))])
    {
        Pace = node.Pace is { } pace ? PaceFacts.Of(pace) : null,
        MergedAt = node.Round?.Silo,
    };
}

/// <summary>An active miner and its oscillators.</summary>
/// <param name="Facts">The state of the miner.</param>
/// <param name="Phases">The phases of its 63 oscillators, in 1/65536 turns.</param>
internal sealed record LiveMiner(MinerFacts Facts, ushort[] Phases);

/// <summary>The values that do not change while the page is open.</summary>
/// <param name="Version">The version of the node.</param>
/// <param name="CriticalCoherence">z_c: oscillators with at least this coherence are in bloom.</param>
/// <param name="EagerCoherence">Above this coherence, phases are relayed eagerly.</param>
internal sealed record LiveGreeting(string Version, double CriticalCoherence, double EagerCoherence)
{
    public static LiveGreeting Current { get; } = new(typeof(LiveGreeting).Assembly.GetName().Version!.ToString(3), CoherenceThresholds.Critical, CoherenceThresholds.Eager);

    /// <summary>The genesis hash of the node's network. A browser's EventSource cannot read it from the headers.</summary>
    public string? Genesis { get; init; }
}

/// <summary>The latest payments.</summary>
/// <param name="Pending">The number of pending transactions; at most 1000 are counted.</param>
/// <param name="Payments">The payments: pending ones first, then those of the newest blocks.</param>
internal sealed record LivePayments(int Pending, IReadOnlyList<PaymentFacts> Payments);

/// <summary>The numbers of connected peers. Contains no addresses, because everybody may see it.</summary>
/// <param name="Total">The number of all peers.</param>
/// <param name="SilentGateways">The number of gateways that did not answer.</param>
/// <param name="Gateways">The connections of each gateway, largest first.</param>
/// <param name="Networks">The peers in each IPv4 /16 or IPv6 /32, largest first; at most <see cref="MaxNetworks"/>.</param>
internal sealed record LivePeers(int Total, int SilentGateways, IReadOnlyList<LivePeers.Gateway> Gateways, IReadOnlyList<LivePeers.Network> Networks)
{
    public const int MaxNetworks = 12;

    /// <summary>The number of the oldest peers, among which gateways and networks are counted.</summary>
    public int Counted => Gateways.Sum(gateway => gateway.Inbound + gateway.Outbound);

    public static LivePeers Of(PeerList list) => new(
        list.Total,
        list.SilentGateways,
        [.. list.Peers.GroupBy(peer => peer.Gateway, StringComparer.Ordinal)
            .Select(one => new Gateway(one.Key, one.Count(peer => !peer.Outbound), one.Count(peer => peer.Outbound)))
            .OrderByDescending(one => one.Inbound + one.Outbound).ThenBy(one => one.Name, StringComparer.Ordinal)],
        [.. list.Peers.GroupBy(peer => NetworkPrefix.Of(IPEndPoint.Parse(peer.Address).Address), StringComparer.Ordinal)
            .Select(one => new Network(one.Key, one.Count()))
            .OrderByDescending(one => one.Peers).ThenBy(one => one.Prefix, StringComparer.Ordinal)
            .Take(MaxNetworks)]);

    /// <summary>The connections of a gateway.</summary>
    internal sealed record Gateway(string Name, int Inbound, int Outbound);

    /// <summary>The peers in a network.</summary>
    internal sealed record Network(string Prefix, int Peers);
}

/// <summary>A state of the node, serialized once for all viewers.</summary>
/// <param name="State">A <see cref="LiveState"/> as JSON; null before the first answer of the node.</param>
/// <param name="Blocks">The newest blocks as JSON.</param>
/// <param name="Payments">A <see cref="LivePayments"/> as JSON.</param>
/// <param name="Peers">A <see cref="LivePeers"/> as JSON.</param>
/// <param name="Health">The <see cref="LiveHealth"/> of this silo as JSON; null before the first checks have ended.</param>
/// <param name="Cluster">A <see cref="LiveCluster"/> as JSON; null before the first answer.</param>
/// <param name="Lost">The reason why the node does not answer, as JSON; null while it answers.</param>
internal sealed record LiveFrame(
    string? State, string? Blocks, string? Payments, string? Peers, string? Health, string? Cluster, string? Lost)
{
    /// <summary>The ids of the proposals that wait for this node's sealer, as JSON; null before the first answer.</summary>
    public string? Proposals { get; init; }

    /// <summary>A <see cref="LiveVitals"/> as JSON; null before the first answer.</summary>
    public string? Vitals { get; init; }
}
