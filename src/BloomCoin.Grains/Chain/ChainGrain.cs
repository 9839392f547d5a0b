using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Grains.Dashboard;
using BloomCoin.Grains.Health;
using BloomCoin.Grains.Hosting;
using BloomCoin.Ledger;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Core;
using Orleans.Storage;

namespace BloomCoin.Grains.Chain;

/// <inheritdoc cref="IChainGrain"/>
/// <remarks>
/// Reentrant, because <see cref="ChainWriter"/> serialises the calls itself: others proceed while it verifies the signatures of one.
/// </remarks>
[OnCompute, KeepAlive, Reentrant]
internal sealed class ChainGrain : Grain, IChainGrain, IFinalityGrain, IAmendmentGrain, IChainFeed, IChainView, IDisposable
{
    /// <summary>The interval at which the writer's tip is compared with the store's.</summary>
    private static readonly TimeSpan CheckPeriod = TimeSpan.FromSeconds(10);

    /// <summary>The same after a failed write, until a check succeeds.</summary>
    private static readonly TimeSpan RecheckPeriod = TimeSpan.FromSeconds(1);

    /// <summary>The longest wait for a proof. An activation cannot end while a call waits.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private const string NoVotes = "the network has no votes";

    private readonly IChainStore _store;
    private readonly ICoinStore _coins;
    private readonly ChainParameters _parameters;
    private readonly ChainWatch _watch;
    private readonly LocalChain _local;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly ChainWriter _writer;

    /// <summary>Null on mainnet and on the devnet, which can never have votes.</summary>
    private readonly Voting? _voting;

    /// <inheritdoc cref="_voting"/>
    private readonly Amending? _amending;

    /// <summary>Runs after a failed write, until a check succeeds.</summary>
    private IGrainTimer? _recheck;

    private IGrainTimer? _tick;
    private IDisposable?[] _shown = [];

    public ChainGrain(
        IChainStore store, ICoinStore coins, IVoteStore voteStore, ChainParameters parameters, ChainNews news, VotePublisher voteNews,
        ChainMetrics metrics, ChainWatch watch, VerifiedTransactions verified, LocalChain local, TimeProvider time, ILogger<ChainGrain> log,
        MinerSettings? miner = null)
    {
        (_store, _coins, _parameters, _watch, _local, _time, _log) = (store, coins, parameters, watch, local, time, log);
        var mayVote = parameters.Definition is not null && parameters != ChainParameters.Devnet;
        var votes = mayVote ? new ChainVotes(store, voteStore, parameters, miner?.Key, time) : null;
        _writer = new ChainWriter(store, coins, parameters, metrics, watch.Keys, time, log, PublishTip, votes)
        {
            Verified = verified,
            PublishFinality = PublishFinality,
        };
        _voting = votes is null ? null : new Voting(_writer, votes, store, voteStore, parameters, time);
        _amending = _voting is null ? null : new Amending(_voting, voteStore, parameters, miner?.Key, time);

        Task PublishTip(TipChange change)
        {
            watch.Take(change);
            return news.Publish(change);
        }

        void PublishFinality(FinalityNews finality)
        {
            if (finality.Change is { } change) watch.Take(change);
            voteNews.Publish(finality);
        }
    }

    public void Dispose() => _writer.Dispose();

