using BloomCoin.Benchmarks.Sockets;
using BloomCoin.Crowd;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Benchmarks.Serving;

/// <summary>Requests for consecutive parts of a chain, as frames of equal length, and the number of headers or blocks in each answer.</summary>
internal sealed record Questions(IReadOnlyList<byte[]> Frames, int Items)
{
    /// <summary>The length of a request in bytes.</summary>
    public int Length => Frames[0].Length;

    public static Questions OfHeaders(int from, int to) => new(
        [.. Starts(from, to, HeadersMessage.MaxCount).Select(start => LightPeer.Encode(new GetHeadersMessage((uint)start, HeadersMessage.MaxCount)))], HeadersMessage.MaxCount);

    public static Questions OfBlocks(BenchChain chain, int from, int to) => new(
        [.. Starts(from, to, GetBlocksMessage.MaxCount).Select(start => LightPeer.Encode(new GetBlocksMessage(new ItemList<ReadOnlySpan<byte>, HashLayout>(
            [.. Enumerable.Range(start, GetBlocksMessage.MaxCount).SelectMany(height => chain.Blocks[height].Hash.ToArray())]))))], GetBlocksMessage.MaxCount);

    /// <summary>Returns the first height of each request that gets a full answer.</summary>
    private static IEnumerable<int> Starts(int from, int to, int step) => Enumerable.Range(0, (to - from) / step).Select(index => from + (index * step));
}
