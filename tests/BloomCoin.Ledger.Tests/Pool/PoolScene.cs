using System.Collections.Concurrent;
using System.Reflection;
using BloomCoin.Chain;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Ledger.Tests.Pool;

/// <summary>The mempool and the chain's writer on SQLite, without a silo and its timers.</summary>
internal sealed class PoolScene(WriterScene chain, ChainParameters network)
    : PoolFixture(network), IMempoolHost, IWriterFence, IAsyncDisposable
{
    private readonly ConcurrentQueue<TransactionNews> _announcements = new();
    private readonly TestMeters _meters = new();

    public override IMempoolGrain Mempool { get; } = DispatchProxy.Create<IMempoolGrain, ScheduledPool>();

    public override IMempoolStore Kept => chain.Storage.Mempool;

    public ShownMetrics Metrics => ShownMetrics.Of(_meters);

    public int? FinalHeight { get; set; }

    public WriterScene Chain => chain;

    /// <summary>Records the mempool's questions about outputs, claims and signers.</summary>
    public FailingStore Reads { get; } = new();

    /// <summary>Whether the mempool gets the blocks from the writer, as on one silo. Otherwise it reads them from the store.</summary>
    public bool GetsBlocks { get; set; }

    public WriterEpoch Epoch => Failing.Writers["mempool"];

    protected override IEnumerable<TransactionNews> Announcements => _announcements;

    public static async Task<PoolScene> Start(ChainParameters? network = null)
    {
        var scene = new PoolScene(await WriterScene.Start(network), network ?? TestBranch.Parameters);
        await scene.Restart();
        await scene.Append(scene.Branch, 1);
        return scene;
    }

    public async Task Append(PayingBranch branch, int from)
    {
        Assert.Null((await chain.Writer.Append(branch.Batch(from))).Refusal);
        await Mempool.OnTip();
    }

    /// <summary>Replaces the mempool by a new one on the same store.</summary>
    public async Task Restart()
    {
        Failing.Around(Kept, chain.Storage.Writers);
        await Failing.TakeOver("mempool");
        var pool = ((ScheduledPool)Mempool).Pool = new Mempool(
            this, Failing, this, Reads.Around(chain.Coins), chain.Store, new LocalSignatureChecks(_meters), chain.Writer.Verified, Network,
            new MempoolLimits(), new MempoolMetrics(_meters), Time, new Random(1), chain.Log);
        _ = pool.ShowMetrics();
        chain.OnChange = change =>
        {
            if (GetsBlocks) pool.Enqueue(change);
        };
        await Mempool.OnTip();
    }

    /// <summary>Replaces the writer and the mempool.</summary>
    public async Task RestartAll()
    {
        await chain.Restart();
        await Restart();
    }

    public ValueTask DisposeAsync()
    {
        _meters.Dispose();
        return chain.DisposeAsync();
    }

    Task IWriterFence.Confirm() => Failing.Confirm(Epoch);

    void IWriterFence.NoteFailure() { }

    ValueTask<ChainTip> IMempoolHost.ReadTip() => new(chain.Writer.Tip);

    Task IMempoolHost.WaitForSlowBlocks() => Task.CompletedTask;

    void IMempoolHost.Announce(TransactionNews news) => _announcements.Enqueue(news);

    void IMempoolHost.Publish(NodeEvent[] events) { }

    void IMempoolHost.ReportPayments(bool areWaiting) { }
}

/// <summary>Calls the mempool's method of the same name on one scheduler, as its grain does.</summary>
public class ScheduledPool : DispatchProxy
{
    private readonly TaskFactory _turns = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);

    internal Mempool Pool { get; set; } = null!;

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name == nameof(IMempoolGrain.OnTip)
        ? _turns.StartNew(() => Pool.FollowTip(readsStore: false)).Unwrap()
        : _turns.StartNew(() => typeof(Mempool).GetMethod(targetMethod.Name)!.Invoke(Pool, args)).GetAwaiter().GetResult();
}
