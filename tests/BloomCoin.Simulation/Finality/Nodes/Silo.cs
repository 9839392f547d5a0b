using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Ledger;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Replica;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Sync;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using BloomCoin.Phases.Kuramoto;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Finality.Nodes;

/// <summary>The node's own replica, sync, mempool and miner in one process, with their gateways.</summary>
internal sealed class Silo : IReplicaHost, IMempoolHost, IMinerHost, IWriterFence, IDisposable
{
    private const double RoundsPerSecond = 200;

    private readonly PrivateKey _key;
    private readonly StoreConnection _store;
    private readonly StoryLog _log;
    private readonly ChainReplica _replica;
    private readonly SyncCoordinator _sync;
    private readonly MinerSettings _miner;

    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _syncing = Task.CompletedTask;
    private MiningWork? _work;
    private bool _hasPayments, _hasPoolFailed;

    public Silo(VirtualProcess process, Machine machine)
    {
        var (database, parameters, key) = (machine.Database, ChainParameters.Sealed(machine.File), machine.OpenKey());
        (Process, Machine, Database, Parameters, _key) = (process, machine, database, parameters, key);
        (_store, Conditions) = (new StoreConnection(database, process), new SiloConditions(Time));
        _log = new StoryLog(process, database) { OnWarning = machine.Links.OnWarning };
        var (cores, verified, meters) = (new VirtualCores(process), new VerifiedTransactions(), NoMeters.Instance);
        _miner = new(machine.Seals ? key : null, KuramotoProfile.Standard, RoundsPerSecond, GossipInterval: TimeSpan.FromSeconds(1))
        {
            ConsumeFirstStart = machine.ConsumeFirstStart,
        };
        var setup = new ReplicaSetup(_store, _store, _store, parameters, Time, verified, new(meters, Time), Conditions, _log, _miner);
        _replica = new ChainReplica(setup with { Cores = cores, Random = process.World.Random }, this, _log);
        Votes.OnSaving = (network, before, step) =>
        {
            if (step.Votes.Count > 0) machine.Links.OnSigned?.Invoke(this);
            _store.OnSaved = () => machine.Links.OnStep?.Invoke(machine, network, before, step);
        };
        _sync = new SyncCoordinator(FindPeer, _replica, _store, parameters, Time, _log) { IsNodeSlow = () => Conditions.IsNodeSlow };
        Nonce = ((ulong)Time.GetUtcNow().ToUnixTimeSeconds() << 32) | (uint)process.World.Random.Next();
        Pool = new Mempool(
            this, _store, this, _store, _store, cores, verified, parameters, new MempoolLimits(), new MempoolMetrics(meters), Time,
            process.World.Random, _log);
    }

    public VirtualProcess Process { get; }

    public Machine Machine { get; }

    public ulong Nonce { get; }

    public List<Gateway> Gateways { get; } = [];

    public List<Connection> Connections => [.. Gateways.SelectMany(gateway => gateway.Connections)];

    public Database Database { get; }

    public ChainParameters Parameters { get; }

    public ChainWriter Writer => _replica.Writer;

    public ChainVotes Votes => Voting.Votes;

    public Voting Voting => _replica.Voting!;

    /// <summary>Null if the silo does not know amendments.</summary>
    public Amending? Amending => _replica.Amending;

    public Mempool Pool { get; }

    /// <summary>Whether it has loaded its state and still runs.</summary>
    public bool IsUp { get => field && Process.IsAlive; private set; }

    /// <summary>What its status says.</summary>
    public SiloConditions Conditions { get; }

    public WriterEpoch Epoch { get; private set; } = new("mempool", 0);

    private TimeProvider Time => Process.Time;

    private Story? Story => Process.World.Story;

