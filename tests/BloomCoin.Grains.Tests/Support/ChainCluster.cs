using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Hosting;
using BloomCoin.Keys;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Phases.Kuramoto;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Runtime.MembershipService.SiloMetadata;
using Orleans.TestingHost;

namespace BloomCoin.Grains.Tests.Support;

/// <summary>One or more silos with the real grains on a real SQLite store in a separate folder. The peers are scripted.</summary>
internal sealed class ChainCluster : IAsyncDisposable
{
    private readonly string _folder;
    private readonly InProcessTestCluster _silos;
    private readonly ChainStorage _storage;

    private StrongBox<PrivateKey?> _nextKey = null!;

    private ChainCluster(string folder, InProcessTestCluster silos, ChainStorage storage, ScriptedPeers peers, ShiftedTime time) =>
        (_folder, _silos, _storage, Peers, Time, Silo) = (folder, silos, storage, peers, time, silos.Silos[0].SiloAddress);

    public ScriptedPeers Peers { get; }

    public ShiftedTime Time { get; }

    public ChainStorage Storage => _storage;

    public IChainStore Store => _storage.Chain;

    public ICoinStore Coins => _storage.Coins;

    public IGrainFactory Grains => _silos.Client;

    public IChainGrain Chain => Grains.GetGrain<IChainGrain>(0);

    public IChainSegmentGrain Segment(int key) => Grains.GetGrain<IChainSegmentGrain>(key);

    public ISyncGrain Sync => Grains.GetGrain<ISyncGrain>(0);

    /// <summary>The silo that has the peers' sockets.</summary>
    public SiloAddress Silo { get; private set; }

    /// <param name="wrap">Wraps the store, for example to make it fail.</param>
    /// <param name="onCall">Runs before each grain call. An exception ends the call.</param>
    /// <param name="count">The number of silos, which share the store.</param>
    /// <param name="roles">The roles of the silos, in order; further silos have all roles.</param>
    public static async Task<ChainCluster> Start(
        Func<IChainStore, IChainStore>? wrap = null, Action<IIncomingGrainCallContext>? onCall = null, short count = 1, params SiloRoles[] roles)
    {
        var made = 0;
        var nextKey = new StrongBox<PrivateKey?>();
        var folder = StoreFolder.Create("bloom-grains-").FullName;
        var storage = await ChainStorage.OpenSqlite(folder);
        var peers = new ScriptedPeers();
        var time = new ShiftedTime();
        var silos = await TestSilos.Start(count, silo =>
        {
            silo.AddGrainService<ScriptedGateway>();
            silo.AddMemoryGrainStorage(GrainStorage.Name);
            silo.Services.Configure<ClusterMembershipOptions>(options =>
            {
                // A killed silo is declared dead within seconds.
                options.ProbeTimeout = TimeSpan.FromMilliseconds(500);
                options.NumMissedProbesLimit = 2;
                options.NumVotesForDeathDeclaration = 1;
            });
            silo.Services.AddSingleton(peers);
            silo.Services.AddSingleton(wrap is null ? storage.Chain : wrap(storage.Chain));
            silo.Services.AddSingleton(storage.Coins);
            silo.Services.AddSingleton(storage.Votes);
            silo.Services.AddSingleton(storage.Mempool);
            silo.Services.AddSingleton(storage.Reputation);
            silo.Services.AddSingleton(storage.Addresses);
            silo.Services.AddSingleton(storage.Writers);
            silo.Services.AddSingleton(TestBranch.Parameters);
            silo.Services.AddSingleton(new MinerSettings(nextKey.Value, KuramotoProfile.Standard, 0, TimeSpan.FromSeconds(1)));
            silo.Services.AddSingleton<TimeProvider>(time);
            var number = Interlocked.Increment(ref made) - 1;
            silo.AddBloomCoinGrains(number < roles.Length ? roles[number] : SiloRoles.All, nextKey.Value?.Address);
            if (onCall is null) return;
            silo.AddIncomingGrainCallFilter(context =>
            {
                onCall(context);
                return context.Invoke();
            });
        });
        return new ChainCluster(folder, silos, storage, peers, time) { _nextKey = nextKey };
    }

