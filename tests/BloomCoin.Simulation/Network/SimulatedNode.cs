using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Simulation.Network;

/// <summary>
/// A node that relays blocks like a gateway: it pushes a new block to a few peers and announces it to the others, which request it. It can also mine, and
/// then shares phases.
/// </summary>
internal sealed class SimulatedNode : IDisposable
{
    /// <summary>The time after which a peer that has not answered is disconnected (spec/wire-protocol 6.2).</summary>
    private static readonly TimeSpan MessageTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The time between two forged transactions to the same peer.</summary>
    private static readonly TimeSpan ForgeEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>The lengths of the messages, and of a packet.</summary>
    private const int Announcement = FrameHeader.Size + 98, BlockRequest = FrameHeader.Size + 34, Packet = 1460;

    private readonly NetworkContext _network;
    private readonly BlockSpread _spread;
    private readonly BlockSources<PeerLink> _sources;
    private NodePhases? _phases;

    /// <summary>The last block that has arrived.</summary>
    private ChainTip _arrived;

    private TimeSpan _uploadEnds;
    private bool _isRunning = true;

    /// <param name="number">The number of the node in its network, from 0.</param>
    /// <param name="address">The address at which other nodes find it.</param>
    /// <param name="region">Where it is.</param>
    /// <param name="network">The network.</param>
    public SimulatedNode(int number, NetworkAddress address, Region region, NetworkContext network)
    {
        (Number, Address, Region, _network) = (number, address, region, network);
        Nonce = (ulong)network.Random.NextInt64();
        Tip = _arrived = network.Genesis.Tip;
        _sources = new BlockSources<PeerLink>(link => link.IsTrusted, network.Random);
        _spread = new BlockSpread(network.Settings.Fanout, network.Random);
        Bandwidth = new BandwidthPacer(Math.Min(network.Settings.BandwidthLimit, (long)region.Upload), network.Time);   // connections share a slow line in the same way
        Reputation = new NodeReputation(network.Time);
        Transactions = new NodeTransactions(network, () => Attack == Attack.Withholding);
    }

    public int Number { get; }

    public NetworkAddress Address { get; }

    /// <summary>The nonce in its VERSION.</summary>
    public ulong Nonce { get; }

    public Region Region { get; }

    public List<PeerLink> Links { get; } = [];

    public BandwidthPacer Bandwidth { get; }

    public NodePhases Phases => _phases ??= new NodePhases(this, _network);

    /// <summary>The scores and bans of its peers.</summary>
    public NodeReputation Reputation { get; }

    public NodeTransactions Transactions { get; }

    /// <summary>Connects the node to further peers if it has too few.</summary>
    public Action Dial { get; set; } = () => { };

    /// <summary>What the node does to harm others.</summary>
    public Attack Attack { get; set; }

    /// <summary>The miner; null if the node does not mine.</summary>
    public NodeMiner? Miner { get; private set; }

    /// <summary>The end of the best chain that the node knows.</summary>
    public ChainTip Tip { get; private set; }

    /// <summary>When the last block was accepted.</summary>
    public TimeSpan AcceptedAt { get; private set; }

    /// <summary>The peers that this node has disconnected, and how long they were connected.</summary>
    public List<(SimulatedNode Peer, TimeSpan Lasted)> Disconnections { get; } = [];

    /// <summary>How often this node was sent a block, over all blocks.</summary>
    public int TimesSent { get; private set; }

    /// <summary>Starts a miner within the next second, so that the miners do not act in step.</summary>
    public void Mine(PrivateKey key)
    {
        Miner = new NodeMiner(this, _network, key);
        Transactions.OnAccepted = Miner.Wake;
        _network.Time.Schedule(_network.Random.NextDouble() * TimeSpan.FromSeconds(1), Miner.Start);
    }

    /// <summary>Cuts the node off from its peers and stops its miner, as if its process had ended.</summary>
    public void Stop()
    {
        _isRunning = false;
        foreach (var link in Links) link.SetOpen(false);
        Miner?.Stop();
    }

    /// <summary>Connects the node again to the peers that it had, and starts its miner.</summary>
    public void Restart()
    {
        _isRunning = true;
        foreach (var link in Links.Where(link => link.To._isRunning)) link.SetOpen(true);
        Miner?.Start();
    }

    /// <summary>Accepts a block and relays it.</summary>
    /// <param name="block">The block.</param>
    /// <param name="source">The connection that brought it; null if this node mined it.</param>
    /// <returns>False if the node has a better chain.</returns>
    public bool Accept(ChainTip block, PeerLink? source)
    {
        if (!IsBetter(block, Tip)) return false;
        Miner?.OnTip(Tip, block);
        (Tip, AcceptedAt) = (block, _network.Time.Elapsed);
        _phases?.OnTip(block.Height);
        _spread.Send(
            [.. Links.Where(link => link != source && link.IsOpen && link.Blocks.Add(block.Hash))],
            link =>
            {
                if (Attack == Attack.Withholding || !link.Limits.TryTake(MessageType.Block)) return false;
                SendBlock(block, link);
                return true;
            },
            link => Announce(block, link));
        return true;
    }

    /// <summary>Begins a connection: announces the end of the chain, requests the peer's transactions, and harms it if the node is hostile.</summary>
    public void Greet(PeerLink link)
    {
        link.Blocks.Add(Tip.Hash);
        Announce(Tip, link);
        link.Send(FrameHeader.Size, () => link.To.Transactions.OnInventoryRequested(link.Back));
        Harm(link);
    }

