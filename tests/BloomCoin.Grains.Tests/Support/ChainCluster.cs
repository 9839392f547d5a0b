using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Tests.Addresses;
using BloomCoin.Keys;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Phases.Kuramoto;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.MembershipService.SiloMetadata;
using Orleans.TestingHost;

namespace BloomCoin.Grains.Tests.Support;

/// <summary>One or more silos with the real grains on a real SQLite store in a separate folder. The peers are scripted.</summary>
/// <remarks>
/// The grains, their timers and our services run on <see cref="PoolFixture.Time"/>, so none of their deadlines passes because the machine
/// is busy. Orleans' background work runs on real time.
/// </remarks>
internal sealed class ChainCluster(ChainParameters network) : PoolFixture(network), IAsyncDisposable
{
    /// <summary>The longest pause of <see cref="Eventually"/>, so that the clock never gets more than 30 s ahead of real time.</summary>
    private static readonly TimeSpan UsualStep = TimeSpan.FromMilliseconds(250);

    private readonly string _folder = StoreFolder.Create("bloom-grains-").FullName;
    private readonly FailingStore _store = new();
    private readonly ConcurrentQueue<SiloRoles> _nextRoles = new();
    private InProcessTestCluster _silos = null!;
    private ChainStorage _storage = null!;
    private ChainStorage? _standby;
    private PrivateKey? _nextKey;
    private IncomingGrainCallFilterDelegate? _nextFilter;
    private bool _hasLostSilo;

    /// <summary>The number of calls in flight in which a miner asks for payments.</summary>
    private int _selections;

    /// <summary>Changes the services of each silo.</summary>
    private Action<ISiloBuilder>? _configure;

    public ScriptedPeers Peers { get; private set; } = null!;

    public FailingAddresses Addresses { get; } = new();

    /// <summary>What the mempool has logged.</summary>
    public RecordingLog<MempoolGrain> Log { get; } = new();

    /// <summary>The names of the methods of the stores that the silos have called.</summary>
    public IReadOnlyCollection<string> StoreCalls => _store.Calls;

    public ChainStorage Storage => _storage;

    public override IMempoolStore Kept => _storage.Mempool;

    public IChainStore Store => _storage.Chain;

    public ICoinStore Coins => _storage.Coins;

    /// <summary>The client; after a kill, a surviving silo. The client could send a call to the dead silo, and wait for ever.</summary>
    public IGrainFactory Grains => _hasLostSilo ? Silos.First().ServiceProvider.GetRequiredService<IGrainFactory>() : _silos.Client;

    public IChainGrain Chain => Grains.GetGrain<IChainGrain>(0);

    public IChainSegmentGrain Segment(int key) => Grains.GetGrain<IChainSegmentGrain>(key);

    public ISyncGrain Sync => Grains.GetGrain<ISyncGrain>(0);

    public override IMempoolGrain Mempool => Grains.GetGrain<IMempoolGrain>(0);

    public IAddressBookGrain Book => Grains.GetGrain<IAddressBookGrain>(IAddressBookGrain.Key);

    /// <summary>The silo that has the peers' sockets.</summary>
    public SiloAddress Silo { get; private set; } = null!;

    /// <summary>The services of the first silo.</summary>
    public IServiceProvider Services => _silos.Silos[0].ServiceProvider;

    public LocalChain Local => Services.GetRequiredService<LocalChain>();

    public ShownMetrics Metrics => ShownMetrics.Of(Services.GetRequiredService<IMeterFactory>());

    protected override IEnumerable<TransactionNews> Announcements => Peers.Transactions;

    /// <param name="wrap">Wraps the store, for example to make it fail.</param>
    /// <param name="onCall">Runs before each grain call. An exception ends the call.</param>
    /// <param name="count">The number of silos, which share the store.</param>
    /// <param name="roles">The roles of the silos, in order; further silos have all roles.</param>
    public static async Task<ChainCluster> Start(
        Func<IChainStore, IChainStore>? wrap = null, Action<IIncomingGrainCallContext>? onCall = null, short count = 1, params SiloRoles[] roles)
    {
        var cluster = new ChainCluster(TestBranch.Parameters);
        Array.ForEach(roles, cluster._nextRoles.Enqueue);
        cluster._configure = silo =>
        {
            if (wrap is not null) silo.Services.AddSingleton(wrap(cluster.Store));
            if (onCall is null) return;
            silo.AddIncomingGrainCallFilter(context =>
            {
                onCall(context);
                return context.Invoke();
            });
        };
        await cluster.StartSilos(count);
        return cluster;
    }

    /// <summary>Starts one silo with repeatable random numbers, and with services of the test.</summary>
    public static async Task<ChainCluster> StartWith(Action<IServiceCollection> add, ChainParameters? network = null)
    {
        var cluster = new ChainCluster(network ?? TestBranch.Parameters);
        cluster._configure = silo => add(silo.Services.AddSingleton(new Random(1)));
        await cluster.StartSilos(1);
        return cluster;
    }

