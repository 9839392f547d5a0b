using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Dashboard;
using BloomCoin.Grains.Events;
using BloomCoin.Grains.Hosting;
using BloomCoin.Ledger;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Storage;
using BloomCoin.Peering;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Dashboard;

namespace BloomCoin.Grains.Chain;

/// <inheritdoc cref="IMempoolGrain"/>
/// <remarks>
/// Connects the <see cref="Mempool"/> to the cluster: news arrive from the chain, and go on to the miners and the gateways. Reentrant,
/// because the mempool decides itself whose turn it is.
/// </remarks>
[OnCompute, KeepAlive, Reentrant]
internal sealed class MempoolGrain : Grain, IMempoolGrain, IMempoolFeed, IMempoolView, IMempoolHost, ILocalPool, IDisposable
{
    /// <summary>The longest wait for work. It bounds the delay after a lost notification, and that of a deactivation.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private readonly Mempool _mempool;
    private readonly FinalTraces _finalTraces;
    private readonly WriterFence _fence;
    private readonly LocalChain _local;
    private readonly ChainLink _chain;
    private readonly GatewayClient _gateways;
    private readonly EventPublisher _events;
    private readonly SiloConditions _conditions;
    private readonly TimeProvider _time;
    private readonly TimeSpan _upkeep, _blockTime;
    private readonly CancellationToken _stopping;

    /// <summary>Completes when <see cref="_version"/> changes.</summary>
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Guid _version = Guid.NewGuid();
    private bool _hasPayments;
    private IDisposable? _shown, _shared;

    public MempoolGrain(
        IMempoolStore store, WriterFence fence, ICoinStore coins, IChainStore chain, GatewayClient gateways, EventPublisher events,
        SharedSignatureChecks signatures, VerifiedTransactions verified, LocalChain local, MempoolLimits limits, MempoolMetrics metrics,
        IHostApplicationLifetime silo, SiloConditions conditions, ChainParameters network, TimeProvider time, Random random,
        ILogger<MempoolGrain> log)
    {
        (_fence, _local, _gateways, _events, _conditions, _time) = (fence, local, gateways, events, conditions, time);
        (_upkeep, _blockTime, _stopping) = (limits.Upkeep, network.BlockTime, silo.ApplicationStopping);
        _chain = new ChainLink(local, GrainFactory, time);
        _mempool = new Mempool(this, store, fence, coins, chain, signatures, verified, network, limits, metrics, time, random, log)
        {
            OnConfirmed = _chain.NoteAccepted,
        };
        _finalTraces = new FinalTraces(_mempool.Traces, GrainFactory, log);
    }

    bool ILocalPool.HasPayments => _mempool.HasPayments;

    int? IMempoolHost.FinalHeight => _local.End?.FinalHeight;

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        await StoreFailures.Translated(() => _fence.TakeOver(this, "mempool", cancellationToken, _ => _mempool.CompareWithStore()));

        // The timer's first tick loads the stored transactions, which can take longer than an activation may.
        this.RegisterGrainTimer(_mempool.Upkeep, new GrainTimerCreationOptions(TimeSpan.Zero, _upkeep) { KeepAlive = true });
        this.RegisterGrainTimer(_mempool.Retry, new GrainTimerCreationOptions(_blockTime, _blockTime));
        (_shown, _shared) = (_mempool.ShowMetrics(), _local.Mempool.Show(() => this));
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        _conditions.Report(ConditionKind.MempoolSaturated, null);
        return Task.CompletedTask;
    }

    public void Dispose()
    {
        _shown?.Dispose();
        _shared?.Dispose();
        _mempool.Dispose();
    }

    public Task<SubmitReport> Submit(TransactionBatch transactions, Guid? source) => _mempool.Submit(transactions, source);

    public Task<SubmitReport> SubmitSingles(TransactionBatch transactions) => _mempool.SubmitSingles(transactions);

    public Task<byte[]> FindUnknown(byte[] txids) => _mempool.FindUnknown(txids);

    public Task<TransactionAnswer> Find(byte[] txids, int maxBytes) => _mempool.Find(txids, maxBytes);

    public Task<bool[]> FindSpent(OutPoint[] outputs) => _mempool.FindSpent(outputs);

    public Task<bool[]> FindContested(Hash256[] txids) => _mempool.FindContested(txids);

    public Task<Hash256[]> FindPaying(Hash256 address) => _mempool.FindPaying(address);

    public Task<PendingFunds> GetFunds(Hash256 address, OutPoint[] outputs) => _mempool.GetFunds(address, outputs);

    public Task<FoundClaim[]> FindClaims(Hash256 payer, UInt128[] names) => _mempool.FindClaims(payer, names);

    public Task<PendingPayer?[]> LookUp(int height, PayerQuestion[] questions) => _mempool.LookUp(height, questions);

    public Task<byte[]> GetInventory(int count) => _mempool.GetInventory(count);

    public Task<MempoolView> List(int count) => _mempool.List(count);

    public Task<BlockSelection> SelectForBlock(int maxBytes) => _mempool.SelectForBlock(maxBytes);

    public Task FollowStore() => _mempool.FollowTip(readsStore: true);

    /// <remarks>The miners do not wait for the pool, so they go on while it recovers from a failure of the store.</remarks>
    public async Task OnTip()
    {
        WakeMiners();
        await _mempool.FollowTip(readsStore: !_chain.IsLocal);
        _finalTraces.Wake(_stopping);
    }

    [NoProfiling]   // the dashboard would show the wait as the duration of a call
    public async Task<MiningWork> WaitForWork(Guid? known)
    {
        if (known == _version)
        {
            await _changed.Task.WaitAsync(LongestWait, _time, _stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        var (version, end) = (_version, await _chain.GetEnd());
        return new MiningWork(version, end, _hasPayments) { TipAge = await _chain.GetAge(end.Tip.Hash) };
    }

    async Task<MempoolSummary> IMempoolView.GetState() => MempoolSummary.Of(await List(MempoolSummary.Listed));

    void ILocalPool.Enqueue(TipChange change) => _mempool.Enqueue(change);

    ValueTask<ChainTip> IMempoolHost.ReadTip() => _chain.GetTip();

    Task IMempoolHost.WaitForSlowBlocks() => _chain.WaitForSlowBlocks();

    void IMempoolHost.Announce(TransactionNews news) => _gateways.PushTransactions(news);

    void IMempoolHost.Publish(NodeEvent[] events) => _events.Publish(events);

    void IMempoolHost.ReportPayments(bool areWaiting)
    {
        _conditions.Report(ConditionKind.MempoolSaturated, _mempool.DescribeSaturation());
        if (areWaiting == _hasPayments) return;
        _hasPayments = areWaiting;
        WakeMiners();
    }

    private void WakeMiners()
    {
        _changed.SetResult();
        (_changed, _version) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), Guid.NewGuid());
    }
}
