using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Cryptography;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Benchmarks.Sockets;

/// <summary>The simplest server, as the baseline of several benchmarks. It only reads frames.</summary>
internal sealed class BareServer : IDisposable
{
    private const int BufferBytes = 64 * 1024, HandshakeBytes = 1024;

    private readonly LoopbackServer _server;
    private readonly Check _check;
    private long _received;

    /// <summary>Starts a server that receives, finds the next frame, optionally verifies the checksum, and counts.</summary>
    /// <param name="check">How the server verifies checksums.</param>
    /// <param name="greeting">The bytes that it sends first on each connection.</param>
    public BareServer(Check check, byte[]? greeting = null) => (_check, _server) = (check, new(socket => Receive(socket, greeting ?? [])));

    public int Port => _server.Port;

    public long BytesReceived => Interlocked.Read(ref _received);

    public void Dispose() => _server.Dispose();

    private async Task Receive(Socket socket, byte[] greeting)
    {
        var buffer = new byte[greeting.Length > 0 ? HandshakeBytes : BufferBytes];
        var end = 0;
        if (greeting.Length > 0) await socket.SendAsync(greeting);
        while (await socket.ReceiveAsync(buffer.AsMemory(end)) is > 0 and var count)
        {
            Interlocked.Add(ref _received, count);
            end += count;
            var consumed = Consume(buffer.AsSpan(0, end));
            buffer.AsSpan(consumed, end - consumed).CopyTo(buffer);
            end -= consumed;
        }
    }

    private int Consume(ReadOnlySpan<byte> received)
    {
        var consumed = 0;
        while (received.Length - consumed >= FrameHeader.Size)
        {
            var frame = received[consumed..];
            var length = FrameHeader.Size + (int)BinaryPrimitives.ReadUInt32BigEndian(frame[5..]);
            if (frame.Length < length) break;
            if (_check != Check.None && ChecksumOf(frame[FrameHeader.Size..length]) != BinaryPrimitives.ReadUInt64BigEndian(frame[9..]))
                throw new InvalidOperationException("a checksum is wrong");
            consumed += length;
        }

        return consumed;
    }

    private ulong ChecksumOf(ReadOnlySpan<byte> payload)
    {
        if (_check == Check.AsGateways) return FrameChecksum.Of(payload);
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(payload, digest);
        return BinaryPrimitives.ReadUInt32BigEndian(digest);
    }

    /// <summary>The ways in which the server verifies checksums.</summary>
    internal enum Check
    {
        None,

        /// <summary>With SHA256.HashData, the single call that .NET offers. This is the baseline.</summary>
        HashData,

        /// <summary>With the same code as the gateway.</summary>
        AsGateways,
    }
}
