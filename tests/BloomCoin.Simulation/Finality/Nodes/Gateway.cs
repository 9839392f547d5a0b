using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Outbound;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;
using BloomCoin.Peering.Relay.Blocks;
using BloomCoin.Peering.Transactions;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Simulation.Finality.Nodes;

/// <summary>The links between the nodes.</summary>
internal sealed class Links
{
    private int _connections;

    /// <summary>The silos that run, and some that have ended.</summary>
    public List<Silo> Silos { get; } = [];

    /// <summary>Returns how long a message from one node to another takes; null if the connection breaks. Only votes have a kind.</summary>
    public Func<int, int, VoteKind?, TimeSpan?> Delay { get; set; } = (_, _, _) => TimeSpan.Zero;

    /// <summary>The probability that a gateway loses a peer's message or a push of its silo, without anybody noticing.</summary>
    public double DropRate { get; set; }

    /// <summary>Whether a liar's phases, which are all equal, decide every merge.</summary>
    public bool HasFalsePhases { get; set; }

    /// <summary>Sees every vote that a node casts.</summary>
    public Action<Silo, VoteSet>? OnVote { get; set; }

    /// <summary>Sees every node that is about to store a vote of its own.</summary>
    public Action<Silo>? OnSigned { get; set; }

    /// <summary>Sees every step of finality that a database has stored, with its definition and the state before it.</summary>
    public Action<Machine, NetworkDefinition, FinalityState, FinalityStep>? OnStep { get; set; }

    /// <summary>Sees every message from one node to another, and returns false to lose it without ending the connection.</summary>
    public Func<int, int, MessageType, bool>? OnMessage { get; set; }

    /// <summary>Sees every new tip of a node.</summary>
    public Action<Silo>? OnTip { get; set; }

    /// <summary>Sees every node that has stored a block of its own miner.</summary>
    public Action<Silo>? OnSealed { get; set; }

    /// <summary>Sees every node that lowers the score of a peer for a late answer, and that peer.</summary>
    public Action<Machine, Machine>? OnPenalty { get; set; }

    /// <summary>Sees every warning and error in a node's log.</summary>
    public Action<string>? OnWarning { get; set; }

    /// <summary>The number of signatures that all gateways would have verified.</summary>
    public long SignatureChecks { get; set; }

    public Guid NewConnectionId() => new(++_connections, 0, 0, new byte[8]);
}