    /// <summary>Starts one silo that has <see cref="PoolFixture.Branch"/>. Its miners need about 150 ms for a block.</summary>
    /// <param name="limits">The limits of the mempool.</param>
    /// <param name="network">The network; by default an unsealed one, which cannot be mined.</param>
    public static async Task<ChainCluster> StartFunded(MempoolLimits? limits = null, ChainParameters? network = null)
    {
        var mining = new MinerSettings(new Owner("miner").Key, KuramotoProfile.Standard, 1000, TimeSpan.FromMilliseconds(20));
        var cluster = await StartWith(services => services.AddSingleton(limits ?? new MempoolLimits()).AddSingleton(mining), network);

        // A sealer that starts on an empty store waits until a gateway has tried its peers.
        if (network is not null) await cluster.Announce();
        await cluster.Append(cluster.Branch, 1);
        await cluster.Mempool.OnTip();
        return cluster;
    }

    public async Task Append(PayingBranch branch, int from) => Assert.Null((await Chain.Append(branch.Batch(from))).Refusal);

    /// <summary>Adds a silo that is only a gateway, and returns its services.</summary>
    /// <param name="filter">Sees the calls that it receives.</param>
    public async Task<IServiceProvider> AddGateway(IncomingGrainCallFilterDelegate? filter = null)
    {
        _nextRoles.Enqueue(SiloRoles.Gateway);
        return (await Add(filter: filter)).ServiceProvider;
    }

    /// <summary>Stops the silo and starts another on the same store.</summary>
    /// <param name="adjust">Changes the services of the new silo.</param>
    public async Task Restart(Action<ISiloBuilder>? adjust = null)
    {
        await _silos.DisposeAsync();
        await _storage.DisposeAsync();
        await StartSilos(1, adjust);
    }

    /// <summary>Copies the store as it is now to a standby, which then lags.</summary>
    public async Task Replicate()
    {
        var copy = Directory.CreateDirectory(Path.Combine(_folder, "standby")).FullName;
        foreach (var file in Directory.GetFiles(_folder, "*.db*")) File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        _standby = await ChainStorage.OpenSqlite(copy);
    }

    /// <summary>Replaces the store by its standby.</summary>
    public void FailOver()
    {
        (_storage, _standby) = (_standby!, _storage);
        _store.Standby = [_storage.Mempool, _storage.Chain];
    }

    /// <inheritdoc cref="FailingStore.Before"/>
    public void BeforeStoreCall(string method, Func<Task> before) => _store.Before[method] = before;

    /// <inheritdoc cref="FailingStore.Held"/>
    public void HoldBlocks(Task until) => _store.Held = until;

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

    /// <summary>Starts another silo, which may have a sealer's key, and a filter of the calls that it receives.</summary>
    public async Task<InProcessSiloHandle> Add(PrivateKey? key = null, IncomingGrainCallFilterDelegate? filter = null)
    {
        (_nextKey, _nextFilter) = (key, filter);
        var added = await _silos.StartAdditionalSiloAsync();
        await AwaitAcquaintance();
        return added;
    }

    /// <summary>Stops a silo gracefully.</summary>
    public Task Stop(InProcessSiloHandle silo) => _silos.StopSiloAsync(silo);

    /// <summary>Kills a silo without a shutdown. When the task completes, the other silos know that it is dead.</summary>
    public Task Kill(SiloAddress silo)
    {
        _hasLostSilo = true;
        return _silos.Kill(silo);
    }

    /// <summary>Returns false if a call fails because its grain is moving away from a dead silo.</summary>
    public static async Task<bool> Succeeds(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (OrleansException)
        {
            return false;
        }
    }

    /// <summary>Advances the clock in steps until the assertions pass.</summary>
    /// <remarks>The steps do not wait for the silos, so the assertions must not depend on a deadline that has not passed yet.</remarks>
    public Task PassTime(Func<Task> assertions, TimeSpan? step = null) => Eventually.Passes(step ?? UsualStep, () =>
    {
        Time.Advance(step ?? UsualStep);
        return assertions();
    });

    /// <inheritdoc cref="PassTime(Func{Task}, TimeSpan?)"/>
    public Task PassTime(Action assertions, TimeSpan? step = null) => PassTime(
        () =>
        {
            assertions();
            return Task.CompletedTask;
        },
        step);

