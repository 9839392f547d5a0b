using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Peering;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Outbound;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;
using BloomCoin.Peering.Transactions;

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

    /// <summary>Sees every step of finality that a database has stored, with its definition and the state before it.</summary>
    public Action<Machine, NetworkDefinition, FinalityState, FinalityStep>? OnStep { get; set; }

    /// <summary>Sees every message from one node to another, and returns false to lose it without ending the connection.</summary>
    public Func<int, int, MessageType, bool>? OnMessage { get; set; }

    /// <summary>Sees every new tip of a node.</summary>
    public Action<Silo>? OnTip { get; set; }

    /// <summary>Sees every node that has stored a block of its own miner.</summary>
    public Action<Silo>? OnSealed { get; set; }

    public Guid NewConnectionId() => new(++_connections, 0, 0, new byte[8]);
}

/// <summary>A gateway without sockets. It hosts the node's own relays, and reports its peers to the node's own sync.</summary>
internal sealed class Gateway : IRelayHost
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly SiloAddress _address;
    private readonly Dictionary<Machine, Dialler> _diallers = [];
    private NetworkKeys _keys = new(null, 0);
    private bool _isReportDue, _hasMissedTip;

    public Gateway(Silo silo, int number)
    {
        (Silo, _address) = (silo, SiloAddress.New(IPAddress.Loopback, number, generation: 0));
        (Payments, PeerRates, Relay) = (new PaymentRelay(silo), MessageRates.Of(Network), new FinalityRelay(this));
        silo.Every(VoteRelay.Period, Relay.Votes.Refresh);
        silo.Every(Second, Beat);
        silo.Every(2 * Second, Report);
        silo.Begin(FollowDefinition);
    }

    public Silo Silo { get; }

    public FinalityRelay Relay { get; }

    public PaymentRelay Payments { get; }

    public List<Connection> Connections { get; } = [];

    public ChainParameters Network => Silo.Parameters;

    public MessageRates PeerRates { get; }

    public TimeProvider Time => Silo.Process.Time;

    public IEnumerable<RelayPeer> Peers => Connections.ToList();

    public SeenVotes Seen => field ??= new(Time);

    public int TipHeight => Silo.Writer.Tip.Height;

    public VoteScope? Finality { get; set; }

    public NetworkKeys Keys => NetworkKeys.FinalHeightOf(Network.Definition, TipHeight, Finality?.FinalHeight) is var height
        && height == _keys.FinalHeight && ReferenceEquals(_keys.Network, Network.Definition)
            ? _keys
            : _keys = new NetworkKeys(Network.Definition, height);

    private Machine Node => Silo.Machine;

    private World World => Silo.Process.World;

    private List<Dialler> Diallers =>
        Node.Dials.ConvertAll(peer => _diallers.GetValueOrDefault(peer) ?? (_diallers[peer] = new Dialler(this, peer)));

    public bool Drops() => World.Chance(Node.Links.DropRate);

    public void OnTip(TipChange change)
    {
        _hasMissedTip = Drops();
        if (_hasMissedTip) return;
        var tip = change.Blocks[^1].Hash;
        var hearing = Relay.Votes.Audience.FindHearing(change.Source);
        foreach (var peer in hearing.Cast<Connection>())
            Relay.Votes.Audience.Links.Postpone(peer, change.To, () => peer.AnnounceIfUnknown());
        var peers = Connections.Where(peer => peer.Id != change.Source && !hearing.Contains(peer))
            .Where(peer => peer.KnownBlocks.Add(tip) || change.IsByVotes).ToList();
        new BlockSpread(Math.Max(GossipStrategies.DefaultFanout, peers.Count(peer => peer.Links is not null)), World.Random).Send(
            [.. peers], peer => change is { Blocks: [var block], IsByVotes: false } && peer.Push(block.Block), peer => peer.Announce());
    }

    /// <summary>Reports the peers to the sync without waiting for the next heartbeat.</summary>
    public void ReportSoon()
    {
        if (!_isReportDue) Silo.Begin(Report);
        _isReportDue = true;
    }

    public void RefreshSoon() => Silo.Begin(Relay.Votes.Refresh);

    /// <remarks>Nobody forges a signature here, and verifying them would take most of the time.</remarks>
    bool IRelayHost.Verifies(Hash256 key, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature) => true;

    void IRelayHost.LogVotesUnavailable(Exception failure) => Silo.Note(failure);

    void IRelayHost.LogAmendmentsUnavailable(Exception failure) => Silo.Note(failure);

    Task<RelayView> IRelayHost.ReadView()
    {
        var view = Silo.Voting.GetView();
        return Task.FromResult(new RelayView(
            view.Scope, view.Greeting, view.IsTipFinal, view.NeedsBlock, view.NeedsProof, view.ProposalsVersion, view.BlockRequest));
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

    private Task Beat()
    {
        foreach (var peer in Connections.ToList()) peer.CheckDeadlines();
        foreach (var dialler in Diallers) dialler.DialIfDue();
        foreach (var peer in Connections.FindAll(_ => _hasMissedTip)) peer.Announce();
        foreach (var peer in Connections.FindAll(peer => peer.Links is not null)) peer.AnnounceIfUnknown();
        _hasMissedTip = false;
        Relay.Beat();
        Payments.SendDue();
        return Task.CompletedTask;
    }

    private Task Report()
    {
        _isReportDue = false;
        var sealers = Connections.Where(one => one.Role == KeyRole.Sealer && Time.GetElapsedTime(one.EstablishedAt) >= DuplicateKey.Overlap)
            .Select(one => (one.Key!.Value, one.Nonce));
        var leads = Connections.Where(one => one.Role != KeyRole.Stranger).DistinctBy(one => (one.Key, one.Nonce))
            .Select(one => new PeerLead(one.Key, one.Clock.CertainLead!.Value)).ToList();
        var missesPeers = Diallers.Exists(dialler => !dialler.IsConnected);
        Silo.Report(new GatewayPeers(_address, [.. Connections.Where(peer => !peer.IsIdle).Select(peer => peer.ToSyncPeer())])
        {
            IsDialling = Diallers.Exists(dialler => !dialler.Policy.WasTried),
            MissesPeers = missesPeers,
            HasConfiguredPeers = !missesPeers,
            Dialled = [.. Diallers.Select(dialler => dialler.Describe())],
            IsKeyShared = DuplicateKey.Find(sealers, Node.NodeKey, Silo.Nonce, Time.GetUtcNow()).Any(key => key.MustYield),
            IsClockAhead = ClockDifference.StopsSealer(
                leads, Network.Rules.MaxSecondsAhead * Second, SealerList.At(Network.Definition!, TipHeight + 1)),
            IsBlockRequested = Relay.Votes.Requests.IsBlockRequested,
        });
        return Task.CompletedTask;
    }

    private async Task FollowDefinition()
    {
        while (Silo.Process.IsAlive)
        {
            await Network.Redefined;
            Relay.OnRedefined();
            foreach (var dialler in Diallers) dialler.OnRedefined();
            ReportSoon();
        }
    }
}