    /// <summary>Harms a peer as long as it is connected.</summary>
    public void Harm(PeerLink link)
    {
        if (!link.IsOpen) return;
        switch (Attack)
        {
            case Attack.Flooding:
                link.Back.Download();
                break;
            case Attack.Forging:
                link.Send(_network.Random.Next(int.MinValue, 0));
                _network.Time.Schedule(ForgeEvery, () => Harm(link));
                break;
            case Attack.Lying:
                Phases.Lie();
                break;
        }
    }

    /// <summary>Returns the time until the last of these bytes has left. Packets of other connections delay a long message, but not a single packet.</summary>
    public TimeSpan Upload(int bytes)
    {
        var takes = TimeSpan.FromSeconds(bytes / Region.Upload);
        if (bytes <= Packet) return takes;
        _uploadEnds = (_uploadEnds > _network.Time.Elapsed ? _uploadEnds : _network.Time.Elapsed) + takes;
        return _uploadEnds - _network.Time.Elapsed;
    }

    /// <summary>Records how long a peer was connected that this node has disconnected.</summary>
    public void OnDisconnected(PeerLink link) => Disconnections.Add((link.To, _network.Time.Elapsed - link.Since));

    public void Dispose()
    {
        Miner?.Dispose();
        Bandwidth.Dispose();
    }

    private static void Announce(ChainTip block, PeerLink link) => link.Send(Announcement, () => link.To.OnAnnounced(block, link.Back));

    private static bool TryAsk(ChainTip block, PeerLink source)
    {
        if (!source.IsOpen || source.Unanswered.Count >= BlockSources<PeerLink>.MaxUnanswered) return false;
        source.Unanswered.Add(block.Hash);
        source.Send(BlockRequest, () => source.To.SendBlock(block, source.Back));
        return true;
    }

    private bool IsBetter(ChainTip block, ChainTip than) => _network.Rules.IsBetter(block, than);

    private void SendBlock(ChainTip block, PeerLink link)
    {
        if (Attack == Attack.Withholding) return;
        link.To.TimesSent++;
        link.Send(FrameHeader.Size + _network.Settings.BlockLength, () => link.To.OnBlock(block, link.Back));
    }

    private void OnBlock(ChainTip block, PeerLink source)
    {
        source.Blocks.Add(block.Hash);
        source.Unanswered.Remove(block.Hash);
        if (!IsBetter(block, _arrived)) return;
        _arrived = block;
        _network.Time.Schedule(NetworkContext.Validation, () =>
        {
            if (Accept(block, source)) source.Note(PeerEvent.ValidBlock);
        });
    }

    /// <summary>Requests an announced block at once, unless another peer was asked for it.</summary>
    private void OnAnnounced(ChainTip block, PeerLink source)
    {
        source.Blocks.Add(block.Hash);
        if (Attack == Attack.Withholding) Accept(block, source);
        else if (IsBetter(block, _arrived) && _sources.Add(block.Hash, source)) Request(block, source);
    }

    /// <summary>Requests a block from one announcer after the other until it has arrived.</summary>
    private void Request(ChainTip block, PeerLink source)
    {
        var asked = source;
        while (asked is not null && !TryAsk(block, asked)) asked = _sources.Next(block.Hash);
        _network.Time.Schedule(BlockSources<PeerLink>.StartTimeout, () =>
        {
            var isLate = asked?.Unanswered.Contains(block.Hash) == true;
            if (isLate) Await(block, asked!);
            if (isLate && asked!.Back.IsArriving) _network.Time.Schedule(BlockSources<PeerLink>.Allowed, AskNext);   // a long block
            else AskNext();
        });

        void AskNext()
        {
            if (!IsBetter(block, _arrived)) _sources.Remove(block.Hash);
            else if (_sources.Next(block.Hash) is { } next) Request(block, next);
            else if (Links.FindAll(link => !IsBetter(block, link.To.Tip)) is { Count: > 0 } holders)
                OnAnnounced(block, holders[_network.Random.Next(holders.Count)]);   // the sync asks any peer with a chain of this height
        }
    }

    /// <summary>Lowers the score of a peer that does not deliver a block in time, and disconnects it in the end.</summary>
    private void Await(ChainTip block, PeerLink source)
    {
        After(BlockSources<PeerLink>.Allowed, () => source.Note(PeerEvent.SlowResponse));
        After(MessageTimeout, source.Disconnect);

        void After(TimeSpan allowed, Action act) => _network.Time.Schedule(allowed - BlockSources<PeerLink>.StartTimeout, () =>
        {
            if (source.Unanswered.Contains(block.Hash)) act();
        });
    }
}

/// <summary>The scores and bans that a node gives to the addresses of its peers (spec/wire-protocol 7).</summary>
/// <param name="time">The clock.</param>
internal sealed class NodeReputation(TimeProvider time)
{
    private readonly Dictionary<NetworkAddress, ReputationScore> _scores = [];

    /// <summary>Bans last 24 h, which is longer than any attack here.</summary>
    private readonly HashSet<NetworkAddress> _banned = [];

    public bool IsBanned(NetworkAddress address) => _banned.Contains(address);

    /// <summary>Returns the weight of an address when the node chooses outbound peers: its score, or 0 if it is banned.</summary>
    public double WeightOf(NetworkAddress address) =>
        IsBanned(address) ? 0 : _scores.TryGetValue(address, out var score) ? score.ValueAt(time.GetUtcNow()) : ReputationScore.Neutral;

    /// <summary>Counts an event, and returns whether it leads to a ban.</summary>
    public bool Note(NetworkAddress address, PeerEvent what)
    {
        var now = time.GetUtcNow();
        var score = _scores.GetValueOrDefault(address, ReputationScore.New(now)).After(ScoreChanges.Of(what), now);
        _scores[address] = score;
        return ReputationScore.IsTooLow(score.Value) && _banned.Add(address);
    }
}
