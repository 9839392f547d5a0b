using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Relay.Blocks;

/// <summary>
/// Exchanges new blocks between a node's chain and the peers of one gateway (spec/wire-protocol 5.4). It knows no socket.
/// </summary>
public sealed class BlockRelay
{
    private readonly IRelayContext _context;
    private readonly IBlockHost _host;
    private readonly UnaskedBlocks _unasked;
    private readonly DirectFetch _fetch;
    private readonly TipAnnouncement _announcement;

    /// <param name="context">What the gateway's relays share.</param>
    /// <param name="host">The gateway.</param>
    /// <param name="voters">The peers that get single votes also get fast blocks at once.</param>
    /// <param name="fanout">The number of peers that are sent a new block instead of its header.</param>
    public BlockRelay(IRelayContext context, IBlockHost host, VoteAudience voters, int fanout)
    {
        (_context, _host) = (context, host);
        Headers = new NewestHeaders(context.Tip, context.Time, context.Network.Heights(NewestHeaders.Limit));
        _unasked = new UnaskedBlocks(context, host);
        _fetch = new DirectFetch(context, host, _unasked);
        _announcement = new TipAnnouncement(context, host, Headers, voters, fanout);
        Heartbeat = new SyncHeartbeat(context, host, _fetch.IsUnderWay, OnTip);
    }

    public NewestHeaders Headers { get; }

    public SyncHeartbeat Heartbeat { get; }

    private bool IsSealed => _context.Network.Definition is not null;

    /// <summary>Announces a new tip to peers.</summary>
    public void OnTip(TipNews news)
    {
        _context.Tip.MoveTo(news.Headers.End - 1, BlockHeader.HashOf(news.Headers[news.Headers.Count - 1]));
        Headers.Add(news.Headers);
        _announcement.Send(news);
    }

    /// <summary>Does what is due once a second.</summary>
    public void Beat() => _announcement.SendPostponed();

    /// <summary>Handles a block that was requested, or that the peer pushes.</summary>
    public void OnBlock(BlockPeer peer, BlockMessage block)
    {
        var hash = BlockHeader.HashOf(block.Header);
        peer.Known.Add(hash);
        if (IsSealed) peer.Clock?.Announced(BlockHeader.Read(block.Header).Timestamp);
        switch (peer.Match(hash, block))
        {
            case BlockArrival.Requested:
                peer.Merits.BroughtBlock();   // before it is validated, because a bad one closes the connection
                break;
            case BlockArrival.Pushed:
                _ = _unasked.Offer(peer, peer.Number(hash), block.Block);
                break;
            default:
                OnDropped(peer, hash);
                break;
        }
    }

    /// <summary>Handles a block for which the gateway had no room. It still shows that the peer has it.</summary>
    public void OnDropped(BlockPeer peer, Hash256 hash)
    {
        peer.Known.Add(hash);
        _unasked.LeaveToSync(peer, peer.Number(hash));
    }

    /// <summary>Handles 1 to 8 headers that answer no request.</summary>
    public void OnAnnounced(BlockPeer peer, HeadersMessage announcement)
    {
        var headers = announcement.Headers;
        var height = (uint)Math.Min(uint.MaxValue, announcement.StartHeight + (ulong)headers.Count - 1);
        var last = headers[headers.Count - 1];
        var announced = BlockHeader.HashOf(last);
        peer.Known.Add(announced);
        var isRoutine = _context.HasFastBlocks && peer.Announced is not null;
        peer.Record(peer.Number(announced));
        if (IsSealed) peer.Clock?.Announced(BlockHeader.Read(last).Timestamp);
        if (height >= peer.ReportedHeight) peer.ReportedHeight = height;
        if (headers.Count == 1 && _fetch.TryFetch(peer, height, last, announced)) return;

        // On a sealed network a chain of equal length can be better than ours.
        var tip = _context.Tip.Current;
        if (isRoutine && announced == tip.Hash) return;   // the next heartbeat tells the sync
        if (IsSealed && height == tip.Height && announced == tip.Hash) _host.ReportCaughtUp(peer);
        else if (height > tip.Height || (IsSealed && height == tip.Height)) _host.ReportSoon();
    }
}