    /// <summary>Returns the silo of the sync, and places the sockets of new peers on another one.</summary>
    public async Task<SiloAddress> SeparateSyncFromSockets()
    {
        await Sync.GetStatus();
        var holder = await Grains.GetGrain<IManagementGrain>(0).GetActivationAddress(Sync);
        Silo = _silos.Silos.First(silo => !silo.SiloAddress.Equals(holder)).SiloAddress;
        return holder ?? throw new InvalidOperationException("the sync is on no silo");
    }

    /// <summary>Returns the live silos with a role.</summary>
    public IReadOnlyList<InProcessSiloHandle> SilosOf(SiloRoles role) =>
        [.. _silos.Silos.Where(silo => silo.ServiceProvider.GetRequiredService<ISiloMetadataCache>().HasRole(silo.SiloAddress, role))];

    /// <summary>The live silos.</summary>
    public IEnumerable<InProcessSiloHandle> Silos => _silos.Silos.Where(silo => silo.IsActive);

    /// <summary>Starts another silo, which may have a sealer's key.</summary>
    public Task<InProcessSiloHandle> Add(PrivateKey? key = null)
    {
        _nextKey.Value = key;
        return _silos.StartAdditionalSiloAsync();
    }

    /// <summary>Stops a silo gracefully.</summary>
    public Task Stop(InProcessSiloHandle silo) => _silos.StopSiloAsync(silo);

    /// <summary>Kills a silo without a shutdown.</summary>
    public Task Kill(SiloAddress silo) => _silos.KillSiloAsync(_silos.Silos.First(handle => handle.SiloAddress.Equals(silo)));

    /// <summary>Connects a peer that claims the height of its branch, and reports it to the sync.</summary>
    public async Task Connect(ScriptedPeer peer, uint claims)
    {
        Peers.Add(peer);
        await Grains.GetGrain<IPeerGrain>(peer.Key).Connected(new PeerConnected(peer.Connection, Silo, Outbound: true, 1, 1, "/test/", claims));
        await Announce((peer, claims));
    }

    /// <summary>Returns the socket of a peer.</summary>
    public PeerSocket SocketOf(ScriptedPeer peer) => new(Silo, peer.Connection);

    /// <summary>Reports the peers to the sync, as a gateway does every two seconds.</summary>
    public Task Announce(params (ScriptedPeer Peer, uint Claims)[] peers) => Sync.Announce(
        new GatewayPeers(Silo, [.. peers.Select(entry => new SyncPeer(entry.Peer.Key, entry.Peer.Connection, entry.Claims, null))]));

    /// <summary>Completes when the tip is the expected one.</summary>
    public Task AwaitTip(Hash256 expected) =>
        Await(async () => (await Chain.GetTip()).Hash == expected, async () => $"the tip is {await Chain.GetTip()}, not {expected}");

    /// <summary>Completes when a block was pushed to the gateway as the new tip.</summary>
    public Task AwaitNews(Hash256 tip) => Await(
        () => Task.FromResult(Peers.Tips.Any(news => BlockHeader.HashOf(news.Headers[news.Headers.Count - 1]) == tip)),
        () => Task.FromResult($"{tip} was not announced"));

    /// <summary>Completes when the sync has stopped.</summary>
    public Task AwaitIdle() => Await(async () => !(await Sync.GetStatus()).IsRunning, async () => $"the sync still runs: {await Sync.GetStatus()}");

    /// <summary>Checks a condition every 10 ms until it holds or a deadline has passed.</summary>
    public static async Task Await(Func<Task<bool>> condition, Func<Task<string>> failure, double withinSeconds = 20)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(withinSeconds));
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (!await condition())
        {
            if (deadline.IsCancellationRequested) Assert.Fail(await failure());
            await poll.WaitForNextTickAsync(CancellationToken.None);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _silos.DisposeAsync();
        await _storage.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
