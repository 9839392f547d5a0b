using System.Text.Json.Serialization;
using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

/// <summary>An event of the node. Later versions may add event types.</summary>
/// <remarks>
/// An application cannot deserialize a page with an event type that is newer than the application. So <see cref="IEventLogGrain.Read"/>
/// must never return new types; add a new method for them.
/// </remarks>
[GenerateSerializer, Immutable, Alias("event.v1")]
[JsonPolymorphic(UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FallBackToBaseType)]   // for an application's subclass
[JsonDerivedType(typeof(EventsMissed), nameof(EventsMissed))]
[JsonDerivedType(typeof(TipMoved), nameof(TipMoved))]
[JsonDerivedType(typeof(TransactionsAccepted), nameof(TransactionsAccepted))]
[JsonDerivedType(typeof(CoherenceReached), nameof(CoherenceReached))]
[JsonDerivedType(typeof(AddressBanned), nameof(AddressBanned))]
[JsonDerivedType(typeof(AddressUnbanned), nameof(AddressUnbanned))]
[JsonDerivedType(typeof(ConnectionsChanged), nameof(ConnectionsChanged))]
public abstract record NodeEvent
{
    /// <summary>The position in the log. Reading after it returns the next event.</summary>
    [Id(0)] public EventPosition Position { get; init; }

    /// <summary>When the log received the event.</summary>
    [Id(1)] public DateTimeOffset At { get; init; }
}

/// <summary>The reader has missed events at this position. It must read any state that it derives from events again.</summary>
/// <param name="Count">The number of missed events; null if it is unknown, because the silo of the log died and a new log started.</param>
[GenerateSerializer, Immutable, Alias("event.missed.v1")]
public sealed record EventsMissed([property: Id(0)] long? Count) : NodeEvent;

/// <summary>
/// The best chain has a new tip, or votes have made more of it final: then no block is added or undone, and <see cref="FinalHeight"/> is
/// set. During a sync there is one event for up to 500 blocks.
/// </summary>
/// <param name="Height">The height of the new tip.</param>
/// <param name="Hash">The hash of the new tip.</param>
/// <param name="Added">The number of blocks added to the best chain.</param>
/// <param name="Undone">The number of blocks removed from the best chain; 0 if this is not a reorganisation.</param>
/// <param name="Transactions">The number of transactions in the new tip, including the coinbase.</param>
[GenerateSerializer, Immutable, Alias("event.tip.v1")]
public sealed record TipMoved(
    [property: Id(0)] int Height, [property: Id(1)] Hash256 Hash, [property: Id(2)] int Added, [property: Id(3)] int Undone, [property: Id(4)] int Transactions)
    : NodeEvent
{
    /// <summary>The height of the new final block; null if the event is about a new tip.</summary>
    [Id(5)]
    public int? FinalHeight { get; init; }
}

/// <summary>The mempool has accepted and stored transactions.</summary>
/// <param name="Blob">1 to <see cref="MaxTransactions"/> txids of 32 bytes. A larger batch is split into several events.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("event.transactions.v1")]
public sealed record TransactionsAccepted([property: Id(0)] byte[] Blob) : NodeEvent
{
    /// <summary>The most transactions in one event.</summary>
    public const int MaxTransactions = 100;

    /// <summary>The number of transactions.</summary>
    public int Count => Blob.Length / Hash256.Length;

    /// <summary>The txids. Every transaction comes after those on which it depends.</summary>
    public IEnumerable<Hash256> Txids => Hash256.Split(Blob);
}

/// <summary>A height has received its first phases, or its merged coherence has crossed a threshold for the first time.</summary>
/// <param name="Height">The height of the block that is being mined.</param>
/// <param name="Level">The highest level reached.</param>
/// <param name="Coherence">The order parameter of the merged phases, from 0 to 1.</param>
/// <param name="Contributors">The number of contributing peers and miners of this node.</param>
[GenerateSerializer, Immutable, Alias("event.coherence.v1")]
public sealed record CoherenceReached(
    [property: Id(0)] int Height, [property: Id(1)] CoherenceLevel Level, [property: Id(2)] float Coherence, [property: Id(3)] int Contributors) : NodeEvent;

/// <summary>The levels of merged coherence.</summary>
public enum CoherenceLevel
{
    /// <summary>There is at least one contribution.</summary>
    Begun = 0,

    /// <summary>Above 0.8, where gossip becomes eager.</summary>
    Eager = 1,

    /// <summary>At least z_c, where a bloom begins.</summary>
    Critical = 2,
}

/// <summary>
/// An address was banned, or its ban was changed. There is no event when a ban expires; see <see cref="AddressBan.Until"/>.
/// </summary>
[GenerateSerializer, Immutable, Alias("event.banned.v1")]
public sealed record AddressBanned([property: Id(0)] AddressBan Ban) : NodeEvent;

/// <summary>A ban was removed before it expired.</summary>
/// <param name="Address">An IPv4 address, or an IPv6 /64.</param>
[GenerateSerializer, Immutable, Alias("event.unbanned.v1")]
public sealed record AddressUnbanned([property: Id(0)] string Address) : NodeEvent;

/// <summary>The number of connections has changed. Raised at most every two seconds.</summary>
/// <param name="Gateways">The connections of every live gateway.</param>
[GenerateSerializer, Immutable, Alias("event.connections.v1")]
public sealed record ConnectionsChanged([property: Id(0)] GatewayConnections[] Gateways) : NodeEvent
{
    /// <summary>The number of connections of all gateways, inbound and outbound.</summary>
    public int Total => Gateways.Sum(gateway => gateway.Connections);
}

/// <summary>The number of connections of one gateway.</summary>
/// <param name="Gateway">The silo, in the same form as <see cref="PeerView.Gateway"/>.</param>
/// <param name="Connections">The number of connections, inbound and outbound.</param>
[GenerateSerializer, Immutable, Alias("event.connections.gateway.v1")]
public readonly record struct GatewayConnections([property: Id(0)] string Gateway, [property: Id(1)] int Connections);
