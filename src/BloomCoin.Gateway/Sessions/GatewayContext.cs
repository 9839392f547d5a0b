using System.Collections.Concurrent;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Gateway.Connections;
using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Sessions;

/// <summary>The services and settings that all sessions of a gateway share. Features receive it too; it refers to none of them.</summary>
internal sealed class GatewayContext : IRelayContext, IDisposable
{
    /// <summary>The category of all log messages of a gateway.</summary>
    private const string LogCategory = "BloomCoin.Gateway";

    /// <summary>Only keys that a definition of the network has named get an entry.</summary>
    private readonly ConcurrentDictionary<Hash256, KeyShare> _shares = new();

    /// <param name="network">The network of this node.</param>
    /// <param name="silo">The silo that holds the sockets.</param>
    /// <param name="options">The gateway's configuration.</param>
    /// <param name="trusted">Networks whose peers are exempt from some limits.</param>
    /// <param name="grains">Creates references to grains.</param>
    /// <param name="metrics">The counters that sessions write.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">A generator whose numbers peers cannot predict; seeded in tests.</param>
    /// <param name="loggers">Creates the gateway's log.</param>
    /// <param name="tls">Whether the gateway offers TLS, and its certificate.</param>
    public GatewayContext(
        ChainParameters network, SiloAddress silo, IOptions<GatewayOptions> options, TrustedNetworks trusted, IGrainFactory grains,
        SessionMetrics metrics, TimeProvider time, Random random, ILoggerFactory loggers, TlsSupport tls)
    {
        (Network, Silo, Trusted, Grains, Metrics, Time, Random) = (network, silo, trusted, grains, metrics, time, random);
        Identity = new NetworkIdentity(network.Name, network.GenesisHash.ToArray());
        Log = loggers.CreateLogger(LogCategory);
        PeerRates = MessageRates.Of(network);
        Rates = PeerRates.With(RateLimitsAttribute.Parse(options.Value.RateLimits));
        FastRates = network.Definition is null ? null : Rates.WithFastRelay(PeerRates);
        var ofAddress = network.Definition is null ? Rates : (FastRates ?? Rates).ForAddress(PeerRates);
        Budgets = new AddressBudgets(grains, silo, ofAddress, time, Log);
        Capacity = new SharedCapacity(options.Value.BandwidthOn(network), time);
        HandshakeLimiter = new HandshakeLimiter(trusted, time);
        (Pushes, Links) = (new PushDemand(time), new LinkOrders(time));
        LogFailedAnswer = new OncePerMinute(time);
        LogOutdatedCredential = new OncePerMinute(time);
        Membership = new Membership(network, () => NetworkKeys.FinalHeightOf(network.Definition, Tip.Height, Finality?.FinalHeight), tls);
        Nonce = NodeNonce.Create(network.Definition is null ? null : time.GetUtcNow());
        IsOurs = nonce => nonce == Nonce || Cluster.Holds(nonce);
        if (options.Value.ExternalAddress is { } external) ExternalAddress = NetworkAddress.From(EndpointAttribute.Parse(external));
    }

    public ChainParameters Network { get; }

    public bool HasFastBlocks => Network.MinBlockTime is not null;

    public SealerSignals Sealer { get; } = new();

    public PushDemand Pushes { get; }

    public LinkOrders Links { get; }

    /// <summary>The timestamp at which the definition of the network last changed; null if it never did.</summary>
    public long? RedefinedAt { get; set; }

    /// <summary>The network as VERSION names it.</summary>
    public NetworkIdentity Identity { get; }

    public SiloAddress Silo { get; }

    public TrustedNetworks Trusted { get; }

    /// <summary>This node's credential, and the keys of its network.</summary>
    public Membership Membership { get; }

    public IGrainFactory Grains { get; }

    /// <summary>The reference is kept, because making one uses reflection.</summary>
    public IMempoolGrain Mempool => field ??= Grains.GetGrain<IMempoolGrain>(0);

    public SessionMetrics Metrics { get; }

    public TimeProvider Time { get; }

    public Random Random { get; }

    public ILogger Log { get; }

    /// <summary>
    /// The nonce in every VERSION that this gateway sends. A gateway that joins others takes over theirs before its first connection, because peers count
    /// connections with the same nonce as one node.
    /// </summary>
    public ulong Nonce { get; set; }

    /// <summary>The address that this gateway announces to peers; all zero when none is configured.</summary>
    public NetworkAddress ExternalAddress { get; }

    /// <summary>
    /// Where the gateway listens, which it announces in place of an <see cref="ExternalAddress"/>. Null before it listens, and if the
    /// operator has disabled the search for peers.
    /// </summary>
    public IPEndPoint? Listening { get; set; }

    /// <summary>The messages that one peer may send in a minute.</summary>
    public MessageRates Rates { get; }

    /// <summary>The messages that peers accept from this node in a minute: the network's limits, whatever is configured here.</summary>
    public MessageRates PeerRates { get; }

    /// <summary>The limits for peers with <see cref="NodeServices.FastRelay"/>; null on mainnet, or if lower ones are set.</summary>
    public MessageRates? FastRates { get; }

    /// <summary>The messages that one address may send over all its connections.</summary>
    public AddressBudgets Budgets { get; }

    /// <summary>Limits the bandwidth and the memory of all connections together.</summary>
    public SharedCapacity Capacity { get; }

    /// <summary>Limits the TLS handshakes of inbound connections.</summary>
    public HandshakeLimiter HandshakeLimiter { get; }

    /// <summary>The end of the best chain, as far as this gateway knows.</summary>
    public TipView Tip { get; } = new();

    /// <summary>Where the node stands in finality; null on a network without votes, and before the chain has answered.</summary>
    public VoteScope? Finality { get; set; }

    /// <summary>The other gateways of this node's cluster.</summary>
    public OtherGateways Cluster { get; } = new();

    /// <summary>Limits the log of failed answers. While the database is unavailable, every request of a peer fails.</summary>
    public OncePerMinute LogFailedAnswer { get; }

    /// <summary>Limits the warning about a credential that is not current. Its peer dials again and again.</summary>
    public OncePerMinute LogOutdatedCredential { get; }

    /// <summary>Returns whether a nonce in a peer's VERSION belongs to this node (spec/wire-protocol 3.4). All sessions share the delegate.</summary>
    public Func<ulong, bool> IsOurs { get; }

    /// <summary>Returns the <see cref="FastRates"/> if a peer offers them too.</summary>
    public MessageRates? FastRatesFor(NodeServices? offered) => offered?.HasFlag(NodeServices.FastRelay) == true ? FastRates : null;

    /// <summary>Returns what the connections of a key of the network share. It outlasts them, so dialling again gains nothing.</summary>
    public KeyShare ShareOf(Hash256 key) =>
        _shares.GetOrAdd(key, static (_, context) => new KeyShare(context.FastRates ?? context.Rates, context.Time), this);

    public void Dispose() => Capacity.Dispose();
}