    /// <summary>Loads the state and starts the timers. The process ends if the store fails meanwhile.</summary>
    public void Start() => Begin(async () =>
    {
        try
        {
            await GenesisBlock.Plant(_store, Parameters, CancellationToken.None);   // first, because no database loses its first write
            Epoch = await _store.TakeOver(Epoch.Name);
            await _replica.Start(CancellationToken.None);
            IsUp = true;
        }
        finally
        {
            if (!IsUp) Process.Kill();
        }

        Story?.Tell(Process.Name, $"runs; its final block is {Votes.State.Final.Height}");
        while (Gateways.Count < Machine.Gateways) Gateways.Add(new Gateway(this, Gateways.Count));
        if (Machine.IsLiar) Every(TimeSpan.FromSeconds(1), () => Writer.Settle(Votes.Recovery.Resume));   // which nothing holds
        Every(TimeSpan.FromSeconds(2), CheckPoolFence);
        Every(TimeSpan.FromSeconds(1), FollowFile);
        Every(new MempoolLimits().Upkeep, Pool.Upkeep);
        Every(Parameters.BlockTime, Pool.Retry);
        if (_key.Agent is { } agent) Every(KeyAgent.ProbePeriod, () => Task.FromResult(agent.Probe()));
        if (Machine.WatchesDelays) WatchDelays();
        if (!Machine.Seals && !Machine.OnlyMines) return;
        while (!Parameters.Definition!.MaySeal(_key.Address)) await Task.Delay(TimeSpan.FromSeconds(1), Time);
        var rules = (SealedRules)Parameters.Rules;
        var settings = _miner with { Key = _key };
        await new MinerLoop("its miner", settings, this, rules, _key, new MinerFigures(), Time, _log)
        {
            FirstAttempt = Process.World.Random.Next(100),
        }.Run(CancellationToken.None);
    });

    /// <summary>Makes a call for which nobody waits.</summary>
    public void Begin(Func<Task> call) => Process.After(TimeSpan.Zero, () => _ = Try(call));

    /// <summary>Makes a call at once, and again whenever a time has passed since the end of the last one.</summary>
    public void Every(TimeSpan period, Func<Task> call) => Begin(async () =>
    {
        while (Process.IsAlive)
        {
            await Try(call);
            await Task.Delay(period, Time);
        }
    });

    /// <summary>Makes a call, and returns whether it has succeeded.</summary>
    public async Task<bool> Try(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (Exception exception)
        {
            Note(exception);
            return false;
        }
    }

    /// <summary>Handles the failure of a call. The process ends when another one has taken over.</summary>
    public void Note(Exception failure)
    {
        _log.Note(failure);
        if (failure is SupersededException) Process.Kill();
    }

    public void Report(GatewayPeers peers)
    {
        _sync.Update(peers);
        StartSync();
    }

    /// <summary>Runs <c>bloom network approve</c>.</summary>
    public void Approve(Amendment amendment) => Begin(() => Amending!.Approve(amendment));

    public void Dispose()
    {
        _replica.Dispose();
        Pool.Dispose();
    }

    ValueTask<ChainTip> IMempoolHost.ReadTip() => new(Writer.Tip);

    Task IMempoolHost.WaitForSlowBlocks() => Writer.WaitForSlowBlocks();

    void IMempoolHost.Announce(TransactionNews news) => Push(gateway => gateway.Payments.OnNews(news));

    void IMempoolHost.Publish(NodeEvent[] events)
    {
        // No client listens.
    }

    void IMempoolHost.ReportPayments(bool areWaiting)
    {
        if (areWaiting == _hasPayments) return;
        _hasPayments = areWaiting;
        WakeMiner();
    }

    async Task<MiningWork> IMinerHost.WaitForWork(MiningWork? known)
    {
        if (known is not null && ReferenceEquals(known, _work)) await Task.WhenAny(Changed(), Task.Delay(TimeSpan.FromSeconds(2), Time));
        var end = Writer.End;
        if (Machine.SkipsTurns) end = end with { IsSealingHeld = true };
        return _work = new MiningWork(null, end, _hasPayments) { TipAge = Writer.GetAge(Writer.Tip.Hash) };

        // WhenAny on the task itself would continue on the thread pool.
        async Task Changed() => await _changed.Task;
    }

    Task<BlockSelection> IMinerHost.SelectForBlock(int maxBytes) => Pool.SelectForBlock(maxBytes);

    async Task<AppendReport> IMinerHost.Append(BlockBatch blocks)
    {
        var report = await Writer.Append(blocks);
        if (report.New > 0) Machine.Links.OnSealed?.Invoke(this);
        return report;
    }

    Task<MergedPhases> IMinerHost.Contribute(int height, string miner, float coherence, byte[] phases) =>
        Task.FromResult(Machine.Links.HasFalsePhases
            ? new MergedPhases(height, Contributors: 2, 1, new byte[phases.Length])
            : new MergedPhases(height, Contributors: 1, coherence, phases));

    Task IWriterFence.Confirm() => _store.Confirm(Epoch);

    void IWriterFence.NoteFailure() => _hasPoolFailed = true;

