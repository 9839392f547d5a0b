using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Ledger;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Pool;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using BloomCoin.Phases.Kuramoto;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Finality.Nodes;

/// <summary>The node's own writer, votes, mempool and miner in one process, connected and timed as by the grains.</summary>
internal sealed class Silo : IMempoolHost, IMinerHost, IWriterFence, IDisposable
{
    private const double RoundsPerSecond = 200;

    private readonly Machine _machine;
    private readonly PrivateKey _key;
    private readonly StoreConnection _store;
    private readonly StoryLog _log;
    private readonly PaceWatch _pace;

    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private MiningWork? _work;
    private string? _refusal;
    private bool _hasPayments, _hasPoolFailed;

    public Silo(VirtualProcess process, Machine machine, ISiloPeers peers)
    {
        var (database, parameters, key) = (machine.Database, ChainParameters.Sealed(machine.File), machine.Key);
        (Process, _machine, Database, Parameters, _key, Peers) = (process, machine, database, parameters, key, peers);
        (_store, _log, _pace) = (new StoreConnection(database, process), new StoryLog(process, database), new PaceWatch(Time));
        var (cores, verified, meters) = (new VirtualCores(process), new VerifiedTransactions(), NoMeters.Instance);
        Votes = new ChainVotes(_store, _store, parameters, key, Time, knowsAmendments: !machine.IsOld);
        Writer = new ChainWriter(
            _store, _store, parameters, new ChainMetrics(meters, Time), new SealerKeys(key.Address, Time), Time, _log, Publish, Votes)
        {
            Verified = verified,
            Cores = cores,
            PublishFinality = Publish,
        };
        Voting = new Voting(Writer, Votes, _store, _store, parameters, Time);
        Amending = machine.IsOld ? null : new Amending(Voting, _store, parameters, key, Time);
        Pool = new Mempool(
            this, _store, this, _store, _store, cores, verified, parameters, new MempoolLimits(), new MempoolMetrics(meters), Time,
            process.World.Random, _log);
    }

    public VirtualProcess Process { get; }

    public Database Database { get; }

    public ChainParameters Parameters { get; }

    public ChainWriter Writer { get; }

    public ChainVotes Votes { get; }

    public Voting Voting { get; }

    /// <summary>Null if the silo does not know amendments.</summary>
    public Amending? Amending { get; }

    public Mempool Pool { get; }

    /// <summary>Whether it has loaded its state and still runs.</summary>
    public bool IsUp { get => field && Process.IsAlive; private set; }

    /// <summary>What its status has said at the last look.</summary>
    public IReadOnlyList<Complaint> Complaints { get; private set; } = [];

    public WriterEpoch Epoch { get; private set; } = new("mempool", 0);

    private ISiloPeers Peers { get; }

    private TimeProvider Time => Process.Time;

    private Story? Story => Process.World.Story;

