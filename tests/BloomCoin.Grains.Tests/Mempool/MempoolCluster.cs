using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Hosting;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Phases.Kuramoto;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.MembershipService.SiloMetadata;
using Orleans.TestingHost;

namespace BloomCoin.Grains.Tests.Mempool;

/// <summary>One silo with the real grains on a real SQLite store, and an owner with spendable outputs. Can be restarted on the same store.</summary>
internal sealed class MempoolCluster : IAsyncDisposable
{
    private readonly string _folder = StoreFolder.Create("bloom-mempool-").FullName;
    private readonly MempoolLimits _limits;
    private readonly ChainParameters _network;
    private InProcessTestCluster _silos = null!;
    private readonly FailingStore _store = new();
    private ChainStorage _storage = null!;
    private ChainStorage? _standby;
    private Action<ISiloBuilder> _addRoles = silo => silo.AddBloomCoinGrains();

    private MempoolCluster(MempoolLimits limits, ChainParameters? network)
    {
        (_limits, _network) = (limits, network ?? TestBranch.Parameters);
        Branch = PayingBranch.FromGenesis(Miner, _network).Extend(20);
        Mining = new MinerSettings(Miner.Key, KuramotoProfile.Standard, RoundsPerSecond: 1000, GossipInterval: TimeSpan.FromMilliseconds(20));
    }

    public Owner Miner { get; } = new("miner");

    /// <summary>The initial best chain: 20 blocks, whose coinbases are mature up to height 14.</summary>
    public PayingBranch Branch { get; }

    public ScriptedPeers Peers { get; private set; } = null!;

    public ShiftedTime Time { get; } = new();

    /// <summary>Fast miners: at the easiest difficulty a block takes about 150 ms.</summary>
    public MinerSettings Mining { get; }

    /// <summary>What the mempool has logged.</summary>
    public ConcurrentQueue<string> Log { get; } = new();

    public FailingMempool Failing { get; } = new();

    /// <summary>The names of the methods of the stores that the silo has called.</summary>
    public IReadOnlyCollection<string> StoreCalls => _store.Calls;

    public IMempoolStore Kept => _storage.Mempool;

    public IReputationStore Reputation => _storage.Reputation;

    public IChainGrain Chain => _silos.Client.GetGrain<IChainGrain>(0);

    public IGrainFactory Grains => _silos.Client;

    public IMempoolGrain Mempool => _silos.Client.GetGrain<IMempoolGrain>(0);

    /// <summary>The lifetime of the silo's host.</summary>
    public IHostApplicationLifetime Lifetime => _silos.Silos[0].ServiceProvider.GetRequiredService<IHostApplicationLifetime>();

    public LocalChain Local => _silos.Silos[0].ServiceProvider.GetRequiredService<LocalChain>();

    public ShownMetrics Metrics => ShownMetrics.Of(_silos.Silos[0].ServiceProvider.GetRequiredService<IMeterFactory>());

    /// <param name="limits">The limits of the mempool.</param>
    /// <param name="network">The network; by default an unsealed one, which cannot be mined.</param>
    public static async Task<MempoolCluster> Start(MempoolLimits? limits = null, ChainParameters? network = null)
    {
        var cluster = new MempoolCluster(limits ?? new MempoolLimits(), network);
        await cluster.StartSilo();

        // A sealer that starts on an empty store waits until a gateway has tried its peers.
        if (network is not null)
            await cluster.Grains.GetGrain<ISyncGrain>(0).Announce(new GatewayPeers(cluster._silos.Silos[0].SiloAddress, []));
        await cluster.Append(cluster.Branch, 1);
        return cluster;
    }

    /// <summary>Adds a silo that is only a gateway, and returns its services.</summary>
    /// <param name="filter">Sees the calls that it receives.</param>
    public async Task<IServiceProvider> AddGateway(IncomingGrainCallFilterDelegate? filter = null)
    {
        _addRoles = silo => silo.AddBloomCoinGrains(SiloRoles.Gateway).AddIncomingGrainCallFilter(filter ?? (call => call.Invoke()));
        var gateway = await _silos.StartAdditionalSiloAsync();
        var metadata = _silos.Silos[0].ServiceProvider.GetRequiredService<ISiloMetadataCache>();
        await Eventually.True("the first silo knows the gateway", () => metadata.HasRole(gateway.SiloAddress, SiloRoles.Gateway));
        return gateway.ServiceProvider;
    }

