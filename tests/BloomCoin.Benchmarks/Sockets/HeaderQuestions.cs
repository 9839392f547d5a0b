using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Benchmarks.Sockets;

/// <summary>Peers that request headers, each with one request at a time.</summary>
internal static class HeaderQuestions
{
    /// <summary>The maximum number of headers in one request.</summary>
    public const int MostHeaders = HeadersMessage.MaxCount;

    private const int Headers = 100, Heights = 2_400;

    /// <summary>The length of a request in bytes.</summary>
    public static int Length { get; } = FrameWriter.LengthOf(new GetHeadersMessage(1, Headers));

    /// <summary>Encodes a request whose first height depends on the index and wraps around at the end of the chain.</summary>
    public static byte[] Encode(uint index) => Wire.GetHeaders(index * Headers % Heights, Headers);

    /// <summary>Requests headers over all connections until the other side closes them.</summary>
    /// <param name="port">The port of the other side.</param>
    /// <param name="connections">The number of connections.</param>
    /// <param name="headers">The number of headers in each request; 0 for 100.</param>
    public static async Task Ask(int port, int connections, int headers)
    {
        var (each, requests) = ((uint)(headers > 0 ? headers : Headers), 0u);
        var peers = await HearingPeer.Connect(port, connections, (peer, frame, _) =>
        {
            if (frame.Type == MessageType.Headers) Request(peer);
        });
        Array.ForEach(peers, Request);
        await Task.WhenAll(peers.Select(peer => peer.Ended));

        void Request(HearingPeer peer) => peer.Send(Wire.GetHeaders(Interlocked.Increment(ref requests) % (Heights - each), each));
    }
}
