using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using BloomCoin.Chain;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;

namespace BloomCoin.Gateway;

/// <summary>Configures the connections to peers. Section <c>Bloom:Gateway</c>.</summary>
public sealed class GatewayOptions
{
    public const string Section = "Bloom:Gateway";

    /// <summary>The address and port that peers connect to.</summary>
    /// <value>address:port; 127.0.0.1:8333 by default. Port 0 selects a free port.</value>
    [Endpoint, Description("an address and port, such as 0.0.0.0:8333 or [::]:8333")]
    public string Listen { get; init; } = "127.0.0.1:8333";

    /// <summary>
    /// The address to announce to peers. Set it if it differs from <see cref="Listen"/>, for example behind a load balancer or
    /// router.
    /// </summary>
    /// <value>address:port; none by default.</value>
    [Endpoint, Description("an address and port, such as 203.0.113.7:8333")]
    public string? ExternalAddress { get; init; }

    /// <summary>Peers to which this node maintains a connection.</summary>
    /// <value>address:port or name:port each; none by default.</value>
    [HostAndPort, Description("a host and port, such as 203.0.113.7:8333 or seed.example.org:8333")]
    public IReadOnlyList<string> Connect { get; init; } = [];

    /// <summary>
    /// The maximum number of inbound connections. A further connection replaces the least useful one or is refused. An idle connection costs
    /// 6 KB.
    /// </summary>
    /// <value>1 to 100000; 125 by default (spec/wire-protocol 6.1, max_connections).</value>
    [Range(1, 100_000), Description("1 to 100000 connections")]
    public int MaxConnections { get; init; } = 125;

    /// <summary>Whether the gateway slowly disconnects strangers after another one has joined, so that some arrive there.</summary>
    /// <value>true by default; false for gateways that do not share one address.</value>
    [Description("true or false")]
    public bool Balance { get; init; } = true;

    /// <summary>
    /// Whether loopback, private and link-local addresses (127.0.0.1, 10.0.0.0/8, fe80::/10 and others) are accepted from peers, announced to
    /// them and dialled.
    /// </summary>
    /// <value>true or false; by default false on mainnet and true on all other networks.</value>
    [Description("true or false")]
    public bool? AllowPrivateAddresses { get; init; }

    /// <summary>The number of outbound connections that the node chooses itself, in addition to those in <see cref="Connect"/>.</summary>
    /// <value>0 to 100000; 8 by default (spec/wire-protocol 6.1, max_peers). 0 disables the search for peers.</value>
    [Range(0, 100_000), Description("0 to 100000 connections")]
    public int MaxPeers { get; init; } = 8;

    /// <summary>The most connections that the node opens in addition while its peers limit a sync. None if <see cref="MaxPeers"/> is 0.</summary>
    /// <value>0 to 50; 50 by default (connection_pool_size).</value>
    [Range(0, 50), Description("0 to 50 connections")]
    public int PoolSize { get; init; } = 50;

    /// <summary>
    /// Nodes from which a new node gets its first addresses, in addition to the seeds in the network's definition. A name can resolve to many of them.
    /// </summary>
    /// <value>Names or IP addresses, with an optional port (8333 by default); none by default.</value>
    [Seed, Description(SeedAttribute.Accepted)]
    public IReadOnlyList<string> Seeds { get; init; } = [];

    /// <summary>
    /// The maximum number of bytes that this gateway sends to all peers in a second. Messages over the limit wait and are not dropped. Blocks and
    /// headers have precedence; PONG and requests never wait.
    /// </summary>
    /// <value>At least 1000 B/s, or 0 for unlimited; by default 1000000 on mainnet (spec/wire-protocol 6) and 20000000 on other networks.</value>
    [Bandwidth, Description("0 for unlimited, else at least 1000 B/s")]
    public long? BandwidthLimit { get; init; }

    /// <summary>
    /// The messages of each type that one peer may send in a minute. The budget of an address follows from them. Messages over the limit
    /// are dropped; more than three times the limit closes the connection. Answers to requests do not count.
    /// </summary>
    /// <value>0 (unlimited) or more for each message type; by default the limits of spec/wire-protocol 6.3 and spec/networks 5.</value>
    [RateLimits, Description("0 or more a minute, by message type such as TX")]
    public IReadOnlyDictionary<string, int> RateLimits { get; init; } = new Dictionary<string, int>(StringComparer.Ordinal);

    /// <summary>
    /// Networks whose peers are trusted (spec/networks 4): miners follow their phases, blocks that they send always have room, and they are neither
    /// evicted nor banned for their score. If a proxy on this machine forwards connections, all peers have loopback addresses; then remove loopback
    /// from this list.
    /// </summary>
    /// <value>IP addresses, or networks in CIDR form, separated by commas; loopback by default; an empty value trusts nobody.</value>
    [Networks, Description("IP addresses and networks, separated by commas, such as 127.0.0.0/8,::1; empty for none")]
    public string Trusted { get; init; } = TrustedNetworks.LoopbackText;

    /// <summary>Returns the bandwidth limit, or the default of a network.</summary>
    public long BandwidthOn(ChainParameters network) => BandwidthLimit ?? (network.Definition is null ? 1_000_000 : 20_000_000);
}

/// <summary>Configures how phases and new blocks are sent to peers. Section <c>Bloom:Gossip</c>.</summary>
public sealed class GossipOptions
{
    public const string Section = "Bloom:Gossip";

    /// <summary>
    /// The gossip strategy for phases (spec/wire-protocol 4.5): eager sends them, lazy announces them, and adaptive is eager above a coherence
    /// of 0.8.
    /// </summary>
    /// <value>eager, lazy or adaptive; by default adaptive on mainnet and eager on other networks.</value>
    [AllowedValues(null, GossipStrategies.Eager, GossipStrategies.Lazy, GossipStrategies.Adaptive), Description("eager, lazy or adaptive")]
    public string? Strategy { get; init; }

    /// <summary>
    /// The number of peers that receive a new block, while the others receive its header, and that receive a PHASE in an eager round. A larger number
    /// spreads both faster and costs a block, or 151 B, for each peer.
    /// </summary>
    /// <value>1 to 32 peers; 3 by default (spec/wire-protocol 4 and 5).</value>
    [Range(1, 32), Description("1 to 32 peers")]
    public int Fanout { get; init; } = GossipStrategies.DefaultFanout;

    /// <summary>The time between gossip rounds. Miners adopt the merged phases at the same interval.</summary>
    /// <value>00:00:00.100 to 00:10:00; by default 00:00:10 on mainnet and 00:00:01 on other networks (spec/networks 4.3).</value>
    [Range(typeof(TimeSpan), "00:00:00.100", "00:10:00"), Description("00:00:00.100 to 00:10:00 (hours:minutes:seconds)")]
    public TimeSpan? Interval { get; init; }

    /// <summary>Returns the strategy, or the default of a network.</summary>
    public string StrategyOn(ChainParameters network) => Strategy ?? (network.Definition is null ? GossipStrategies.Adaptive : GossipStrategies.Eager);

    /// <summary>Returns the interval, or the default of a network.</summary>
    public TimeSpan IntervalOn(ChainParameters network) => Interval ?? TimeSpan.FromSeconds(network.Definition is null ? 10 : 1);
}
