using System.Buffers;
using BloomCoin.Abstractions;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay.Blocks;

namespace BloomCoin.Gateway.Blocks;

/// <summary>The answer to GET_HEADERS: up to 2000 headers of the best chain (spec/wire-protocol 5.1), from at most two segments.</summary>
/// <remarks>Above the tip no segment grain is called, because a peer could otherwise activate any number of them.</remarks>
internal sealed record HeadersAnswer(PeerSession Peer, NewestHeaders Newest, uint Start, int Count) : IAnswer
{
    public SendLane Lane => SendLane.Chain;

    /// <summary>Returns headers from the gateway's cache, or else from the segment of the first one; null if its grain fails.</summary>
    public static async Task<HeaderRange?> Read(PeerSession peer, NewestHeaders newest, int start, int count)
    {
        if (newest.Find(start, count) is { } cached) return cached;
        return await peer.Answers.Fetch(
            () => newest.Share(start, count, () => peer.Context.Grains.GetChainSegment(start).GetHeaders(start, count)),
            isShort: Math.Min(count, peer.Context.Tip.Height - start) < NewestHeaders.Limit);
    }

    public async Task Send()
    {
        await Peer.Connection.WaitForRoom();
        if (Start > Peer.Context.Tip.Height)
        {
            Peer.Send(new HeadersMessage(Start, default));
            return;
        }

        if (await Read(Peer, Newest, (int)Start, Count) is not { } first) return;
        var endsWithSegment = first.Count > 0 && first.End % IChainSegmentGrain.Heights == 0;
        if (first.Count == Count || !endsWithSegment) Peer.Send(new HeadersMessage(Start, new HeaderList(first.Blob.Span)));
        else if (await Read(Peer, Newest, first.End, Count - first.Count) is { } second) Send(first, second);
    }

    /// <summary>Sends two ranges as one message. They are joined in pooled memory, because 184 KB would be a large object.</summary>
    private void Send(HeaderRange first, HeaderRange second)
    {
        var length = first.Blob.Length + second.Blob.Length;
        var joined = ArrayPool<byte>.Shared.Rent(length);
        first.Blob.CopyTo(joined);
        second.Blob.CopyTo(joined.AsMemory(first.Blob.Length));
        Peer.Send(new HeadersMessage(Start, new HeaderList(joined.AsSpan(0, length))));
        ArrayPool<byte>.Shared.Return(joined);
    }
}