    /// <summary>Lets miners work until the assertions pass. Their orders and the gateway's reports are repeated, as in a node.</summary>
    public Task RunMiners(IMinerGrain[] miners, Func<Task> assertions) => Eventually.Passes(RoundPacer.Tick, async () =>
    {
        await Announce();
        foreach (var miner in miners) await miner.Mine();

        // A sealer with a new key waits for VoteMemory.LongestRedial. In ticks, the test would wait as long.
        var step = Local.End is { Hold: SealWait.Recovery } ? TimeSpan.FromSeconds(1) : RoundPacer.Tick;

        // A miner that waits 2 s for the mempool seals an empty block.
        if (Volatile.Read(ref _selections) == 0) Time.Advance(step);
        await assertions();
    });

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
    public Task AwaitTip(Hash256 expected) => Eventually.Passes(() => AssertTip(expected));

    public async Task AssertTip(Hash256 expected) => Assert.Equal(expected, (await Chain.GetTip()).Hash);

    /// <summary>Completes when a block was pushed to the gateway as the new tip.</summary>
    public Task AwaitTipNews(Hash256 tip) => Eventually.True(
        $"{tip} is announced", () => Peers.Tips.Any(news => BlockHeader.HashOf(news.Headers[news.Headers.Count - 1]) == tip));

    /// <summary>Completes when the sync has stopped.</summary>
    public Task AwaitIdle() => Eventually.True("the sync has stopped", async () => !(await Sync.GetStatus()).IsRunning);

    public async ValueTask DisposeAsync()
    {
        var stopping = _silos.DisposeAsync().AsTask();

        // A running sync and a waiting reader of events end only with their next timer. Other silos stop sooner without timers.
        await stopping.WaitAsync(TimeSpan.FromSeconds(1)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stopping.IsCompleted) await PassTime(() => Assert.True(stopping.IsCompleted, "the silos do not stop"));
        await stopping;
        await _storage.DisposeAsync();
        if (_standby is not null) await _standby.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task StartSilos(int count, Action<ISiloBuilder>? adjust = null)
    {
        (_storage, Peers, _hasLostSilo) = (await ChainStorage.OpenSqlite(_folder), new ScriptedPeers(), false);
        Failing.Around(_store.Around(_storage.Mempool), _store.Around(_storage.Writers));
        var builder = TestSilos.Prepare(count, silo =>
        {
            silo.AddGrainService<ScriptedGateway>();
            silo.AddMemoryGrainStorage(GrainStorage.Name);
            silo.Services.AddSingleton(Peers);
            silo.Services.AddSingleton(_store.Around(_storage.Chain));
            silo.Services.AddSingleton(_storage.Votes);
            silo.Services.AddSingleton(_store.Around(_storage.Coins));
            silo.Services.AddSingleton<IMempoolStore>(Failing);
            silo.Services.AddSingleton(_store.Around(_storage.Reputation));
            silo.Services.AddSingleton(Addresses.Around(_storage.Addresses));
            silo.Services.AddSingleton<IWriterStore>(Failing);
            silo.Services.AddSingleton(Network);
            silo.Services.AddSingleton<TimeProvider>(Time);
            silo.Services.AddSingleton(new MinerSettings(_nextKey, KuramotoProfile.Standard, 0, TimeSpan.FromSeconds(1)));
            silo.AddBloomCoinGrains(_nextRoles.TryDequeue(out var roles) ? roles : SiloRoles.All, _nextKey?.Address);
            silo.Services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Grains, Time);   // the other keys keep the SteadyClock
            silo.Services.AddSingleton<ILogger<MempoolGrain>>(Log);
            silo.AddOutgoingGrainCallFilter(call => call.MethodName == nameof(IMempoolGrain.SelectForBlock) ? Count(call) : call.Invoke());
            if (_nextFilter is not null) silo.AddIncomingGrainCallFilter(_nextFilter);
            _configure?.Invoke(silo);
            adjust?.Invoke(silo);
        });
        _silos = await builder.WithPatientCalls().Start();
        Silo = _silos.Silos[0].SiloAddress;
        await AwaitAcquaintance();
    }

    private async Task Count(IOutgoingGrainCallContext selection)
    {
        Interlocked.Increment(ref _selections);
        try
        {
            await selection.Invoke();
        }
        finally
        {
            Interlocked.Decrement(ref _selections);
        }
    }

    /// <summary>Completes when each silo knows all others, their roles and their grain types. Placement and pushes need that.</summary>
    private Task AwaitAcquaintance() => Eventually.True("the silos know each other", () => Silos.All(silo =>
    {
        var active = silo.ServiceProvider.GetRequiredService<ISiloStatusOracle>().GetApproximateSiloStatuses(onlyActive: true);
        var metadata = silo.ServiceProvider.GetRequiredService<ISiloMetadataCache>();
        var manifests = silo.ServiceProvider.GetRequiredService<IClusterManifestProvider>().Current.Silos;
        return Silos.Select(other => other.SiloAddress)
            .All(other => active.ContainsKey(other) && metadata.RolesOf(other) is not null && manifests.ContainsKey(other));
    }));
}
