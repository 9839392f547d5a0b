using System.Diagnostics.Metrics;
using BloomCoin.Chain;
using BloomCoin.Gateway.Addresses;
using BloomCoin.Gateway.Blocks;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Phases;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Transactions;
using BloomCoin.Gateway.Votes;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Relay;
using BloomCoin.Peering.Transactions;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>
/// The parts of a gateway that sessions need, without a silo. The test controls the clock, all grains are scripted, and no background loop runs.
/// </summary>
internal sealed class SessionContext : IDisposable, IAsyncDisposable
{
    /// <summary>Renews message budgets like the gateway's own timer: a budget that is not renewed expires.</summary>
    private readonly ITimer _beat;

    private readonly ServiceProvider _services = new ServiceCollection().AddMetrics().BuildServiceProvider();

    /// <param name="network">The network; mainnet by default.</param>
    /// <param name="strategy">See <see cref="GossipOptions.Strategy"/>.</param>
    /// <param name="phasesPerMinute">The limit of PHASE messages per peer.</param>
    /// <param name="trusted">See <see cref="GatewayOptions.Trusted"/>. By default no address is trusted.</param>
    /// <param name="nonce">The gateway's nonce; two connected gateways need different ones.</param>
    /// <param name="time">A clock to share between gateways, or null for a new one.</param>
    /// <param name="pongsPerMinute">The limit of unsolicited PONG messages per peer.</param>
    /// <param name="pingsPerMinute">The limit of PING messages per peer.</param>
    /// <param name="bandwidthLimit">See <see cref="GatewayOptions.BandwidthLimit"/>.</param>
    /// <param name="rateLimits">See <see cref="GatewayOptions.RateLimits"/>. They replace the limits above.</param>
    public SessionContext(
        ChainParameters? network = null, string strategy = GossipStrategies.Adaptive, int phasesPerMinute = 60,
        TrustedNetworks? trusted = null, ulong nonce = 1, StoppedClock? time = null, int pongsPerMinute = 100,
        int pingsPerMinute = 100, long bandwidthLimit = 0, Dictionary<string, int>? rateLimits = null)
    {
        Time = time ?? new StoppedClock(new DateTimeOffset(2000, 1, 1, 0, 0, 0, TimeSpan.Zero));
        Phases = new ScriptedPhases(Time);
        var meters = _services.GetRequiredService<IMeterFactory>();
        var gossip = Options.Create(new GossipOptions { Strategy = strategy });
        var options = Options.Create(new GatewayOptions
        {
            BandwidthLimit = bandwidthLimit,
            RateLimits = rateLimits
                ?? new Dictionary<string, int> { ["PHASE"] = phasesPerMinute, ["PONG"] = pongsPerMinute, ["PING"] = pingsPerMinute },
        });
        Context = new GatewayContext(
            network ?? ChainParameters.Mainnet, SiloAddress.Zero, options, trusted ?? TrustedNetworks.None,
            ScriptedGrains.With(Mempool, Chain, Phases, Peers, Reputation, Book, Finality),
            new SessionMetrics(meters), Time, new Random(1), NullLoggerFactory.Instance, new TlsSupport())
        {
            Nonce = nonce,
        };
        Votes = new FinalityFeature(Context, Sessions, new SeenVotes(Time));
        Blocks = new BlockFeature(Context, Sessions, Votes.Peers, Votes.Relay.Votes.Audience, gossip, new SiloConditions(Time));
        Transactions = new TransactionFeature(Context, Sessions);
        Gossip = new PhaseGossip(Context, Sessions, gossip);
        Addresses = new AddressRelay(Context, Sessions);
        Messages = new MessageTable([Blocks, Votes, Transactions, Gossip, Addresses]);
        Bans = new BanView(Sessions, Context.Trusted, Time);
        Admission = new Admission(Context, options, Bans);
        _ = new GatewayMetrics(meters, Context, Sessions, Admission, Relay, Gossip);
        _beat = Time.CreateTimer(_ => Context.Budgets.Beat(), null, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1));
    }

    public StoppedClock Time { get; }

    public SessionRegistry Sessions { get; } = new();

    public ScriptedMempool Mempool { get; } = new();

    public ScriptedPhases Phases { get; }

    public ScriptedPeers Peers { get; } = new();

    public ScriptedReputation Reputation { get; } = new();

    public ScriptedChain Chain { get; } = new();

    public ScriptedAddressBook Book { get; } = new();

    public ScriptedFinality Finality { get; } = ScriptedFinality.Create();

    public GatewayContext Context { get; }

    public TipView Tip => Context.Tip;

    public BlockFeature Blocks { get; }

    public FinalityFeature Votes { get; }

    public ProofRelay Proofs => Votes.Relay.Proofs;

    public ApprovalRelay Approvals => Votes.Relay.Approvals;

    public TransactionFeature Transactions { get; }

    public TransactionRelay Relay => Transactions.Relay;

    public PhaseGossip Gossip { get; }

    public AddressRelay Addresses { get; }

    public MessageTable Messages { get; }

    public BanView Bans { get; }

    public Admission Admission { get; }

    /// <summary>The current values of the gateway's metrics.</summary>
    public ShownMetrics Shown => ShownMetrics.Of(_services.GetRequiredService<IMeterFactory>());

    /// <summary>The peers that have not been disposed of, the oldest first.</summary>
    public List<SessionPair> Pairs { get; } = [];

    /// <summary>Also ends the sessions of all peers.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var pair in Pairs.ToArray()) await pair.DisposeAsync();
        Dispose();
    }

    public void Dispose()
    {
        _beat.Dispose();
        Context.Dispose();
        _services.Dispose();
    }
}
