using System.Collections.Concurrent;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Outbound;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Grains;
using BloomCoin.Grains.Peers;
using BloomCoin.Keys;
using BloomCoin.Ledger.Replica;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime.MembershipService.SiloMetadata;
using Orleans.TestingHost;

namespace BloomCoin.Gateway.Tests.Cluster;

/// <summary>
/// A cluster of one or more silos. Each has a real gateway on a loopback port and real grains; all share a SQLite store in a temporary folder.
/// Its clock stands still unless the test advances it.
/// </summary>
internal sealed class GatewayCluster : IAsyncDisposable
{
    private static readonly ConcurrentDictionary<InProcessTestCluster, SessionRegistry[]> Running = [];

    private readonly string _folder;
    private readonly InProcessTestCluster _silos;
    private readonly ChainStorage _storage;
    private readonly TimeProvider _time;

    private GatewayCluster(
        string folder, InProcessTestCluster silos, ChainStorage storage, GatewayEvents events, GrainCalls calls, TimeProvider time,
        IReadOnlyList<ClusterGateway> gateways) =>
        (_folder, _silos, _storage, Events, Calls, _time, Gateways) = (folder, silos, storage, events, calls, time, gateways);

    public required ChainParameters Network { get; init; }

    /// <summary>Runs the computations of the chain's writer.</summary>
    public required HeldCores Cores { get; init; }

    /// <summary>The options for the silos that start next.</summary>
    public required ConcurrentQueue<GatewayOptions> Waiting { get; init; }

    public GatewayEvents Events { get; }

    /// <summary>Counts the calls to grains in all silos.</summary>
    public GrainCalls Calls { get; }

    /// <summary>The clock that all gateways and grains use.</summary>
    public StoppedClock Time => (StoppedClock)_time;

    /// <summary>All gateways, in the order in which their options were passed.</summary>
    public IReadOnlyList<ClusterGateway> Gateways { get; private set; }

    /// <summary>The endpoint on which the first gateway accepts peers.</summary>
    public IPEndPoint EndPoint => Gateways[0].EndPoint;

    public SessionRegistry Sessions => Gateways[0].Sessions;

    /// <summary>A client if there are several silos, because any of them may be killed.</summary>
    public IGrainFactory Grains => Gateways is [var only] ? only.Grains : _silos.Client;

    /// <summary>The first gateway's grain service, as grains call it.</summary>
    public IGatewayService Gateway => Gateways[0].Service;

    /// <summary>The persisted data, as a new process would find it after a kill.</summary>
    public IAddressStore KeptAddresses => _storage.Addresses;

    /// <inheritdoc cref="KeptAddresses"/>
    public IChainStore Store => _storage.Chain;

    /// <inheritdoc cref="KeptAddresses"/>
    public ICoinStore Coins => _storage.Coins;

    public IAddressBookGrain Book => Grains.GetGrain<IAddressBookGrain>(IAddressBookGrain.Key);

    public IChainGrain Chain => Grains.GetGrain<IChainGrain>(0);

    /// <param name="height">The height up to which the store holds the reference chain.</param>
    /// <param name="maxConnections">See <see cref="GatewayOptions.MaxConnections"/>.</param>
    /// <param name="connect">See <see cref="GatewayOptions.Connect"/>.</param>
    /// <param name="listen">See <see cref="GatewayOptions.Listen"/>.</param>
    /// <param name="fanout">See <see cref="GossipOptions.Fanout"/>.</param>
    /// <param name="time">The clock of other nodes of the test; null for a new one.</param>
    public static async Task<GatewayCluster> Start(
        int height = 0, int maxConnections = 125, IReadOnlyList<string>? connect = null, string listen = "127.0.0.1:0", int fanout = 3,
        StoppedClock? time = null)
    {
        var options = new GatewayOptions { Trusted = "", Listen = listen, MaxConnections = maxConnections, Connect = connect ?? [], BandwidthLimit = 0 };
        var cluster = await Start(ChainParameters.Mainnet, options, new GossipOptions { Fanout = fanout }, time: time);
        if (height > 0) await cluster.AppendHistory(height);
        return cluster;
    }