    /// <summary>Loads the state and starts the timers. The process ends if the store fails meanwhile.</summary>
    public void Start() => Begin(async () =>
    {
        try
        {
            await GenesisBlock.Plant(_store, Parameters, CancellationToken.None);
            await Writer.Load();
            Epoch = await _store.TakeOver(Epoch.Name);
            IsUp = true;
        }
        finally
        {
            if (!IsUp) Process.Kill();
        }

        Story?.Tell(Process.Name, $"runs; its final block is {Votes.State.Final.Height}");
        Every(TimeSpan.FromSeconds(1), Tick);
        Every(TimeSpan.FromSeconds(10), Writer.CheckTip);
        Every(TimeSpan.FromSeconds(2), CheckPoolFence);
        Every(TimeSpan.FromSeconds(2), Look);
        Every(TimeSpan.FromSeconds(1), FollowFile);
        Every(new MempoolLimits().Upkeep, Pool.Upkeep);
        Every(Parameters.BlockTime, Pool.Retry);
        while (!Parameters.Definition!.MaySeal(_key.Address)) await Task.Delay(TimeSpan.FromSeconds(1), Time);
        var settings = new MinerSettings(_key, KuramotoProfile.Standard, RoundsPerSecond, GossipInterval: TimeSpan.FromSeconds(1));
        var rules = (SealedRules)Parameters.Rules;
        await new MinerLoop("its miner", settings, this, end => new BlockTemplate(end, rules, _key), new MinerFigures(), Time, _log)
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

    /// <summary>Makes a call, and returns whether it has succeeded. The process ends when another one has taken over.</summary>
    public async Task<bool> Try(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (Exception exception)
        {
            _log.Note(exception);
            if (exception is SupersededException) Process.Kill();
            return false;
        }
    }

    public void Dispose()
    {
        Writer.Dispose();
        Pool.Dispose();
    }

    ValueTask<ChainTip> IMempoolHost.ReadTip() => new(Writer.Tip);

    void IMempoolHost.Announce(TransactionNews news) => Peers.Send(news);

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
        return _work = new MiningWork(null, Writer.End, _hasPayments);

        // WhenAny on the task itself would continue on the thread pool.
        async Task Changed() => await _changed.Task;
    }

    Task<BlockSelection> IMinerHost.SelectForBlock(int maxBytes) => Pool.SelectForBlock(maxBytes);

    Task<AppendReport> IMinerHost.Append(BlockBatch blocks) => Writer.Append(blocks);

    Task<MergedPhases> IMinerHost.Contribute(int height, string miner, float coherence, byte[] phases) =>
        Task.FromResult(new MergedPhases(height, Contributors: 1, coherence, phases));

    Task IWriterFence.Confirm() => _store.Confirm(Epoch);

    void IWriterFence.NoteFailure() => _hasPoolFailed = true;

    private async Task Publish(TipChange change)
    {
        var tip = change.Blocks[^1];
        Story?.Tell(Process.Name, $"has the tip {tip.Height}, {tip.Hash}, by {tip.Block.Sealer}"
            + (Proposal.FindIn(tip.Transactions[0]) is { } carried ? $" +{carried.Amendment.Id}" : "")
            + string.Concat(tip.Transactions.Where(one => !one.IsCoinbase).Select(payment => $" +{payment.Id}")));
        Pool.Enqueue(change);
        await Process.Delay(Process.World.Between(0, 0.001));
        OnTip();
        Peers.Send(change);
    }

    private void Publish(FinalityNews news)
    {
        if (news.Votes is { } votes) Peers.Send(votes);
        if (news.Change is not var (before, after, _, _, sealingChanged)) return;
        if (news.Change.Adopted is { } proof)
            Story?.Tell(Process.Name, $"adopts {proof.Amendment.Id} in block {proof.Height}, {proof.Block}");
        if (after.Wait != before.Wait) Story?.Tell(Process.Name, after.Wait is { } wait ? $"waits: {wait.Cause}" : "waits no more");
        if (after.Final != before.Final) Story?.Tell(Process.Name, $"calls block {after.Final.Height}, {after.Final.Hash}, final");
        if (after.Final != before.Final || sealingChanged) OnTip();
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

    private async Task Tick()
    {
        Votes.Peers = Votes.State.Wait is null ? PeerContact.Trying : Peers.Contact;
        Votes.News = Peers.News;
        await Writer.Settle();
        await Votes.Evidence.Save();
    }

    private async Task FollowFile()
    {
        var file = _machine.File;
        var isNew = !ReferenceEquals(file, Parameters.FileDefinition);
        _refusal = isNew ? await DefinitionCheck.FindFault(_store, file, Parameters, CancellationToken.None) : null;
        if (!isNew || _refusal is not null) return;
        Story?.Tell(Process.Name, "follows its new file");
        Parameters.Redefine(file);
    }

    private async Task CheckPoolFence() => _hasPoolFailed = !await Try(async () =>
    {
        await _store.Confirm(Epoch);
        if (_hasPoolFailed) await Pool.CompareWithStore();
    });

    private async Task Look()
    {
        var (network, now, tip) = (Parameters.Definition!, Time.GetUtcNow(), Writer.Tip);
        var pace = await _pace.Judge(network, Writer.End, () => Task.FromResult(Pool.HasPayments), () => Task.FromResult(false));
        var report = new FinalityReport(network, Votes.State, new BlockId(tip.Height, tip.Hash), _key.Address)
        {
            Stop = Votes.Stop,
            Proofs = Parameters.Proofs,
        };
        (ConditionKind Kind, string? Text)[] all =
        [
            (ConditionKind.DefinitionRefused, _refusal),
            (ConditionKind.ClockDiffers, SealerClock.Describe(Votes.FindClockJump(Writer.Stored.Best.Timestamp))),
            (ConditionKind.TooFewSealers, _pace.LacksBlocks ? "A block has been due for too long" : null),
            (ConditionKind.FinalityStalled, _pace.LacksVotes ? report.DescribeStall(Votes.Turnout) : null),
            (ConditionKind.SealerKeyTwice, report.DescribeEvidence(Votes.Evidence.Recent)),
            (ConditionKind.SealerWaits, report.DescribeWait(now)),
            (ConditionKind.SealerNotVoting, report.DescribeSilent(Votes.Turnout)),
            (ConditionKind.FinalityContradicted, report.DescribeContradiction(now)),
            (ConditionKind.ParentNeeded, report.DescribeParent(Votes.Turnout, isStalled: pace.State == PaceState.Stalled)),
        ];
        var before = Complaints;
        Complaints = [.. all.Where(one => one.Text is not null).Select(one => new Complaint(one.Kind, one.Text!))];
        foreach (var added in Complaints.ExceptBy(before.Select(one => one.Kind), one => one.Kind))
            Story?.Tell(Process.Name, $"reports {added.Kind}: {added.Text}");
    }
}

/// <summary>A condition in the status of a node.</summary>
internal sealed record Complaint(ConditionKind Kind, string Text);

/// <summary>The other nodes, as a silo sees them.</summary>
internal interface ISiloPeers
{
    PeerContact Contact { get; }

    PeerNews News { get; }

    void Send(TipChange change);

    void Send(VoteNews news);

    void Send(TransactionNews news);
}
