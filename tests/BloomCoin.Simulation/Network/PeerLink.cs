using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Simulation.Network;

/// <summary>One direction of a connection between two nodes, with what the sender knows about the receiver.</summary>
/// <param name="from">The sender.</param>
/// <param name="to">The receiver.</param>
/// <param name="latency">The time that a packet takes.</param>
/// <param name="network">The network of both.</param>
internal sealed class PeerLink(SimulatedNode from, SimulatedNode to, TimeSpan latency, NetworkContext network)
    : TransactionLink(new SendLimits(network.Rates, network.Time), network.Time), IGossipPeer
{
    /// <summary>The time after which a node dials another peer for one that it has lost.</summary>
    private static readonly TimeSpan UntilDial = TimeSpan.FromSeconds(1);

    private readonly Queue<Frame> _frames = new();
    private BandwidthTurn? _turn;
    private PhaseExchange? _exchange;
    private MessageLimit?[]? _limits;
    private int _left, _underWay;
    private bool _isOpen = true, _isDownload;

    public SimulatedNode From => from;

    public SimulatedNode To => to;

    public TimeSpan Latency => latency;

    /// <summary>The other direction.</summary>
    public PeerLink Back { get; private set; } = null!;

    /// <summary>Identifies the connection among those of the sender.</summary>
    public override Guid Connection { get; } = new(to.Number, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    /// <summary>Whether messages arrive. A message that is under way when the connection is cut is lost.</summary>
    public override bool IsOpen => _isOpen;

    /// <summary>Whether a message has begun to arrive.</summary>
    public bool IsArriving => _underWay > 0 || (_frames.TryPeek(out var frame) && _left < frame.Bytes);

    /// <summary>Whether the sender dialled the receiver.</summary>
    public bool IsOutbound { get; private init; }

    /// <summary>When the connection began.</summary>
    public TimeSpan Since { get; } = network.Time.Elapsed;

    /// <summary>Whether the operator of the sender trusts the receiver (spec/networks 4).</summary>
    public bool IsTrusted { get; set; }

    /// <summary>The blocks that the receiver has.</summary>
    public KnownHashes Blocks { get; } = new(BlockSpread.MaxKnown);

    /// <summary>The blocks that the receiver has announced and not delivered on request.</summary>
    public List<Hash256> Unanswered { get; } = [];

    public ulong Nonce => to.Nonce;

    public PhaseExchange Exchange => _exchange ??= new PhaseExchange(Limits, network.Time);

    /// <summary>Connects two nodes, and returns the direction from the first to the second.</summary>
    public static PeerLink Connect(SimulatedNode one, SimulatedNode other, TimeSpan latency, NetworkContext network)
    {
        var (there, back) = (new PeerLink(one, other, latency, network) { IsOutbound = true }, new PeerLink(other, one, latency, network));
        (there.Back, back.Back) = (back, there);
        one.Links.Add(there);
        other.Links.Add(back);
        one.Transactions.Begin(there);
        other.Transactions.Begin(back);
        return there;
    }

    /// <summary>Cuts both directions of the connection, or restores them.</summary>
    public void SetOpen(bool isOpen)
    {
        if (isOpen == IsOpen) return;
        _isOpen = Back._isOpen = isOpen;
        Unanswered.Clear();
        Back.Unanswered.Clear();
        if (isOpen) Greet();
    }

    /// <summary>Lets both sides announce their tip and request the transactions of the other one, as after a handshake.</summary>
    public void Greet()
    {
        from.Greet(this);
        to.Greet(Back);
    }

    /// <summary>Disconnects the receiver for good. The side that dialled looks for another peer.</summary>
    public void Disconnect()
    {
        if (!IsOpen) return;
        _isOpen = Back._isOpen = false;
        from.Links.Remove(this);
        to.Links.Remove(Back);
        from.OnDisconnected(this);
        network.Time.Schedule(UntilDial, (IsOutbound ? from : to).Dial);
    }

    public override void Note(PeerEvent what)
    {
        if (!IsTrusted && from.Reputation.Note(to.Address, what)) Disconnect();
    }

    public override bool Admits(MessageType type)
    {
        _limits ??= new MessageLimit?[MessageRates.LimitedTypes.Count];
        var limit = _limits[MessageRates.IndexOf(type)] ??= new MessageLimit(network.Rates.PerMinute(type), network.Time);
        var verdict = limit.Judge();
        if (verdict == LimitVerdict.IgnoreAndNote) Note(PeerEvent.RateLimited);
        if (verdict == LimitVerdict.Violation)
        {
            Note(PeerEvent.ProtocolViolation);
            Disconnect();
        }

        return verdict == LimitVerdict.Accept;
    }

    /// <summary>Sends a message behind those that wait on this connection.</summary>
    /// <param name="bytes">The length of its frame.</param>
    /// <param name="arrives">Called when the receiver has all of it.</param>
    public void Send(int bytes, Action arrives)
    {
        Add(bytes, arrives);
        if (_frames.Count == 1) Transmit();
    }

    /// <summary>
    /// Sends old blocks without end, behind all other messages. The receiver stays within the limits: 20 GET_BLOCKS a minute request more than a node sends by
    /// default.
    /// </summary>
    public void Download()
    {
        _isDownload = from.Bandwidth.IsLimited;
        Transmit();
    }

    public override void Request(byte[] txids) => Send(ListLength(txids), () => to.Transactions.OnRequested(txids, Back));

    public override void Announce(byte[] txids) => Send(ListLength(txids), () => to.Transactions.OnAnnounced(txids, Back));

    public override void Send(int transaction) => Send(NodeTransactions.MessageLength, () => to.Transactions.OnTransaction(transaction, Back));

    public void Send(HeldMerge merge)
    {
        Exchange.Sent(merge);
        SendPhases(PhaseMessage.MaxLength, () => to.Phases.OnPhase(merge, Back));
    }

    public void Announce(HeldMerge[] merges) =>
        AnnouncePhases([.. merges.Select(merge => new CoherencePair(merge.Height, merge.Coherence))]);

    /// <summary>Sends a COHERENCE.</summary>
    public void AnnouncePhases(CoherencePair[] pairs) =>
        SendPhases(sizeof(ushort) + (pairs.Length * CoherencePair.Size), () => to.Phases.OnCoherence(pairs, Back));

    /// <summary>Sends a message of the phase gossip with a payload of this length.</summary>
    public void SendPhases(int length, Action arrives)
    {
        from.Phases.BytesSent += FrameHeader.Size + length;
        Send(FrameHeader.Size + length, arrives);
    }

    /// <summary>Returns the length of a message with txids.</summary>
    private static int ListLength(byte[] txids) => FrameHeader.Size + sizeof(ushort) + txids.Length;

    private void Add(int bytes, Action arrives)
    {
        _frames.Enqueue(new Frame(bytes, arrives));
        if (_frames.Count == 1) _left = bytes;
    }

    private void Transmit()
    {
        while (true)
        {
            if (_isDownload && _isOpen && _frames.Count == 0) Add(FrameHeader.Size + network.Settings.BlockLength, () => { });
            if (!_frames.TryPeek(out var frame)) return;
            _turn ??= new BandwidthTurn(() => network.Time.Schedule(TimeSpan.Zero, Transmit));
            var allowed = from.Bandwidth.IsLimited ? from.Bandwidth.Ask(_turn, BandwidthRank.Chain, _left) : _left;
            if (allowed == 0) return;
            var sent = from.Upload(allowed);
            _left -= allowed;
            if (_left > 0) continue;
            _frames.Dequeue();
            if (_frames.TryPeek(out var next)) _left = next.Bytes;
            _underWay++;
            network.Time.Schedule(sent + (latency * (1 + (2 * Internet.Waits(frame.Bytes)))), () =>
            {
                _underWay--;
                if (IsOpen) frame.Arrives();
            });
        }
    }

    private readonly record struct Frame(int Bytes, Action Arrives);
}