    /// <summary>Starts a node without a PING rate limit, for tests that measure the connection and not the limit.</summary>
    public static Task<GatewayCluster> StartUnlimited() => Start(
        ChainParameters.Mainnet,
        new GatewayOptions
        {
            Trusted = "",
            Listen = "127.0.0.1:0",
            BandwidthLimit = 0,
            RateLimits = new Dictionary<string, int> { ["PING"] = 0 },
        },
        new GossipOptions());

    /// <summary>Starts a node with one gateway.</summary>
    /// <param name="network">The chain parameters of its network.</param>
    /// <param name="options">The options of its gateway.</param>
    /// <param name="gossip">The options of its phase gossip.</param>
    /// <param name="mining">The settings of its miners, which a test starts itself.</param>
    /// <param name="outbound">The intervals at which it looks for peers.</param>
    /// <param name="key">The key that it proves to its peers.</param>
    /// <param name="time">The clock of other nodes of the test, or a real one; null for a new stopped clock.</param>
    public static Task<GatewayCluster> Start(
        ChainParameters network, GatewayOptions options, GossipOptions gossip, MinerSettings? mining = null,
        OutboundSettings? outbound = null, PrivateKey? key = null, TimeProvider? time = null) =>
        StartIn(NewFolder(), time ?? new StoppedClock(), network, [options], gossip, mining, outbound, key);

    /// <summary>Starts a node with several gateways, one per silo, on one store.</summary>
    public static Task<GatewayCluster> Start(params GatewayOptions[] gateways) => Start(new StoppedClock(), gateways);

    /// <summary>Starts such a node on the clock of other nodes.</summary>
    public static Task<GatewayCluster> Start(StoppedClock time, params GatewayOptions[] gateways) =>
        StartIn(NewFolder(), time, ChainParameters.Mainnet, gateways, new GossipOptions(), mining: null, outbound: null);

    /// <summary>Starts such a node with a key, on the clock of other nodes.</summary>
    public static Task<GatewayCluster> Start(StoppedClock time, ChainParameters network, PrivateKey key, GatewayOptions[] gateways) =>
        StartIn(NewFolder(), time, network, gateways, new GossipOptions(), mining: null, outbound: null, key);

    /// <summary>Starts a silo with one more gateway.</summary>
    public async Task<ClusterGateway> Add(GatewayOptions options)
    {
        Waiting.Enqueue(options);
        var silo = await Time.RunUntil(_silos.StartAdditionalSiloAsync());
        var added = new ClusterGateway(silo.ServiceProvider, silo.SiloAddress);
        (Gateways, Running[_silos]) = ([.. Gateways, added], [.. Running[_silos], added.Sessions]);
        await Open(added, Time);
        return added;
    }

    /// <summary>Kills this node's only silo without a shutdown, and starts a new one on the same store.</summary>
    public async Task<GatewayCluster> Kill(GatewayOptions options, OutboundSettings? outbound = null)
    {
        await _silos.KillSiloAsync(_silos.Silos[0]);
        await Close();
        return await StartIn(_folder, _time, ChainParameters.Mainnet, [options], new GossipOptions(), mining: null, outbound);
    }

    /// <summary>Returns the index in <see cref="Gateways"/> of the gateway whose silo holds the grain's activation.</summary>
    public async Task<int> HolderOf(IAddressable grain)
    {
        var silo = await Grains.GetGrain<IManagementGrain>(0).GetActivationAddress(grain);
        return Gateways.ToList().FindIndex(gateway => gateway.Silo.Equals(silo));
    }