    public override Task OnActivateAsync(CancellationToken cancellationToken) => StoreFailures.Translated(() => Load(cancellationToken));

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        foreach (var shown in _shown) shown?.Dispose();
        if (reason.ReasonCode != DeactivationReasonCode.ShuttingDown) _watch.End();
        return Task.CompletedTask;
    }

    public Task<ChainTip> GetTip() => Task.FromResult(_writer.Tip);

    public Task<ChainEnd> GetEnd() => Task.FromResult(_writer.End with { Pace = _watch.Pace });

    public Task<ChainIdentity> GetIdentity() => Task.FromResult(new ChainIdentity(_parameters.Name, _parameters.GenesisHash));

    public Task<AppendReport> Append(BlockBatch blocks) => RecheckOnFailure(_writer.Append(blocks));

    public Task<AppendReport> Offer(BlockBatch block, Guid? source) => RecheckOnFailure(_writer.Offer(block, source));

    public Task<int> FindCondemned(byte[] hashes) => Task.FromResult(_writer.FindCondemned(hashes));

    public async Task<Ancestry?> GetAncestors(Hash256 block, int count)
    {
        if (await _store.FindHeader(block) is not { } header) return null;
        var headers = await _store.ReadAncestors(block, Math.Clamp(count, 1, IChainSegmentGrain.Heights));
        return new Ancestry(new HeaderRange(header.Height + 1 - (headers.Length / BlockHeader.Length), headers), header.Work);
    }

    public async Task<bool> AddVotes(VoteSet votes, Guid? source) =>
        _voting is not null && await RecheckOnFailure(_voting.AddVotes(votes, source));

    public Task<FinalityView> GetView() => Task.FromResult(
        _voting?.GetView() ?? new FinalityView(new VoteScope(0, _parameters.GenesisHash, null, _writer.Tip.Height), [], true));

    public async Task<bool> IsFinal(int height, Hash256 block) => _voting is not null && await _voting.IsFinal(height, block);

    public Task<int?> FindMissing(int from) => _voting?.FindMissing(from) ?? Task.FromResult<int?>(null);

    public async Task<bool> Resume()
    {
        var wasWaiting = _voting is not null && await RecheckOnFailure(_voting.Resume());
        if (wasWaiting) _log.SealerResumed();
        return wasWaiting;
    }

    public Task Ignore(Hash256 descendant, Hash256 refused) => _voting?.Ignore(descendant, refused) ?? Task.CompletedTask;

    public Task<AmendmentView> GetAmendments() =>
        Task.FromResult(_amending?.GetView() ?? new AmendmentView(_parameters.Definition?.ToJson(), [], [], null, NoVotes));

    public async Task<ApprovalReport> Approve(Amendment amendment)
    {
        var report = _amending is null ? new ApprovalReport(null, NoVotes) : await RecheckOnFailure(_amending.Approve(amendment));
        if (report.Proposal is { } approved) _log.AmendmentApproved(approved.Amendment.Id);
        return report;
    }

    public Task AddApprovals(Proposal proposal, Guid? source) => _amending?.AddApprovals(proposal, source) ?? Task.CompletedTask;

    public async Task<bool> AddProof(AmendmentProof proof) => _amending is not null && await RecheckOnFailure(_amending.AddProof(proof));

    public async Task<AmendmentProof[]> WaitForProofs(Hash256[] known)
    {
        var redefined = _parameters.Redefined;
        if (FindNew() is { Length: > 0 } proofs) return proofs;
        var stopping = ServiceProvider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        await redefined.WaitAsync(LongestWait, _time, stopping)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return FindNew();

        AmendmentProof[] FindNew() => [.. _parameters.Proofs.ExceptBy(known, proof => proof.Block)];
    }

    async Task<ChainSummary> IChainView.GetState() => ChainSummary.Of(_parameters.Name, await GetEnd(), _writer.Orphans);

    private async Task Load(CancellationToken cancellationToken)
    {
        await GenesisBlock.Plant(_store, _parameters, cancellationToken);
        await _writer.Load();
        this.RegisterGrainTimer(CheckTip, new GrainTimerCreationOptions(CheckPeriod, CheckPeriod));
        this.RegisterGrainTimer(ExtendHistory, new GrainTimerCreationOptions(TimeSpan.Zero, CheckPeriod));
        var storage = ServiceProvider.GetRequiredKeyedService<IGrainStorage>(GrainStorage.Name);
        var incidents = new StateStorageBridge<ChainIncidents>(ChainIncidents.Name, GrainContext, storage);
        this.RegisterGrainTimer(
            () => _watch.Look(_writer, _voting?.Votes, () => GrainFactory.GetGrain<ISyncGrain>(0).GetStatus(), HasPayments, incidents),
            new GrainTimerCreationOptions(TimeSpan.Zero, ChainWatch.Period));
        _shown =
        [
            ServiceProvider.GetRequiredService<ChainMetrics>().Show(_writer, () => _watch.Pace),
            _voting is null ? null : ServiceProvider.GetRequiredService<FinalityMetrics>().Show(_voting),
            _local.Writer.Show(() => _writer),
        ];
        if (_voting is null) return;
        _tick = this.RegisterGrainTimer(
            Tick, new VoteTicker(_voting, GrainFactory, _time), new GrainTimerCreationOptions(TimeSpan.Zero, Timeout.InfiniteTimeSpan));
    }

    /// <summary>The first tick takes over the fence.</summary>
    private async Task Tick(VoteTicker ticker, CancellationToken cancellation)
    {
        try
        {
            await ticker.Tick();
        }
        catch (SupersededException superseded)
        {
            WriterFence.End(GrainContext, superseded, _log);
        }
        catch (Exception exception)
        {
            if (!cancellation.IsCancellationRequested) _log.FinalityDelayed(exception.Message);
        }

        if (!cancellation.IsCancellationRequested) _tick!.Change(ticker.UntilTick, Timeout.InfiniteTimeSpan);
    }

    private async Task<bool> HasPayments() =>
        _local.Mempool.Value?.HasPayments ?? (await GrainFactory.GetGrain<IMempoolGrain>(0).List(1)).Count > 0;

    /// <summary>
    /// Completes the history of addresses after an upgrade. Each step is a short write, so that blocks are stored between two steps. A new activation
    /// continues after the last one.
    /// </summary>
    private async Task ExtendHistory(CancellationToken cancellation)
    {
        try
        {
            if (await _coins.ExtendHistory(cancellation)) return;
            var start = _time.GetTimestamp();
            _log.HistoryStarted();
            while (!await _coins.ExtendHistory(cancellation)) cancellation.ThrowIfCancellationRequested();
            _log.HistoryComplete(_time.GetElapsedTime(start));
        }
        catch (Exception exception) when (!cancellation.IsCancellationRequested)
        {
            _log.HistoryWaits(exception);
        }
        catch (OperationCanceledException)
        {
            // The silo is stopping. The next activation continues.
        }
    }

    /// <summary>Awaits a write. If it fails, the store's tip is checked every second until a check succeeds.</summary>
    /// <remarks>
    /// A failed write may have moved the tip, if only the acknowledgement of its commit was lost. The next write would notice, but there may be none:
    /// the mempool reads the new tip from the store, so miners get no template for the old one and cannot produce a block.
    /// </remarks>
    private async Task<T> RecheckOnFailure<T>(Task<T> writing)
    {
        try
        {
            return await writing;
        }
        catch
        {
            if (_writer.Stored.IsUncertain) _recheck ??= this.RegisterGrainTimer(CheckTip, new GrainTimerCreationOptions(RecheckPeriod, RecheckPeriod));
            throw;
        }
    }

    /// <summary>
    /// Checks the store's tip. During a partition another activation can move it and end, so that only the store knows of the change.
    /// </summary>
    private async Task CheckTip(CancellationToken cancellation)
    {
        try
        {
            await _writer.CheckTip();
            _recheck?.Dispose();
            _recheck = null;
        }
        catch (SupersededException superseded)
        {
            WriterFence.End(GrainContext, superseded, _log);
        }
        catch (Exception exception)
        {
            _log.TipUncertain(exception);
        }
    }
}
