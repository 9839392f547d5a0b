using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Blocks;

/// <summary>The gateway's part in the exchange of blocks and headers (spec/wire-protocol 5): it serves, requests, announces, and receives pushed blocks.</summary>
internal sealed class BlockRelay : IPeerFeature
{
    private readonly GatewayContext _context;
    private readonly SessionRegistry _sessions;
    private readonly SyncDownloads _downloads = new();
    private readonly DirectFetch _fetch;
    private readonly SyncHeartbeat _heartbeat;
    private readonly TipAnnouncement _announcement;
    private readonly NewestHeaders _newest;
    private readonly bool _isSealed;

    public BlockRelay(GatewayContext context, SessionRegistry sessions, IOptions<GossipOptions> options)
    {
        (_context, _sessions, _isSealed) = (context, sessions, context.Network.Definition is not null);
        Unasked = new UnaskedBlocks(context.Capacity.IncomingBlocks);
        Peers = new PeerState<PeerBlocks>(peer => new PeerBlocks(peer, sessions, _downloads));
        _newest = new NewestHeaders(context.Tip, context.Time);
        _fetch = new DirectFetch(context, sessions, _downloads, Unasked);
        _heartbeat = new SyncHeartbeat(context, sessions, Peers, _fetch, OnTip);
        _announcement = new TipAnnouncement(context, sessions, Peers, options.Value.Fanout);
    }

    public PeerState<PeerBlocks> Peers { get; }

    /// <summary>Blocks that peers send without a request.</summary>
    public UnaskedBlocks Unasked { get; }

    public void Register(MessageTable messages)
    {
        messages.Add(Peers);
        messages.On<BlockMessage>(OnBlock);
        messages.On<HeadersMessage>(OnHeaders);
        messages.OnRequest<GetBlocksMessage>(
            (peer, asked) => peer.Answers.Add(new BlocksAnswer(peer, _announcement.Newest, asked.Hashes.Bytes.ToArray())));
        messages.OnRequest<GetHeadersMessage>(
            (peer, asked) => peer.Answers.Add(new HeadersAnswer(peer, _newest, asked.StartHeight, (int)asked.Count)));
        messages.OnNotFound(MessageType.Block, (peer, hashes) => Peers[peer].BlockRequests.Missing(hashes.Bytes));
        messages.Filter(MessageType.Block, (peer, length, payload) => Peers[peer].Incoming.Buffers(length, payload));
    }

    /// <summary>Announces a new tip to peers.</summary>
    public void OnTip(TipNews news)
    {
        _context.Tip.MoveTo(news.Headers.End - 1, BlockHeader.HashOf(news.Headers[news.Headers.Count - 1]));
        _newest.Add(news.Headers);
        _announcement.Send(news);
    }

    public void OnEstablished(PeerSession peer)
    {
        if (_isSealed) peer.Answers.Add(new FirstAnnouncement(Peers[peer], _newest));
    }

    public void OnEnded(PeerSession peer, CloseCause cause)
    {
        if (Peers.Find(peer) is not { } blocks) return;

        // A peer that leaves without sending requested blocks gets a penalty, because its headers had announced them (spec/wire-protocol 7).
        // Unanswered requests for headers have none: every new connection gets such a request, and the peer has announced nothing.
        if (cause.Reason == DisconnectReason.RemoteClosed && blocks.BlockRequests.Any) peer.Note(PeerEvent.Disconnect, 1);
        blocks.HeaderRequests.Abandon(cause);
        blocks.BlockRequests.Abandon(cause);
        blocks.Incoming.Release();
    }

    public bool IsSettled(PeerSession peer) =>
        Peers.Find(peer) is not { WasAsked: true } blocks || (!blocks.BlockRequests.Any && blocks.HeaderRequests.Age is null);

    public void CheckDeadlines(PeerSession peer)
    {
        var connection = peer.Connection;
        if (Peers.Find(peer) is { WasAsked: true } blocks)
        {
            if (blocks.HeaderRequests.Age >= connection.FrameAllowance || blocks.BlockRequests.Idle >= connection.FrameAllowance)
                connection.Close(DisconnectReason.MessageTimeout, $"no answer for {connection.FrameAllowance.TotalSeconds:0} s");
            blocks.BlockRequests.Expire();
        }
    }

    public Task Run(CancellationToken stopping) => _heartbeat.Run(stopping);

    public Task Drain() => _heartbeat.Withdraw();

    /// <summary>Handles a block that was requested, or that the peer pushes.</summary>
    private void OnBlock(PeerSession peer, BlockMessage block)
    {
        var blocks = Peers[peer];
        var hash = BlockHeader.HashOf(block.Header);
        blocks.Known.Add(hash);
        if (_isSealed) peer.Clock?.Announced(BlockHeader.Read(block.Header).Timestamp);

        // A requested block counts in the peer's favour before it is validated, because a bad one closes the connection.
        var isRequested = blocks.BlockRequests.Deliver(hash, block);
        var isAdmitted = isRequested || blocks.Incoming.Admits();
        blocks.Incoming.Release();
        if (isRequested) peer.Merits.BroughtBlock();
        else if (isAdmitted) _ = Unasked.Offer(blocks, hash, block.Block);
        else blocks.Announce(hash);   // a block over the limit is dropped, but shows that the peer has it
    }