/// <summary>Opens a link to one configured peer whenever the node's own <see cref="RedialPolicy"/> says so.</summary>
internal sealed class Dialler(Gateway gateway, Machine peer)
{
    private TimeSpan _due;
    private Connection? _held;

    public RedialPolicy Policy { get; } = new(gateway.Silo.Process.World.Random, gateway.Time);

    public bool IsConnected => _held?.IsOpen == true;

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

    public DialledPeer Describe() => new(peer.Address, IsConnected ? _held!.ToSyncPeer().Name : null);

    public void OnRedefined()
    {
        Policy.OnRedefined();
        _due = TimeSpan.Zero;
    }

    /// <remarks>Two nodes that dial each other share one link, which halves the cost of a mesh.</remarks>
    private Connection? FindConnection() => gateway.Connections.Find(connection => connection.Remote == peer && !connection.IsIdle);

    private void Pause(TimeSpan connected) => _due = World.Time.Elapsed + Policy.EndAttempt(connected);

    private void Dial()
    {
        var running = peer.Links.Silos.FindAll(silo => silo.Machine == peer && silo is { IsUp: true, Process.IsPaused: false });
        if (running.Count > 0 && peer.Links.Delay(gateway.Silo.Machine.Number, peer.Number, null) is not null)
            Connection.Open(gateway, World.Pick(World.Pick(running).Gateways));
    }
}

/// <summary>Connects the node's own announcing and requesting of transactions to a silo's mempool.</summary>
internal sealed class PaymentRelay
{
    private readonly Silo _silo;
    private Task _asking = Task.CompletedTask;

    public PaymentRelay(Silo silo)
    {
        var time = silo.Process.Time;
        (_silo, Requests) = (silo, new TransactionRequests(async txids => await silo.Pool.FindUnknown(txids), time));
        Spread = new TransactionSpread(MempoolMessage.MaxCount, new AnnouncementBudget(bandwidth: 0, time), time);
    }

    public TransactionSpread Spread { get; }

    public TransactionRequests Requests { get; }

    public RivalTransactions Rivals { get; } = new();

    public void OnNews(TransactionNews news)
    {
        if (news.Rivals is { } rivals) Rivals.Add(rivals.Split());
        Spread.Add(news.Txids, news.Source, news.Again, news.Pushable?.Split());
        Spread.Announce();
    }

    /// <summary>Sends the announcements and requests that are due.</summary>
    public void SendDue()
    {
        Requests.Expire();
        Spread.Announce();
        if (_asking.IsCompleted) _asking = _silo.Try(Requests.AskForNew);
    }
}