    async Task IReplicaHost.PublishTip(TipChange change)
    {
        var tip = change.Blocks[^1];
        Story?.Tell(Process.Name, $"has the tip {tip.Height}, {tip.Hash}, by {tip.Block.Sealer}"
            + (tip.Height > 0 && Proposal.FindIn(tip.Transactions[0]) is { } carried ? $" +{carried.Amendment.Id}" : "")
            + string.Concat(tip.Transactions.Where(one => !one.IsCoinbase).Select(payment => $" +{payment.Id}")));
        Pool.Enqueue(change);
        await Process.Delay(Process.World.Between(0, 0.001));
        OnTip();
        Machine.Links.OnTip?.Invoke(this);
        var news = change.ToNews();
        Push(gateway => gateway.OnTip(news));
    }

    void IReplicaHost.PublishFinality(FinalityChange change)
    {
        if (change.ConcernsMiners) OnTip();
    }

    void IReplicaHost.SendVotes(VoteNews news)
    {
        var cast = news.Votes.Where(votes => news.Source is null && votes.Votes.Count == 1);   // the others are quorums behind a commit
        foreach (var own in cast) Machine.Links.OnVote?.Invoke(this, own);
        Push(gateway => gateway.Relay.Votes.OnNews(news.Scope, news.Votes, news.Final, news.Source));
    }

    void IReplicaHost.SendApprovals(Proposal proposal, Guid? source) => Push(gateway => gateway.Relay.Approvals.OnNews(proposal, source));

    void IReplicaHost.Fetch(BlockId block) => Process.After(TimeSpan.Zero, () =>
    {
        if (_sync.Want(block)) StartSync();
    });

    void IReplicaHost.FetchFromSealers(Hash256 block) => Process.After(TimeSpan.Zero, () => _sync.FetchFromSealers(block));

    void IReplicaHost.ExaminePeers() => Process.After(TimeSpan.Zero, () =>
    {
        _sync.Reconsider();
        StartSync();
    });

    void IReplicaHost.RequestReports() => Push(gateway => gateway.ReportSoon());

    async Task<SyncStatus> IReplicaHost.ReadSync()
    {
        await Process.Delay(TimeSpan.Zero);
        return _sync.News(isRunning: !_syncing.IsCompleted);
    }

    Task<bool> IReplicaHost.HasAddresses() => Task.FromResult(false);

    Task<bool> IReplicaHost.HasPayments() => Task.FromResult(Pool.HasPayments);

    void IReplicaHost.Repeat(TimeSpan delay, Func<CancellationToken, Task<TimeSpan>> call) => Begin(async () =>
    {
        for (var pause = delay; Process.IsAlive; pause = await call(CancellationToken.None)) await Task.Delay(pause, Time);
    });

    void IReplicaHost.End(SupersededException reason) => Process.Kill();

    private Connection FindPeer(string key) => Connections.First(peer => peer.Address == key);

    private void Push(Action<Gateway> news) => Gateways.FindAll(gateway => !gateway.Drops()).ForEach(news);

    private void WatchDelays()
    {
        var limits = new SlowLimits(TimeSpan.FromMilliseconds(SlowLimits.DefaultMilliseconds));
        var watch = new DelayWatch(_store, _store.Commits, limits, Conditions, Time);
        Every(TimeSpan.Zero, () => watch.CheckProcessor(CancellationToken.None));
        Every(DelayWatch.Period, watch.CheckDatabase);
    }

    private void StartSync()
    {
        if (_syncing.IsCompleted) _syncing = Try(() => _sync.Run(CancellationToken.None));
    }

    private void OnTip() => Begin(() =>
    {
        WakeMiner();
        return Pool.FollowTip(readsStore: false);
    });

    private void WakeMiner()
    {
        _changed.SetResult();
        (_changed, _work) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), null);
    }

    private async Task FollowFile()
    {
        var file = Machine.File;
        var isNew = !ReferenceEquals(file, Parameters.FileDefinition);
        var refusal = isNew ? await DefinitionCheck.FindFault(_store, file, Parameters, CancellationToken.None) : null;
        Conditions.Report(ConditionKind.DefinitionRefused, refusal);
        if (!isNew || refusal is not null) return;
        Story?.Tell(Process.Name, "follows its new file");
        Parameters.Redefine(file);
    }

    private async Task CheckPoolFence() => _hasPoolFailed = !await Try(async () =>
    {
        await _store.Confirm(Epoch);
        if (_hasPoolFailed) await Pool.CompareWithStore();
    });
}
