using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;
using BloomCoin.Peering.Relay.Blocks;
using Microsoft.Extensions.Options;

namespace BloomCoin.Gateway.Blocks;

/// <summary>
/// Serves and requests blocks and headers (spec/wire-protocol 5), and gives the <see cref="BlockRelay"/> the new ones and its heartbeat.
/// </summary>
internal sealed class BlockFeature : IPeerFeature
{
    private readonly GatewayContext _context;
    private readonly SessionRegistry _sessions;
    private readonly BlockMemory _memory;
    private readonly BlockHost _host;
    private volatile bool _isWithdrawn;

    public BlockFeature(
        GatewayContext context, SessionRegistry sessions, PeerState<RelayPeer> links, VoteAudience voters, IOptions<GossipOptions> options,
        SiloConditions conditions)
    {
        var downloads = new SyncDownloads();
        (_context, _sessions, _memory) = (context, sessions, new BlockMemory(context.Capacity));
        Peers = new PeerState<PeerBlocks>(peer => new PeerBlocks(peer, links[peer], _memory, downloads));
        _host = new BlockHost(context, sessions, Peers, downloads, conditions);
        Relay = new BlockRelay(context, _host, voters, options.Value.Fanout);
    }

    public PeerState<PeerBlocks> Peers { get; }

    public BlockRelay Relay { get; }

    public void Register(MessageTable messages)
    {
        messages.Add(Peers);
        messages.On<BlockMessage>((peer, block) => Relay.OnBlock(Peers[peer], block));
        messages.On<HeadersMessage>(OnHeaders);
        messages.OnRequest<GetBlocksMessage>(
            (peer, asked) => peer.Answers.Add(new BlocksAnswer(peer, _memory.Newest, asked.Hashes.Bytes.ToArray())));
        messages.OnRequest<GetHeadersMessage>(
            (peer, asked) => peer.Answers.Add(new HeadersAnswer(peer, Relay.Headers, asked.StartHeight, (int)asked.Count)));
        messages.OnNotFound(MessageType.Block, (peer, hashes) => Peers[peer].BlockRequests.Missing(hashes.Bytes));
        messages.Filter(MessageType.Block, Buffers);
    }

    public void OnTip(TipNews news)
    {
        if (news.Block is { } block) _memory.KeepNewest(BlockHeader.HashOf(news.Headers[news.Headers.Count - 1]), block);
        Relay.OnTip(news);
    }

    public void OnEstablished(PeerSession peer)
    {
        if (_context.Network.Definition is not null) peer.Answers.Add(new FirstAnnouncement(Peers[peer], Relay.Headers));
    }

    public void OnEnded(PeerSession peer, CloseCause cause)
    {
        if (Peers.Find(peer) is not { } blocks) return;

        // A peer that leaves without sending requested blocks gets a penalty, because its headers had announced them (spec/wire-protocol
        // 7). Unanswered requests for headers have none: every new connection gets such a request, and the peer has announced nothing.
        if (cause.Reason == DisconnectReason.RemoteClosed && blocks.BlockRequests.Any) peer.Note(PeerEvent.Disconnect, 1);
        blocks.HeaderRequests.Abandon(cause);
        blocks.BlockRequests.Abandon(cause);
        blocks.Incoming.Release();
    }

    public bool IsSettled(PeerSession peer) =>
        Peers.Find(peer) is not { WasAsked: true } blocks || (!blocks.BlockRequests.Any && blocks.HeaderRequests.Age is null);

    public void CheckDeadlines(PeerSession peer)
    {
        if (Peers.Find(peer) is not { WasAsked: true } blocks) return;
        var connection = peer.Connection;
        if (blocks.HeaderRequests.Age >= connection.FrameAllowance || blocks.BlockRequests.Idle >= connection.FrameAllowance)
            connection.Close(DisconnectReason.MessageTimeout, $"no answer for {connection.FrameAllowance.TotalSeconds:0} s");
        blocks.BlockRequests.Expire();
    }

    public void Beat() => Relay.Beat();

    public async Task Run(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested && !_isWithdrawn)
        {
            try
            {
                await Relay.Heartbeat.Report();
                await _sessions.WaitForChange(SyncHeartbeat.Period, stopping);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception exception)
            {
                _context.Log.HeartbeatFailed(exception);
                await Task.Delay(SyncHeartbeat.Period, _context.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    public Task Drain()
    {
        _isWithdrawn = true;
        return _host.Withdraw();
    }

    /// <summary>A block that is skipped is not lost: its header announces it as HEADERS would, and the sync requests it.</summary>
    private bool Buffers(PeerSession peer, int length, ReadOnlySpan<byte> payload)
    {
        if (Peers[peer].Incoming.Buffers(length, payload)) return true;
        Relay.OnDropped(Peers[peer], BlockHeader.HashOf(payload[..HeaderLayout.Size]));
        return false;
    }

    /// <summary>Handles the answer to a GET_HEADERS. Without a request, 1 to 8 headers announce new blocks.</summary>
    private void OnHeaders(PeerSession peer, HeadersMessage answer)
    {
        var blocks = Peers[peer];
        if ((blocks.WasAsked && blocks.HeaderRequests.Deliver(answer)) || !peer.Limits.Admits(MessageType.Headers)) return;
        if (answer.Headers.Count is > 0 and <= HeadersMessage.MaxAnnounced) Relay.OnAnnounced(blocks, answer);
        else peer.Violate(MessageType.Headers, ViolationKind.UnaskedHeaders, $"{answer.Headers.Count} headers without a request");
    }
}

/// <summary>
/// Announces the tip to a peer that has just connected (spec/networks 2.6). VERSION has its height only, which does not tell two chains of
/// equal length apart.
/// </summary>
/// <param name="Peer">The peer.</param>
/// <param name="Newest">The gateway's cache of headers.</param>
internal sealed record FirstAnnouncement(PeerBlocks Peer, NewestHeaders Newest) : IAnswer
{
    public SendLane Lane => SendLane.Chain;

    public async Task Send()
    {
        // A new block can overtake the header. The peer takes what arrives last for our tip, and would not ask for that block again.
        for (Hash256? sent = null; Peer.Session.Context.Tip.Current is var tip && tip.Hash != sent; sent = tip.Hash)
        {
            if (await HeadersAnswer.Read(Peer.Session, Newest, tip.Height, 1) is not { Count: 1 } header) return;
            Peer.Known.Add(BlockHeader.HashOf(header[0]));
            Peer.SendHeaders(header);
        }
    }
}