    /// <summary>Stops the silo and starts another on the same store.</summary>
    /// <param name="adjust">Changes the services of the new silo.</param>
    public async Task Restart(Action<ISiloBuilder>? adjust = null)
    {
        await _silos.DisposeAsync();
        await _storage.DisposeAsync();
        await StartSilo(adjust);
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

    public async Task Append(PayingBranch branch, int from)
    {
        var report = await Chain.Append(branch.Batch(from));
        Assert.Null(report.Refusal);
    }

    /// <summary>Returns a signed transaction that spends a mature coinbase.</summary>
    public Transaction Pay(int coinbase, ulong fee = 1000, int outputs = 1) => Miner.Pay(Branch.Coinbase(coinbase), fee, outputs: outputs);

    /// <summary>Submits transactions as a client does, and returns their verdicts.</summary>
    public Task<SubmitVerdict[]> Submit(params Transaction[] transactions) => Submit(null, transactions);

    /// <summary>Submits transactions as a gateway does.</summary>
    public async Task<SubmitVerdict[]> Submit(Guid? source, params Transaction[] transactions) =>
        (await Mempool.Submit(TransactionBatch.Of(transactions.Select(one => one.Bytes)), source)).Verdicts;

    public async Task<Hash256[]> Held() => IdsOf(await Mempool.GetInventory(5000));

    /// <summary>Returns the stored txids, which would survive a crash.</summary>
    public async Task<Hash256[]> KeptIds() => [.. (await Kept.ReadTransactions(0, 5000)).Select(one => one.Id)];

    /// <summary>Completes when exactly these transactions are in the mempool and in the store.</summary>
    public Task AwaitHeld(params Hash256[] ids) => Until(
        async () => ids.ToHashSet().SetEquals(await Held()) && ids.ToHashSet().SetEquals(await KeptIds()),
        async () => $"the mempool has {string.Join(", ", await Held())}, and the store {string.Join(", ", await KeptIds())}, not {string.Join(", ", ids)}");

    /// <summary>Returns the next announcement that contains a transaction.</summary>
    public async Task<TransactionNews> AwaitNews(Hash256 id, Func<TransactionNews, bool>? which = null)
    {
        TransactionNews? news = null;
        await Until(
            () =>
            {
                news = Peers.Transactions.FirstOrDefault(one => IdsOf(one.Txids).Contains(id) && which?.Invoke(one) != false);
                return Task.FromResult(news is not null);
            },
            () => Task.FromResult($"{id} was not announced"));
        return news!;
    }

    public static Hash256[] IdsOf(byte[] txids) => [.. txids.Chunk(Hash256.Length).Select(id => new Hash256(id))];

    public static async Task Until(Func<Task<bool>> condition, Func<Task<string>> failure)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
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
        if (_standby is not null) await _standby.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task StartSilo(Action<ISiloBuilder>? adjust = null)
    {
        _storage = await ChainStorage.OpenSqlite(_folder);
        Failing.Around(_store.Around(_storage.Mempool), _store.Around(_storage.Writers));
        Peers = new ScriptedPeers();
        _silos = await TestSilos.Start(1, silo =>
        {
            silo.AddGrainService<ScriptedGateway>();
            silo.AddMemoryGrainStorage(GrainStorage.Name);
            silo.Services.AddSingleton(Peers);
            silo.Services.AddSingleton(_store.Around(_storage.Chain));
            silo.Services.AddSingleton(_storage.Votes);
            silo.Services.AddSingleton(_store.Around(_storage.Coins));
            silo.Services.AddSingleton<IMempoolStore>(Failing);
            silo.Services.AddSingleton(_store.Around(_storage.Reputation));
            silo.Services.AddSingleton(_store.Around(_storage.Addresses));
            silo.Services.AddSingleton<IWriterStore>(Failing);
            silo.Services.AddSingleton(_network);
            silo.Services.AddSingleton<TimeProvider>(Time);
            silo.Services.AddSingleton<Random>(new Random(1));
            silo.Services.AddSingleton(_limits);
            silo.Services.AddSingleton(Mining);
            _addRoles(silo);
            silo.Services.AddSingleton<ILogger<MempoolGrain>>(new RecordingLog(Log));
            adjust?.Invoke(silo);
        });
    }

    private sealed class RecordingLog(ConcurrentQueue<string> lines) : ILogger<MempoolGrain>
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            lines.Enqueue(formatter(state, exception));
    }
}
