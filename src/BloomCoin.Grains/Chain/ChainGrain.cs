using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Grains.Access;
using BloomCoin.Grains.Dashboard;
using BloomCoin.Grains.Health;
using BloomCoin.Grains.Hosting;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Replica;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering.Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Core;
using Orleans.Dashboard;
using Orleans.Storage;

namespace BloomCoin.Grains.Chain;

/// <inheritdoc cref="IChainGrain"/>
/// <remarks>
/// Hosts the <see cref="ChainReplica"/>. Reentrant, because <see cref="ChainWriter"/> serialises the calls itself: others proceed while it
/// verifies the signatures of one.
/// </remarks>
[OnCompute, KeepAlive, Reentrant]
internal sealed class ChainGrain
    : Grain, IChainGrain, IFinalityGrain, IAmendmentGrain, IBlockRequestGrain, INodeIdGrain, IVitalsGrain, IChainFeed, IChainView,
        ILocalWriter, IDisposable
{
    /// <summary>The longest wait for a proof. An activation cannot end while a call waits.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private const string NoVotes = "the network has no votes";

    private readonly HistoryCatchUp _history;
    private readonly ChainParameters _parameters;
    private readonly IncidentWatch _incidents;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly SealerActivity _activity;
    private readonly PaymentFlow _flow;
    private readonly ReplicaHost _host;
    private readonly ChainReplica _replica;
    private readonly SeenVotes? _seen;
    private IDisposable?[] _shown = [];

    public ChainGrain(ReplicaSetup setup, IncidentWatch incidents, IServiceProvider services, ILogger<ChainGrain> log)
    {
        (_parameters, _incidents, _time, _log) = (setup.Parameters, incidents, setup.Time, log);
        _history = new HistoryCatchUp(setup.Coins, _time, log);
        _activity = new SealerActivity(_parameters, _time);
        _flow = new PaymentFlow(_parameters, _time);
        _seen = services.GetService<SeenVotes>();
        _host = ActivatorUtilities.CreateInstance<ReplicaHost>(services, this, incidents, _activity, _flow);
        _replica = new ChainReplica(setup, _host, log);
    }

    ChainTip ILocalWriter.Tip => Writer.Tip;

    ChainEnd ILocalWriter.End => Writer.End;

    uint ILocalWriter.TipTimestamp => Writer.Stored.Best.Timestamp;

    private ChainWriter Writer => _replica.Writer;

    private Voting? Voting => _replica.Voting;

    private Amending? Amending => _replica.Amending;

    public void Dispose()
    {
        foreach (var shown in _shown) shown?.Dispose();
        _replica.Dispose();
    }

    public override Task OnActivateAsync(CancellationToken cancellationToken) => StoreFailures.Translated(() => Load(cancellationToken));

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        if (reason.ReasonCode != DeactivationReasonCode.ShuttingDown) _replica.Watch.End();
        return Task.CompletedTask;
    }

    public Task<ChainTip> GetTip() => _replica.GetTip();

    public Task<ChainEnd> GetEnd() => Task.FromResult(Writer.End with { Pace = _replica.Watch.Pace });

    public Task<ChainIdentity> GetIdentity() =>
        Task.FromResult(new ChainIdentity(_parameters.Name, _parameters.GenesisHash) { Symbol = _parameters.Symbol });

    public Task<AppendReport> Append(BlockBatch blocks) => Writer.Append(blocks);

    public Task<AppendReport> AppendGathered(BlockBatch blocks) => Writer.Append(blocks);

    public Task<AppendReport> Offer(BlockBatch block, Guid? source) => Writer.Offer(block, source);

    public Task<TimeSpan> GetAge(Hash256 block) => Task.FromResult(Writer.GetAge(block));

    public Task WaitForSlowBlocks() => Writer.WaitForSlowBlocks();

    public Task NoteAccepted(Hash256 block, DateTimeOffset[] accepted)
    {
        _flow.NoteAccepted(block, accepted);
        return Task.CompletedTask;
    }

    public Task<int> FindCondemned(byte[] hashes) => _replica.FindCondemned(hashes);

    public Task<Ancestry?> GetAncestors(Hash256 block, int count) => _replica.GetAncestors(block, count);

    public async Task<bool> AddVotes(VoteSet votes, Guid? source) =>
        Voting is not null && AreSigned(votes) && await Voting.AddVotes(votes, source);

    public Task AddBlockRequest(byte[] request) => Voting?.AddBlockRequest(request) ?? Task.CompletedTask;

    public Task<Hash256?> GetIdSeed() => Task.FromResult(Voting?.Votes.Id.Current?.Seed);

    public Task<FinalityView> GetView() => Task.FromResult(
        Voting?.GetView() ?? new FinalityView(new VoteScope(0, _parameters.GenesisHash, null, Writer.Tip.Height), [], true));

    public async Task<bool> IsFinal(int height, Hash256 block) => Voting is not null && await Voting.IsFinal(height, block);

    public Task<int?> FindMissing(int from) => Voting?.FindMissing(from) ?? Task.FromResult<int?>(null);

    public async Task<bool> Resume()
    {
        var wasWaiting = Voting is not null && await Voting.Resume();
        if (wasWaiting) _log.SealerResumed();
        return wasWaiting;
    }

    public Task<FirstStart> FindFirstStart() => Voting?.FindFirstStart() ?? Task.FromResult(new FirstStart(FirstStartState.None, null));

    public Task<FirstStart> PermitFirstStart(Hash256 nodeId) => Voting?.PermitFirstStart(nodeId) ?? FindFirstStart();

    public async Task<LostReport> DeclareLost(string node)
    {
        var report = Voting is null ? new LostReport(IsLost: false, []) : await Voting.DeclareLost(node);
        if (report.IsLost) _log.NodeDeclaredLost(node);
        return report;
    }

    public async Task<LostReport> DeclareAllLost(string host)
    {
        var report = Voting is null ? new LostReport(IsLost: false, []) : await Voting.DeclareAllLost(host);
        if (report.IsLost) _log.NodesDeclaredLost(host);
        return report;
    }

    public Task<KnownNodeList> ListKnownNodes() => Task.FromResult(Voting?.ListKnownNodes() ?? new KnownNodeList([], IsFull: false));

    public async Task<ForgetReport> ForgetNodes(string name)
    {
        var report = Voting is null ? new ForgetReport([], NoVotes) : await Voting.ForgetNodes(name);
        if (report.Refusal is null) _log.NodesForgotten(report.Forgotten.Length, name);
        return report;
    }

    public Task Ignore(Hash256 descendant, Hash256 refused) => _replica.Ignore(descendant, refused);

    public Task<AmendmentView> GetAmendments() =>
        Task.FromResult(Amending?.GetView() ?? new AmendmentView(_parameters.Definition?.ToJson(), [], [], null, NoVotes));

    public async Task<ApprovalReport> Approve(Amendment amendment)
    {
        if (ServiceProvider.GetService<LocalApprovals>()?.FindRefusal(amendment) is { } refusal) return new(null, refusal);
        var report = Amending is null ? new ApprovalReport(null, NoVotes) : await Amending.Approve(amendment);
        if (report.Proposal is { } approved) _log.AmendmentApproved(approved.Amendment.Id);
        return report;
    }

    public Task AddApprovals(Proposal proposal, Guid? source) =>
        Amending is not null && AmendmentRules.IsSigned(proposal, SignatureCheck.Verifies)
            ? Amending.AddApprovals(proposal, source)
            : Task.CompletedTask;

    public async Task<bool> AddProof(AmendmentProof proof) => Amending is not null && await Amending.AddProof(proof);

    [NoProfiling]   // the dashboard would show the wait as the duration of a call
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

    public Task<Vitals> GetVitals()
    {
        var store = ServiceProvider.GetService<StoreSpace>();
        return Task.FromResult(new Vitals(_activity.TimeUntilFinal, _activity.ListSealers(), store?.Size, store?.Free, store?.GrowthPerDay)
        {
            Recent = _flow.DescribeRecent(),
            Periods = _flow.ListPeriods(),
        });
    }

    async Task<ChainSummary> IChainView.GetState() => ChainSummary.Of(_parameters.Name, await GetEnd(), Writer.Orphans);

    /// <summary>Verifies the votes that no gateway in this process has verified.</summary>
    private bool AreSigned(VoteSet votes) =>
        (_seen is null ? votes : _seen.FindUnverified(votes)) is not { } open || SignatureCheck.Verifies(open, _parameters.GenesisHash);

    private async Task Load(CancellationToken cancellationToken)
    {
        await _replica.Start(cancellationToken);
        await _activity.Load(ServiceProvider.GetRequiredService<IChainStore>(), Writer.Tip.Height, cancellationToken);
        _host.Repeat(TimeSpan.Zero, _history.Step);
        // Injected state would be read at every activation, but the chain must start without grain storage.
        var storage = ServiceProvider.GetRequiredKeyedService<IGrainStorage>(GrainStorage.Name);
        var incidents = new StateStorageBridge<ChainIncidents>(ChainIncidents.Name, GrainContext, storage);
        this.RegisterGrainTimer(
            () => _incidents.Report(Writer, incidents), new GrainTimerCreationOptions(TimeSpan.Zero, ChainWatch.Period));
        _shown =
        [
            ServiceProvider.GetRequiredService<ChainMetrics>().Show(Writer, () => _replica.Watch.Pace),
            Voting is null ? null : ServiceProvider.GetRequiredService<FinalityMetrics>().Show(Voting),
            ServiceProvider.GetRequiredService<FinalityMetrics>().Show(_activity),
            ServiceProvider.GetRequiredService<LocalChain>().Writer.Show(() => this),
        ];
    }
}
