using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Replica;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;
using BloomCoin.Phases.Kuramoto;
using BloomCoin.Testing;
using BloomCoin.Testing.Peers;
using Microsoft.Extensions.Logging.Abstractions;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>
/// The replica of one node without its timers, on SQLite and a simulated clock. Keys are letters in ascending order, and the node has
/// the key a. The test plays all other sealers.
/// </summary>
internal sealed class VotingScene : IReplicaHost, IAsyncDisposable
{
    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-votes-");
    private readonly PrivateKey[] _keys = [.. "abcdefg".Select(_ => PrivateKey.Generate()).OrderBy(key => key.Address)];
    private readonly Dictionary<Hash256, SealedBlocks.ChainEnd> _ends = [];
    private readonly List<ChainStorage> _opened = [];
    private readonly IChainStore _chain = DispatchProxy.Create<IChainStore, ReplaceableStore>();
    private readonly ICoinStore _coins = DispatchProxy.Create<ICoinStore, ReplaceableStore>();
    private readonly IVoteStore _votes = DispatchProxy.Create<IVoteStore, FailingVotes>();
    private ChainReplica? _replica;
    private string _directory = "";

    private VotingScene(string sealers, int? quorum)
    {
        var genesisTime = (uint)Time.GetUtcNow().ToUnixTimeSeconds();
        Network = ChainParameters.Sealed(new NetworkDefinition("own", genesisTime, 5, Keys(sealers), [], []) { Quorum = quorum });
        _ends[Genesis.Hash] = new(Genesis.Hash, 0, genesisTime, Genesis.Header.Difficulty);
    }

    public JumpingTime Time { get; } = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    public ChainParameters Network { get; private set; }

    public Block Genesis => Network.Genesis;

    /// <summary>That of the newest activation.</summary>
    public Voting Voting => _replica?.Voting!;

    public Amending Amending => _replica!.Amending!;

    public SiloConditions Conditions { get; private set; } = null!;

    public HeldCores Cores { get; } = new();

    public ChainWriter Writer => Voting.Writer;

    public ChainVotes Votes => Voting.Votes;

    public ChainStorage Storage => _opened[^1];

    public FailingVotes Faults => (FailingVotes)_votes;

    public FinalityState State => Votes.State;

    /// <summary>What the sync tells a <see cref="PeerSurvey"/>.</summary>
    public SyncStatus Sync { get; set; } = new(false, null, 0, 0, 1);

    public bool HasAddresses { get; set; }

    /// <summary>Whether the next activation finds the file that lets a founder begin the chain.</summary>
    public bool MayBeginChain { get; set; } = true;

    /// <summary>Returns the node's key as the next activation gets it.</summary>
    public Func<PrivateKey, PrivateKey> OpenKey { get; set; } = key => key;

    /// <summary>What the node has given to its gateways.</summary>
    public List<VoteNews> Sent { get; } = [];

    /// <summary>The blocks for which the node has asked the other sealers.</summary>
    public List<Hash256> Fetched { get; } = [];

    public List<TipChange> Tips { get; } = [];

    public List<FinalityChange> FinalityChanges { get; } = [];

    /// <summary>The ballots of the own votes that have left the node, in their order.</summary>
    public IEnumerable<(VoteKind Kind, Hash256 Block)> OwnVotes => Sent.Where(news => news.Source is null).SelectMany(news => news.Votes)
        .Where(votes => votes.Votes.Count == 1).Select(votes => (votes.Ballot.Kind, votes.Ballot.Block));

    /// <summary>Starts a node that has tried its peers, and knows of no others.</summary>
    public static async Task<VotingScene> Start(string sealers = "abc", int? quorum = 2)
    {
        var scene = new VotingScene(sealers, quorum);
        await scene.Empty();
        await scene.Meet(PeerContact.Complete);
        scene.Time.Advance(TimeSpan.FromMinutes(1));
        return scene;
    }

    public Hash256[] Keys(string letters) => [.. letters.Select(letter => _keys[letter - 'a'].Address)];

    public string Name(char key) => Stall.Short(_keys[key - 'a'].Address);

    /// <summary>Seals a block every second, without giving them to the node.</summary>
    public Block[] Make(Block parent, string sealers)
    {
        var blocks = new List<Block>();
        foreach (var sealer in sealers)
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            var end = _ends[(blocks.LastOrDefault() ?? parent).Hash];
            blocks.Add(SealedBlocks.Next(Network, end, _keys[sealer - 'a'], Time.GetUtcNow().ToUnixTimeSeconds()));
            _ends[blocks[^1].Hash] = end.After(blocks[^1]);
        }

