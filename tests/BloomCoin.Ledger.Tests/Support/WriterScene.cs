using System.Collections.Concurrent;
using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>The chain's writer on a separate SQLite store, without a silo.</summary>
internal sealed class WriterScene : IAsyncDisposable
{
    private readonly string _folder;
    private readonly ChainStorage _storage;
    private readonly ChainParameters _parameters;

    private WriterScene(string folder, ChainStorage storage, ChainParameters parameters) => (_folder, _storage, _parameters) = (folder, storage, parameters);

    public ChainWriter Writer { get; private set; } = null!;

    /// <summary>The store, which records its calls.</summary>
    public FailingStore Calls { get; } = new();

    public ChainStorage Storage => _storage;

    public IChainStore Store => _storage.Chain;

    public ICoinStore Coins => _storage.Coins;

    /// <summary>The blocks that the writer published with new tips.</summary>
    public ConcurrentQueue<StoredBlock> Published { get; } = new();

    /// <summary>Receives the changes of the tip.</summary>
    public Action<TipChange>? OnChange { get; set; }

    public HeldCores Cores { get; } = new();

    public RecordingLog<ChainWriter> Log { get; } = new();

    public static async Task<WriterScene> Start(ChainParameters? parameters = null)
    {
        var folder = StoreFolder.Create("bloom-writer-").FullName;
        var scene = new WriterScene(folder, await ChainStorage.OpenSqlite(folder), parameters ?? TestBranch.Parameters);
        await GenesisBlock.Plant(scene.Store, scene._parameters, CancellationToken.None);
        await scene.Restart();
        return scene;
    }

    /// <summary>Replaces the writer by a new one on the same store.</summary>
    public async Task Restart() => Writer = await Open(Calls.Around(Store), Calls.Around(_storage.Coins));

    /// <summary>Opens a second writer on the same store, as during a partition. Its calls are not recorded.</summary>
    public Task<ChainWriter> OpenAnother() => Open(Store, _storage.Coins);

    private async Task<ChainWriter> Open(IChainStore store, ICoinStore coins)
    {
        var writer = new ChainWriter(
            store, coins, _parameters, new ChainMetrics(new TestMeters(), TimeProvider.System), new SealerKeys(null, TimeProvider.System), TimeProvider.System, Log, change =>
            {
                foreach (var block in change.Blocks) Published.Enqueue(block);
                OnChange?.Invoke(change);
                return Task.CompletedTask;
            })
        {
            Cores = Cores,
        };
        await writer.Load();
        return writer;
    }

    public async ValueTask DisposeAsync()
    {
        await _storage.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
