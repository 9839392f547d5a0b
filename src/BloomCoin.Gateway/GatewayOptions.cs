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

    /// <summary>The default of <see cref="MaxPeers"/> except on mainnet: enough to connect all nodes of a small network.</summary>
    public const int MaxPeersWhenSealed = 24;

    /// <summary>The address and port to which peers connect. Port 0 selects a free port.</summary>
    [Endpoint, Description("an address and port, such as 0.0.0.0:8333 or [::]:8333")]
    public string Listen { get; init; } = "127.0.0.1:8333";

    /// <summary>
    /// The address to announce to peers, such as that of a load balancer or router. Without it the node announces a specific address in
    /// <c>Listen</c>. Of the nodes that listen on all addresses, only a sealer announces
    /// <see href="docs/spec/wire-protocol.md#81-asking-and-answering">its own</see>.
    /// </summary>
    [Endpoint, Description("an address and port, such as 203.0.113.7:8333")]
    public string? ExternalAddress { get; init; }

    /// <summary>Peers to which the node always stays connected.</summary>
    [HostAndPort, Description("a host and port, such as 203.0.113.7:8333 or seed.example.org:8333")]
    public IReadOnlyList<string> Connect { get; init; } = [];

    /// <summary>
    /// The maximum number of inbound connections. A further connection replaces the least useful one or is refused. Each peer
    /// <see href="docs/limits.md#one-gateway">takes memory</see> and an open file.
    /// </summary>
    [Range(1, 100_000), Description("1 to 100000 connections")]
    public int MaxConnections { get; init; } = 125;

    /// <summary>
    /// Whether the gateway slowly disconnects strangers so that <see href="docs/operations.md#scale">a new gateway gets its share</see>.
    /// Set it to false if the gateways do not share one address.
    /// </summary>
    [Description("true or false")]
    public bool Balance { get; init; } = true;

    /// <summary>
    /// Whether the node accepts loopback, private and link-local addresses from peers, announces them and connects to them.
    /// </summary>
    /// <value>By default false on mainnet, true on other networks.</value>
    [Description("true or false")]
    public bool? AllowPrivateAddresses { get; init; }

    /// <summary>
    /// The number of peers that each gateway finds and connects to by itself, in addition to <c>Connect</c>. 0 disables the search.
    /// A sealer does not count the other sealers, and so connects to all that it finds.
    /// </summary>
    /// <value>By default <c>8</c> on mainnet, <c>24</c> on other networks.</value>
    [Range(0, 100_000), Description("0 to 100000 connections")]
    public int? MaxPeers { get; init; }

    /// <summary>
    /// The most connections that the node opens in addition while its peers limit a sync, one a second. The node closes the least recently
    /// used, and all after the sync. It opens none if <c>MaxPeers</c> is 0.
    /// </summary>
    [Range(0, 50), Description("0 to 50 connections")]
    public int PoolSize { get; init; } = 50;

    /// <summary>
    /// Where the node gets its first addresses of other nodes, in addition to the seeds in the network's definition. A host name stands for
    /// all its addresses, and the default port is 8333. A node that has had no peer but strangers for 5 s dials the seeds again.
    /// </summary>
    [Seed, Description(SeedAttribute.Accepted)]
    public IReadOnlyList<string> Seeds { get; init; } = [];

    /// <summary>
    /// The bytes per second that the gateway sends to all peers. Messages over the limit wait,
    /// <see href="docs/spec/wire-protocol.md#64-bandwidth-and-unsent-bytes">those for strangers longest</see>. PONG, votes and requests
    /// wait only when strangers cause more of them than the limit allows.
    /// </summary>
    /// <value>By default <c>1000000</c> on mainnet, <c>20000000</c> on other networks.</value>
    [Bandwidth, Description("0 for unlimited, else at least 1000 B/s")]
    public long? BandwidthLimit { get; init; }

    /// <summary>
    /// The messages of a type that one peer may send in a minute; 0 for no limit. Answers to requests do not count. Messages over the limit
    /// are dropped, and three times as many close the connection. All peers of one address share 16 times the limit; on mainnet, or if you
    /// lower the limit, they share the limit itself. Peers with <see href="docs/spec/networks.md#5-message-rates">fast relay</see> keep its
    /// higher limits. A limit below 100 for <c>MEMPOOL</c> or <c>GET_TX</c> switches fast relay off.
    /// </summary>
    /// <value>By default <see href="docs/spec/networks.md#5-message-rates">the network's</see>.</value>
    [RateLimits, Description("0 or more a minute, by message type such as TX")]
    public IReadOnlyDictionary<string, int> RateLimits { get; init; } = new Dictionary<string, int>(StringComparer.Ordinal);

    /// <summary>
    /// The addresses of <see href="docs/configuration.md#trusted-peers">trusted peers</see>, besides those that prove a key of the network.
    /// The peers behind a proxy on this machine have loopback addresses, unless the proxy is in <c>TrustedProxies</c>.
    /// </summary>
    [Networks, Description("IP addresses and networks, separated by commas, such as 127.0.0.0/8,::1; empty for none")]
    public string Trusted { get; init; } = TrustedNetworks.LoopbackText;

    /// <summary>
    /// The <see href="docs/configuration.md#a-balancer-before-the-gateways">TCP balancers</see> that name each peer with the PROXY
    /// protocol, version 1 or 2. Every connection from these addresses must begin with that header.
    /// </summary>
    [Networks, Description("an IP address or network each, such as 127.0.0.1 or 10.0.0.0/8")]
    public IReadOnlyList<string> TrustedProxies { get; init; } = [];

    /// <summary>Returns the number of peers to find, or the default of a network.</summary>
    public int MaxPeersOn(ChainParameters network) => MaxPeers ?? (network.Definition is null ? 8 : MaxPeersWhenSealed);

    /// <summary>Returns the bandwidth limit, or the default of a network.</summary>
    public long BandwidthOn(ChainParameters network) => BandwidthLimit ?? (network.Definition is null ? 1_000_000 : 20_000_000);
}