        return [.. blocks];
    }

    /// <summary>Seals blocks, and stores them as one batch from a peer.</summary>
    public async Task<Block[]> Add(Block parent, string sealers)
    {
        var blocks = Make(parent, sealers);
        Assert.Null((await Append(blocks)).Refusal);
        return blocks;
    }

    /// <summary>Seals a block that claims nothing, without giving it to the node.</summary>
    public Block MakeBare(Block parent, char sealer, Proposal? carried = null)
    {
        Time.Advance(TimeSpan.FromSeconds(1));
        var block = SealedBlocks.Bare(Network, _ends[parent.Hash], _keys[sealer - 'a'], Time.GetUtcNow().ToUnixTimeSeconds(), carried);
        _ends[block.Hash] = _ends[parent.Hash].After(block);
        return block;
    }

    /// <summary>Seals different blocks on one parent, the highest hash first, without giving them to the node.</summary>
    public Block[] MakeTwins(Block parent, char sealer, int count)
    {
        var first = MakeBare(parent, sealer);
        var twins = Enumerable.Range(0, count)
            .Select(nonce => Block.Create(first.Header with { Nonce = (uint)nonce }, first.Certificate, [.. first.Transactions]))
            .Select(twin => _keys[sealer - 'a'].Seal(twin, Network.GenesisHash)).OrderByDescending(twin => twin.Hash).ToArray();
        foreach (var twin in twins) _ends[twin.Hash] = _ends[parent.Hash].After(twin);
        return twins;
    }

    /// <summary>Returns an amendment that ends in an hour, with approvals.</summary>
    public Proposal Propose(NetworkChange change, string keys)
    {
        var end = (uint)Time.GetUtcNow().AddHours(1).ToUnixTimeSeconds();
        var amendment = new Amendment(Network.GenesisHash, AmendmentRules.FindList(Network.Definition)!.Hash, end, change);
        return new Proposal(amendment, keys.Select(key => _keys[key - 'a'].Approve(amendment)));
    }

    /// <summary>Starts another process on the same database, which knows only the file.</summary>
    public Task Reboot()
    {
        Network = ChainParameters.Sealed(Network.FileDefinition!);
        return Restart();
    }

    public Task<AppendReport> Append(params Block[] blocks) => Writer.Append(TestBranch.BatchOf(blocks));

    /// <summary>Gives the node a block that a peer has pushed.</summary>
    public Task<AppendReport> Offer(Block block) => Writer.Offer(TestBranch.BatchOf([block]), Guid.NewGuid());

    /// <summary>Stores a block of the node's own miner.</summary>
    public Task<AppendReport> Seal(Block block) => Writer.Append(TestBranch.BatchOf([block]) with { IsSealedHere = true });

    public VoteSet Sign(VoteKind kind, Block block, string keys)
    {
        var height = _ends[block.Hash].Height;
        var ballot = new Ballot(kind, height, block.Hash, SealerList.At(Network.Definition!, height)!.Hash);
        return new VoteSet(ballot, keys.Select(key => _keys[key - 'a'].Vote(ballot, Network.GenesisHash)));
    }

    public Task<bool> Prepare(Block block, string keys) => Voting.AddVotes(Sign(VoteKind.Prepare, block, keys), Guid.NewGuid());

    public Task<bool> Commit(Block block, string keys) => Voting.AddVotes(Sign(VoteKind.Commit, block, keys), Guid.NewGuid());

    public Task Meet(PeerContact peers, PeerNews? news = null) => Voting.ReportPeers((news ?? PeerNews.None) with
    {
        Contact = peers,
        AskedUnder = (Network.Definition, State.Wait),
        HasTriedLongEnough = true,
        HasHeardRunningNodes = true,
    });

    /// <summary>Reports that the node has the chains of the nodes with some keys, and of no others.</summary>
    public Task MeetSealers(string letters) =>
        Meet(PeerContact.Complete, new PeerNews { Nodes = Connected.Named([.. Keys(letters).Select(key => $"{key}")]) });

    public Task Redefine(params SealerChange[] changes)
    {
        Network.Redefine(Network.Definition! with { Changes = changes });
        return Writer.Settle();
    }

    /// <summary>Starts another activation on the same database, and returns the one before it.</summary>
    /// <param name="key">Its key; null for none.</param>
    /// <param name="triesNodes">Whether the time passes in which a start tries the known nodes.</param>
    public async Task<Voting> Restart(char? key = 'a', bool triesNodes = true)
    {
        var (before, own) = (Voting, key is { } letter ? OpenKey(_keys[letter - 'a']) : null);
        Conditions = new SiloConditions(Time);
        var miner = new MinerSettings(own, KuramotoProfile.Standard, 0, TimeSpan.FromSeconds(1)) { ConsumeFirstStart = ConsumeFirstStart };
        var (log, metrics) = (NullLogger<ChainWatch>.Instance, new ChainMetrics(new TestMeters(), Time));
        var setup = new ReplicaSetup(_chain, _coins, _votes, Network, Time, new VerifiedTransactions(), metrics, Conditions, log, miner);
        _replica = new ChainReplica(setup with { Cores = Cores }, this, log);
        await _replica.Start(CancellationToken.None);
        await Writer.Settle();
        if (triesNodes) await Meet(PeerContact.Trying);
        return before;
    }

    /// <summary>Starts the node on a new database.</summary>
    public async Task Empty()
    {
        await Open(NewDirectory());
        await Restart();
    }

    /// <summary>Makes a backup as <c>bloom backup</c> does, and restores it into another folder, which it returns.</summary>
    public async Task<string> BackUp()
    {
        var directory = NewDirectory();
        await using var backup = SqliteBackup.Copy(_directory).Database;
        await SqliteBackup.Restore(directory, backup.CopyToAsync);
        return directory;
    }

    /// <summary>Copies the files of the database, as a standby has them that lags from now on.</summary>
    public string Replicate()
    {
        var directory = NewDirectory();
        foreach (var file in Directory.GetFiles(_directory, "*.db*")) File.Copy(file, Path.Combine(directory, Path.GetFileName(file)));
        return directory;
    }

    /// <summary>Replaces the database under the running node.</summary>
    public async Task Open(string directory)
    {
        _opened.Add(await ChainStorage.OpenSqlite(_directory = directory));
        (((ReplaceableStore)_chain).Target, ((ReplaceableStore)_coins).Target, Faults.Target) =
            (Storage.Chain, Storage.Coins, Storage.Votes);
    }

    /// <summary>Returns how often the store of the blocks is called during some work.</summary>
    public async Task<int> CountChainCalls(Func<Task> work)
    {
        var counted = new FailingStore();
        ((ReplaceableStore)_chain).Target = counted.Around(Storage.Chain);
        await work();
        ((ReplaceableStore)_chain).Target = Storage.Chain;
        return counted.Calls.Count;
    }

    /// <summary>Returns the text of a condition now; null if it does not hold.</summary>
    public async Task<string?> Read(ConditionKind kind)
    {
        await _replica!.ReportConditions();
        return Conditions.Active.FirstOrDefault(condition => condition.Kind == kind)?.Text;
    }

    public async Task<string?> ReadAfterStall()
    {
        await Read(ConditionKind.ParentNeeded);
        Time.Advance(TimeSpan.FromMinutes(1));
        await Read(ConditionKind.ParentNeeded);
        return await Read(ConditionKind.ParentNeeded);
    }

    public async ValueTask DisposeAsync()
    {
        // The clock may have started a step of a round, whose reads would create SQLite's log files while the folder is deleted.
        // This call waits for that step. It fails if the test has broken the store.
        if (_replica is not null) await Writer.Settle().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _replica?.Dispose();
        foreach (var storage in _opened) await storage.DisposeAsync();
        foreach (var key in _keys) key.Dispose();
        _folder.Delete(recursive: true);
    }

    Task IReplicaHost.PublishTip(TipChange change)
    {
        Tips.Add(change);
        return Task.CompletedTask;
    }

    void IReplicaHost.PublishFinality(FinalityChange change) => FinalityChanges.Add(change);

    void IReplicaHost.SendVotes(VoteNews news) => Sent.Add(news);

    void IReplicaHost.SendApprovals(Proposal proposal, Guid? source) { }

    void IReplicaHost.Fetch(BlockId block) { }

    void IReplicaHost.FetchFromSealers(Hash256 block) => Fetched.Add(block);

    void IReplicaHost.ExaminePeers() { }

    void IReplicaHost.RequestReports() { }

    void IReplicaHost.Repeat(TimeSpan delay, Func<CancellationToken, Task<TimeSpan>> call) { }

    void IReplicaHost.End(SupersededException reason) => throw reason;

    Task<SyncStatus> IReplicaHost.ReadSync() => Task.FromResult(Sync);

    Task<bool> IReplicaHost.HasAddresses() => Task.FromResult(HasAddresses);

    Task<bool> IReplicaHost.HasPayments() => Task.FromResult(false);

    private bool ConsumeFirstStart()
    {
        (var mayBegin, MayBeginChain) = (MayBeginChain, false);
        return mayBegin;
    }

    private string NewDirectory() => _folder.CreateSubdirectory(Path.GetRandomFileName()).FullName;
}

/// <summary>A store of votes whose steps fail on request, before or after their commit.</summary>
public class FailingVotes : ReplaceableStore
{
    public bool IsBroken { get; set; }

    public bool LosesAnswers { get; set; }

    /// <summary>Runs before each step is saved.</summary>
    public Action? BeforeSave { get; set; }

    /// <summary>The number of the one call that fails, counted from now; 0 or less for none.</summary>
    public int FailingCall { get; set; }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (--FailingCall == 0) throw new ChainStoreException("the database went away", isTransient: true, null);
        if (targetMethod!.Name != nameof(IVoteStore.Save)) return base.Invoke(targetMethod, args);
        BeforeSave?.Invoke();
        return IsBroken || LosesAnswers ? Fail(targetMethod, args) : base.Invoke(targetMethod, args);
    }

    private async Task<int?> Fail(MethodInfo save, object?[]? args)
    {
        if (LosesAnswers) await (Task)base.Invoke(save, args)!;
        throw new ChainStoreException("the database went away", isTransient: true, null);
    }
}