/// <summary>A gateway without sockets. It hosts the node's own relays, and reports its peers to the node's own sync.</summary>
internal sealed class Gateway : IRelayHost, IBlockHost, ITransactionHost
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly SiloAddress _address;
    private readonly Dictionary<Machine, Dialler> _diallers = [];
    private readonly Signal _changed = new();
    private NetworkKeys _keys = new(null, 0);

    public Gateway(Silo silo, int number)
    {
        (Silo, _address) = (silo, SiloAddress.New(IPAddress.Loopback, number, generation: 0));
        Tip.MoveTo(silo.Writer.Tip.Height, silo.Writer.Tip.Hash);
        (Log, PeerRates, Relay) = (new FailureLog(silo.Note), MessageRates.Of(Network), new FinalityRelay(this));
        Blocks = new BlockRelay(this, this, Relay.Votes.Audience, GossipStrategies.DefaultFanout);
        Payments = new TransactionRelay(this, this, bandwidth: 0);
        foreach (var loop in Payments.Run(CancellationToken.None)) silo.Begin(() => loop);
        silo.Every(VoteRelay.Period, Relay.Refresh);
        silo.Every(Second, Beat);
        silo.Begin(RunHeartbeat);
        silo.Begin(FollowDefinition);
    }

    public Silo Silo { get; }

    public FinalityRelay Relay { get; }

    public BlockRelay Blocks { get; }

    public TransactionRelay Payments { get; }

    /// <summary>The requests of the sync for blocks that have no answer yet.</summary>
    public List<BlockRequest> SyncRequests { get; } = [];

    public List<Connection> Connections { get; } = [];

    public ChainParameters Network => Silo.Parameters;

    public MessageRates PeerRates { get; }

    public TimeProvider Time => Silo.Process.Time;

    public IEnumerable<RelayPeer> Peers => Connections.ToList();

    public SeenVotes Seen => field ??= new(Time);

    public Random Random => World.Random;

    public ILogger Log { get; }

    public TipView Tip { get; } = new();

    public Task Redefined { get; private set; } = Task.CompletedTask;

    public VoteScope? Finality { get; set; }

    public NetworkKeys Keys => NetworkKeys.FinalHeightOf(Network.Definition, Tip.Height, Finality?.FinalHeight) is var height
        && height == _keys.FinalHeight && ReferenceEquals(_keys.Network, Network.Definition)
            ? _keys
            : _keys = new NetworkKeys(Network.Definition, height);

    IEnumerable<BlockPeer> IBlockHost.Peers => Connections.ConvertAll(peer => peer.Blocks);

    IEnumerable<BlockPeer> IBlockHost.KnownPeers =>
        Connections.FindAll(peer => peer.IsOutbound || peer.Key is not null).ConvertAll(peer => peer.Blocks);

    bool IBlockHost.IsNodeSlow => Silo.Conditions.IsNodeSlow;

    private Machine Node => Silo.Machine;

    private World World => Silo.Process.World;

    private List<Dialler> Diallers => [.. Node.Dials.Union(Node.Seeds).Select(DiallerOf)];

    public bool Drops() => World.Chance(Node.Links.DropRate);

    public void OnTip(TipNews news)
    {
        Blocks.OnTip(news);
        Payments.OnTip(news);
    }

    public HeaderRange ReadHeaders(int start, int count) =>
        new(start, Silo.Database.State.Best.Skip(start).Take(count).SelectMany(block => block.Header).ToArray());

    public void ReportSoon() => _changed.Set();

    public void RefreshSoon() => Silo.Begin(Relay.Refresh);

    /// <remarks>Nobody forges a signature here, and verifying them would take most of the time.</remarks>
    bool IRelayHost.Verifies(Hash256 key, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature)
    {
        Node.Links.SignatureChecks++;
        return true;
    }

    Task<FinalityView> IRelayHost.ReadView() => Task.FromResult(Silo.Voting.GetView());

    Task<Hash256?> IRelayHost.ReadIdSeed() => Task.FromResult(Silo.Votes.Id.Current?.Seed);

    Vote IRelayHost.ProveNodeId(Hash256 seed, Hash256 challenge, uint finalHeight)
    {
        using var key = PrivateKey.FromSeed(seed.ToArray());
        return key.ProveNodeId(Network.GenesisHash, challenge, finalHeight);
    }

    Task<Proposal[]> IRelayHost.ReadProposals() => Task.FromResult(Silo.Amending?.GetView().Open ?? []);

    /// <remarks>A liar's own lies do not bind it when they come back.</remarks>
    async Task<bool> IRelayHost.AddVotes(VoteSet votes, Guid source)
    {
        var countsAll = !Node.IsLiar || SealerList.At(Network.Definition!, votes.Ballot.Height)?.IsQuorum(votes.Keys) == true;
        return votes.Filter(vote => countsAll || vote.Key != Node.Key.Address) is { } some && await Silo.Voting.AddVotes(some, source);
    }

    Task IRelayHost.AddApprovals(Proposal proposal, Guid source) => Silo.Amending!.AddApprovals(proposal, source);

    Task IRelayHost.AddBlockRequest(byte[] request) => Silo.Voting.AddBlockRequest(request);

    Task IRelayHost.AddProof(AmendmentProof proof) => Silo.Amending!.AddProof(proof);

    Task<bool> IRelayHost.IsFinal(int height, Hash256 block) => Silo.Voting.IsFinal(height, block);

    Task<VoteSet?> IRelayHost.FindCommits(int height) => Task.FromResult(Silo.Database.State.FindCommits(height));

    Task<int?> IRelayHost.FindMissing(int from) => Silo.Voting.FindMissing(from);

    BlockPeer? IBlockHost.Find(Guid connection) => Connections.Find(peer => peer.Id == connection)?.Blocks;

    bool IBlockHost.IsRequestedBySync(Hash256 block) => SyncRequests.Exists(request => Hash256.Split(request.Hashes).Contains(block));

    void IBlockHost.ReportCaughtUp(BlockPeer peer) => ReportSoon();

    Task<AppendReport> IBlockHost.Offer(BlockBatch block, Hash256 hash, BlockPeer source) => Silo.Writer.Offer(block, source.Link.Id);

    Task<ChainTip> IBlockHost.ReadTip() => Task.FromResult(Silo.Writer.Tip);

    Task<HeaderRange> IBlockHost.ReadHeader(int height) => Task.FromResult(ReadHeaders(height, 1));

    Task<int> IBlockHost.ReportToSync(IEnumerable<SyncPeer> peers)
    {
        var sealers = Connections.Where(one => one.Role == KeyRole.Sealer && Time.GetElapsedTime(one.EstablishedAt) >= DuplicateKey.Overlap)
            .Select(one => (one.Key!.Value, one.Nonce));
        var leads = Connections.Where(one => one.Role != KeyRole.Stranger).DistinctBy(one => (one.Key, one.Nonce))
            .Select(one => new PeerLead(one.Key, one.Clock.CertainLead!.Value)).ToList();
        var reach = new PeerReach(
            Node.Dials.ConvertAll(peer => DiallerOf(peer).Target), Node.Seeds.ConvertAll(peer => DiallerOf(peer).Target));
        Silo.Report(reach.AddTo(new GatewayPeers(_address, [.. peers])
        {
            IsKeyShared = DuplicateKey.Find(sealers, Node.NodeKey, Silo.Nonce, Time.GetUtcNow()).Any(key => key.MustYield),
            IsClockAhead = ClockDifference.StopsSealer(
                leads, Network.Rules.MaxSecondsAhead * Second, SealerList.At(Network.Definition!, Tip.Height + 1)),
            IsBlockRequested = Relay.Votes.Requests.IsBlockRequested,
        }));
        return Task.FromResult(Tip.Height);
    }

    Task<SubmitReport> ITransactionHost.Submit(TransactionBatch transactions, Guid source) => Silo.Pool.Submit(transactions, source);

    Task<byte[]> ITransactionHost.FindUnknown(byte[] txids) => Silo.Pool.FindUnknown(txids);

    Task<byte[]> ITransactionHost.GetInventory(int count) => Silo.Pool.GetInventory(count);

    private Dialler DiallerOf(Machine peer) => _diallers.GetValueOrDefault(peer) ?? (_diallers[peer] = new Dialler(this, peer));

    private Task Beat()
    {
        foreach (var peer in Connections.ToList()) peer.CheckDeadlines();
        foreach (var dialler in Diallers) dialler.DialIfDue();
        Blocks.Beat();
        Relay.Beat();
        Payments.Beat();
        return Task.CompletedTask;
    }

    private async Task RunHeartbeat()
    {
        while (Silo.Process.IsAlive)
        {
            await Silo.Try(Blocks.Heartbeat.Report);
            await _changed.Wait(SyncHeartbeat.Period, Time, CancellationToken.None);
        }
    }

    private async Task FollowDefinition()
    {
        while (Silo.Process.IsAlive)
        {
            await (Redefined = AwaitDefinition());
            Relay.OnRedefined();
            foreach (var dialler in Diallers) dialler.OnRedefined();
            ReportSoon();
        }

        // A wait with a timeout for the network's own task would continue on the thread pool.
        async Task AwaitDefinition() => await Network.Redefined;
    }
}