    /// <summary>Kills one gateway with its silo, without a shutdown. The other silos know that when the task completes.</summary>
    public Task Kill(ClusterGateway gateway)
    {
        Time.Forget(gateway.Sessions);
        return _silos.Kill(gateway.Silo);
    }

    /// <summary>Shuts one gateway down, as SIGTERM does. The task completes when the silo has stopped.</summary>
    public Task Stop(ClusterGateway gateway) => _silos.StopSiloAsync(_silos.Silos.Single(silo => silo.SiloAddress.Equals(gateway.Silo)));

    /// <summary>Returns the session of a scripted peer, at whichever gateway of this process; null if there is none.</summary>
    public static PeerSession? FindSession(string key) =>
        Running.Values.SelectMany(gateways => gateways).SelectMany(sessions => sessions.All).Where(session => session.Key == key)
            .MaxBy(session => session.Connection.IsOpen);

    private static string NewFolder() => StoreFolder.Create("bloom-gateway-").FullName;

    private static async Task<GatewayCluster> StartIn(
        string folder, TimeProvider time, ChainParameters network, GatewayOptions[] gateways, GossipOptions gossip,
        MinerSettings? mining, OutboundSettings? outbound, PrivateKey? key = null)
    {
        var storage = await ChainStorage.OpenSqlite(folder);
        var events = new GatewayEvents();
        var (calls, cores) = (new GrainCalls(), new HeldCores());
        var waiting = new ConcurrentQueue<GatewayOptions>(gateways);
        var silos = await TestSilos.Start(gateways.Length, hasClient: gateways.Length > 1, configure: silo =>
        {
            silo.AddMemoryGrainStorage(GrainStorage.Name);
            silo.Services.AddLogging(logging => logging.AddProvider(events).AddFilter("BloomCoin.Gateway", LogLevel.Debug));
            silo.AddActivityPropagation();
            silo.AddIncomingGrainCallFilter(calls);
            silo.AddBloomCoinStore(storage);
            silo.Services.AddSingleton(network);
            silo.Services.AddSingleton(Options.Create(waiting.TryDequeue(out var options) ? options : throw new InvalidOperationException("a silo too many")));
            silo.Services.AddSingleton(Options.Create(gossip));
            if (options.AllowPrivateAddresses is { } allowPrivate) silo.Services.AddSingleton(new AddressBookSettings(allowPrivate));
            if (outbound is not null) silo.Services.AddSingleton(outbound);
            if (mining is not null) silo.Services.AddSingleton(mining);
            silo.Services.AddSingleton(new NodeKey(key));
            silo.AddBloomCoinGrains();
            silo.Services.AddTransient(services => ActivatorUtilities.CreateInstance<ReplicaSetup>(services) with { Cores = cores });
            silo.AddBloomCoinGateway();
            UseClock(silo, time);
        });
        await Eventually.True("the silos know each other", () => silos.Silos.All(silo => KnowsAll(silo.ServiceProvider, silos)));
        var started = silos.Silos.Select(silo => new ClusterGateway(silo.ServiceProvider, silo.SiloAddress)).ToList();
        Running[silos] = [.. started.Select(gateway => gateway.Sessions)];
        if (time is StoppedClock clock) await Task.WhenAll(started.Select(gateway => Open(gateway, clock)));
        else await Eventually.True("the gateways are open", () => started.TrueForAll(gateway => gateway.IsReady));
        return new GatewayCluster(
            folder, silos, storage, events, calls, time, [.. started.OrderBy(gateway => Array.IndexOf(gateways, gateway.Options))])
        {
            Network = network,
            Cores = cores,
            Waiting = waiting,
        };
    }

    /// <summary>Gives a clock to the gateway, the grains and their timers. Call it last. Orleans itself stays on real time.</summary>
    public static void UseClock(ISiloBuilder silo, TimeProvider time)
    {
        silo.Services.AddSingleton(time).UseTimeProviderForBackgroundAreas(TimeProvider.System);
        silo.Configure<SiloMessagingOptions>(TestSilos.MakePatient);
        silo.Configure<HostOptions>(options => options.ShutdownTimeout = Eventually.Limit);
    }

