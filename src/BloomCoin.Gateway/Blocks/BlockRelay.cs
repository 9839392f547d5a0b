using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;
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

    public BlockRelay(GatewayContext context, SessionRegistry sessions, VoteAudience voters, IOptions<GossipOptions> options)
    {
        (_context, _sessions, _isSealed) = (context, sessions, context.Network.Definition is not null);
        Unasked = new UnaskedBlocks(context.Capacity.IncomingBlocks);
        Peers = new PeerState<PeerBlocks>(peer => new PeerBlocks(peer, sessions, _downloads));
        _newest = new NewestHeaders(context.Tip, context.Time, context.Network.Heights(NewestHeaders.Limit));
        _fetch = new DirectFetch(context, sessions, _downloads, Unasked);
        _heartbeat = new SyncHeartbeat(context, sessions, Peers, _fetch, OnTip);
        _announcement = new TipAnnouncement(context, sessions, Peers, _newest, voters, options.Value.Fanout);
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

    public void Beat() => _announcement.SendPostponed();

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
        var isRoutine = _context.HasFastBlocks && blocks.Announced is not null;
        blocks.Announced = announced;
        if (_isSealed) peer.Clock?.Announced(BlockHeader.Read(last).Timestamp);
        peer.ClaimedHeight = Math.Max(peer.ClaimedHeight, height);
        if (answer.Headers.Count == 1 && _fetch.TryFetch(blocks, height, last, announced)) return;

        // On a sealed network a chain of equal length can be better than ours.
        var tip = _context.Tip.Current;
        if (isRoutine && announced == tip.Hash) return;   // the next heartbeat tells the sync
        if (_isSealed && height == tip.Height && announced == tip.Hash) _sessions.SignalPresence(peer);
        else if (height > tip.Height || (_isSealed && height == tip.Height)) _sessions.SignalChange();
    }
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