/// <summary>Opens a link to one configured peer or seed whenever the node's own <see cref="RedialPolicy"/> says so.</summary>
internal sealed class Dialler(Gateway gateway, Machine peer)
{
    private TimeSpan _due;
    private Connection? _held;

    public RedialPolicy Policy { get; } = new(gateway.Silo.Process.World.Random, gateway.Time);

    public bool IsConnected => _held?.IsOpen == true;

    public DialTarget Target => IsConnected
        ? new(peer.Address, _held!.Id, Policy.WasTried) { Node = _held.Identity }
        : new(peer.Address, null, Policy.WasTried) { HasFailed = true };

    private World World => gateway.Silo.Process.World;

    private bool IsListening => peer.Running is not null && peer.Links.Delay(gateway.Silo.Machine.Number, peer.Number, null) is not null;

    public void DialIfDue()
    {
        if (IsConnected) return;
        if (_held is not null) Pause(gateway.Time.GetElapsedTime(_held.EstablishedAt));
        var isDue = World.Time.Elapsed >= _due;
        if (isDue && FindConnection() is null) Dial();
        _held = FindConnection();
        if (_held is not null) Policy.NoteReached();
        else if (isDue && !IsListening) _due = World.Time.Elapsed + Policy.EndUnansweredAttempt();
        else if (isDue) Pause(connected: TimeSpan.Zero);
    }

    public void OnRedefined()
    {
        Policy.OnRedefined();
        _due = TimeSpan.Zero;
    }

    /// <remarks>Two nodes that dial each other share one link, which halves the cost of a mesh.</remarks>
    private Connection? FindConnection() => gateway.Connections.Find(connection => connection.Remote == peer && connection.HasNode);

    private void Pause(TimeSpan connected) => _due = World.Time.Elapsed + Policy.EndAttempt(connected);

    private void Dial()
    {
        var running = peer.Links.Silos.FindAll(silo => silo.Machine == peer && silo is { IsUp: true, Process.IsPaused: false });
        if (running.Count > 0 && peer.Links.Delay(gateway.Silo.Machine.Number, peer.Number, null) is not null)
            Connection.Open(gateway, World.Pick(World.Pick(running).Gateways));
    }
}
