using System.Net;
using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

/// <summary>The live gateways of the cluster and their connections. Key: <see cref="Key"/>. Stays active while gateways report.</summary>
/// <remarks>
/// Every gateway calls it every two seconds, and at once when its connections change considerably. Nothing is persisted, because every
/// report contains the complete state of a gateway. A gateway is removed when it has not reported for 10 s or its silo is dead.
/// </remarks>
[Alias("gateway.directory.v1")]
internal interface IGatewayDirectoryGrain : IGrainWithStringKey
{
    /// <summary>The key of the only grain.</summary>
    const string Key = "gateways";

    /// <summary>
    /// Stores the state of a gateway and returns the state of the cluster. When a gateway joins or leaves, the other gateways are notified at
    /// once.
    /// </summary>
    [Alias("report"), SilosOnly]
    Task<ClusterView> Report(GatewayReport report);

    /// <summary>Removes a gateway that shuts down, and notifies the others at once.</summary>
    [Alias("leave"), SilosOnly]
    Task Leave(SiloAddress gateway);

    /// <summary>Returns whether a gateway trusts an address (spec/networks 4). Called before an address would be banned for its score.</summary>
    /// <param name="account">An IPv4 address, or an IPv6 /64, of which one trusted address is enough.</param>
    [Alias("trusts"), Needs(Right.Read)]
    Task<bool> Trusts(string account);
}

/// <summary>The state of one gateway.</summary>
/// <param name="Gateway">The silo of the gateway.</param>
/// <param name="Nonce">The nonce in its VERSION messages. A node that receives it has connected to itself (spec/wire-protocol 3.4).</param>
/// <param name="Addresses">The addresses (address:port) of its listener and those that it announces to peers. At most 4.</param>
/// <param name="Connections">The number of its connections, inbound and outbound.</param>
/// <param name="Networks">The networks that have at least a hundredth of its connections. At most 256 are used.</param>
[GenerateSerializer, Immutable, Alias("gateway.report.v1")]
internal sealed record GatewayReport(
    [property: Id(0)] SiloAddress Gateway,
    [property: Id(1)] ulong Nonce,
    [property: Id(2)] string[] Addresses,
    [property: Id(3)] int Connections,
    [property: Id(4)] NetworkCount[] Networks)
{
    /// <summary>The networks whose peers it trusts, in CIDR form, separated by commas.</summary>
    [Id(5)]
    public string? Trusted { get; init; }

    // Id 6 was used by earlier releases.

    /// <summary>The addresses to which it has outbound connections. At most 256 are used.</summary>
    [Id(7)]
    internal IPEndPoint[]? Outbound { get; init; }

    /// <summary>Whether it has a peer that is no stranger.</summary>
    [Id(8)]
    internal bool HasContact { get; init; }

    /// <summary>Its connections to other sealers, the oldest first. Null from an older gateway.</summary>
    [Id(9)]
    internal SealerLink[]? Links { get; init; }
}

/// <summary>A lasting connection between this node and another sealer.</summary>
/// <param name="Connection">Identifies the connection.</param>
/// <param name="Key">The key of the other sealer.</param>
/// <param name="Node">Equal for all connections to one running node.</param>
/// <param name="Dialled">The address that this node has dialled; null if the other sealer has opened the connection.</param>
/// <param name="Target">The configured peer as which it was dialled; null for any other connection.</param>
/// <param name="IsProven">Whether it has outlasted the time in which the keepalive gives up a dead connection.</param>
[GenerateSerializer, Immutable, Alias("gateway.link.v1")]
internal sealed record SealerLink(
    [property: Id(0)] Guid Connection,
    [property: Id(1)] Hash256 Key,
    [property: Id(2)] string Node,
    [property: Id(3)] IPEndPoint? Dialled,
    [property: Id(4)] string? Target,
    [property: Id(5)] bool IsProven);

/// <summary>What one gateway does about the links to other sealers (spec/fast-blocks 4).</summary>
/// <param name="Surplus">Its connections that it closes.</param>
/// <param name="CoveredTargets">The configured peers that it does not dial.</param>
/// <param name="CoveredNodes">The nodes that its search for peers does not dial.</param>
/// <param name="Wanted">The addresses that it dials: their sealers are no configured peers, and only one gateway is linked to them.</param>
/// <param name="Keys">The sealer's key for each link of the cluster.</param>
[GenerateSerializer, Immutable, Alias("gateway.linkplan.v1")]
internal sealed record LinkPlan(
    [property: Id(0)] Guid[] Surplus,
    [property: Id(1)] string[] CoveredTargets,
    [property: Id(2)] string[] CoveredNodes,
    [property: Id(3)] IPEndPoint[] Wanted,
    [property: Id(4)] Dictionary<Guid, Hash256> Keys);

/// <summary>The number of connections of one network.</summary>
/// <param name="Network">The key of the /16 or IPv6 /32, as NetworkGroup computes it; never 0.</param>
/// <param name="Connections">The number of connections.</param>
[GenerateSerializer, Immutable, Alias("gateway.network.v1")]
internal readonly record struct NetworkCount([property: Id(0)] ulong Network, [property: Id(1)] int Connections);

/// <summary>The state of the cluster, as sent to one gateway.</summary>
/// <param name="Activation">Identifies the directory's activation.</param>
/// <param name="Sequence">Increases with every view of the same activation.</param>
/// <param name="IsSettled">False while the activation is so young that some gateways may not have reported yet.</param>
/// <param name="Gateways">The number of live gateways, including the receiver.</param>
/// <param name="Nonces">The nonces of all gateways.</param>
/// <param name="Addresses">The addresses (address:port) of all gateways.</param>
/// <param name="OtherConnections">The number of connections of all other gateways.</param>
/// <param name="OtherNetworks">The connections of the other gateways by network, for networks with at least a hundredth of them.</param>
/// <param name="Drop">
/// Connections that the receiver must close. Their networks have more than a quarter of all connections, and the receiver has the most of
/// them (spec/wire-protocol 6.5).
/// </param>
[GenerateSerializer, Immutable, Alias("gateway.cluster.v1")]
internal sealed record ClusterView(
    [property: Id(0)] Guid Activation,
    [property: Id(1)] long Sequence,
    [property: Id(2)] bool IsSettled,
    [property: Id(3)] int Gateways,
    [property: Id(4)] ulong[] Nonces,
    [property: Id(5)] string[] Addresses,
    [property: Id(6)] int OtherConnections,
    [property: Id(7)] NetworkCount[] OtherNetworks,
    [property: Id(8)] NetworkCount[] Drop)
{
    /// <summary>
    /// The nonce that all gateways use in new VERSION messages, so that peers count the cluster as one node: the first that was reported. Zero from an older
    /// directory.
    /// </summary>
    [Id(9)]
    public ulong Node { get; init; }

    /// <summary>The number of connections of the gateway that has the fewest. Null from an older directory.</summary>
    [Id(10)]
    public int? FewestConnections { get; init; }

    // Id 11 was used by earlier releases.

    /// <summary>The addresses to which the other gateways have outbound connections. The receiver's search for peers skips them.</summary>
    [Id(12)]
    internal IPEndPoint[]? OtherOutbound { get; init; }

    /// <summary>Whether another gateway has a peer that is no stranger.</summary>
    [Id(13)]
    internal bool OthersHaveContact { get; init; }

    /// <summary>The receiver's part in the links to other sealers. Null from an older directory.</summary>
    [Id(14)]
    internal LinkPlan? Links { get; init; }
}
