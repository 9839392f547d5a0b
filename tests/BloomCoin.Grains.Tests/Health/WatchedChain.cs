using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Health;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Replica;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Peering;
using BloomCoin.Phases.Kuramoto;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using ChainEnd = BloomCoin.Testing.Peers.SealedBlocks.ChainEnd;

namespace BloomCoin.Grains.Tests.Health;

/// <summary>The chain of a sealed network with its writer and its watch, on a simulated clock. Each sealer is a letter: a, b, c and so on.</summary>
internal sealed class WatchedChain : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-watch-");
    private readonly PrivateKey[] _keys;
    private readonly ChainParameters _network;
    private readonly int? _own;
    private readonly List<ChainStorage> _storages = [];
    private ChainWatch _watch = null!;
    private IncidentWatch _incidents = null!;
    private readonly IChainStore _chain = DispatchProxy.Create<IChainStore, ReplaceableStore>();
    private readonly ICoinStore _coins = DispatchProxy.Create<ICoinStore, ReplaceableStore>();
    private readonly IncidentStorage _stored = new();

    private WatchedChain(int sealers, char? own, uint? idleTime)
    {
        _keys = [.. Enumerable.Range(0, sealers).Select(_ => PrivateKey.Generate())];
        _own = own - 'a';
        _network = ChainParameters.Sealed(new NetworkDefinition("own", (uint)Time.GetUtcNow().ToUnixTimeSeconds(), 5, [.. _keys.Select(key => key.Address)], [], []) { IdleTime = idleTime });
        Genesis = new ChainEnd(_network.GenesisHash, 0, _network.Genesis.Header.Timestamp, _network.Genesis.Header.Difficulty);
    }

    public FakeTimeProvider Time { get; } = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    public ChainEnd Genesis { get; }

    /// <summary>The writer of the newest activation.</summary>
    public ChainWriter Writer { get; private set; } = null!;

    public SiloConditions Conditions { get; private set; } = null!;

    /// <summary>What the chain did at the last look.</summary>
    public ChainPace? Pace => _watch.Pace;

    /// <summary>Whether payments wait for a block.</summary>
    public bool HasPayments { get; set; }

    /// <summary>Whether the node downloads blocks.</summary>
    public bool IsSyncing { get; set; }

    /// <param name="sealers">The number of sealers.</param>
    /// <param name="own">The sealer whose node it is; null for a node without a miner.</param>
    /// <param name="idleTime">The seconds between two blocks while there is nothing to confirm; null if blocks never pause.</param>
    public static async Task<WatchedChain> Start(int sealers = 3, char? own = null, uint? idleTime = null)
    {
        var scene = new WatchedChain(sealers, own, idleTime);
        await scene.ReplaceStore();
        await scene.Restart();
        return scene;
    }

    /// <summary>Returns the first digits of a sealer's key.</summary>
    public string Key(char sealer) => Stall.Short(_keys[sealer - 'a'].Address);

    /// <summary>Returns a payment of a block's reward by its sealer to another one.</summary>
    public Transaction Pay(Block block, char from, char to) => _keys[from - 'a'].Sign(Transaction.Create(
        [new TransactionInput(new OutPoint(block.Transactions[0].Id, 0), default)], [new TransactionOutput(block.Transactions[0].Outputs[0].Amount, _keys[to - 'a'].Address)], 0));

    /// <summary>Seals a block every five seconds.</summary>
    /// <param name="parent">The end of the chain that they extend.</param>
    /// <param name="sealers">The sealer of each block.</param>
    /// <param name="payments">The payments in the first block.</param>
    /// <returns>The end after the blocks, and the blocks.</returns>
    public (ChainEnd End, Block[] Blocks) Make(ChainEnd parent, string sealers, params Transaction[] payments)
    {
        var blocks = new List<Block>();
        foreach (var sealer in sealers)
        {
            Time.Advance(TimeSpan.FromSeconds(5));
            blocks.Add(SealedBlocks.Next(_network, parent, _keys[sealer - 'a'], Time.GetUtcNow().ToUnixTimeSeconds(), blocks.Count == 0 ? payments : []));
            parent = parent.After(blocks[^1]);
        }

        return (parent, [.. blocks]);
    }

    /// <summary>Stores blocks that the node requested from a peer.</summary>
    public async Task Append(params IEnumerable<Block> blocks) => Assert.Null((await Writer.Append(Batch(blocks))).Refusal);

    /// <summary>Stores a block that a peer sent without a request.</summary>
    public async Task Offer(Block block) => Assert.Equal(1, (await Writer.Offer(Batch([block]), Guid.NewGuid())).Accepted);

    /// <summary>Stores a block of this node's own miner.</summary>
    public Task<AppendReport> Seal(Block block, ChainWriter? writer = null) => (writer ?? Writer).Append(Batch([block]) with { IsSealedHere = true });

    /// <summary>Starts the node again with the same database.</summary>
    public async Task Restart()
    {
        Conditions = new SiloConditions(Time);
        var miner = _own is { } own ? new MinerSettings(_keys[own], KuramotoProfile.Standard, 0, TimeSpan.FromSeconds(1)) : null;
        _watch = new ChainWatch(_network, _chain, Conditions, Time, NullLogger<ChainWatch>.Instance, miner);
        _incidents = new IncidentWatch(_network, _chain, Conditions, Time, NullLogger<ChainWatch>.Instance);
        Writer = new ChainWriter(_chain, _coins, _network, new ChainMetrics(new TestMeters(), Time), _watch.Keys, Time, NullLogger.Instance, change =>
        {
            _incidents.Take(change);
            return Task.CompletedTask;
        });
        await Writer.Load();
    }

    /// <summary>Replaces the database under the running node by a new one with other blocks, as a failover to a replica does.</summary>
    public async Task ReplaceStore(params Block[] blocks)
    {
        var storage = await ChainStorage.OpenSqlite(_folder.CreateSubdirectory($"{_storages.Count}").FullName);
        _storages.Add(storage);
        await GenesisBlock.Plant(storage.Chain, _network, CancellationToken.None);
        using var other = new ChainWriter(
            storage.Chain, storage.Coins, _network, new ChainMetrics(new TestMeters(), Time), new SealerKeys(null, Time), Time, NullLogger.Instance, _ => Task.CompletedTask);
        await other.Load();
        if (blocks.Length > 0) Assert.Null((await other.Append(Batch(blocks))).Refusal);
        ((ReplaceableStore)_chain).Target = storage.Chain;
        ((ReplaceableStore)_coins).Target = storage.Coins;
        if (Writer is not null) await Writer.CheckTip();
    }

    /// <summary>Returns the text of a condition now; null if it does not hold.</summary>
    public async Task<string?> Read(ConditionKind kind)
    {
        await _watch.Look(
            Writer, null, () => Task.FromResult(new SyncStatus(IsSyncing, IsSyncing ? "peer" : null, 0, 0, 1)), () => Task.FromResult(HasPayments));
        await _incidents.Report(Writer, _stored);
        return Conditions.Active.FirstOrDefault(condition => condition.Kind == kind)?.Text;
    }

    public async ValueTask DisposeAsync()
    {
        Writer.Dispose();
        foreach (var storage in _storages) await storage.DisposeAsync();
        foreach (var key in _keys) key.Dispose();
        _folder.Delete(recursive: true);
    }

    private static BlockBatch Batch(IEnumerable<Block> blocks) => TestBranch.BatchOf(blocks);
}