/// <summary>Configures how phases and new blocks are sent to peers. Section <c>Bloom:Gossip</c>.</summary>
public sealed class GossipOptions
{
    public const string Section = "Bloom:Gossip";

    /// <summary>
    /// How phases are relayed. Eager sends them to some peers. Lazy announces them to all peers, and sends them on request. Adaptive is
    /// eager above a merged coherence of 0.8.
    /// </summary>
    /// <value>By default <c>adaptive</c> on mainnet, <c>eager</c> on other networks.</value>
    [AllowedValues(null, GossipStrategies.Eager, GossipStrategies.Lazy, GossipStrategies.Adaptive), Description("eager, lazy or adaptive")]
    public string? Strategy { get; init; }

    /// <summary>
    /// The number of peers that get a complete new block, while the others get its header. As many get the phases in an eager round. A
    /// larger number spreads both faster, and costs a block, or 151 bytes, for each peer.
    /// </summary>
    [Range(1, 32), Description("1 to 32 peers")]
    public int Fanout { get; init; } = GossipStrategies.DefaultFanout;

    /// <summary>
    /// The time between gossip rounds for phases, and between the merges that a miner adopts. From 3 s on, sharing phases gains little. An
    /// additional round starts when the merged coherence exceeds 0.8 or z_c.
    /// </summary>
    /// <value>By default <c>00:00:10</c> on mainnet, <c>00:00:01</c> on other networks.</value>
    [Range(typeof(TimeSpan), "00:00:00.100", "00:10:00"), Description("00:00:00.100 to 00:10:00 (hours:minutes:seconds)")]
    public TimeSpan? Interval { get; init; }

    /// <summary>Returns the strategy, or the default of a network.</summary>
    public string StrategyOn(ChainParameters network) => Strategy ?? (network.Definition is null ? GossipStrategies.Adaptive : GossipStrategies.Eager);

    /// <summary>Returns the interval, or the default of a network.</summary>
    public TimeSpan IntervalOn(ChainParameters network) => Interval ?? TimeSpan.FromSeconds(network.Definition is null ? 10 : 1);
}