    /// <summary>Handles the answer to a GET_HEADERS. Without a request, 1 to 8 headers announce new blocks (spec/wire-protocol 5.4).</summary>
    private void OnHeaders(PeerSession peer, HeadersMessage answer)
    {
        var blocks = Peers[peer];
        if (blocks.WasAsked && blocks.HeaderRequests.Deliver(answer)) return;
        if (!peer.Limits.Admits(MessageType.Headers)) return;
        if (answer.Headers.Count is 0 or > HeadersMessage.MaxAnnounced)
        {
            peer.Violate(MessageType.Headers, ViolationKind.UnaskedHeaders, $"{answer.Headers.Count} headers without a request");
            return;
        }

        var height = (uint)Math.Min(uint.MaxValue, answer.StartHeight + (ulong)answer.Headers.Count - 1);
        var last = answer.Headers[answer.Headers.Count - 1];
        var announced = BlockHeader.HashOf(last);
        blocks.Known.Add(announced);
        blocks.Announced = announced;
        if (_isSealed) peer.Clock?.Announced(BlockHeader.Read(last).Timestamp);
        peer.ClaimedHeight = Math.Max(peer.ClaimedHeight, height);
        if (answer.Headers.Count == 1 && _fetch.TryFetch(blocks, height, last, announced)) return;

        // On a sealed network a chain of equal length can be better than ours.
        var tip = _context.Tip.Current;
        if (_isSealed && height == tip.Height && announced == tip.Hash) _sessions.SignalPresence(peer);
        else if (height > tip.Height || (_isSealed && height == tip.Height)) _sessions.SignalChange();
    }
}

/// <summary>
/// Announces a new tip: sends the block to a few peers and its header to the others, by rank and otherwise at random (spec/wire-protocol
/// 5.4).
/// </summary>
internal sealed class TipAnnouncement(GatewayContext context, SessionRegistry sessions, PeerState<PeerBlocks> blocks, int fanout)
{
    private NewestBlock? _newest;

    /// <summary>The last new block, if it has at most 1 MiB. Peers that get its header request it at once, and would otherwise all wait for the store.</summary>
    public NewestBlock? Newest => Volatile.Read(ref _newest);

    public void Send(TipNews news)
    {
        using var span = Instrumentation.Source.StartActivity("bloom.tip.announce", ActivityKind.Producer);
        var tip = BlockHeader.HashOf(news.Headers[news.Headers.Count - 1]);
        if (news.Block is { Length: <= SharedBlocks.MinLength } newest) Volatile.Write(ref _newest, NewestBlock.Of(tip, newest));

        // One seed from the secure generator, because each of its numbers takes a microsecond.
        var (order, pushes, told) = (new Random(context.Random.Next()), fanout, 0);
        foreach (var rank in Enum.GetValues<PeerRank>())
        {
            var peers = (rank == PeerRank.Stranger ? sessions.AllEstablished : sessions.KnownEstablished)
                .Where(session => session.Rank == rank && session.Connection.Id != news.Source)
                .Select(session => blocks[session])
                .Where(peer => peer.Known.Add(tip) || news.IsByVotes)
                .ToArray();
            told += peers.Length;
            pushes -= new BlockSpread(pushes, order).Send(
                peers,
                peer => news.Block is { } block && HasRoom(peer.Session.Connection, block.Length)
                    && peer.Session.SendLimits.TryTake(MessageType.Block) && TryPush(peer.Session, tip, block),
                peer => peer.Session.Send(new HeadersMessage((uint)news.Headers.Start, new HeaderList(news.Headers.Blob.Span))));
        }

        span?.SetTag("bloom.height", news.Headers.End - 1).SetTag("bloom.peers", told);
    }

    /// <summary>Sends a block. Returns false if it is a long one and there is no memory for another shared copy.</summary>
    private bool TryPush(PeerSession peer, Hash256 hash, byte[] block)
    {
        var shared = Newest is { } newest && newest.Hash == hash
            ? newest.Frame
            : context.Capacity.SharedBlocks.Borrow(hash, block, peer.Rank);
        if (shared is null) return false;
        peer.Connection.Send(shared);
        return true;
    }

    /// <summary>
    /// Returns false if the block could overflow the send queue. A peer that is reading a long answer gets the header instead and stays
    /// connected.
    /// </summary>
    private static bool HasRoom(PeerConnection connection, int length) =>
        connection.Unsent < SendQueue.LowWater || connection.Unsent + length < Bounds.UnsentPerPeer / 2;
}

/// <summary>A block that was just announced, as the one frame that all its receivers share.</summary>
internal sealed record NewestBlock(Hash256 Hash, SharedFrame Frame)
{
    public static NewestBlock Of(Hash256 hash, byte[] block) =>
        new(hash, new SharedFrame(FrameHeader.For(MessageType.Block, block), block));
}

/// <summary>
/// Announces the tip to a peer that has just connected (spec/networks 2.6). VERSION has its height only, which does not tell two chains of equal
/// length apart.
/// </summary>
/// <param name="Peer">The peer.</param>
/// <param name="Newest">The gateway's cache of headers.</param>
internal sealed record FirstAnnouncement(PeerBlocks Peer, NewestHeaders Newest) : IAnswer
{
    public SendLane Lane => SendLane.Chain;

    public async Task Send()
    {
        var (session, height) = (Peer.Session, Peer.Session.Context.Tip.Height);
        if (await HeadersAnswer.Read(session, Newest, height, 1) is not { Count: 1 } tip) return;
        Peer.Known.Add(BlockHeader.HashOf(tip[0]));
        session.Send(new HeadersMessage((uint)height, new HeaderList(tip.Blob.Span)));
    }
}
