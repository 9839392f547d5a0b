using BloomCoin.Chain;
using BloomCoin.Crowd;
using BloomCoin.Peering;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>A light peer that notes when it hears of a block, and that can fetch every payment and block as a full node does.</summary>
/// <param name="number">Determines its address.</param>
/// <param name="port">The port of its gateway.</param>
/// <param name="audience">Records what the peer experiences.</param>
internal sealed class ListeningPeer(int number, int port, Audience audience) : LightPeer(number, () => port)
{
    /// <summary>The most blocks that it waits for, as a node does.</summary>
    private const int MaxUnanswered = 2;

    /// <summary>The txids that a full node remembers. Payments that wait, and tips that return, are announced again.</summary>
    private const int MaxFetched = 10_000;

    private readonly RecentSet<Hash256>? _fetched = number < Audience.FullNodes ? new(MaxFetched) : null;
    private readonly KnownHashes _blocks = new(BlockSpread.MaxKnown);
    private int _unanswered;

    /// <summary>False until the first HEADERS of a connection, which announce an old block.</summary>
    private bool _knowsTip;

    public bool Fetches { get; set; }

    protected override VersionMessage Greet()
    {
        (_knowsTip, _unanswered) = (false, 0);
        return base.Greet() with { Services = NodeServices.Phases | NodeServices.FastRelay };
    }

    protected override void OnLost(int port) => audience.CountLost();

    protected override byte[]? AnswerTo(Frame frame)
    {
        var answer = base.AnswerTo(frame);
        switch (frame.Type)
        {
            case MessageType.Verack when Fetches:
                return [.. answer!, .. Encode(MempoolMessage.Request)];
            case MessageType.Mempool when Fetches && MempoolMessage.TryRead(frame.Payload, out var inventory, out _):
                return [.. SelectNew(inventory.Txids.Bytes.ToArray()).Chunk(GetTxMessage.MaxCount * Hash256.Length)
                    .SelectMany(txids => Encode(new GetTxMessage(new(txids))))];
            case MessageType.Tx:
                audience.CountFetched();
                break;
            case MessageType.Block when _unanswered == 0:
                var pushed = BlockHeader.HashOf(frame.Payload[..BlockHeader.Length]);
                if (_blocks.Add(pushed)) audience.Heard(pushed);
                break;
            case MessageType.Block:
            case MessageType.NotFound
                when NotFoundMessage.TryRead(frame.Payload, out var missing, out _) && missing.Asked == MessageType.Block:
                _unanswered = Math.Max(0, _unanswered - 1);
                break;
            case MessageType.Headers when HeadersMessage.TryRead(frame.Payload, out var news, out _) && news.Headers.Count > 0:
                return OnHeaders(news);
        }

        return answer;
    }

    private byte[] SelectNew(byte[] txids)
    {
        if (_fetched is null) return txids;
        var unknown = Hash256.Split(txids).Where(txid => !_fetched.Contains(txid)).ToList();
        unknown.ForEach(_fetched.Add);
        return Hash256.Join([.. unknown]);
    }

    private byte[]? OnHeaders(HeadersMessage news)
    {
        var blocks = new List<Hash256>();
        for (var i = 0; i < news.Headers.Count; i++)
        {
            if (BlockHeader.HashOf(news.Headers[i]) is var block && _blocks.Add(block)) blocks.Add(block);
        }

        if (_knowsTip) blocks.ForEach(audience.Heard);
        _knowsTip = true;
        if (blocks.Count == 0 || !Fetches || _unanswered >= MaxUnanswered) return null;
        _unanswered += blocks.Count;
        return Encode(new GetBlocksMessage(new(Hash256.Join([.. blocks]))));
    }
}
