using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;

namespace BloomCoin.Gateway.Blocks;

/// <summary>
/// Announces a new tip: sends the block to a few peers and its header to the others, by rank and otherwise at random (spec/wire-protocol
/// 5.4).
/// </summary>
/// <remarks>
/// With fast blocks, a sealer gets each block from its author only (spec/fast-blocks 4), and strangers that get no single votes get the new
/// headers once a second.
/// </remarks>
internal sealed class TipAnnouncement(
    GatewayContext context, SessionRegistry sessions, PeerState<PeerBlocks> blocks, NewestHeaders headers, VoteAudience voters, int fanout)
{
    private readonly Lock _lock = new();
    private NewestBlock? _newest;

    /// <summary>The newest tip of which some peers have not heard, and the lowest height that has changed since they last did.</summary>
    private (TipNews News, Hash256 Tip, int From)? _postponed;

    /// <summary>The last new block, if it has at most 1 MiB. All peers that get its header request it at once.</summary>
    public NewestBlock? Newest => Volatile.Read(ref _newest);

    public void Send(TipNews news)
    {
        using var span = Instrumentation.Source.StartActivity("bloom.tip.announce", ActivityKind.Producer);
        var tip = BlockHeader.HashOf(news.Headers[news.Headers.Count - 1]);
        if (news.Block is { Length: <= SharedBlocks.MinLength } newest) Volatile.Write(ref _newest, NewestBlock.Of(tip, newest));

        // One seed from the secure generator, because each of its numbers takes a microsecond.
        var (order, pushes, told) = (new Random(context.Random.Next()), fanout, 0);
        var strangers = context.HasFastBlocks
            ? voters.Close.Select(peer => sessions.Find(peer.Id)).OfType<PeerSession>()
            : sessions.AllEstablished;
        var hearing = voters.FindHearing(news.Source);
        var others = sessions.KnownEstablished.Where(session => !hearing.Any(peer => peer.Id == session.Connection.Id));
        foreach (var peer in hearing) voters.Links.Postpone(peer, news.Headers.End - 1, () => SendLate(peer.Id, news, tip));
        foreach (var rank in Enum.GetValues<PeerRank>())
        {
            var peers = SelectUnaware(rank == PeerRank.Stranger ? strangers : others, rank, news, tip);
            told += peers.Length;
            pushes = Math.Max(pushes, peers.Count(peer => peer.Session.Links is not null));
            pushes -= new BlockSpread(pushes, order).Send(
                peers,
                peer => news.Block is { } block && HasRoom(peer.Session.Connection, block.Length)
                    && peer.Session.SendLimits.TryTake(MessageType.Block) && TryPush(peer.Session, tip, block),
                peer => SendHeaders(peer, news.Headers));
        }

        span?.SetTag("bloom.height", news.Headers.End - 1).SetTag("bloom.peers", told);
        if (!context.HasFastBlocks) return;
        lock (_lock) _postponed = (news, tip, Math.Min(news.Headers.Start, _postponed?.From ?? int.MaxValue));
    }

    /// <summary>Sends the headers since the last call, or the newest of them, to peers that lack the tip. Called once a second.</summary>
    public void SendPostponed()
    {
        (TipNews, Hash256, int)? postponed;
        lock (_lock) (postponed, _postponed) = (_postponed, null);
        if (postponed is not var (news, tip, from)) return;
        var end = news.Headers.End;
        var range = headers.FindBetween(Math.Max(from, end - HeadersMessage.MaxAnnounced), end) ?? news.Headers;
        foreach (var peer in SelectUnaware(sessions.AllEstablished, PeerRank.Stranger, news, tip)) SendHeaders(peer, range);

        // The sync of a sealer compares the chains and the clocks of its peers by their headers.
        foreach (var peer in SelectUnaware(sessions.KnownEstablished, PeerRank.Sealer, news with { IsByVotes = false }, tip))
            SendHeaders(peer, range);
    }

    /// <summary>Sends the header of a block that a sealer should have got from another one. Does nothing after a newer tip.</summary>
    private void SendLate(Guid connection, TipNews news, Hash256 tip)
    {
        if (context.Tip.Current.Hash == tip && sessions.Find(connection) is { } session && blocks[session].Known.Add(tip))
            SendHeaders(blocks[session], news.Headers);
    }

    private static void SendHeaders(PeerBlocks peer, HeaderRange range) =>
        peer.Session.Send(new HeadersMessage((uint)range.Start, new HeaderList(range.Blob.Span)));

    /// <summary>Returns the peers of a rank that must hear of a tip, and records that they know it.</summary>
    private PeerBlocks[] SelectUnaware(IEnumerable<PeerSession> peers, PeerRank rank, TipNews news, Hash256 tip) =>
        [.. peers.Where(session => session.Rank == rank && session.Connection.Id != news.Source)
            .Select(session => blocks[session])
            .Where(peer => peer.Known.Add(tip) || news.IsByVotes)];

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
