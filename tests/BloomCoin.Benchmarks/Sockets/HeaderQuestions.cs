using System.Net.Sockets;
using BloomCoin.Peering.Protocol;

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
    public static byte[] Encode(uint index)
    {
        var question = new byte[Length];
        FrameWriter.Write(question, new GetHeadersMessage(index * Headers % Heights, Headers));
        return question;
    }

    /// <summary>Requests headers over all connections until the other side closes them.</summary>
    /// <param name="port">The port of the other side.</param>
    /// <param name="connections">The number of connections.</param>
    /// <param name="headers">The number of headers in each request; 0 for 100.</param>
    public static async Task Ask(int port, int connections, int headers)
    {
        var sockets = await PeerSockets.Establish(port, connections);
        var each = (uint)(headers > 0 ? headers : Headers);
        await Task.WhenAll(sockets.Select((socket, index) => Task.Run(() => Ask(socket, (uint)index, each))));
    }

    private static async Task Ask(Socket socket, uint first, uint headers)
    {
        var (question, received, count) = (new byte[Length], new byte[512 * 1024], 0);
        try
        {
            for (var start = first; ; start = (start + headers) % Math.Max(1, Heights - headers))
            {
                FrameWriter.Write(question, new GetHeadersMessage(start, headers));
                await socket.SendAsync(question);
                while (!TakeAnswer(received, ref count)) count += await socket.ReceiveAsync(received.AsMemory(count)) is > 0 and var read ? read : throw new SocketException();
            }
        }
        catch (SocketException)
        {
            // The run is over.
        }
    }

    /// <summary>Removes frames from the buffer up to the first HEADERS. Returns false if there is none yet.</summary>
    private static bool TakeAnswer(byte[] received, ref int count)
    {
        while (FrameReader.TryRead(received.AsSpan(0, count), out var frame, out _) == FrameStatus.Complete)
        {
            var isAnswer = frame.Type == MessageType.Headers;
            received.AsSpan(frame.Length, count - frame.Length).CopyTo(received);
            count -= frame.Length;
            if (isAnswer) return true;
        }

        return false;
    }
}
