using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;
using BloomCoin.Peering.Relay.Blocks;

namespace BloomCoin.Gateway.Blocks;

/// <summary>A session as a peer of the relay of blocks, with the requests that it has not answered.</summary>
internal sealed class PeerBlocks : BlockPeer
{
    private readonly BlockMemory _memory;
    private readonly SyncDownloads _downloads;
    private HeaderRequests? _headerRequests;
    private BlockRequests? _blockRequests;

    public PeerBlocks(PeerSession session, RelayPeer link, BlockMemory memory, SyncDownloads downloads)
        : base(link)
    {
        (Session, _memory, _downloads) = (session, memory, downloads);
        Incoming = new IncomingBlock(this);
    }

    public PeerSession Session { get; }

    /// <summary>GET_HEADERS that the peer has not answered.</summary>
    public HeaderRequests HeaderRequests =>
        _headerRequests ?? Interlocked.CompareExchange(ref _headerRequests, new(Session), null) ?? _headerRequests;

    /// <summary>GET_BLOCKS that the peer has not answered.</summary>
    public BlockRequests BlockRequests =>
        _blockRequests ?? Interlocked.CompareExchange(ref _blockRequests, new(Session, _downloads), null) ?? _blockRequests;

    /// <summary>False until the requests are first used. Most peers are never asked, and have no deadlines for answers.</summary>
    public bool WasAsked => Volatile.Read(ref _headerRequests) is not null || Volatile.Read(ref _blockRequests) is not null;

    public IncomingBlock Incoming { get; }

    public override string Address => Session.Key;

    public override bool IsOutbound => Session.Outbound;

    public override bool IsSending => Session.Connection.FrameAge is not null;

    public override uint ReportedHeight { get => Session.ReportedHeight; set => Session.ReportedHeight = value; }

    public override PeerClock? Clock => Session.Clock;

    public override PeerMerits Merits => Session.Merits;

    public override string Host => Session.Account;

    public override string? Node => Session.IsIdentified ? Session.Node : null;

    public override bool OffersFastSync => Session.OffersFastSync;

    public override ulong Nonce => Session.Peer!.Nonce;

    public override long BytesReceived => Session.Connection.BytesReceived;

    public override void Probe()
    {
        if (Session.Connection.Silence >= SyncHeartbeat.Period) Session.Keepalive.Ping();
    }

    public override BlockArrival Match(Hash256 hash, BlockMessage block)
    {
        var arrival = BlockRequests.Deliver(hash, block) ? BlockArrival.Requested
            : Incoming.Admits() ? BlockArrival.Pushed
            : BlockArrival.OverLimit;
        Incoming.Release();
        return arrival;
    }

    public override bool TryPush(Hash256 hash, byte[] block)
    {
        // A peer that is reading a long answer gets the header instead, so that its send queue does not overflow.
        var connection = Session.Connection;
        var hasRoom = connection.Unsent < SendQueue.LowWater || connection.Unsent + block.Length < Bounds.UnsentPerPeer / 2;
        if (!hasRoom || !Session.SendLimits.TryTake(MessageType.Block)) return false;
        if (_memory.Borrow(hash, block, connection) is not { } frame) return false;
        connection.Send(frame);
        return true;
    }

    public override bool TryAsk(Hash256 announced, out Task<BlockBatch> answer) => BlockRequests.TryAsk(announced, out answer);

    public override bool TryBeginValidation(int length) => _memory.TryBeginValidation(length, Session);

    public override void EndValidation(int length) => _memory.EndValidation(length, Session);

    public override void Note(PeerEvent what, int count) => Session.Note(what, count);

    public override void Punish(string reason)
    {
        Session.NoteViolation(PeerEvent.InvalidBlock, reason);
        Session.Connection.Close(DisconnectReason.InvalidBlock, reason);
    }
}