    /// <summary>Stops silos. A fake clock runs meanwhile, because a gateway gives its peers some seconds to leave.</summary>
    public static Task ShutDown(InProcessTestCluster silos, TimeProvider time)
    {
        var stopping = silos.DisposeAsync().AsTask();
        return time is StoppedClock clock ? clock.StepWhile(() => true, TimeSpan.FromSeconds(1), until: stopping) : stopping;
    }

    /// <summary>Returns whether a silo has the roles of all silos. Until then, its grains push nothing to their gateways.</summary>
    private static bool KnowsAll(IServiceProvider services, InProcessTestCluster silos) => silos.Silos.All(other =>
        services.GetRequiredService<ISiloStatusOracle>().GetApproximateSiloStatus(other.SiloAddress) == SiloStatus.Active
        && services.GetRequiredService<ISiloMetadataCache>().GetSiloMetadata(other.SiloAddress).Metadata.Count > 0);

    private static async Task Open(ClusterGateway gateway, StoppedClock clock)
    {
        await clock.RunUntil("the gateway is open", () => gateway.IsReady);
        clock.Watch(gateway.Sessions, gateway.Blocks);

        // The heartbeat to the sync waits in real time, but the sync forgets a gateway's peers by this clock.
        var period = TimeSpan.FromSeconds(2);
        clock.CreateTimer(_ => gateway.Sessions.SignalChange(), null, period, period);
    }

    /// <summary>Connects an honest peer, which must get all its answers until it is disposed of.</summary>
    public Task<HonestWitness> Witness(string from = "127.0.0.1", int gateway = 0) =>
        HonestWitness.Connect(Gateways[gateway].EndPoint.Port, from, _time);

    /// <summary>Appends blocks of the reference chain.</summary>
    public async Task Append(int start, int count)
    {
        var report = await Chain.Append(ReferenceChain.Batch(start, count));
        Assert.Null(report.Refusal);
        Assert.Equal(start + count - 1, report.Tip.Height);
    }

    /// <summary>
    /// Appends blocks before a test begins. When the task completes, their announcement has been sent, so peers that connect later see only later
    /// blocks.
    /// </summary>
    public async Task AppendHistory(int height)
    {
        using (var witness = await ScriptedPeer.Establish(EndPoint))
        {
            await witness.ExpectAnswerToPing();
            await Append(1, height);
            await witness.Expect(MessageType.Headers);
        }

        await Eventually.True("the witness has left", () => !Sessions.All.Any());
    }

    /// <summary>Returns the grain of a peer as soon as the grain knows the peer's connection.</summary>
    public async Task<IPeerGrain> GrainOf(ScriptedPeer peer)
    {
        var grain = Grains.GetGrain<IPeerGrain>(peer.Key);
        await Eventually.True($"{peer.Key} is reported", async () => (await grain.GetState()).Connection is not null);
        return grain;
    }

    /// <summary>Connects a peer and waits until its grain knows the connection.</summary>
    public async Task<(ScriptedPeer Peer, ConnectedPeer Grain)> Establish()
    {
        var peer = await ScriptedPeer.Establish(EndPoint);
        var grain = await GrainOf(peer);
        var connection = (await grain.GetState()).Connection!;
        return (peer, new ConnectedPeer(grain, new PeerSocket(connection.Gateway, connection.Connection)));
    }

    public async ValueTask DisposeAsync()
    {
        await Close();
        Directory.Delete(_folder, recursive: true);
        Assert.Empty(Events.Faults);
    }

    private async Task Close()
    {
        Running.TryRemove(_silos, out var gateways);
        foreach (var sessions in gateways!) (_time as StoppedClock)?.Forget(sessions);
        await ShutDown(_silos, _time);
        await _storage.DisposeAsync();
    }
}
